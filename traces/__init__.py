"""Counterexamples as plain data (`trace.py`), and as text, files and diagrams.

`scope.py` and `actions.py` put a scope and an action into words. `story.py` and `cells.py` derive the
content of the space-time diagram, and `drawing.py` draws it. `events.py` derives the happens-before
graph for `dot.py`. `episodes.py` divides a long run, and `outline.py` tells each part in one line.
"""
