"""Errors of trace files and diagrams."""


class TraceError(Exception):
    """A message for the user: the file, the problem and the fix."""
