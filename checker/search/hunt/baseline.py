"""Recognises findings that a user has accepted, in runs that may be longer and name other nodes.

No signature can tell all causes apart. This one has the symptom, and the ingredients that a typical run
lacks. Walks omit ingredients at random, so another bug with the same symptom also appears without them.
"""

import re
from typing import NamedTuple

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.settings import Settings
from splitbrain.search.runs import Run
from splitbrain.semantics.outages import MESSAGE_LOST
from splitbrain.spec.real_code.panics import is_panic_group
from splitbrain.spec.real_code.recovery import stall_group

#: The fault of a node that stays down in a recovery phase.
OUTAGE = "outage"
#: Faults that a delay can replace, or that only end another fault.
_INTERCHANGEABLE_FAULTS = frozenset(
    {"drop", MESSAGE_LOST, "cut", "heal", "pause", "resume", "restart"}
)
_CLOSING = {"(": ")", "[": "]", "{": "}"}


def without_numbers(reason: str) -> str:
    """A property's explanation without the parts that differ between the runs of one bug."""
    return re.sub(r"\bn\d+((, | and )n\d+)*|\d+", "#", reason)


def is_same_explanation(first: str, second: str) -> bool:
    """Whether two explanations differ at most in the order of sets, which each process chooses."""
    return _with_sorted_sets(first) == _with_sorted_sets(second)


def _with_sorted_sets(text: str) -> str:
    # For each open bracket: the bracket, and its items so far.
    stack = [("", [""])]
    for token in re.split(r"([][(){}]|, )", text):
        opening, items = stack[-1]
        if token in _CLOSING:
            stack.append((token, [""]))
        elif opening and token == _CLOSING[opening]:
            stack.pop()
            content = ", ".join(sorted(items) if opening == "{" else items)
            stack[-1][1][-1] += f"{opening}{content}{token}"
        elif token == ", ":
            items.append("")
        else:
            items[-1] += token
    return "".join(opening + ", ".join(items) for opening, items in stack)


class Signature(NamedTuple):
    """The facts by which findings are compared."""

    #: The name of the property or group.
    name: str
    #: The property's explanation, without numbers and the names of nodes. For a history that
    #: is not linearizable, its kind of anomaly.
    reason: str
    #: The kinds of faults in the run.
    faults: frozenset[str]
    #: The kinds of admin events in the run, and the parameters that are not at their defaults.
    features: frozenset[str]

    @classmethod
    def of(
        cls, name: str, reason: str, run: Run, settings: Settings, table: EventTable
    ) -> Signature:
        """The signature of a finding."""
        steps = {(action.kind, action.name) for action, _ in run[1:]}
        used = [event for event in table.events if (event.kind, event.name) in steps]
        faults = frozenset(event.kind for event in used if event.is_fault)
        admin_families = [event.family for event in used if event in table.admin_events]
        features = frozenset((*admin_families, *settings))
        return cls(name, without_numbers(reason), faults - _INTERCHANGEABLE_FAULTS, features)

    def with_outage(self) -> Signature:
        """The signature of a stall for which some node stays down, which its run does not show."""
        return self._replace(faults=self.faults | {OUTAGE})

    @property
    def ingredients(self) -> frozenset[str]:
        """The faults and the features."""
        return self.faults | self.features

    def may_explain(self, other: Signature) -> bool:
        """Whether another finding has this symptom and all these ingredients."""
        if (self.name, self.reason) != (other.name, other.reason):
            return False
        return self.faults <= other.faults and self.features <= other.features


class Baseline(NamedTuple):
    """The signatures of the accepted findings that still occur."""

    signatures: tuple[Signature, ...] = ()

    def may_explain(self, signature: Signature) -> bool:
        """Whether a finding is accepted, provided that its further faults are irrelevant."""
        return any(accepted.may_explain(signature) for accepted in self.signatures)

    def has_panic_of(self, group: str) -> bool:
        """Whether this is the group of a recovery phase that has ended in an accepted panic."""
        panics = [accepted.name for accepted in self.signatures if is_panic_group(accepted.name)]
        return group in map(stall_group, panics)

    def explains(self, signature: Signature) -> bool:
        """Whether a finding is accepted, and has no further kind of fault."""
        return any(
            accepted.may_explain(signature) and accepted.faults == signature.faults
            for accepted in self.signatures
        )
