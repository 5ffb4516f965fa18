"""The hunt: random walks with varying strategies, for scopes that are too large to search.

A walk depends only on the seed and its number. `Hunter.walk` takes it in these steps:

1. For real code, it draws values for the adapter's options (`settings.py`), and the part of the scope
   that the walk may use (`scale.py`).
2. `strategies/mix.py` draws a strategy, and the `Scheduler` draws the walk's probabilities, such as the
   weight of each event (`swarm.py`).
3. The strategy takes steps until it returns, or the `Walk` reaches its length and raises
   WalkEndedError. If the subject has clients, the strategy `Clients` continues some walks, whose
   first strategy then gets only a few steps or none.
4. After each step, the `Trial` evaluates the properties that the step can affect (`watching.py`).
5. If the adapter declares a `Recovery`, the faults end, and the cluster must make progress
   (`recovery/`).
6. A finding that the user has not accepted (`baseline.py`) is repeated on fresh nodes and shortened
   (`findings.py`). A known symptom is examined again only if it may have another cause (`causes.py`).

To add a strategy, subclass `Strategy` in a new module of `strategies/`, and list it in HUNT_STRATEGIES
in `mix.py`. A node is an index into `System.ids`, and the events are in the `EventTable`. Take steps
with one of these:

- `Scheduler` tries single events, and lets a group of nodes settle. It works for every model.
- `Disturber` takes a random timeout, request or fault.
- `Steering` elects a chosen node in real code, and delivers messages until a condition holds.
- `Rounds` runs real code fairly, with the timers of its `Recovery`.

Override `weight` to say where a strategy applies: `Steering` needs `table.can_be_steered`. Set
`uses_small_scopes` to False if it needs many events. A step beyond the scope is skipped without an
error, and real code has only three restarts by default (`implementation/subject.py`). `Steering` runs a
node's late flushes itself; otherwise use `BackgroundWork`.

`tests/search/hunt/test_strategies.py` shows how to run one strategy alone. A new strategy changes the
walks of every seed; keep it only if `python -m benchmarks.recall tuning` then finds more.
"""
