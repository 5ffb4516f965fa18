"""Known safety errors with long runs, each written plainly from its paper, with a repaired twin."""
