"""The regression suite, and other batches of checks."""
