"""Compiles kernels.

`kernel.py` marks them, and `translation.py` turns their source into LLVM. `compiler.py` makes the
object code, `cache.py` stores it, and `link.py` loads it. `buffer.py` and `record.py` have the types
of their arguments.
"""
