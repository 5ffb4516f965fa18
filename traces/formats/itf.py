"""Traces as files: the Informal Trace Format of Apalache (ADR 015).

Each state holds the variables of `State`. Data that ITF has no field for (the model, the actions) are
under "#meta", which other tools skip. Records keep the order of their fields.
"""

import json
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any, get_args

from attrs import asdict, evolve

from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats.files import LARGEST, read_text, too_large
from splitbrain.traces.formats.itf_reader import ItfNode, read_harness, read_names, read_trap
from splitbrain.traces.formats.itf_values import decoded, encoded
from splitbrain.traces.naming import named
from splitbrain.traces.plain import plain
from splitbrain.traces.trace import (
    Action,
    ClientOperation,
    Ending,
    Envelope,
    RecoveryPhase,
    State,
    Step,
    Trace,
)

#: The version of `#meta.splitbrain` and of the variables. A file without one has version 1.
VERSION = 2
_FORMAT = "https://apalache-mc.org/docs/adr/015adr-trace.html"
#: The levels of lists and objects in a file; states of real models reach some 15 levels.
DEEPEST = 100
_VARIABLES = ("processes", "network", "down", "paused", "blocked", "leads", "extra")


def dump(trace: Trace) -> str:
    """The text of an ITF file; equal traces give equal text."""
    plain_states = [_state(index, step) for index, step in enumerate(trace.steps)]
    states, names = encoded(plain_states, levels=DEEPEST - 1)
    document: dict[str, Any] = {
        "#meta": {
            "format": "ITF",
            "format-description": _FORMAT,
            "source": trace.model,
            "description": f"{trace.property}: {trace.sentence}",
            "splitbrain": {
                "version": VERSION,
                "model": trace.model,
                "knobs": dict(trace.knobs),
                "chosen": list(trace.chosen),
                "scope": dict(trace.scope),
                "property": trace.property,
                "sentence": trace.sentence,
                "reason": trace.reason,
                "culprits": list(trace.culprits),
                "lanes": list(trace.lanes),
                "names": names,
                **_optional_metadata(trace),
            },
        },
        "vars": list(_VARIABLES),
        "states": states,
    }
    if trace.trap is not None and trace.trap.loop is not None:
        # The loop begins in this state, and ends in the last one, which is equal to it.
        document["loop"] = trace.trap.loop
    elif trace.trap is not None and trace.trap.fair:
        document["loop"] = len(trace.steps) - 1
    text = json.dumps(document, indent=2, default=_mapping) + "\n"
    # A trace that cannot be read again is better refused now than when it is replayed.
    load(text)
    return text


def load(text: str, name: str = "the trace") -> Trace:
    """The trace in the text of an ITF file; errors refer to the file by `name`."""
    if len(text) > LARGEST:
        raise too_large(name)
    try:
        document = json.loads(text, object_hook=_small_integer)
    except json.JSONDecodeError as error:
        raise TraceError(f"{name}: not JSON: {error}") from None
    except ValueError:
        raise TraceError(f"{name}: contains an integer with too many digits") from None
    except RecursionError:
        raise _too_deep(name) from None
    if _deeper(document, DEEPEST):
        raise _too_deep(name)
    return _trace(ItfNode(name, "", document))


def read(path: Path | str) -> Trace:
    """The trace in an ITF file."""
    return load(read_text(path), str(path))


def _small_integer(value: dict[str, Any]) -> Any:
    """Decode a small `#bigint`. Other tools write every integer in that form."""
    digits = value.get("#bigint")
    if len(value) == 1 and isinstance(digits, str) and re.fullmatch("-?[0-9]{1,16}", digits):
        return plain(int(digits))
    return value


def _deeper(document: Any, most: int) -> bool:
    """Whether lists and objects are nested more deeply than the recursive writer allows."""
    level: list[Any] = [[document]]
    for _ in range(most + 1):
        objects = (value.values() if isinstance(value, dict) else value for value in level)
        level = [item for items in objects for item in items if isinstance(item, (dict, list))]
        if not level:
            return False
    return True


def _too_deep(name: str) -> TraceError:
    return TraceError(f"{name}: its values are nested too deeply (more than {DEEPEST} levels)")


# -- writing ----------------------------------------------------------------------------------


def _optional_metadata(trace: Trace) -> dict[str, Any]:
    """The members of `#meta.splitbrain` that are omitted at their defaults."""
    metadata: dict[str, Any] = {}
    if trace.ending != "violated":
        metadata["ending"] = trace.ending
    if trace.expression:
        metadata["expression"] = trace.expression
    if trace.trap:
        metadata["trapped"] = trace.trap.first
        if trace.trap.bounds:
            metadata["bounds"] = list(trace.trap.bounds)
        if trace.trap.fair:
            metadata["epoch_shift"] = trace.trap.shift
    if trace.operations:
        metadata["operations"] = [_members(operation) for operation in trace.operations]
    if trace.recovery:
        metadata["recovery"] = _members(trace.recovery)
    if trace.harness:
        metadata["harness"] = dict(trace.harness)
    if trace.display_names:
        metadata["display_names"] = dict(trace.display_names)
    return metadata


def _mapping(value: Any) -> dict[Any, Any]:
    """Convert a mapping that is not a dict, which `json` cannot serialise itself."""
    if isinstance(value, Mapping):
        return dict(value)
    raise TypeError(f"{value!r} is not plain data: pass it through `plain` first")


def _members(record: ClientOperation | RecoveryPhase) -> dict[str, Any]:
    return asdict(record, filter=lambda _, value: value is not None)


def _state(index: int, step: Step) -> dict[str, Any]:
    meta: dict[str, Any] = {"index": index}
    if step.action is not None:
        meta["action"] = _action(step.action)
    if step.choice:
        meta["choice"] = step.choice
    if step.unseen:
        meta["unseen"] = [list(pair) for pair in step.unseen]
    state = step.state
    return {
        "#meta": meta,
        "processes": {"#map": [[lane, dict(fields)] for lane, fields in state.processes.items()]},
        "network": [_envelope(envelope) for envelope in state.network],
        "down": {"#set": list(state.down)},
        "paused": {"#set": list(state.paused)},
        "blocked": {"#set": [{"#tup": list(pair)} for pair in state.blocked]},
        "leads": {"#map": [[lane, text] for lane, text in state.leads.items()]},
        "extra": dict(state.extra),
    }


def _action(action: Action) -> dict[str, Any]:
    """Encode only the fields that are set: most actions have neither pairs nor reads."""
    fields: dict[str, Any] = {"kind": action.kind, "name": action.name}
    if action.process is not None:
        fields["process"] = action.process
    if action.peer is not None:
        fields["peer"] = action.peer
    if action.envelope is not None:
        fields["envelope"] = _envelope(action.envelope)
    if action.sends:
        fields["sends"] = [_envelope(envelope) for envelope in action.sends]
    if action.reads:
        fields["reads"] = list(action.reads)
    if action.pairs:
        fields["pairs"] = [list(pair) for pair in action.pairs]
    if action.note:
        fields["note"] = action.note
    if action.label:
        fields["label"] = action.label
    if action.action:
        fields["action"] = action.action
    return fields


def _envelope(envelope: Envelope) -> dict[str, Any]:
    return {"src": envelope.src, "dst": envelope.dst, "message": envelope.message}


# -- reading ----------------------------------------------------------------------------------


def _trace(document: ItfNode) -> Trace:
    if not isinstance(document.value, dict) or "states" not in document.value:
        raise document.wrong('not a trace in the Informal Trace Format (no "states")')
    meta = document.at("#meta").at("splitbrain")
    meta.check_version(VERSION)
    lanes = meta.at("lanes").strings()
    if not lanes or len(set(lanes)) < len(lanes):
        raise meta.at("lanes").wrong("must name every process once")
    names = read_names(meta.maybe("names"))
    written = document.at("states")
    states = evolve(written, value=decoded(written.value, names)).items()
    if not states:
        raise written.wrong("must hold at least the initial state")
    ending = meta.maybe("ending")
    expression = meta.maybe("expression")
    operations = meta.maybe("operations")
    recovery = meta.maybe("recovery")
    calls = operations.items() if operations else ()
    trace = Trace(
        model=meta.at("model").string(),
        knobs=meta.at("knobs").record(),
        chosen=meta.at("chosen").strings(),
        scope=meta.at("scope").record(),
        property=meta.at("property").string(),
        sentence=meta.at("sentence").string(),
        reason=meta.at("reason").string(),
        culprits=meta.at("culprits").names(lanes),
        lanes=lanes,
        steps=tuple(_read_step(node, index, lanes) for index, node in enumerate(states)),
        trap=read_trap(
            meta.maybe("trapped"),
            document.maybe("loop"),
            meta.maybe("bounds"),
            len(states) - 1,
            meta.maybe("epoch_shift"),
        ),
        ending="violated" if ending is None else ending.one_of(get_args(Ending)),
        operations=tuple(_read_operation(node, len(states) - 1) for node in calls),
        recovery=None if recovery is None else _read_recovery(recovery),
        harness=read_harness(meta.maybe("harness")),
        expression="" if expression is None else expression.string(),
    )
    return named(trace, read_names(meta.maybe("display_names")))


def _read_operation(node: ItfNode, last: int) -> ClientOperation:
    called = node.at("called").step(0, last)
    returned = node.maybe("returned")
    end = None if returned is None else returned.step(called, last)
    return ClientOperation(node.at("node").string(), node.at("text").string(), called, end)


def _read_recovery(node: ItfNode) -> RecoveryPhase:
    return RecoveryPhase(
        core=node.at("core").strings(),
        rounds=node.at("rounds").count(),
        stage=node.at("stage").string(),
        views=tuple(
            (lane, tuple((name, text.string()) for name, text in fields.entries()))
            for lane, fields in node.at("views").entries()
        ),
        repeating=tuple((step, times.count()) for step, times in node.at("repeating").entries()),
    )


def _read_step(node: ItfNode, index: int, lanes: tuple[str, ...]) -> Step:
    meta = node.at("#meta")
    if meta.at("index").value != index:
        raise meta.at("index").wrong(f"must be {index}")
    action = meta.maybe("action")
    if (action is None) != (index == 0):
        raise meta.wrong('every state but the first needs an "action"')
    processes = {key: value.record() for key, value in node.at("processes").mapping(lanes)}
    if set(processes) != set(lanes):
        raise node.at("processes").wrong(f"must hold the processes {', '.join(lanes)}")
    state = State(
        processes=processes,
        network=tuple(_read_envelope(item) for item in node.at("network").items()),
        down=node.at("down").inside_set().names(lanes),
        paused=node.at("paused").inside_set().names(lanes),
        blocked=tuple(
            item.inside_tuple().pair(lanes) for item in node.at("blocked").inside_set().items()
        ),
        leads={key: value.string() for key, value in node.at("leads").mapping(lanes)},
        extra=node.at("extra").record(),
    )
    choice = meta.maybe("choice")
    unseen = meta.maybe("unseen")
    return Step(
        None if action is None else _read_action(action, lanes),
        state,
        "" if choice is None else choice.string(),
        () if unseen is None else tuple(_read_field(item, lanes) for item in unseen.items()),
    )


def _read_field(node: ItfNode, lanes: tuple[str, ...]) -> tuple[str, str]:
    parts = node.items()
    if len(parts) != 2:
        raise node.wrong("must be a pair of a process and a field")
    return parts[0].name(lanes), parts[1].string()


def _read_action(node: ItfNode, lanes: tuple[str, ...]) -> Action:
    def optional_name(key: str) -> str | None:
        child = node.maybe(key)
        return None if child is None else child.name(lanes)

    envelope = node.maybe("envelope")
    sends = node.maybe("sends")
    reads = node.maybe("reads")
    pairs = node.maybe("pairs")
    note, label, abstract = map(node.maybe, ("note", "label", "action"))
    return Action(
        kind=node.at("kind").string(),
        name=node.at("name").string(),
        process=optional_name("process"),
        peer=optional_name("peer"),
        envelope=None if envelope is None else _read_envelope(envelope),
        sends=() if sends is None else tuple(_read_envelope(item) for item in sends.items()),
        reads=() if reads is None else reads.names(lanes),
        pairs=() if pairs is None else tuple(item.pair(lanes) for item in pairs.items()),
        note="" if note is None else note.string(),
        label="" if label is None else label.string(),
        action="" if abstract is None else abstract.string(),
    )


def _read_envelope(node: ItfNode) -> Envelope:
    src = node.at("src").string()
    dst = node.at("dst").string()
    message = node.at("message")
    message.check()
    return Envelope(src, dst, message.value)
