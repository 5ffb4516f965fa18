"""The operating system. `tests/host/test_source.py` lists the other code that depends on the platform.

Each function documents its fallback for a facility that is absent, is refused or returns nothing.
"""
