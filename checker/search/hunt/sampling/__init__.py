"""Sampled walks: a driver runs the plans, and the checker sees only some of the states.

`shares.py` keeps some walks for the checker, which sees every state.

A sample can only raise a *suspicion*. `Sampler.walk` takes these steps:

1. A strategy's plans run in the driver (`sampled_walk.py`), followed by a quick recovery phase
   (`quick_recovery.py`).
2. The properties are evaluated on the samples, and on the clients' history (`suspicions.py`).
3. A suspicion that resembles an examined one gets only a share of the work (`triage.py`).
4. The others are shortened in the driver, and then repeated in the checker with the property evaluated
   after every step (`examination.py`). Only that repetition makes a finding.
"""
