"""Describes how two observations differ that should have been equal."""

from itertools import zip_longest

from splitbrain.implementation.node import Observation
from splitbrain.traces.plain import plain, short

#: How much of a driver's `state` is quoted before its first difference.
CHARACTERS_BEFORE = 60
#: How much of a driver's `state` is quoted from its first difference on.
CHARACTERS_AFTER = 30


def difference(first: Observation, second: Observation) -> str:
    """The most informative part that differs, with both values. It completes "they differ in"."""
    if first.view != second.view:
        second_fields = plain(second.view)
        for name, value in plain(first.view).items():
            if name in second_fields and value != second_fields[name]:
                return f"{name} ({short(value)} and {short(second_fields[name])})"
    if first.sends != second.sends:
        return f"the messages sent ([{_sends_text(first)}] and [{_sends_text(second)}])"
    if first.answers != second.answers:
        return f"the answers to clients ({first.answers} and {second.answers})"
    events = first.events.enabled ^ second.events.enabled
    events |= first.events.limited ^ second.events.limited
    if events:
        return f"whether {min(events)} is enabled"
    if first.state_text != second.state_text:
        return _state_difference(first.state_text, second.state_text)
    return "the resulting state"


def _sends_text(observation: Observation) -> str:
    return ", ".join(f"{sent.message.text} to {sent.dst}" for sent in observation.sends)


def _state_difference(first: str, second: str) -> str:
    matches = [one == other for one, other in zip_longest(first, second)]
    index = matches.index(False)
    excerpt = slice(max(index - CHARACTERS_BEFORE, 0), index + CHARACTERS_AFTER)
    return f"`state`, at character {index + 1} ({first[excerpt]!r} and {second[excerpt]!r})"
