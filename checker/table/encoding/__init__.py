"""The layout of tables and states.

`schema.py` declares each array that kernels read. `arena.py` and `storage.py` allocate and grow them,
`interning.py` numbers values, and `packing.py` packs the numbers of a state into a row.
"""
