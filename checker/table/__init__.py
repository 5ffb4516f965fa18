"""The table engine: a compiled search over states packed into rows of integers.

Kernels look up the results of handlers and properties in tables. After a miss, Python calls the model
to fill the entry, and the state is expanded again. See "The table engine" in ARCHITECTURE.md.

- `native/` translates a subset of Python to LLVM, caches the object code and links it.
- `encoding/` has the layout of tables (`schema.py`) and states.
- `kernels/` has the compiled functions: successors, canonical forms, the visited set and
  properties.
- `tabulate/` fills table entries by calling the model and its properties.
- `search/` drives the kernels, threads, checkpoints and the table cache.
- `shards/` continues a breadth-first search on disk or on a Ray cluster.
"""

import os

# NumPy would otherwise start an unused BLAS thread for each core.
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
