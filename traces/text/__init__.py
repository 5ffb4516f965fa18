"""A run as text, for terminals and text files."""
