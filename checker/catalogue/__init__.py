"""The regression suite, and other batches of checks.

For example, `splitbrain regress raft` reads the rows of `models/raft/bugs.toml` (`catalogue.py`),
checks each row, and compares the result with the row's expectation (`regression.py`). The checks run
in the process pool of `pool.py`, which failure tables use too.
"""
