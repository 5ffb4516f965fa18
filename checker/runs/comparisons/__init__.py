"""Compares a counterexample with the same events on a control."""
