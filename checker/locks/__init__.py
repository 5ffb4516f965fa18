"""Checks the locks and elections that applications build on a store.

- `runtime/` runs the contenders, and `stores/` simulates their servers.
- `steps.py` has the effect of each step, `choices.py` the points at which runs branch, and
  `graph.py` the edges that the engines see.
- A step concerns calls (`transit.py`), processes (`running.py`), stores (`serving.py`), holders
  (`holding.py`) and grace periods (`excuses.py`).
- Trial runs (`trials.py`) find the lease and the horizon (`calibration.py`), whether contenders
  give up or run once (`habits.py`), the polls that may be skipped (`polling.py`), and how long a
  holder may go on after a failed query (`wind_down.py`). They also show when a lease ends
  (`succession.py`), and whether the code rounds its timestamps (`rounding.py`).
- `long_waits.py` explains a wait without a deadline, and `intent.py` has the declarations without
  which a cell is unknown.
- `faults.py` lists the rows of the table, and `deepening.py` searches them with rising bounds.
- `narration.py` builds the `Timeline` that a trace shows instead of the steps.

A pass rests on `state.py:symptoms`, and on the modules above for steps, trial runs, waits and
intent. `loading/lock_files.py` and `loading/offline.py` guard a lock's file while it loads.
"""
