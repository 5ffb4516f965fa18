"""Decides which reductions and cheaper searches a check tries, and when."""
