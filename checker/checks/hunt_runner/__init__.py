"""Runs a hunt as a check. `search/hunt/` describes the walks themselves.

`hunting.py` coordinates the walks, which `team.py` shares among the processes of `workers.py`. Their
findings wait in `queue.py`, are shortened and confirmed in `findings.py`, and ordered in `groups.py`.
`replays.py` repeats the saved runs of earlier hunts. `side_workers.py` runs the hunt beside an
exhaustive search.

`checks/gate.py` decides `--ci`, from the gaps that `summary.py` and `unevaluated.py` list. A pass also
rests on `findings.py`, `queue.py`, `replays.py`, `team.py` and `implementation/adjusted_properties.py`,
and in `search/hunt/` on `saved_runs.py`, `baseline.py` and `recovery/failover.py`.
"""
