"""The code on which the verdict "proved" depends.

It checks that a model is in the supported subset of Python, translates it to first-order logic, and
asks the solver whether a list of lemmas is an inductive invariant (`obligations.py`, `written.py`), or
whether a quiescent state can violate a property (`quiescence.py`). It never imports the inference.

The translation over-approximates: every step of the real model is a step of the translation.
"""
