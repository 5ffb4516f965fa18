"""The diagrams of a run: their layout, and the formats in which they are written."""
