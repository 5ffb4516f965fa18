"""Runs each rule alone, and reports a rule that the input does not let it decide.

A rule is a function that yields findings. Its name and docstring say what goes wrong in a cluster.
It raises `InputError` when it needs a value that is unknown; `inputs.py` reads values in that way.

    @rule(APART)
    def node_listens_on_loopback(node: Node) -> Iterator[Diagnostic]:
        ...

A rule about one node takes that node, so that an unknown value hides no finding about another.
"""

from collections.abc import Callable, Iterable
from functools import partial, wraps
from typing import ParamSpec

from attrs import evolve, frozen

from splitbrain.configuration.diagnostics import Denial, Diagnostic, InputError
from splitbrain.configuration.rules.assumptions import UNCHECKED, UNDECLARED

P = ParamSpec("P")


@frozen(kw_only=True)
class Unchecked(Diagnostic):
    """The warning that some rules could not be decided. Its location is that of the input."""

    #: The names of the rules, in words.
    names: tuple[str, ...]
    #: What is unknown.
    problem: str


def run(name: str, denies: Denial, check: Callable[[], Iterable[Diagnostic]]) -> list[Diagnostic]:
    """Return the findings of one rule. If it raises, they end with an `Unchecked` warning."""
    findings = []
    try:
        for finding in check():
            findings.append(finding)
    except InputError as error:
        findings.append(unchecked(name, denies, error))
    return findings


def unchecked(name: str, denies: Denial, error: InputError) -> Unchecked:
    """Return the warning that a rule met input that it cannot use."""
    return Unchecked(
        UNCHECKED,
        "warning",
        error.diagnostic.location,
        _message(error.summary, (name,)),
        error.diagnostic.fix,
        denies=denies,
        names=(name,),
        problem=error.summary,
    )


def rule(
    denies: Denial = UNDECLARED,
) -> Callable[[Callable[P, Iterable[Diagnostic]]], Callable[P, list[Diagnostic]]]:
    """Declare a rule, so that every call of it goes through `run`.

    denies: all cells that its findings can deny. They are undetermined if it cannot be decided.
    """

    def declare(function: Callable[P, Iterable[Diagnostic]]) -> Callable[P, list[Diagnostic]]:
        name = function.__name__.strip("_").replace("_", " ")

        @wraps(function)
        def alone(*args: P.args, **kwargs: P.kwargs) -> list[Diagnostic]:
            return run(name, denies, partial(function, *args, **kwargs))

        return alone

    return declare


def merge_unchecked(findings: Iterable[Diagnostic]) -> tuple[Diagnostic, ...]:
    """Give one warning for the rules that lack the same input and deny the same cells."""
    decided = []
    groups: dict[object, list[Unchecked]] = {}
    for finding in findings:
        if isinstance(finding, Unchecked):
            denies = finding.denies
            cells = (denies.questions, denies.scenarios) if isinstance(denies, Denial) else denies
            groups.setdefault((finding.problem, cells), []).append(finding)
        else:
            decided.append(finding)
    return (*decided, *map(_merged, groups.values()))


def _merged(warnings: list[Unchecked]) -> Unchecked:
    first = warnings[0]
    names = tuple(dict.fromkeys(name for warning in warnings for name in warning.names))
    _, *related = dict.fromkeys(place for w in warnings for place in (w.location, *w.related))
    message = _message(first.problem, names)
    return evolve(first, message=message, names=names, related=tuple(related))


def _message(problem: str, names: tuple[str, ...]) -> str:
    return f"{problem}. Rules not checked: {'; '.join(names)}"
