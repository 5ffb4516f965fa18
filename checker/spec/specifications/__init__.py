"""Builds and prints the specification of a refinement."""
