"""Validates the options of long searches: checkpoints, spilling and clusters."""

import re
from collections.abc import Mapping
from importlib.util import find_spec
from pathlib import Path
from typing import Any

from attrs import evolve

from splitbrain.checks.plan import Plan
from splitbrain.errors import AssumptionError, UnsoundError, UsageError
from splitbrain.search.checkpoint import EVERY, CheckpointPolicy
from splitbrain.search.model_code import ModelCode
from splitbrain.search.sharding import Sharding
from splitbrain.spec.stateful import Stateful


def sharding_of(plan: Plan, spill: Path | None, cluster: str | None) -> Sharding | None:
    """Where the search continues when it leaves memory. Raises UsageError."""
    if spill is None and cluster is None:
        return None
    _refuse_stateful(plan, "--spill or --cluster")
    if spill is not None and cluster is not None:
        raise UsageError("--spill and --cluster cannot be combined: choose one")
    if plan.request.engine == "reference" or plan.request.search != "bfs":
        raise UsageError(
            f"{'--spill' if spill else '--cluster'} requires a breadth-first search on the table"
            " engine: remove --engine reference and --search"
        )
    if spill is None:
        _validate_cluster(str(cluster))
        return Sharding(cluster=cluster)
    _prepare_spill(spill)
    try:
        code = ModelCode(type(plan.protocol))
    except (TypeError, OSError):
        # A model without a source file, as in an interactive session, cannot be resumed.
        return Sharding(spill)
    code.digests()
    return Sharding(spill, fallback=CheckpointPolicy(spill, identity(plan), code))


def _refuse_stateful(plan: Plan, options: str) -> None:
    if isinstance(plan.protocol, Stateful):
        raise UnsoundError(
            f"an implementation cannot be checked with {options}, because its states refer to"
            " inputs that only this process has recorded: omit the option"
        )


def _prepare_spill(directory: Path) -> None:
    """Fail now, not when memory is full, if the directory is not writable."""
    from tempfile import TemporaryFile

    try:
        directory.mkdir(parents=True, exist_ok=True)
        TemporaryFile(dir=directory).close()
    except OSError as error:
        raise UsageError(
            f"{directory}: cannot write to this directory: {error.strerror}. Choose another for --spill"
        ) from error


def _validate_cluster(address: str) -> None:
    match = re.fullmatch(r"local|auto|(?:[\w.-]+|\[[0-9a-fA-F:]+\]):([0-9]{1,5})", address)
    if not match or not 0 < int(match[1] or 1) < 65536:
        raise UsageError(
            f"--cluster: {address!r} is not local, auto or the HOST:PORT of a Ray head node"
        )
    if find_spec("ray") is None:
        raise UsageError(
            "--cluster requires Ray, which is not installed: install splitbrain with its `cluster`"
            " extra, or run: pip install ray"
        )


def checkpoint_policy(
    plan: Plan, checkpoint: Path | None, resume: Path | None, every: float | None
) -> CheckpointPolicy | None:
    """What the search is to keep, how often, and where it goes on from. Raises UsageError."""
    if checkpoint is None and resume is None:
        if every is not None:
            raise UsageError("--checkpoint-every needs a directory: add --checkpoint DIR")
        return None
    _refuse_stateful(plan, "--checkpoint or --resume")
    if plan.request.engine == "reference" or plan.request.search != "bfs":
        raise UsageError(
            "checkpoints need a breadth-first search with the table engine: omit --engine reference"
            " and --search, or --checkpoint and --resume"
        )
    if checkpoint and resume and checkpoint.resolve() != resume.resolve():
        raise UsageError(f"--resume also writes checkpoints to {resume}: omit --checkpoint")
    directory = resume or checkpoint
    assert directory is not None
    code = ModelCode(type(plan.protocol))
    code.digests()
    policy = CheckpointPolicy(directory, identity(plan), code, every or EVERY, resume is not None)
    if resume and not policy.exists():
        name = CheckpointPolicy.part(resume, 0).name
        raise UsageError(f"{resume}: there is no checkpoint ({name}) in this directory")
    try:
        directory.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise UsageError(f"{directory}: cannot create the directory: {error.strerror}") from error
    return _protect_existing(policy) if checkpoint and policy.exists() else policy


def _protect_existing(policy: CheckpointPolicy) -> CheckpointPolicy:
    """A policy that overwrites no readable checkpoint. Raises UsageError if it could be resumed."""
    from splitbrain.table.search.checkpoint_files import read_meta

    try:
        meta = read_meta(CheckpointPolicy.part(policy.directory, 0))
    except AssumptionError:
        return policy
    if policy.why_outdated(meta):
        # Resuming reports this and starts again in a subdirectory.
        return evolve(policy, resume=True)
    if difference := policy.find_difference(meta["identity"]):
        raise UsageError(
            f"{policy.directory}: contains the checkpoint of another search: {difference}. Choose"
            " another directory, or remove it"
        )
    raise UsageError(
        f"{policy.directory}: contains a checkpoint of this search; use --resume instead of"
        " --checkpoint to continue it, or remove it to start again"
    )


def identity(plan: Plan) -> Mapping[str, Any]:
    """All that two searches must have in common for one to go on where the other was."""
    return {
        "model": plan.model.name,
        "knobs": {name: str(value) for name, value in plan.knobs().items()},
        "scope": {name: str(value) for name, value in plan.scope().items()},
        "properties": [p.name for p in plan.properties],
        "symmetry": plan.request.symmetry,
        "depth": plan.request.limits.depth,
    }
