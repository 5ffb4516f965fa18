"""Finds, imports and inspects models.

For example, `splitbrain check raft` finds its model by an entry point, and `splitbrain check
election.py` by a file. `registry.py` does both, and `source_import.py` imports the file.
`expressions.py` compiles the invariants of the command line. `scope.py` knows which options can affect
a model. `source.py` reads a model's syntax trees for `lint.py` and for the advice of a report.

**Sending a model to another process.** The workers of a hunt or a deep check get their model through
`job_process.py`, which uses `transfer.py`. A worker imports the model's modules again, so its copy can
differ from the caller's model, as it does after a test has patched a constant. The worker therefore
compares the fingerprints of both copies (`fingerprint.py`), and refuses its job if they differ. The
caller then does the work itself.

Failure tables and `regress` do not use `job_process.py`. They run their searches in the process pool of
`catalogue/pool.py`.
"""
