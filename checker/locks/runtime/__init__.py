"""Runs ordinary Python code as a deterministic function of times and replies.

A contender runs its `main` in greenlets, and its state is the list of its inputs, such as "the store
replied OK, and then two seconds passed". At each step, the contender swaps in its own modules and
attributes, so that contenders share no memory.

`process.py` schedules the threads of one contender (`strands.py`), and collects what they do
(`step_output.py`).

`sandbox.py` lists the substitutes that `implementation/isolation.py` applies, and `libpq.py` leads
native drivers to simulated sockets.

The garbage of contenders stays under `gc.freeze` until the sandbox collects it (`garbage.py`). A
finaliser could otherwise run outside the sandbox, and reach a real server.
"""

from splitbrain.locks.extra import require

require("greenlet")
