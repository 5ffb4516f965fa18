"""The options and directories of long searches: checkpoints, spilling and clusters."""

import re
import sys
from collections.abc import Collection, Mapping
from contextlib import closing, suppress
from importlib.util import find_spec
from pathlib import Path
from typing import Any

from attrs import evolve

from splitbrain.checks.combinations import CHECKPOINT, CLUSTER, SPILL
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import plan_searches
from splitbrain.checks.reducing.auto_reduction import with_reductions
from splitbrain.errors import AssumptionError, UsageError
from splitbrain.migrations.checkpoints import ReleasedCode, stage_of
from splitbrain.search.checkpoints.model_code import ModelCode
from splitbrain.search.checkpoints.policy import DEFAULT_INTERVAL_SECONDS, CheckpointPolicy
from splitbrain.search.checkpoints.sharding import Sharding
from splitbrain.spec.claims.majority import claimed_crashes, declared_voters
from splitbrain.spec.claims.views import users_fields
from splitbrain.spec.properties import Property
from splitbrain.traces.wording.scope import listed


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
    plan_searches(plan, options)
    stored = plan.searched(
        sharding=_sharding(plan, spill, cluster),
        checkpoints=_checkpoints(plan, checkpoint, resume, every),
    )
    for name, why in _lost_reductions(plan, options).items():
        print(f"with {listed(options)}, the reduction {name} cannot apply: {why}", file=sys.stderr)
    return stored


def _lost_reductions(plan: Plan, options: Collection[str]) -> dict[str, str]:
    """The reductions that a check could apply only without these options, with the reasons."""
    reduced = with_reductions(plan) if plan.request.reduce_when_large else plan
    try:
        in_memory = plan_searches(reduced).applied
        dropped = plan_searches(reduced, options).dropped
    except Exception:
        # A search that stays plain does not need a valid `symmetric()`.
        return {}
    return {name: why for name, why in dropped.items() if name in in_memory}


def next_checkpoint(policy: CheckpointPolicy, *, is_resumed: bool) -> CheckpointPolicy:
    """The policy that writes to a subdirectory. A resumed check continues the checkpoint in there."""
    directory = policy.directory / policy.NEXT
    if not directory.exists():
        policy.stage.created.append(directory)
    return _opened(evolve(policy, directory=directory, resume=is_resumed and policy.has_next()))


def discard_interim_checkpoint(plan: Plan) -> None:
    """At the end of a check, remove a checkpoint that was neither due nor left by a limit."""
    policy = plan.request.checkpoints
    if policy and policy.stage.is_interim and not policy.resume:
        from splitbrain.table.search.checkpoint_files import Chain

        for directory in policy.stage.directories:
            with suppress(OSError, UsageError), closing(Chain(directory)) as chain:
                chain.remove()
        for directory in reversed(policy.stage.created):
            with suppress(OSError):
                directory.rmdir()


def _sharding(plan: Plan, spill: Path | None, cluster: str | None) -> Sharding | None:
    if cluster is not None:
        _validate_cluster(cluster)
        return Sharding(cluster=cluster)
    if spill is None:
        return None
    _prepare_spill(spill)
    try:
        code = ModelCode(type(plan.protocol))
    except TypeError, OSError:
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
    settings = identity(plan)
    code = ReleasedCode(type(plan.protocol), settings["knobs"])
    code.digests()
    defaults = {
        parameter.name: str(parameter.default)
        for parameter in plan.model.parameters()
        if parameter.name != "nodes"
    }
    policy = CheckpointPolicy(
        directory,
        settings,
        code,
        every or DEFAULT_INTERVAL_SECONDS,
        resume is not None,
        defaults,
        declares_fields=_declares_fields(plan),
    )
    if resume and not policy.exists():
        name = CheckpointPolicy.part(resume, 0).name
        raise UsageError(f"{resume}: there is no checkpoint ({name}) in this directory")
    return _opened(policy)


def _opened(policy: CheckpointPolicy) -> CheckpointPolicy:
    """Create its directory, and resume or protect the checkpoint in there. Raises UsageError."""
    directory = policy.directory
    _create(directory)
    if not policy.resume and policy.exists():
        policy = _protect_existing(policy)
    if policy.resume:
        policy = _resuming(policy)
    if not policy.resume:
        from splitbrain.table.search.checkpoint_files import require_room

        require_room(directory)
    return policy


def _resuming(policy: CheckpointPolicy) -> CheckpointPolicy:
    """The policy with its stored stage. Raises AssumptionError for a damaged checkpoint.

    An outdated checkpoint is reported and left intact, and a subdirectory is used in its place.
    """
    from splitbrain.table.search.checkpoint_files import read_last

    old = policy.directory
    if policy.part(old, 0).exists():
        part = read_last(old)
        with part.reading():
            why = policy.why_outdated(part.meta)
            if not why:
                policy.stage.resume(stage_of(part.meta))
                return policy
    else:
        why = policy.why_outdated({})  # There is only OLD_FILE.
    directory = old / policy.RESTARTED
    _create(directory)
    policy = evolve(policy, directory=directory, resume=policy.part(directory, 0).exists())
    action = "resuming from" if policy.resume else "searching again, with checkpoints in"
    print(
        f"{old}: this checkpoint is outdated because {why}. It is left intact; {action} {directory}",
        file=sys.stderr,
    )
    return _resuming(policy) if policy.resume else policy


def _create(directory: Path) -> None:
    try:
        directory.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise UsageError(f"{directory}: cannot create the directory: {error.strerror}") from error


def _declares_fields(plan: Plan) -> bool:
    return bool(users_fields(plan.properties))


def _protect_existing(policy: CheckpointPolicy) -> CheckpointPolicy:
    """A policy that overwrites no readable checkpoint. Raises UsageError if it could be resumed."""
    from splitbrain.table.search.checkpoint_files import read_last

    try:
        meta = read_last(policy.directory).meta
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
        "knobs": {name: str(value) for name, value in plan.parameters().items()},
        "scope": {name: str(value) for name, value in plan.scope().items()},
        "properties": [
            prop.expression or _name_with_voters(plan, prop) for prop in plan.properties
        ],
        "depth": plan.request.limits.depth,
    }
