"""Puts into words how two outcomes of one event differ."""

from collections.abc import Collection, Iterator, Mapping
from typing import Any, NamedTuple

from splitbrain.traces.changes import STILL_ON_DISK, changes, value_text
from splitbrain.traces.plain import NOTHING, is_record
from splitbrain.traces.trace import Action, Envelope, State

IMPOSSIBLE = "this step is not possible"
NOT_SO = "no such change"
#: The most fields that the description of one outcome names.
MOST_FIELDS = 4

#: A lane, and the name of a field such as `log` or `accepted.term`.
_Field = tuple[str, str]


class Transition(NamedTuple):
    """A step as plain data. It has no action if its event was not possible."""

    before: State
    action: Action | None
    after: State


def is_same_message(one: Envelope, other: Envelope) -> bool:
    """Whether two messages are equal. An erased sender matches every sender."""
    same_sender = one.src == other.src or "" in (one.src, other.src)
    same_content = (one.class_name, one.message) == (other.class_name, other.message)
    return same_sender and one.dst == other.dst and same_content


def distance(one: State, other: State) -> int:
    """The number of fields and messages in which two states differ."""
    return len(_unequal(one, other)) + len(one.copies.items() ^ other.copies.items())


def contrast(ours: Transition, theirs: Transition) -> tuple[str, str] | None:
    """What each step does and the other does not; None if they have the same effect.

    A field that neither step changes is no difference, even if an earlier step has made it unequal.
    """
    if ours.action and not theirs.action:
        return (text, IMPOSSIBLE) if (text := _effect(ours)) else None
    unequal = _unequal(ours.after, theirs.after) + _unshared(ours.after, theirs.after)
    fields = [field for field in unequal if _changes(ours, field) != _changes(theirs, field)]
    if not (fields or _only_sent(ours, theirs) or _only_sent(theirs, ours)):
        return None
    return _outcome(ours, theirs, fields) or NOT_SO, _outcome(theirs, ours, fields) or NOT_SO


def _effect(step: Transition) -> str:
    """The reason, changes and messages of a step."""
    idle = Transition(step.before, None, step.before)
    text = _outcome(step, idle, _unequal(step.before, step.after))
    is_fault = step.before.extra != step.after.extra
    return text or ("it happens" if is_fault else "")


def state_contrast(ours: State, theirs: State) -> tuple[str, str] | None:
    """The unequal values of two states; None if there is none."""
    fields = _unequal(ours, theirs)
    if not fields:
        return None
    return _values(ours, fields), _values(theirs, fields)


def _values(state: State, fields: list[_Field]) -> str:
    parts = [f"{lane} {name}: {value_text(_value(state, (lane, name)))}" for lane, name in fields]
    return "; ".join(_first(parts))


def _unequal(one: State, other: State) -> list[_Field]:
    return [
        (lane, name)
        for lane, fields in one.processes.items()
        for name in _unequal_names(fields, other.processes.get(lane, fields))
    ]


def _unshared(one: State, other: State) -> list[_Field]:
    """The fields that only one of the models has."""
    return [
        (lane, name)
        for lane, fields in one.processes.items()
        for name in sorted(fields.keys() ^ other.processes.get(lane, fields).keys())
    ]


def _unequal_names(one: Mapping[str, Any], other: Mapping[str, Any]) -> Iterator[str]:
    for name in one:
        if name != "type" and name in other and one[name] != other[name]:
            yield name


def _value(state: State, field: _Field) -> Any:
    return state.processes[field[0]].get(field[1], NOTHING)


def _changes(step: Transition, field: _Field) -> tuple[str, ...]:
    return changes({field[1]: _value(step.before, field)}, {field[1]: _value(step.after, field)})


def _only_sent(step: Transition, other: Transition) -> list[Envelope]:
    left = [*step.action.sends] if step.action else []
    for envelope in other.action.sends if other.action else ():
        if match := next((each for each in left if is_same_message(each, envelope)), None):
            left.remove(match)
    return left


def _outcome(step: Transition, other: Transition, fields: Collection[_Field]) -> str:
    assert step.action
    actor = step.action.process
    changed = []
    kept = []
    for field in sorted(fields, key=lambda field: field[0] != actor):
        owner = "" if field[0] == actor else f"{field[0]} "
        shared = _changes(other, field)
        own = [owner + text for text in _changes(step, field) if text not in shared]
        changed += own
        if not own and field[1] in step.after.processes[field[0]]:
            kept += [owner + text for text in _kept(step, other, field)]
    parts = [*_first(changed + kept), *_sends(step, other)]
    reason = _reason(step.action)
    if parts and reason and reason != _reason(other.action):
        return f"({reason}) {'; '.join(parts)}"
    return "; ".join(parts)


def _kept(step: Transition, other: Transition, field: _Field) -> list[str]:
    """The value of a field, or of its parts, that only the other step changes."""
    name = field[1]
    ours = _value(step.after, field)
    theirs = _value(other.after, field)
    if name == STILL_ON_DISK:
        return ["memory matches the disk" if ours == NOTHING else "not flushed"]
    if is_record(ours) and is_record(theirs) and ours["type"] == theirs["type"]:
        return [f"{name}.{n} is {value_text(ours[n])}" for n in _unequal_names(ours, theirs)]
    verb = "is" if _changes(step, field) else "stays"
    return [f"{name} {verb} {value_text(ours)}"]


def _sends(step: Transition, other: Transition) -> list[str]:
    own = _only_sent(step, other)
    verb = "sends" if own else "does not send"
    assert step.action
    sent_types = {envelope.class_name for envelope in step.action.sends}
    receivers: dict[str, dict[str, None]] = {}
    for envelope in own or _only_sent(other, step):
        name = envelope.class_name
        text = name if name and name not in sent_types else envelope.text
        receivers.setdefault(text, {})[envelope.dst] = None
    return [f"{verb} {text} to {', '.join(lanes)}" for text, lanes in receivers.items()]


def _reason(action: Action | None) -> str:
    return ": ".join(filter(None, (action.label, action.note))) if action else ""


def _first(parts: list[str]) -> list[str]:
    if len(parts) <= MOST_FIELDS + 1:
        return parts
    return [*parts[:MOST_FIELDS], f"{len(parts) - MOST_FIELDS} more differences"]
