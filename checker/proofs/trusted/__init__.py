"""The code on which the verdict "proved" depends.

It checks that a model is in the supported subset of Python, translates it to first-order logic, and
asks the solver whether a list of lemmas is an inductive invariant (`obligations.py`, `written.py`).
It never imports the inference.

The translation over-approximates: every step of the real model is a step of the translation. For
example, an operation that has no translation gives an `Unknown`, which may be any value. A path through
a handler is dropped only if Python certainly raises an exception on that path. In a property or a view,
a path that may raise counts as a violation.

`receivers.py` refuses a model that sends a message which no possible receiver handles. If the
translation does not know the role of a receiver, random runs test that receiver instead.

A written proof uses an *extended* translation, which tracks more fields. A proof file of version 1
cannot use it, because its lemmas name the tracked fields of a message by their positions.
"""
