"""The hunt: random walks with varying strategies, for scopes that are too large to search.

A `Mode` (`modes.py`) says how a hunt in a model, a hunt in real code and `--search random` differ. A
walk depends only on the seed and its number. `Hunter.walk` takes it in these steps:

1. For real code, it draws values for the adapter's options (`settings.py`). If the driver runs plans,
   it takes most walks, and only the suspicious ones reach step 4 (`sampling/`).
2. `strategies/mix.py` draws a strategy. A walk of real code may use only a part of the scope
   (`scale.py`). In a model, a few walks instead restart from rare states (`strategies/guided/`), and
   test the properties of progress (`progress.py`).
3. The strategy takes steps until it returns, or the `Walk` reaches its length and raises
   WalkEndedError.
4. After each step, the `RunTrial` evaluates the properties that the step can affect (`watching.py`).
5. If the adapter declares a `Recovery`, the faults end, and the cluster must make progress
   (`recovery/`).
6. A finding that the user has not accepted (`baseline.py`) is repeated on fresh nodes and shortened
   (`findings.py`). A known symptom is examined again only if it may have another cause (`causes.py`).

In a model, some walks are followed by a round of `search/episodes/`. For example, a round may find a
run of 19 steps that seems to lose a committed entry. The loop of a round works on numbered local
states, and builds no `ClusterState` for a step. It thus repeats a small part of the semantics, and so
may not decide anything. `episode_trial.py` takes the suspicious run again with `System`, as a walk
that goes through steps 4 and 6. `tests/search/episodes/test_rounds.py` compares that loop with
`System` on random models. A round belongs to a numbered walk of the hunt, and so shares the hunt's
workers, its queue of findings and its shortening.

To add a strategy, write a class in a new module of `strategies/`, and list it in HUNT_STRATEGIES in
`mix.py`. A node is an index into `System.ids`. There are two base classes:

- A `PlanStrategy` is for real code. It adds ops to a `PlanBuilder` (`plans/`), and the same code then
  runs in a driver or in the checker.
- A `StepStrategy` suits every model, and runs only in the checker. Its `Scheduler` has what no driver
  can do: it undoes steps, and takes polls, partitions and the reports of failure detectors.

Override `weight` to say where a strategy applies: electing a chosen node needs
`table.can_be_steered`. A step beyond the scope is skipped without an error.

`tests/search/hunt/test_strategies.py` shows how to run one strategy alone. A new strategy changes the
walks of every seed; keep it only if `python -m benchmarks.recall tuning` then finds more.
"""
