"""Reads deployments: files -> Document -> Node -> Cluster.

No module here knows a particular system; `system.SystemSpec` supplies that knowledge. Each package
imports only those below it.

- `discovery`: files to nodes, and the files that were not read
- `grouping`: nodes to clusters
- `rules`: findings that need no search
- `platforms`: Compose, Kubernetes, Docker, systemd, Ansible, Terraform and Vagrant to containers
- `shell`: start scripts to processes
- `formats`: a text to located settings

The modules beside them hold the types that plug-ins use.

`limits.py` bounds the work on one deployment, and `secrets.py` masks the results. Pasted output
(`formats/pastes.py`) gives the present state of a cluster (`observations.py`, `symptoms.py`,
`health.py`). `procedures.py` reads the steps that apply a fix to a running cluster.
"""
