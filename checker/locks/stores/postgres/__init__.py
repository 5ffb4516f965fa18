"""A store that is a real PostgreSQL server, behind its wire protocol.

`frontend` divides a driver's bytes into requests, which `statements` screens. `store` keeps the
sessions and their simulated timeouts. For everything else it asks `replay`, which brings a `database`
into one of the `states` and executes one event there. `simulation.sql` replaces the server's clock, and
makes the server report what it does. `server` starts it, and `narration` writes the texts of traces.
"""
