"""A hunt beside a breadth-first search, which finds deep violations early."""
