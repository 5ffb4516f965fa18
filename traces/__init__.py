"""Counterexamples as plain data (`trace.py`), and as text, files and diagrams.

`scope.py` puts a scope into words, `drawing.py` draws the space-time diagram, and `events.py`
derives the happens-before graph for `dot.py`.
"""
