"""Finds, imports and inspects models.

`registry.py` finds a model by its entry point or its file, which `source_import.py` imports.
`expressions.py` compiles the invariants of the command line with `expression_guards.py`, and `scope.py`
knows which options can affect a model. `source.py` reads a model's syntax trees for `lint.py` and the
guards. A model reaches another process through `job_process.py`, which uses `transfer.py` and
`fingerprint.py`.
"""
