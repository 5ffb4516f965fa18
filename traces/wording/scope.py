"""A scope in plain words, for reports and captions.

A scope may come from a file. An entry that has no words here is written as `name = value`.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from types import MappingProxyType
from typing import Any

from splitbrain.traces.faults import FAULTS
from splitbrain.traces.plain import short
from splitbrain.traces.wording.assumptions import Assumption

ANY_TIME = "timeouts may fire at any time"
_BUDGETS = {fault.budget: fault.words for fault in FAULTS}
_RULES = {
    "heal": {
        "any": "partitions may heal at any time",
        "at-rest": "partitions heal only after the cluster has settled",
        "never": "partitions never heal",
    },
    "gate": {
        "started": "a rolling restart waits only until each node has started",
        "rejoined": "a rolling restart waits until each node has rejoined",
    },
    "network": {
        "bag": "messages may be reordered",
        "set": "messages may be lost, duplicated and reordered",
        "fifo": "messages arrive in order",
    },
    "links": {
        "lossy": "messages to a node that is down or cut off may be lost",
        # The verdict names this assumption where it matters.
        "reliable": "",
        "auto": "",
    },
    "crash_mode": {
        "abrupt": "a crash may lose messages that the node has sent",
        "fading": "a message that has arrived need not arrive again",
        "clean": "",
        "auto": "",
    },
    "timing": {
        "asynchronous": ANY_TIME,
        "synchronous": "timeouts wait for messages in flight",
    },
    "detector": {
        "none": "",
        "perfect": "failure detection is never wrong",
        "eventually-perfect": "failure detection is eventually right",
    },
    "storage": {"write-through": "", "write-back": "a crash may lose unflushed writes"},
}
#: The rules that exclude runs. The others add some.
_RESTRICTIONS = {
    ("heal", "at-rest"),
    ("heal", "never"),
    ("gate", "rejoined"),
    ("network", "fifo"),
    ("timing", "synchronous"),
    ("detector", "perfect"),
    ("detector", "eventually-perfect"),
}
_CUTS = {
    "symmetric": "split the cluster in two",
    "one-way": "cut one direction of a link",
    "intersecting": "cut one link",
    "into": "block all messages to a node",
    "out-of": "block all messages from a node",
    "star": "leave only the links of one node",
}


def scope_text(
    scope: Mapping[str, Any],
    size: str = "",
    *,
    has_own_crashes: bool = False,
    narrower: Mapping[str, str] = MappingProxyType({}),
) -> str:
    """Describe the nodes, faults and rules of a scope in one line.

    Args:
        size: Replaces the number of nodes.
        has_own_crashes: Whether handlers of the model may stand for crashes.
        narrower: Words that replace those of some rules, by the rule's name.
    """
    absent = [name for name in absent_faults(scope) if name != "crashes" or not has_own_crashes]
    faults = [*_budgets(scope), *([f"no {listed(absent, 'or')}"] if absent else [])]
    usual = {name: value for name, value in scope.items() if name not in narrower}
    rules = [*(rule.text for rule in _rules(usual)), *narrower.values()]
    return "; ".join(filter(None, [size or _size(scope), ", ".join(faults), *rules]))


def scope_assumptions(scope: Mapping[str, Any], size: str) -> list[Assumption]:
    """The parts of `scope_text`, without the faults that are absent."""
    return [Assumption("scope", ", ".join([size, *_budgets(scope)])), *_rules(scope)]


def absent_faults(scope: Mapping[str, Any]) -> list[str]:
    """The budgets whose absence a reader would not expect."""
    return [name for name in ("crashes", "partitions") if scope.get(name) == 0]


def may_model_a_crash(handler: str) -> bool:
    """Whether a handler's name suggests that. Only the wording of a scope depends on it."""
    return bool(re.search(r"(^|_)(crash(es)?|dies?|kill|reboot|fail(s|ure)?)$|^crash_", handler))


def _size(scope: Mapping[str, Any]) -> str:
    return amount(scope["nodes"], "nodes") if "nodes" in scope else ""


def _rules(scope: Mapping[str, Any]) -> Iterator[Assumption]:
    if cuts := scope.get("cuts"):
        shapes = map(short, cuts if isinstance(cuts, list) else [cuts])
        ways = listed([_CUTS.get(cut, cut) for cut in shapes], "or")
        yield Assumption("scope", f"a partition may {ways}")
    for name in dict.fromkeys((*_RULES, *scope)):
        if scope.get(name) and name not in ("nodes", "cuts", *_BUDGETS):
            value = short(scope[name])
            if text := _RULES.get(name, {}).get(value, f"{name} = {value}"):
                yield Assumption("assumes" if (name, value) in _RESTRICTIONS else "scope", text)


def budget_words(scope: Mapping[str, Any]) -> tuple[list[str], list[str]]:
    """The budgets of a scope, as in "2 crashes": the limited ones, and the unlimited ones."""
    limited: list[str] = []
    unlimited: list[str] = []
    for name, plural in _BUDGETS.items():
        # A budget is a number, or has the form `client=1,server=unlimited`.
        if not scope.get(name):
            continue
        for share in str(scope[name]).split(","):
            owner, _, number = share.rpartition("=")
            words = amount(number, plural) + (f" of {owner}" if owner else "")
            (unlimited if number == "unlimited" else limited).append(words)
    return limited, unlimited


def beyond_budget(name: str, times: int) -> str:
    """What a budget leaves out, as in "more than 2 crashes", or "crashes" if it is 0."""
    return f"more than {amount(times, _BUDGETS[name])}" if times else _BUDGETS[name]


def _budgets(scope: Mapping[str, Any]) -> list[str]:
    limited, unlimited = budget_words(scope)
    return [*([f"up to {listed(limited)}"] if limited else []), *unlimited]


def amount(number: object, plural: str) -> str:
    """A number with a regular plural noun: 2 crashes, 1 crash, 1 entry."""
    if str(number) != "1":
        return f"{number} {plural}"
    return "1 " + re.sub("(?<=sh|ch|ss)es$|s$", "", re.sub("ies$", "y", plural))


def counted(number: int, plural: str) -> str:
    """The `amount` with grouped digits: 1 state, 12,345 states."""
    return amount(f"{number:,}", plural)


def listed(words: Sequence[str], conjunction: str = "and") -> str:
    """Join words as in a sentence: a, b and c."""
    return f" {conjunction} ".join(filter(None, (", ".join(words[:-1]), *words[-1:])))
