"""Match the lines of a `.trace` file with the steps of a model that has changed since.

A line identifies an event (process, handler, peer, message) and possibly an outcome. Its note and
label are annotations, which may be reworded. Records may have gained fields.
"""

import re
from collections.abc import Mapping
from typing import Any

from attrs import evolve

from splitbrain.traces.formats.schedule import event_line, heard_text, one_line, sent_text
from splitbrain.traces.plain import is_record, short
from splitbrain.traces.trace import Action, Envelope, State
from splitbrain.traces.wording.actions import envelope_text

#: Precedes the messages in the description of an initial state.
IN_FLIGHT = "on its way: "


def is_event(line: str, action: Action, lanes: tuple[str, ...], new_fields: bool = False) -> bool:
    """Whether the line names this event.

    Args:
        new_fields: Ignore message fields that it does not mention.
    """
    outline = _outline(line)
    end = len(outline.partition(": ")[0]) if action.process else len(line)
    event = line[:end]
    for bracket in reversed([*re.finditer(r" \[_*\]", outline[:end])]):
        event = event[: bracket.start()] + event[bracket.end() :]
    envelope = action.envelope
    if envelope and new_fields:
        envelope = _narrow_envelope(envelope, event)
    return event == event_line(evolve(action, note="", label="", envelope=envelope), lanes)


def is_outcome(line: str, action: Action, after: State) -> bool:
    """Whether the step agrees with the outcome in brackets at the end of the line, if there is one."""
    bracket = re.search(r"\[(_+)\]$", _outline(line))
    if bracket is None or (action.label and line.count("[") == 1):
        return True
    choice = line[bracket.start(1) : bracket.end(1)]
    if choice == "nothing" or choice.startswith("→ "):
        sends = tuple(_narrow_envelope(envelope, choice) for envelope in action.sends)
        return choice == sent_text(evolve(action, sends=sends))
    fields = after.processes.get(str(action.process), {})
    if choice.startswith("hears ") and "hears" not in fields:
        return choice == heard_text(action)
    return _has_values(choice, fields)


def is_start(line: str, state: State) -> bool:
    """Whether an initial state agrees with the line of step 0."""
    for part in filter(None, _split(line, "; ")):
        lane, _, values = part.partition(" ")
        if part.startswith(IN_FLIGHT):
            sent = ", ".join(envelope_text(_narrow_envelope(e, part)) for e in state.network)
            if part != one_line(IN_FLIGHT + (sent or "nothing")):
                return False
        elif lane not in state.processes or not _has_values(values, state.processes[lane]):
            return False
    return True


def _has_values(text: str, fields: Mapping[str, Any]) -> bool:
    """Whether no `name value` pair in the text contradicts the fields."""
    pairs = (pair.partition(" ") for pair in _split(text, ", "))
    return all(
        value == one_line(short(_narrow(fields[name], value)))
        for name, _, value in pairs
        if name in fields
    )


def _narrow_envelope(envelope: Envelope, text: str) -> Envelope:
    return evolve(envelope, message=_narrow(envelope.message, text))


def _narrow(data: Any, text: str) -> Any:
    """Plain data without the record fields that the text does not mention."""
    if isinstance(data, list):
        return [_narrow(item, text) for item in data]
    if not isinstance(data, Mapping):
        return data
    fields = {name: _narrow(value, text) for name, value in data.items()}
    if not is_record(data):
        return fields
    words = {"type", *re.findall(r"\w+", text)}
    # `short` omits the name of a record's only field if its value is a record.
    return {n: v for n, v in fields.items() if n in words or (is_record(v) and len(v) > 1)}


def _outline(text: str) -> str:
    """The text with everything inside brackets replaced by underscores."""
    depth = 0
    characters = []
    for character in text:
        if character in ")]}" and depth > 0:
            depth -= 1
        characters.append("_" if depth else character)
        if character in "([{":
            depth += 1
    return "".join(characters)


def _split(text: str, separator: str) -> list[str]:
    """Split at the separators outside brackets."""
    parts = []
    start = 0
    for part in _outline(text).split(separator):
        parts.append(text[start : start + len(part)])
        start += len(part) + len(separator)
    return parts
