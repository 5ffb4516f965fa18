"""Proofs of an @at_rest property for one size.

`attempt.py` runs one. `runs.py` brings a real cluster to rest, `traps.py` examines a run that does
not get there, and `validation.py` compares the translation with real states.
"""
