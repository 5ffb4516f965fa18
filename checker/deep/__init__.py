"""The deep check: a search for the scope in which a model fails.

A plain check of the tutorial's election holds, because its scope has no faults. A deep check runs many
ordinary checks in the scopes around that *base scope*, and finds that a node forgets its vote:

    $ splitbrain check examples/tutorial.py --deep
    fault or bound     result    scope
    base scope         holds     no faults, 3 nodes
    crash              holds     1 crash
    crash and restart  violated  one_leader fails with a crash and a restart
    ...

This is how the package gets there:

1. `space.py` builds the plan of each `TrialScope`. `variations.py` lists the faults (`faults.py`) and
   the bounds by which a scope can differ from the base scope. Each variation is a row of the table.
2. `claim.py` reads `@tolerates`, and decides in which scopes each property must hold. The election
   claims restarts by default, but does not claim lost disks.
3. `schedule.py` searches the base scope, and then runs the stages. Each stage is a fixed list of
   scopes, such as "every row at full size".
4. A `Trial` (`trials.py`) is the check of one scope, such as one crash and one restart. It has a budget
   of *work*, which counts only what both engines agree on, so its result is the same on every machine.
   The check asks `workers.py` for one result at a time, and workers only begin the next trials early.
5. The `Coordinator` (`coordinator.py`) has the state that the stages share, and its docstring gives the
   invariants. When the trial violates `one_leader`, `shrinking.py` finds the minimal scope of that run,
   and the coordinator keeps the run as a `DeepFinding`.
6. `rows.py` grades each row, and `table.py` gives the verdict. `wording.py` describes the rows,
   `coverage.py` says what a pass has shown, and `next_steps.py` points to the manual after a failure.

**The stages.** `exhaustive.py` has the stages that search breadth first. `points.py` gives their
scopes, and `point_searches.py` enters their results in the rows. `walks.py` and `episodes.py` hunt in
the wide scopes of `walk_scopes.py`. `most_crashes.py` tries the number of crashes that the model
claims, and `beyond_declarations.py` shows what the model's declarations rule out. If the search of the
base scope is far from its end, it pauses for `episodes.py`. It begins again if the episodes find
nothing.

**The findings.** A finding is a failure, a known limit or a doubt. A *failure* is a violation within
the claim, and a *known limit* is a violation beyond the claim. A *doubt* is a run that the check cannot
confirm as a violation. For example, a model has servers and witnesses, but does not say which of them
vote. A run without progress may then have a working majority of the servers, but no majority of all
processes. That run is only a doubt, and the search is repeated for a run that fails whichever roles
vote. A goal that a bound `limit=` leaves open is a doubt too; see `retries.py`.

**Majorities.** A deep check takes a property as it is written, so a property without `holds=` is
required in every run. `excuses.py` applies the `holds=` of the shipped properties, which a plain check
ignores. `voter_guess.py` repeats the searches whose result depends on which roles vote.

A new kind of fault needs a row in `faults.py`.

A pass rests on `claim.py`, `scope_claims.py`, `excuses.py`, `voter_guess.py`,
`requiredness.py`, `space.py:spent_scope`, `shrinking.py:limit_in`, `findings.py:prevents_pass`,
`finding_log.py:add_failure` and `trial_log.py:record`. Outside this package, it rests on
`spec/claims/majority.py`, `semantics/property_forms/excuses.py`,
`semantics/property_forms/conflicts.py`, `loading/fingerprint.py` and `loading/job_process.py`.
"""
