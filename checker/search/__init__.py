"""The reference engine: searches of a transition system, and the analyses of its states.

A search takes a `TransitionSystem` (`api.py`) and a `SearchRequest` (`request.py`), and returns an
`Exploration`: its counts, the run that decides each decided property, and why it stopped early, if it
did. The compiled engine in `table/` must give the same results. An exhaustive search has four parts:

1. `exhaustive.py` has the loop of breadth-first and depth-first search. It takes a state from the
   frontier, and adds each successor that is not yet among the visited states (`visited.py`).
2. The `Monitor` (`monitor.py`) evaluates the properties on each new state and on each step.
3. At a violation, `runs.py` follows the parents of a state back to an initial state. That run is the
   counterexample, and after a breadth-first search it is a shortest one.
4. Some properties need the whole graph (`whole_graph.py`): recoverability (`recovery.py`), liveness
   (`fair_cycles.py`) and the absence of livelocks (`livelock.py`).

**Symmetry reduction** only changes the key under which a state is stored: all renamings of a state have
one key (`orbits.py`). That is sound only if the model treats its processes alike, which `symmetry.py`
verifies. `deferred/` is a further reduction with its own loop.

**Walks** follow single runs, so they can find a violation but never show that a property holds.
`walks.py` chooses steps uniformly, and `hunt/` by strategies. `episodes/` takes whole episodes as its
steps. `shortening.py` reduces their runs.

Further modules:

- `portfolio.py`, `episode_schedule.py` and `scout.py` hunt beside a breadth-first search, whose size
  `projection.py` estimates.
- `sleep_sets.py` is the partial-order reduction, and `shift_symmetry.py` that of epochs.
- `lifting.py` turns a reduced run into a run of the model, and `fair_lassos.py` builds a lasso.
- `failure.py` decides which exception of a model is reported, and `work.py` counts a search's work.

"Holds" rests on `Exploration.complete` and `verified.py`, on `merged_views.py` and `references.py`
in `semantics/`, and on `passes.py`, `shortcuts.py` and `confirmation/confirm.py` in `checks/`.
There, `verdicts.py` and `vacuity.py` may withdraw it.
"""
