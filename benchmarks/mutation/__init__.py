"""Mutation testing: how many planted faults a tier of the tests catches."""
