"""Reproduction of counterexamples on real servers.

    Trace -> Script -> sandbox -> staging -> symptom

For example, a trace may cut off a leader until another node is elected. `script.py` translates the
steps of that trace into a `Script` of inputs to apply, such as the partition, and milestones to wait
for, such as the new leader. `staging.py` runs the script in new namespaces (`sandbox.py`, `hosts.py`),
and controls the servers through the `driver.py` beside the model.

The violation is then observed through the writes and reads of a client. The outcome rests on what that
client observes in `symptoms.py`.
"""
