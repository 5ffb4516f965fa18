"""The compiled functions, in the subset of Python that `table/native/` translates.

`enabled.py` lists the events of a state, and `successors.py` applies them. `bfs.py` expands a chunk,
`canonical.py` renames its successors, `visited_set.py` inserts them, and `evaluate.py` looks up the
properties. A kernel that lacks a table entry records a miss in `worklists.py`, and skips the state.

**What a kernel may do.** Kernels use integers, arrays, records, branches, loops and calls. They cannot
allocate memory or raise an exception. An index must not be negative, so `row[-1]` is not the last word
of a row. Indices are bounds-checked only with `SPLITBRAIN_CHECK_BOUNDS=1`.

**The visited set** holds the numbers of states, and compares their whole rows, so a hash collision
cannot lose a state. With symmetry reduction it compares their canonical forms, which are stored beside
the rows. The set is rebuilt from the stored states when it grows, so `StateStore.size` must always be
current.

**Memory ordering.** Kernels must be correct under weak memory ordering, as on arm64. During a parallel
call, a thread writes only memory that it owns, and other threads read that memory after the call.

A thread may need to publish data earlier, such as a miss that Python should fill while the kernel
runs. It first writes the data, and then counts it with `take`, an atomic acquire-release addition. The
reader also gets the count with `take`. A plain read of another thread's data may be stale. Such a read
may only serve as a hint, or give a value that vouches for no other memory.
"""
