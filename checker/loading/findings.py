"""The results of `lint`."""

import inspect
from collections.abc import Callable
from typing import Any, Literal

import attrs

from splitbrain.spec.inspection.locations import class_location, has_location

Rule = Literal[
    "bound", "handler", "message", "role", "outcome", "component", "value", "return", "mutation",
    "property",
]  # fmt: skip

#: A check reports this mistake too.
DISCARDED_COPY = "returns a changed copy, which is discarded: assign it, as in `s = evolve(s, ...)`"


@attrs.frozen
class LintFinding:
    """A likely mistake and its location."""

    file: str
    line: int
    rule: Rule
    text: str


def finding_at(function: Callable[..., Any], node: Any, rule: Rule, text: str) -> LintFinding:
    """A finding at a node in the syntax tree of a function."""
    return LintFinding(inspect.getfile(function), node.lineno, rule, text)


def finding_in(cls: type, member: str, rule: Rule, text: str) -> LintFinding:
    """A finding at a member of a class, or at the class if the member is ""."""
    location = class_location(cls, member)
    if not has_location(location):
        return LintFinding(location, 1, rule, text)
    file, _, line = location.rpartition(":")
    return LintFinding(file, int(line), rule, text)
