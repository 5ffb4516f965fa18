"""Compiles kernels.

`kernel.py` marks them, and `translation.py` turns their source into LLVM. `compiler.py` makes the
object code, `cache.py` stores it, and `link.py` loads it. `buffer.py` and `record.py` have the types
of their arguments.

For example, the first large search after an installation finds no object code in the cache. Optimised
code takes long to compile, so that search first runs unoptimised *drafts* of the kernels. If kernels
cannot be compiled or loaded at all, the process stays on the reference engine.

Cached code is read only if its digest matches, and if only the user or root can write its file.
"""
