"""Combines the searches of a reduced instance with the searches and hunts at the real size."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence

from attrs import evolve, frozen

from splitbrain.configuration.scenarios import Question, Search
from splitbrain.failures.cells import Cell, name_positions
from splitbrain.failures.jobs import Job, JobResult
from splitbrain.search.request import SearchRequest

#: The length of a hunt. It is a count and not a time, so that every run has the same findings.
WALKS = 100

_Subject = tuple[str, Question, str]


@frozen
class PropertyAnswer:
    """The verdict on one property, with the search that gave it."""

    part: Cell
    search: Search
    job: Job
    results: JobResult

    @property
    def subject(self) -> _Subject:
        """The cell, and the model that answers for it."""
        return self.part.scenario, self.part.question, self.search.model


def _is_partial(search: Search) -> bool:
    """Whether a search at the real size omits executions that a reduced instance covers."""
    return search.hunt_only or search.faults.get("heal", "any") != "any"


def combine(
    reduced: Sequence[PropertyAnswer],
    real: Sequence[PropertyAnswer],
    hunted: Sequence[PropertyAnswer],
    searches: Sequence[Search],
) -> tuple[list[PropertyAnswer], list[str]]:
    """Return the answers that count, and notes on the cells that each size has decided.

    searches: all those at the real size, including the ones that are only hunted.
    """
    searched = {answer.subject for answer in reduced}
    unfinished = [a for a in real if a.part.verdict == "undetermined" and a.subject in searched]
    undecided = {answer.subject for answer in unfinished}
    partial = {(s.scenario, q, s.model) for s in searches if _is_partial(s) for q in s.properties}
    replaced = {answer.subject for answer in real} - undecided - partial
    # A counterexample stands, even if another property of its cell is undetermined.
    real = [a for a in real if a.subject not in undecided or a.part.verdict == "violated"]
    notes = _scope_notes(real, replaced, unfinished)
    reduced = [answer for answer in reduced if answer.subject not in replaced]
    hunted = [answer for answer in hunted if answer.subject not in replaced]
    found = (answer for answer in hunted if answer.part.verdict == "violated")
    return [*real, *reduced, *found], [*notes, *_hunt_notes(hunted)]


def _scope_notes(
    real: Sequence[PropertyAnswer],
    replaced: Collection[_Subject],
    unfinished: Sequence[PropertyAnswer],
) -> list[str]:
    """Say which size answers each cell. `replaced` has those that the real size decides alone."""
    undecided = {answer.subject for answer in unfinished}
    scopes = defaultdict(list)
    for answer in real:
        if answer.subject in replaced:
            scopes["at the real size"].append(answer)
        elif heal := answer.search.faults.get("heal"):
            scope = f"as a reduced instance, and at the real size with `check --heal {heal}`"
            scopes[scope].append(answer)
        elif answer.subject not in undecided:
            scopes["as a reduced instance, and in part at the real size"].append(answer)
    notes = [f"searched {scope}: {_positions(answers)}" for scope, answers in scopes.items()]
    if unfinished:
        notes.append(
            f"a reduced instance answers {_positions(unfinished)}, because the real size"
            f" is undetermined ({unfinished[0].part.reason})"
        )
    return notes


def hunt_of(search: Search, job: Job, known: Iterable[PropertyAnswer]) -> Search:
    """Return a hunt with unrestricted healing, for the safety properties that no answer violates."""
    properties = job.plan(SearchRequest()).properties
    wanted = {p.name for p in properties if not p.is_progress and p.kind != "reachable"} - {
        answer.part.property_name
        for answer in known
        if answer.part.scenario == search.scenario and answer.part.verdict == "violated"
    }
    asked = {
        question: hunted
        for question, names in search.properties.items()
        if (hunted := tuple(name for name in names if name in wanted))
    }
    faults = {name: value for name, value in search.faults.items() if name != "heal"}
    return evolve(search, properties=asked, faults=faults, hunt_only=True)


def _hunt_notes(hunts: Sequence[PropertyAnswer]) -> Iterator[str]:
    """Yield notes on the rows that were hunted, and on those whose hunt reached a limit."""
    stopped = dict.fromkeys(a.part.scenario for a in hunts if not a.results.final)
    if rows := dict.fromkeys(a.part.scenario for a in hunts if a.part.scenario not in stopped):
        yield (
            f"hunted at the real size with {WALKS} random walks, which can find safety violations"
            f" but cannot rule them out: {', '.join(rows)}"
        )
    if stopped:
        yield f"a resource limit ended the hunt at the real size: {', '.join(stopped)}"


def _positions(answers: Iterable[PropertyAnswer]) -> str:
    return name_positions({answer.subject[:2]: answer.part for answer in answers}.values())
