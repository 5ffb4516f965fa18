"""Reads deployments: files -> Document -> Node -> Cluster.

For example, a Compose file has three Elasticsearch services. It is read in these steps:

1. The platform, here Compose, resolves its files to a `Container` for each replica. The start script of
   each container is interpreted to a `Process`.
2. The settings from the files, the image and the command line are layered into a `Node`.
3. The peers, names and ids of the three nodes group them into one `Cluster`.
4. Validation fails closed: the cluster gets no verdict if unknown input can decide the verdict.
5. Each rule runs alone, and gives a warning if it meets unknown input. A warning leaves cells of the
   failure table undetermined, and by default all cells.

`failures/` then searches the failures of that cluster. Each package here imports only those below it:

- `discovery`: files to nodes, and the files that were not read
- `grouping`: nodes to clusters
- `rules`: findings that need no search
- `platforms`: Compose, Kubernetes, Docker, systemd, Ansible, Terraform and Vagrant to containers
- `shell`: start scripts to processes
- `formats`: a text to located settings

The modules beside them hold the types that plug-ins use. Pasted output (`formats/pastes.py`) gives the
present state of a cluster (`observations.py`, `symptoms.py`, `health.py`). `procedures.py` reads the
steps that apply a fix to a running cluster.

**No module here names a system.** Each system is a `SystemSpec` (`system.py`) in
`deployments/systems/`, which is found through the entry-point group `splitbrain.systems` and may use
several models. The `SystemSpec` declares the system's names in a `Vocabulary`, and the listeners,
peers and directories of each server as `Facts`. Patroni is the exception: it has only a `Reader`, and
no failure table.

**Code never acts on a label or a message.** It acts on `Workload.platform`, `Storage.source`,
`Diagnostic.cause` and ids. `tests/configuration/test_design.py` checks this rule and the previous rule.

**No step drops what it cannot apply.** For example, a value that uses an unset variable has that
variable in `Setting.missing`. A construct that could change anything becomes a `Diagnostic` in the
field `unknown`, which travels from the container to the node. A path that the walk through the folders
does not search is in `Inventory.omitted`, which every report lists.

**The work on one deployment is bounded.** It runs in `with reading(place)` (`limits.py`), under a CPU
timer and a limit on the address space. If it exceeds either resource limit, `Inventory.read` starts
again, and treats that file as unreadable.

**Readers and checks do not mask secrets.** The command passes its whole result through `Secrets.mask`
(`secrets.py`) before any output format sees it, and passes stderr through `mask_errors`.
"""
