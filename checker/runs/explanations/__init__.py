"""Finds out why a run fails, and which of its steps and fields matter."""
