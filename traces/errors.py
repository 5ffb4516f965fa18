"""Errors of trace files and diagrams."""


class TraceError(Exception):
    """A message for the user: the file, what is wrong with it, and what would be right."""
