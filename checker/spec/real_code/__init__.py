"""The declarations that only the real code of a library needs."""
