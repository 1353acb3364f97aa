"""What the system tests and benchmarks share: real servers, stand-ins and Debian machines."""

from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[3]
FIXTURES = REPOSITORY / "tests/fixtures"
