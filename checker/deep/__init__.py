"""The deep check: a search for the scope in which a model fails.

In reading order:

1. `faults.py` lists the kinds of faults, and `claim.py` decides under which the model must hold.
   `excuses.py` exempts progress without a majority.
2. `space.py` builds the plan of each `Scope` around the one that the user has given. `steps.py` lists
   the single steps away from it, which are the rows of the table. `combinations.py` joins them.
3. A `Trial` (`trials.py`) is one ordinary check with a limit on its work. `workers.py` runs several.
4. `schedule.py` searches the base scope. `single_steps.py` and `combined_steps.py` then choose trials
   in rounds, which `ledger.py` runs. A round depends only on the counts of earlier ones, so the result
   is the same with any number of workers.
5. `shrinking.py` turns a violation into a `Finding`, and `table.py` grades the rows and the check.

To add a kind of fault, add a row to `faults.py`. A pass rests on `claim.py`, `excuses.py`,
`spec/majority.py`, `shrinking.py:limit_of` and `ledger.py:add_failure`.
"""
