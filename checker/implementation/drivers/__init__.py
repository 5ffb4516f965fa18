"""Runs the nodes of a `Subprocess` adapter in driver processes."""
