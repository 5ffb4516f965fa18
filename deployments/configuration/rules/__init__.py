"""Findings that need no search, for all systems.

`validation.py` refuses a verdict if unknown input can decide it. `checking.py` applies the rules,
each alone (`runner.py`). `assumptions.py` and `SystemSpec.denials` give each warning the cells that
it leaves undetermined.
"""
