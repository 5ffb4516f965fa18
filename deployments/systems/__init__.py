"""Systems that people run: their files, settings and failure scenarios."""
