"""The search for an inductive invariant. Nothing here is trusted: its result is checked again."""
