"""Counterexamples as plain data (`trace.py`), and as text, files and diagrams.

For example, the tutorial's counterexample is a `Trace` of eight steps, each with its action and the
resulting state. `render.py` writes that trace in the format that a file's suffix names. This package
imports no engine and calls no model.

`wording/scope.py` and `wording/actions.py` put a scope and an action into words. `wording/story.py` and
`wording/cells.py` derive the content of the space-time diagram, and `diagrams/drawing.py` draws it.
`wording/events.py` derives the happens-before graph for `diagrams/dot.py`. `episodes.py` divides a long
run, and `wording/outline.py` tells each part in one line.
"""
