"""Runs ordinary Python code as a deterministic function of times and replies.

`process.py` schedules the threads of one contender (`strands.py`), and collects what they do
(`step_output.py`).

`sandbox.py` lists the substitutes that `implementation/isolation.py` applies, and `libpq.py` leads
native drivers to simulated sockets.
"""

from splitbrain.locks.extra import require

require("greenlet")
