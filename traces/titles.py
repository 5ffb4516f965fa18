"""The titles of deliveries in real code.

One handler receives all messages of real code. Stored traces and coverage have its name, but text
and diagrams show the type of the message, which they take from the message's label.
"""

import re

import attrs

from splitbrain.traces.trace import Action

_HANDLER = "Message"
_NAME = r"(?!(?:true|false|none|n\d+)\b)([^\W\d]\w*(?:(?:-|\.|::)\w+)*)"
#: `vote(term 1)` or `vote term=1`, but not `term=1` or `b'bytes'`.
_NAMED = re.compile(rf"{_NAME}(?:$|[ (\[{{]|: )")
#: `(vote, 1)` or `[vote, 1]`.
_SEQUENCE = re.compile(rf"[(\[]{_NAME}[,)\]]")
#: `(Vote (term 1))`, the form of an enum in serde. Group 2 has the fields.
_WRAPPED = re.compile(rf"\({_NAME} \((.*)\)\)$")


def titled(action: Action) -> Action:
    """The action as it is shown. It cannot be replayed."""
    if action.kind != "deliver" or action.name != _HANDLER or action.envelope is None:
        return action
    return attrs.evolve(action, name=_message_type(action.envelope.text))


def _message_type(label: str) -> str:
    if match := _NAMED.match(label) or _SEQUENCE.match(label):
        return match[1]
    match = _WRAPPED.match(label)
    if match and _is_balanced(match[2]):
        return match[1]
    return _HANDLER


def _is_balanced(text: str) -> bool:
    depth = 0
    for character in text:
        if character == "(":
            depth += 1
        elif character == ")":
            depth -= 1
        if depth < 0:
            return False
    return depth == 0
