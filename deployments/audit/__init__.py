"""`splitbrain audit`: a verdict on every cluster of a tree, baselines, and the report formats.

For example, `splitbrain audit deploy/` may find an etcd cluster and a Kafka cluster in one folder, and
gives each cluster a row. `check --config` differs only in the grouping: all its files form one cluster.

`settings_file.py`, `projects.py` and `declarations.py` apply `splitbrain.toml`, and `rows.py`
decides which files get a row. An exit code of 0 rests on `checking.py`, `projects.py`,
`baseline.py`, `declarations.py` and `acceptance.py`.
"""
