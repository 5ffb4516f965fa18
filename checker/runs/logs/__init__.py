"""Decides whether the log of a real system is a run of a model."""
