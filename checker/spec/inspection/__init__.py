"""Inspects the classes of a model, for caches and error messages."""
