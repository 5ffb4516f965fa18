"""The facilities of the operating system that differ between platforms.

For example, `memory.py` reads the limits of control groups, which macOS does not have. Each function
documents its fallback for a facility that is absent, is refused or returns nothing.
`tests/host/test_source.py` lists the other modules that depend on the platform.

**State that the whole process shares** is patched only temporarily, through the undo log in `undo.py`.
Examples are `sys.path`, the signal handlers and the patched clock. A `try` block would not suffice,
because a timer can raise an exception at any line, also between a patch and its `try`.
`tests/host/test_undo.py` lists such patches, and interrupts each of them at every line. A fixture fails
any test that leaves a patch behind.
"""
