"""The files that store a run, and how they are recognised, read and written."""
