"""Parsers for settings files. Every value keeps its location."""
