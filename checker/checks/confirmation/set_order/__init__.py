"""Detects a model whose results depend on the order in which Python iterates over a set.

For example, `next(iter(s.votes))` may give another voter in another Python process. To find that out,
`in_process.py` repeats the model's calls on private copies of its modules (`module_copies.py`). The
copies are rewritten so that their sets iterate in chosen orders. A sample of each function's calls is
repeated in all orders, and each other call in one. A call needs no further order once a new copy has
made it before iterating over any set.

A script or a test cannot run again as a whole, so only the statements that define the model run again
(`excerpts.py`). If a module cannot be copied, for example because it calls a library, the calls are
repeated in further processes with other hash seeds and orders (`hash_seeds.py`). `constants.py` finds
the constants whose order those processes cannot vary.
"""
