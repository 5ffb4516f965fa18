"""Decides which fault model a proof covers, and states it."""

from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

import attrs

from splitbrain.errors import SplitbrainError
from splitbrain.proofs.result import Scope
from splitbrain.proofs.trusted.coverage import DISK_BUDGETS
from splitbrain.proofs.trusted.encoding import Encoding
from splitbrain.proofs.trusted.logic import LEAST_NODES
from splitbrain.proofs.trusted.paths import Notes
from splitbrain.proofs.trusted.receivers import Receivers
from splitbrain.proofs.trusted.refusal import RefusedError
from splitbrain.proofs.trusted.source import location_of
from splitbrain.proofs.trusted.vocabulary import FieldLayout
from splitbrain.semantics.calls.links import unanswered_meetings
from splitbrain.semantics.environment import Environment
from splitbrain.spec.claims.tolerance import CRASH_STOP, declared_tolerance
from splitbrain.spec.protocol import BOUND, Protocol, handlers

_ONE_WAY_CUTS = {"one-way", "into", "out-of"}


def resized(model: Protocol, sizes: Iterable[int]) -> list[Protocol]:
    """Return the model with each number of nodes that its other parameters allow."""
    instances = []
    for nodes in sizes:
        with suppress(ValueError, SplitbrainError):
            instances.append(attrs.evolve(model, nodes=nodes))
    return instances


def check_faults(instances: list[Protocol], changes: Mapping[str, Any]) -> None:
    """Raise RefusedError if a fault model has faults that no proof covers.

    Args:
        instances: The model with several numbers of nodes, on which its own environment can depend.
        changes: The requested changes to that environment.
    """
    environments = [each.world() or Environment() for each in instances]
    cls = type(instances[0])
    for environment in environments:
        for name in DISK_BUDGETS:
            if changes.get(name, getattr(environment.budget, name)):
                raise RefusedError(
                    "" if name in changes else location_of(cls),
                    f"a proof assumes that no disk is lost, damaged or failed, but {name} is not 0:"
                    " set it to 0, or use `splitbrain check`",
                )
        is_cut = "cuts" in changes or changes.get("partitions", environment.budget.partitions)
        if is_cut and _ONE_WAY_CUTS & set(changes.get("cuts", environment.cuts)):
            meetings = unanswered_meetings(handlers(cls))
            if meetings:
                handler = next(iter(meetings.values()))
                raise RefusedError(
                    location_of(getattr(cls, handler.name)),
                    "a proof does not cover one-way cuts in a @meet: use symmetric cuts",
                )


def uses_write_back(instances: list[Protocol], changes: Mapping[str, Any]) -> bool:
    """Return whether a proof must cover write-back storage. See `check_faults` for the arguments."""
    environments = [each.world() or Environment() for each in instances]
    return any(changes.get("storage", each.storage) == "write-back" for each in environments)


def rules_out_restarts(model: Protocol, changes: Mapping[str, Any]) -> bool:
    """Return whether a run with a restart is no counterexample. A proof still covers such runs."""
    _, tolerance = declared_tolerance(type(model))
    return tolerance.failure_model == CRASH_STOP and not changes.get("restarts")


def ordinary_world(model: Protocol, changes: Mapping[str, Any]) -> dict[str, Any]:
    """Return the changes for an ordinary check. Write-back storage only matters after a crash."""
    environment = model.world() or Environment()
    needs_crash = changes.get("storage") == "write-back" and not environment.budget.crashes
    crash = {"crashes": 1, "restarts": 1} if needs_crash and "crashes" not in changes else {}
    if rules_out_restarts(model, changes):
        crash["restarts"] = 0
    return {**crash, **changes}


def describe_scope(model: Protocol, encoding: Encoding, write_back: bool) -> Scope:
    """Return the scope of the proof of an invariant."""
    bounds = _bounds(type(model))
    covers = [
        # Any guard or handler may stop terms at a constant, so they cannot be called unbounded.
        f"every number of nodes from {LEAST_NODES}, in runs of any length",
        _fixed_processes(encoding),
        "any timing, crashes, restarts, pauses, partitions and failure detector",
        "a network that loses, duplicates and reorders messages",
        "write-back and write-through storage" if write_back else "write-through storage",
    ]
    if parameters := _parameters(model):
        note = " (a bound is ignored where it is used in `limit`)" if bounds else ""
        covers.append(parameters + note)
    excludes = _exclusions(model, encoding.notes, encoding.receivers)
    if read := sorted(bounds & encoding.notes.parameters):
        values = f"other values of the bounds that are read outside `limit`: {', '.join(read)}"
        excludes.insert(2, values)
    if not write_back:
        excludes.insert(1, "write-back storage")
    untracked = _untracked(encoding.vocabulary.layout)
    return Scope(tuple(filter(None, covers)), tuple(excludes), untracked)


def _parameters(model: Protocol) -> str:
    fields = [field for field in attrs.fields(type(model)) if field.name != "nodes"]
    values = ", ".join(f"{field.name}={getattr(model, field.name)!r}" for field in fields)
    return values and f"the parameters {values}"


def _exclusions(model: Protocol, notes: Notes, receivers: Receivers) -> list[str]:
    """Return what every proof of this model excludes."""
    excludes = [
        "lost, damaged or failed disks",
        "initial states and steps in which the model raises an exception",
    ]
    if not receivers.take_every_message:
        excludes.append("deliveries to a role without a handler, which no random run has shown")
    if notes.assertions:
        excludes.append(
            f"each `assert` and `raise` at {lines(notes.assertions)}: assumed not to fail"
        )
    if notes.well_typed:
        excludes.append(
            f"type errors of arbitrary values in the view, at {lines(notes.well_typed)}"
        )
    if unanswered_meetings(handlers(type(model))):
        excludes.append("one-way cuts in a @meet")
    return excludes


def _untracked(layout: FieldLayout) -> dict[str, str]:
    names = {f"{cls.__name__}.{name}": origin for (cls, name), origin in layout.untracked.items()}
    return dict(sorted(names.items()))


def _fixed_processes(encoding: Encoding) -> str:
    """Say which processes do not grow with `nodes`, if there are any."""
    processes = encoding.processes
    if not processes.fixed:
        return ""
    names = ", ".join(map(str, processes.fixed))
    group = f"{processes.group}1, {processes.group}2, ..."
    return f"only a fixed number of the other processes: {names}, beside the nodes {group}"


def _bounds(cls: type) -> set[str]:
    """Return the bounds other than `nodes`, including those to which a subclass gives a new default."""
    fields = (field for base in cls.__mro__ if attrs.has(base) for field in attrs.fields(base))
    return {field.name for field in fields if BOUND in field.metadata} - {"nodes"}


def lines(locations: Iterable[str]) -> str:
    """List locations without their folders, so that a proof file is the same on every machine."""
    parts = (each.rpartition(":") for each in locations if each)
    found = sorted({(Path(file).name, int(line)) for file, _, line in parts})
    return ", ".join(f"{file}:{line}" for file, line in found)
