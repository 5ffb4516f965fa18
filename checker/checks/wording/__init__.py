"""The scope, the assumptions and the outcome of a check in words."""
