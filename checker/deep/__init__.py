"""The deep check: a search for the scope in which a model fails.

In reading order:

1. `faults.py` lists the kinds of faults, and `claim.py` decides under which the model must hold.
   `excuses.py` exempts progress without a majority, unless a property declares when it holds.
2. `space.py` builds the plan of each `TrialScope` around the user's own. `variations.py`
   lists the faults and bounds by which a scope can differ, which are the rows of the table.
3. A `Trial` (`trials.py`) is one ordinary check with a limit on its work. `workers.py` runs it, and
   `ledger.py` keeps its result. `retries.py` examines a goal that a `limit` has left open.
4. `schedule.py` lists the stages with their work. `exhaustive.py` has those that search breadth first:
   `points.py` gives their scopes, and `point_searches.py` enters the results in the rows. `walks.py`
   hunts in the wide scopes of `walk_scopes.py`. `episodes.py` searches those too, and runs first if the
   base scope is far too large. `most_crashes.py` tries the number of crashes that the model claims, and
   `beyond_declarations.py` shows what its declarations rule out.
5. `shrinking.py` finds the minimal scope of a `DeepFinding`. `rows.py` grades a row, and `table.py` the
   check. `coverage.py` words a pass, and `next_steps.py` the advice after a failure.

A new kind of fault needs a row in `faults.py`. A pass rests on `claim.py`, `excuses.py`,
`requiredness.py`, `spec/majority.py`,
`semantics/excuses.py`, `semantics/conflicts.py`, `loading/fingerprint.py`,
`loading/job_process.py`, `space.py:spent_scope`, `shrinking.py:limit_in`,
`findings.py:prevents_pass` and `ledger.py:add_failure`.
"""
