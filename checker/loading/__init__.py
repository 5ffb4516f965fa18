"""Finds, imports and inspects models."""
