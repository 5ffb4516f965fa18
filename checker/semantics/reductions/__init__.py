"""The reductions that change the transition system. `observations.py` decides which are allowed."""
