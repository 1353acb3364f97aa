"""Plays random stories through the last release and the new program, and compares what they mean."""
