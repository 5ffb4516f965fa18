"""Plans: compound steps on a cluster of real code, which a driver can run without the checker.

A plan is a list of *ops* (`ops.py`), such as "deliver within this group until n2 leads". A strategy
adds ops to a `PlanBuilder`, which runs them when the strategy next reads the views.

`interpreter.py` runs plans on a `Walk`, so that every property is checked after every step. It serves
all adapters, and specifies the interpreters in the harnesses for Go and Rust: from one seed, all
take the same steps. Those steps are the walk's *trail*. `../sampling/` runs plans in such a driver.

No op loses a message. As in the checker, a lost message is one that is never delivered.

A walk inside a driver yields only samples of its states, so `../sampling/` repeats the walk in the
checker before anything is reported. The recovery phase that decides a finding does not use plans,
because stored traces depend on the exact steps of that phase.
"""
