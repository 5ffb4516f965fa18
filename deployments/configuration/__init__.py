"""Reads deployments: files -> Document -> Node -> Cluster.

No module here knows a particular system; `system.SystemSpec` supplies that knowledge.

- `walking`, `workspace`, `sources`: which files are read
- `formats`, `documents`, `templates`: a text to located settings
- `deployment`, `shell`: Compose, Kubernetes, units and scripts to processes
- `assembly`: a process to a node with its effective settings
- `discovery`, `grouping`: all nodes of a tree, and their clusters
- `schema`, `validation`: whether each value is set, unset or unknown
- `conclusions`, `reader_adapter`: the `Reader` plug-in interface
"""
