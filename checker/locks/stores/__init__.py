"""Simulated stores.

A store is a pure function from its data, a request and the time to new data and a reply. For example,
Redis answers `SET key value NX PX 1000` with OK if the key is absent or has expired at that time, and
the new data then has the key. A real PostgreSQL server becomes such a function too (`postgres/`),
because its rows and sessions are rebuilt for the state in which a request arrives.
"""
