"""The messages that arrive in an episode, in words."""

from collections.abc import Iterable, Sequence
from typing import Any

from splitbrain.traces.episodes import Arrival
from splitbrain.traces.plain import field_text, is_record, omitted_fields, with_names
from splitbrain.traces.trace import Envelope
from splitbrain.traces.wording.phrases import at_most, clipped, lanes_text

#: The most characters of the fields of one message.
LONGEST_FIELDS = 110
#: A field that is too long is clipped if this many characters are left, and otherwise omitted.
_LEAST_CLIPPED = 30


def message_name(envelope: Envelope) -> str:
    """The class of a message, or the beginning of its label."""
    name = envelope.class_name or envelope.text
    return clipped(name.partition("(")[0] or name, LONGEST_FIELDS)


def late_title(late: Sequence[Arrival]) -> str:
    """The first of the messages of one earlier step, without its fields."""
    return _late_text(_by_message(late)[0], message_name(late[0].envelope))


class MessageTeller:
    """Tells the messages of one episode, in the order of their first arrivals.

    A field is left out while it has the value that the line last gave for that name. If messages of
    one class differ, each repeats the fields of the earlier ones, so that they can be compared.
    """

    def __init__(self) -> None:
        self._values: dict[str, Any] = {}
        self._fields_by_class: dict[str, set[str]] = {}
        self._texts: set[str] = set()

    def late(self, late: Sequence[Arrival]) -> str:
        """The messages of one earlier step: `n2's Prepare(ballot 1) of step 1 reaches n4`."""
        groups = _by_message(late)
        return at_most([_late_text(group, self._label(group[0].envelope)) for group in groups])

    def following(self, arrivals: Iterable[Arrival], actor: str | None) -> str:
        """The messages that were sent in the episode. The actor is not named as one of their ends."""
        texts = []
        for group in _with_a_common_end(arrival.envelope for arrival in arrivals):
            senders = lanes_text(envelope.src for envelope in group)
            receivers = lanes_text(envelope.dst for envelope in group)
            text = self._label(group[0])
            if senders != actor:
                text += f" from {senders}"
            if receivers != actor or senders == actor:
                text += f" to {receivers}"
            texts.append(text + _repetitions(group))
        return at_most(texts)

    def _label(self, envelope: Envelope) -> str:
        message = with_names(envelope.message)
        if not is_record(message) or len(message) == 1:
            return clipped(envelope.text, LONGEST_FIELDS)
        earlier_fields = self._fields_by_class.setdefault(message["type"], set())
        repeated = set() if envelope.text in self._texts else set(earlier_fields)
        self._texts.add(envelope.text)
        empty = omitted_fields(message)
        fields = {}
        for name, value in message.items():
            is_implied = self._values[name] == value if name in self._values else name in empty
            if name != "type" and (name in repeated or not is_implied):
                fields[name] = value
        earlier_fields.update(fields)
        name = message_name(envelope)
        return f"{name}({self._fields_text(fields)})" if fields else name

    def _fields_text(self, fields: dict[str, Any]) -> str:
        """As many fields as there is room for. Short ones have the first claim."""
        whole = {name: field_text(name, value) for name, value in fields.items()}
        told = {}
        room = LONGEST_FIELDS
        for name in sorted(whole, key=lambda name: len(whole[name])):
            if len(whole[name]) <= room or room >= _LEAST_CLIPPED:
                told[name] = clipped(whole[name], room)
                room -= len(told[name])
            # A value that was not told in full implies no later one.
            self._values[name] = fields[name] if told.get(name) == whole[name] else None
        texts = [told[name] for name in fields if name in told]
        return ", ".join(texts if len(told) == len(fields) else [*texts, "…"])


def _by_message(late: Sequence[Arrival]) -> list[list[Arrival]]:
    groups: dict[tuple[str, str], list[Arrival]] = {}
    for arrival in late:
        groups.setdefault((arrival.envelope.src, arrival.envelope.text), []).append(arrival)
    return list(groups.values())


def _late_text(alike: Sequence[Arrival], label: str) -> str:
    first = alike[0]
    sender = f"{first.envelope.src}'s" if first.envelope.src else "the"
    message = f"{label} of step {first.sent}" if first.sent else f"initial {label}"
    receivers = lanes_text(arrival.envelope.dst for arrival in alike)
    again = " again" if all(arrival.is_repeated for arrival in alike) else ""
    count = _repetitions([arrival.envelope for arrival in alike])
    return f"{sender} {message} reaches {receivers}{again}{count}"


def _repetitions(alike: Sequence[Envelope]) -> str:
    """The number of deliveries of a message, if it reaches some process more than once."""
    channels = {(envelope.src, envelope.dst) for envelope in alike}
    return f" ({len(alike)} deliveries)" if len(channels) < len(alike) else ""


def _with_a_common_end(envelopes: Iterable[Envelope]) -> list[list[Envelope]]:
    """Groups of equal messages that all have one sender, or all have one receiver."""
    groups: list[list[Envelope]] = []
    for envelope in envelopes:
        for group in groups:
            has_sender = all(other.src == envelope.src for other in group)
            has_receiver = all(other.dst == envelope.dst for other in group)
            if group[0].text == envelope.text and (has_sender or has_receiver):
                group.append(envelope)
                break
        else:
            groups.append([envelope])
    return groups
