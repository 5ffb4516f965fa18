"""Checks the locks and elections that applications build on a store."""
