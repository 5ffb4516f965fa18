"""Reproduction of counterexamples on real servers.

`script.py` translates a trace, and `staging.py` runs that script in new namespaces (`sandbox.py`,
`hosts.py`). The outcome rests on what a client observes in `symptoms.py`.
"""
