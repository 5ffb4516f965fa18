"""The reductions of a search, and the verification of what they assume."""
