"""Refuses a comparison that the annotations of a view make impossible, and so would hold wrongly.

For example, a view declares `role: Role`, and the code reports "owner". A property gets `Role.OWNER`,
so `view.role == "owner"` is never true. Python raises no error, and a lookup in a set does not even
call `__eq__`. The mistake is therefore sought in the source, which also covers branches that never run.

- `functions.py` lists the functions that get views.
- `inference.py` follows the fields through those functions and their helpers, with the types of
  `inferred_types.py`.
- `mismatches.py` decides whether two types can be equal.
- `texts.py` covers the enums that this inference cannot follow, also in a function without source.
"""
