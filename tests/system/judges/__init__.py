"""Tests that the judges of other suites can fail."""
