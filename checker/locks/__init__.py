"""Checks the locks and elections that applications build on a store.

For example, two contenders take a lock in Redis with a lease. The first contender pauses, its lease
expires, and the second contender takes the lock while the first still believes that it holds the lock.

To find such a run, this package turns a `Contenders` class into a model with one process. The local
state of that process is the digest of a `LockState`, which has all contenders and their store. The
model injects its own faults, because they depend on its clock. Other packages see only its `Subject`,
except that the command line also uses its table and the text of its bounds. A trace replays under the
rules of the release that wrote it (`Harness.locks`), which `rules.py` names.

- `runtime/` runs the contenders, and `stores/` simulates their servers.
- `steps.py` has the effect of each step, `choices.py` the points at which runs branch, and
  `graph.py` the edges that the engines see.
- A step concerns calls (`transit.py`), processes (`running.py`), stores (`serving.py`), holders
  (`holding.py`) and grace periods (`excuses.py`).
- Trial runs (`trials.py`) find the lease and the horizon (`calibration.py`), whether contenders
  give up or run once (`habits.py`), the polls that may be skipped (`polling.py`), and how long a
  holder may go on after a failed query (`wind_down.py`). They also show when a lease ends
  (`succession.py`), and whether the code rounds its timestamps (`rounding.py`).
- `skipped_polls.py` tests each wait in which the search has skipped polls, and `long_jobs.py` the
  jobs that outlast the horizon.
- `long_waits.py` explains a wait without a deadline, and `intent.py` has the declarations without
  which a cell is undetermined.
- `faults.py` lists the rows of the table, and `deepening.py` searches them with rising bounds.
- `narration.py` builds the `Timeline` that a trace shows instead of the steps.

A pass rests on `state.py:symptoms`, and on the modules above for steps, trial runs, waits and
intent.

A lock's file could connect to a real server as soon as it is imported. `loading/lock_files.py`
therefore recognises such a file before it runs, and `loading/offline.py` refuses its connections.
Those hooks stay installed, because a thread of that code can outlive any scope.
"""
