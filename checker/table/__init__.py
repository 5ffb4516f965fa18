"""The table engine: a compiled search over states packed into rows of integers.

The engine translates its *kernels*, which are written in a subset of Python, to LLVM. Kernels never
call the model. They look up the results of handlers and properties in tables.

For example, a kernel delivers message number 3 to a node whose local state has the number 7. The table
has no entry for that pair yet, so the kernel records a *miss* and skips the cluster state. Python calls
the handler and fills the entry, and the cluster state is expanded again. Every later delivery of that
message to that local state is only a lookup.

Properties work in the same way: kernels look up their results as bits. The reference engine's `Monitor`
confirms each hit on the real values.

- `native/` translates a subset of Python to LLVM, caches the object code and links it.
- `encoding/` has the layout of tables (`schema.py`) and states.
- `kernels/` has the compiled functions: successors, canonical forms, the visited set and
  properties.
- `tabulate/` fills table entries by calling the model and its properties.
- `search/` drives the kernels, threads and checkpoints.
- `shards/` continues a breadth-first search on disk or on a Ray cluster.
"""

import os

# NumPy would otherwise start an unused BLAS thread for each core.
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
