"""The layout of tables and states.

A state is a row of 64-bit words. The row packs one number for each local state, for each channel, for
the fault state and for each history. For example, a node with 12 known local states needs a field of at
least four bits.

If a field outgrows its width, all rows are repacked. Anything that holds rows must therefore be listed
in `MissResolver.row_holders` (`table/search/misses.py`).

`schema.py` declares each array that kernels read. `arena.py` and `storage.py` allocate and grow them,
`interning.py` numbers values, and `packing.py` packs the numbers of a state into a row. A table with
two growing axes stops at a fixed size, and its further entries go to a hash map (`schema.SPARSE`).
"""
