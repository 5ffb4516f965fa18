"""The reference engine: searches of a transition system, and the analyses of its states.

For example, a search of the tutorial's election with a crash and a restart visits all states at depth
1, then all states at depth 2, and so on. At depth 8 it finds a state with two leaders.

A search takes a `TransitionSystem` (`api.py`) and a `SearchRequest` (`request.py`), and returns an
`Exploration`: its counts, the run that decides each decided property, and why it stopped early, if it
did. The compiled engine in `table/` visits the states in the same order, and must give the same counts,
verdicts and traces for any number of workers. An exhaustive search has four parts:

1. `exhaustive.py` has the loop of breadth-first and depth-first search. It takes a state from the
   frontier, and adds each successor that is not yet among the visited states (`visited.py`).
2. The `Monitor` (`monitor.py`) evaluates the properties on each new state and on each step.
3. At a violation, `runs.py` follows the parents of a state back to an initial state. That run is the
   counterexample, and after a breadth-first search it is a shortest one.
4. Some properties need the whole graph (`whole_graph.py`): recoverability (`progress/recovery.py`),
   liveness (`progress/fair_cycles.py`) and the runs that never become quiescent
   (`progress/settling.py`).

**Properties of the whole graph:**

- Liveness is violated by a fair cycle in which the goal is never met. The search looks for such a cycle
  in the strongly connected components of the states without the goal.
- Recoverability and livelocks are decided by backward reachability over the steps without a fault. An
  `@at_rest` property holds only if it can become true for good from every state.
- A set network would repeat a message forever, even if its sender is dead or the message has already
  arrived. A check of progress is therefore repeated with a step that removes the message
  (`checks/provisional/last_copies.py`), and a fair cycle may then not deliver a dead node's message.

**Refinement** needs no graph. It is a step property that also gets the next values of the history
variables, together with a test of the initial states.

**Symmetry reduction** only changes the key under which a state is stored: all renamings of a state have
one key (`reductions/orbits.py`). That is sound only if the model treats its processes alike, which
`reductions/symmetry.py` verifies. There are three further reductions:

- The partial-order reduction uses sleep sets (`reductions/sleep_sets.py`). Only the table engine skips
  steps, and it still counts the skipped steps, so no result changes.
- Terms without a bound would give infinitely many states. `reductions/shift_symmetry.py` stores each
  state with its lowest `Epoch` at 0, so that terms 5, 5 and 6 are stored as 0, 0 and 1.
- `deferred/` stores one state for all states that differ only in which followers have replied. It has
  its own loop.

**Walks** follow single random runs through a scope that is too large to search. They can find a
violation, but never show that a property holds.
`walks.py` chooses steps uniformly, and `hunt/` by strategies. `episodes/` takes whole episodes as its
steps. `shortening.py` reduces their runs.

**Stopping.** Every long loop polls `Watchdog.stop_reason`, and a timer interrupts a handler that does
not return.

Further modules:

- `side_hunt/schedule.py` and `side_hunt/walker.py` look for deep bugs beside a breadth-first search,
  whose size `side_hunt/projection.py` estimates. They run walks and rounds of episodes in other
  processes, and serve all breadth-first searches of one check. `side_hunt/episode_schedule.py` allots
  the rounds.
- `reductions/lifting.py` turns a reduced run into a run of the model, and `progress/fair_lassos.py`
  builds a lasso.
- `failure.py` decides which exception of a model is reported. The calls to the model are repeated in
  the order of the reference engine, so every engine reports the same exception.
- `work.py` counts a search's work.

A pass rests on `Exploration.complete`, `reductions/verified.py`, `semantics/calls/merged_views.py`,
`semantics/calls/references.py`, `checks/execution/passes.py`, `checks/reducing/shortcuts.py` and
`checks/confirmation/confirm.py`. `checks/verdicts.py` and `checks/vacuity.py` may withdraw it.
"""
