"""Runs one search of a check: its engine, its passes and their counts."""
