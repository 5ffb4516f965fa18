"""Actions and messages in words, for diagrams and for the lines of a `.trace` file."""

import re
from collections.abc import Sized

from splitbrain.traces.changes import known
from splitbrain.traces.messages import MESSAGE_LOST
from splitbrain.traces.partitions import label as cut_label
from splitbrain.traces.trace import Action, Envelope


def action_text(action: Action, lanes: tuple[str, ...], blocked: Sized = ()) -> str:
    """An action in one line: `n1 Join ← n2 (round 1)`, `partition: n1 | n2 n3`.

    blocked: all pairs that are blocked after it.
    """
    if action.process is not None:
        text = f"{action.process} {action_title(action)}"
        if action.envelope is not None:
            source = f" ← {action.envelope.src}" if action.envelope.src else ""
            text += f"{source} {_said(action, action.envelope.text)}"
        return text.rstrip()
    if action.kind == "cut":
        whole = len(blocked) <= len(action.pairs)
        return f"partition: {cut_label(lanes, frozenset(action.pairs), whole)}"
    return "healed" if action.kind == "heal" else world_text(action)


def world_text(action: Action) -> str:
    """An action of the network in words."""
    names = {
        "drop": "lost",
        MESSAGE_LOST: "lost in the outage",
        "duplicate": "duplicated",
        "heartbeats": "the failure detector listens for heartbeats instead of pinging",
    }
    text = names.get(action.kind, action.name)
    if action.envelope is not None:
        text += f": {envelope_text(action.envelope)}"
    # A property that fails says how: "one_leader raised ZeroDivisionError: ...".
    return f"{text} {action.note}" if action.note else text


def envelope_text(envelope: Envelope) -> str:
    """A message with its ends: `n1 → n2 Vote(term 2)`."""
    return f"{envelope.src} → {envelope.dst} {envelope.text}".lstrip()


def abstract_text(action: Action) -> str:
    """The action of a refined specification; "" if there is none."""
    return f"specification: {action.action}" if action.action else ""


def action_title(action: Action) -> str:
    """The name of a process's action, with its label and its peer."""
    name = f"{action.name} [{action.label}]" if action.label else action.name
    if action.peer is not None and action.peer not in action.name.split():
        return f"{name} {action.peer}"
    return name


def delivery_text(action: Action) -> tuple[str, bool]:
    """The sender and text of a received message, and whether the text was too long to repeat."""
    if action.envelope is None:
        return "", False
    text = action.envelope.text
    shortened = known(text) != text
    said = _said(action, f"{text.partition('(')[0]}…" if shortened else text)
    source = f"{action.envelope.src or 'the initial network'} "
    received = f"{source}{said.removeprefix('…').lstrip(': ')}".strip()
    return f"← {received}", shortened


def _said(action: Action, message: str) -> str:
    """A message without its name where its handler, which is named already, is called alike."""
    name = re.match(rf"{re.escape(action.name)}\b", message)
    return message[name.end() :] if name else message
