"""The options that several commands share.

`model_options.py` turns a model's name, parameters, faults and properties into a `Selection`
(`selection.py`). A catalogued bug (`named_bug.py`), configuration files (`configured.py`) or a trace
(`stored_run.py`) can supply some of them. `search_options.py` builds the `SearchRequest`, and
`check_arguments.py` groups all options of `check`.
"""
