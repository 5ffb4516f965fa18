"""The recovery phase: after a walk the faults end, and a quorum must make progress.

The nodes that run are the *core*. `endings.py` lists the cores that the scope allows, `phase.py` runs
one in fair rounds, and `progress.py` checks the stages of the recovery after each round. `failover.py`
then stops the leader, if `failover_scope.py` allows that.

A phase depends only on its first state and its `Ending`, and there are few endings. A stored trace
therefore has only the steps before the phase, and a replay tries every ending (`stalls.py`). A trace
also names the version of the phase in its `Harness`. To change the steps of a released version, add a
new one; `version_1.py` keeps the rules of 0.5.0.
"""
