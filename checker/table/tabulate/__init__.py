"""Fills table entries by calling the model.

`tables.py` sends each miss to the tables of its kind, such as `handlers.py`, `channels.py` and
`renaming.py`. `interners.py` numbers their values. `properties.py` holds the results of properties, and
`snapshot.py` converts all tables for the cache.
"""
