"""Validates the options of long searches: checkpoints, spilling and clusters."""

import re
from collections.abc import Mapping
from importlib.util import find_spec
from pathlib import Path
from typing import Any

from attrs import evolve

from splitbrain.checks.combinations import CHECKPOINT, CLUSTER, SPILL
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import plan_searches
from splitbrain.errors import AssumptionError, UsageError
from splitbrain.search.checkpoint import DEFAULT_INTERVAL_SECONDS, CheckpointPolicy
from splitbrain.search.model_code import ModelCode
from splitbrain.search.request import SYMMETRY
from splitbrain.search.sharding import Sharding
from splitbrain.spec.majority import claimed_crashes, declared_voters
from splitbrain.spec.properties import Property
from splitbrain.spec.views import users_fields


def with_storage(
    plan: Plan,
    spill: Path | None,
    cluster: str | None,
    checkpoint: Path | None,
    resume: Path | None,
    every: float | None = None,
) -> Plan:
    """The plan with the options of a long search, and their directories. Raises UsageError.

    The planner refuses a combination before anything is created.
    """
    given = {SPILL: spill, CLUSTER: cluster, CHECKPOINT: checkpoint or resume}
    options = [name for name, value in given.items() if value is not None]
    if every is not None and CHECKPOINT not in options:
        raise UsageError("--checkpoint-every needs a directory: add --checkpoint DIR")
    if not options:
        return plan
    if resume and SYMMETRY in plan.request.reduce and _was_plain(resume):
        # The model may have declared no symmetry when that search began.
        plan = plan.searched(reduce=plan.request.reduce - {SYMMETRY})
    (search,) = plan_searches(plan, options).searches
    stored = plan.searched(symmetry=plan.request.symmetry or SYMMETRY in search.reductions)
    return plan.searched(
        sharding=_sharding(stored, spill, cluster),
        checkpoints=_checkpoints(stored, checkpoint, resume, every),
    )


def _was_plain(directory: Path) -> bool:
    """Whether a checkpoint is readable, and that of a search without symmetry reduction."""
    from splitbrain.table.search.checkpoint_files import read_meta

    try:
        return read_meta(CheckpointPolicy.part(directory, 0))["identity"].get("symmetry") is False
    except (AssumptionError, OSError):
        return False


def _sharding(plan: Plan, spill: Path | None, cluster: str | None) -> Sharding | None:
    if cluster is not None:
        _validate_cluster(cluster)
        return Sharding(cluster=cluster)
    if spill is None:
        return None
    _prepare_spill(spill)
    try:
        code = ModelCode(type(plan.protocol))
    except (TypeError, OSError):
        # A model without a source file, as in an interactive session, cannot be resumed.
        return Sharding(spill)
    code.digests()
    policy = CheckpointPolicy(spill, identity(plan), code, declares_fields=_declares_fields(plan))
    return Sharding(spill, fallback=policy)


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


def _checkpoints(
    plan: Plan, checkpoint: Path | None, resume: Path | None, every: float | None
) -> CheckpointPolicy | None:
    directory = resume or checkpoint
    if directory is None:
        return None
    if checkpoint and resume and checkpoint.resolve() != resume.resolve():
        raise UsageError(f"--resume also writes checkpoints to {resume}: omit --checkpoint")
    code = ModelCode(type(plan.protocol))
    code.digests()
    defaults = {knob.name: str(knob.default) for knob in plan.model.knobs() if knob.name != "nodes"}
    policy = CheckpointPolicy(
        directory,
        identity(plan),
        code,
        every or DEFAULT_INTERVAL_SECONDS,
        resume is not None,
        defaults,
        declares_fields=_declares_fields(plan),
    )
    if resume and not policy.exists():
        name = CheckpointPolicy.part(resume, 0).name
        raise UsageError(f"{resume}: there is no checkpoint ({name}) in this directory")
    try:
        directory.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise UsageError(f"{directory}: cannot create the directory: {error.strerror}") from error
    if checkpoint and policy.exists():
        policy = _protect_existing(policy)
    if not policy.resume:
        from splitbrain.table.search.checkpoint_files import require_room

        require_room(directory)
    return policy


def _declares_fields(plan: Plan) -> bool:
    return bool(users_fields(plan.properties))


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


def _name_with_voters(plan: Plan, prop: Property) -> str:
    """The digest of a model omits `@tolerates` and `holds=`, which can change what a property means."""
    name = prop.name
    if prop.excuse is None:
        return name
    if prop.holds and not prop.is_shipped:
        name += f" {prop.holds}"
    voters = declared_voters(plan.protocol)
    if voters is not None:
        name += f" of {', '.join(voters) or 'no voters'}"
    if crashes := claimed_crashes(plan.protocol):
        name += f" with max_crashes={crashes}"
    return name


def identity(plan: Plan) -> Mapping[str, Any]:
    """The settings that must match for one search to resume another."""
    return {
        "model": plan.model.name,
        "knobs": {name: str(value) for name, value in plan.knobs().items()},
        "scope": {name: str(value) for name, value in plan.scope().items()},
        "properties": [
            prop.expression or _name_with_voters(plan, prop) for prop in plan.properties
        ],
        "symmetry": plan.request.symmetry,
        "depth": plan.request.limits.depth,
    }
