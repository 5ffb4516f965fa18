"""One file for each command, which parses its options, calls a lower layer and prints the result.

`check.py` chooses between a single search, a deep check (`deep_check.py`), the failure table of a
cluster (`deployment.py`) and that of a lock (`fault_table.py`). `bug_search.py`, `guides.py` and
`audit_messages.py` look up bugs and error messages. `starters.py` and `projects.py` serve `new.py`.
"""
