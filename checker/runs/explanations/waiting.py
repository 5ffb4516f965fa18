"""Finds what explains a quiescent state: who waits for whom, and which messages cannot arrive.

A property of such a state often reads only the symptom, such as a phase that is "waiting".
"""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from typing import Any

from splitbrain.checks.diagnosis.parts import fields_of
from splitbrain.runs.explanations.conflict import watched
from splitbrain.runs.explanations.handler_calls import MethodCall, call_of
from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.storage import memory
from splitbrain.semantics.system import System
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.signatures import takes_model
from splitbrain.spec.values import Id, same
from splitbrain.traces.changes import cell_text
from splitbrain.traces.naming import without_fields
from splitbrain.traces.plain import plain

#: More rows would hide those that the property reads.
MOST_FIELDS = 5


def waiting_cells(
    system: System, run: Run, shown: Collection[str]
) -> Iterator[tuple[str, str, str]]:
    """Further cells of the final table, as (row, lane, text).

    Args:
        shown: The fields that the table has already.
    """
    final = run[-1][1]
    auxiliary = getattr(system.protocol, "_auxiliary_fields", ())
    omitted = {"id", "up", *shown, *auxiliary}
    names = [name for name in _ranked_fields(system, run) if name not in omitted]
    for name in names[:MOST_FIELDS]:
        for id, fields in _fields_by_process(system, final).items():
            if name in fields:
                yield name, str(id), cell_text(without_fields(plain(fields[name]), auxiliary))
    # A set network also keeps the messages that have arrived.
    if system.environment.network != "set":
        for id in system.ids:
            counts = Counter(_message_text(system, final, e) for e in final.flight if e.dst == id)
            texts = [text if n == 1 else f"{n} times {text}" for text, n in counts.items()]
            if texts:
                yield "undelivered messages", str(id), ", ".join(texts)


def _fields_by_process(system: System, state: ClusterState) -> dict[Id, dict[str, Any]]:
    pairs = zip(system.ids, state.locals, strict=True)
    return {id: fields_of(memory(local)) for id, local in pairs}


def _ranked_fields(system: System, run: Run) -> list[str]:
    """The fields that disable a step, name another process, or have changed; the best first."""
    initial = _fields_by_process(system, run[0][1])
    final = _fields_by_process(system, run[-1][1])
    naming = set[str]()
    changed = set[str]()
    for id, fields in final.items():
        for name, value in fields.items():
            if _names_another(value, id):
                naming.add(name)
            if not same(value, initial[id].get(name)):
                changed.add(name)
    refusing = _read_by_refusals(system, run[-1][1])
    guarding = _read_by_guards(system, run[-1][1])
    groups = (refusing, naming & changed, guarding & changed, naming, changed, guarding)
    declared = [name for fields in final.values() for name in fields]
    return [*dict.fromkeys(name for group in groups for name in declared if name in group)]


def _names_another(value: Any, owner: Id) -> bool:
    if isinstance(value, Id):
        return value != owner
    if isinstance(value, Mapping):
        value = tuple(value.items())
    parts = value if isinstance(value, tuple | frozenset) else fields_of(value).values()
    return any(_names_another(part, owner) for part in parts)


def _read_by_refusals(system: System, state: ClusterState) -> set[str]:
    read = set[str]()
    for envelope in state.flight:
        if _obstacle(system, state, envelope) != "refused":
            continue
        components = tuple(system.model_cache.components)
        action = Action("deliver", "", envelope.dst, envelope=envelope, reads=components)
        if call := call_of(system, state, action):
            local, *others = call.arguments
            # The stand-in for the local state does not support every operation.
            with suppress(Exception):
                MethodCall(call.method, (watched(local, read), *others)).run()
    return read


def _read_by_guards(system: System, state: ClusterState) -> set[str]:
    read = set[str]()
    for handler in system.model_cache.table:
        if handler.when is None:
            continue
        model = (system.protocol,) if takes_model(handler.when) else ()
        for local in state.locals:
            # The guard may be written for another role.
            with suppress(Exception):
                handler.when(*model, watched(memory(local), read))
    return read


def _message_text(system: System, state: ClusterState, envelope: Envelope) -> str:
    sender = f" from {envelope.src}" if envelope.src else ""
    text = f"{type(envelope.message).__name__}{sender}"
    obstacle = _obstacle(system, state, envelope)
    return f"{text} ({obstacle})" if obstacle else text


def _obstacle(system: System, state: ClusterState, envelope: Envelope) -> str:
    """Why a message stays in flight; "" if its receiver takes it and sends it again."""
    if envelope.dst in state.world.down:
        return "receiver down"
    if (envelope.src, envelope.dst) in state.world.blocked:
        return "link cut"
    if envelope not in system.network.deliverable(state.flight):
        return "queued"
    return "" if system.moves_of(state, "deliver", "", envelope) else "refused"
