"""The share of known faults that a default hunt finds."""
