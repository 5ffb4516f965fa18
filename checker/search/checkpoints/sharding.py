"""Options of a breadth-first search that continues on disk or on a Ray cluster."""

from pathlib import Path

import attrs

from splitbrain.search.checkpoints.policy import CheckpointPolicy


@attrs.frozen
class Sharding:
    """Exactly one of `spill` and `cluster` is set. No count or trace depends on any field."""

    spill: Path | None = None
    cluster: str | None = None
    #: Identifies a spilled search without checkpoints, so that it can resume after a disk error.
    fallback: CheckpointPolicy | None = None
    #: For tests: the number of shards on disk, the number of states at which the search leaves
    #: memory, and the successors per task. By default they follow from the memory limit.
    shards: int | None = None
    threshold: int | None = None
    task_size: int | None = None
