"""Reproduction of counterexamples on real servers."""
