"""The strategies that choose the steps of a walk. `base.py` has their interface."""
