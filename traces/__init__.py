"""Counterexamples as plain data (`trace.py`), and as text, files and diagrams.

For example, the tutorial's counterexample is a `Trace` of eight steps, each with its action and the
resulting state. `render.py` writes that trace in the format that a file's suffix names. This package
imports no engine and calls no model.

`scope.py` and `actions.py` put a scope and an action into words. `story.py` and `cells.py` derive the
content of the space-time diagram, and `drawing.py` draws it. `events.py` derives the happens-before
graph for `dot.py`. `episodes.py` divides a long run, and `outline.py` tells each part in one line.
"""
