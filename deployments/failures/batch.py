"""Runs the searches of a table as one batch, and reports the first error while the others run.

The table is then filled from the searcher's results, so no report depends on this order.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import chain
from typing import Any

from attrs import frozen

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.scenarios import Search
from splitbrain.failures.cells import name_cells
from splitbrain.failures.evaluation import Evaluator
from splitbrain.failures.jobs import Job
from splitbrain.failures.searcher import Searcher

#: The rows in which most wrong settings show: a quorum that is too small, or too few copies.
_LIKELY_ROWS = ("partition", "node-down")


@frozen
class EarlyError:
    """A violated cell that is neither a known limit nor a warning."""

    #: As in "split brain (partition)".
    cell: str
    #: The line at fault.
    location: Place
    #: What its search has assumed, such as a value that the files leave unspecified.
    conditions: tuple[str, ...]


ErrorListener = Callable[[EarlyError], None]


@frozen
class _Use:
    """A search of one table, for one combination of its unspecified values."""

    evaluator: Evaluator
    values: Mapping[str, Any]
    search: Search


def search_batch(
    searcher: Searcher, evaluators: Sequence[Evaluator], on_error: ErrorListener | None
) -> None:
    """Run the searches of a cluster's tables, and enqueue those of the reference that grade them."""
    uses = defaultdict[Job, list[_Use]](list)
    for use in chain.from_iterable(map(_uses, evaluators)):
        uses[use.evaluator.job(use.values, use.search)].append(use)
    # If all results are cached, the report itself follows at once.
    if not searcher.enqueue(uses, first=_likely_violations(uses) if on_error else ()):
        return
    for job in searcher.as_finished(uses):
        for use in uses[job]:
            if on_error and (error := _error_in(use)):
                on_error(error)
                on_error = None
            # A violation is undetermined if no time is left to grade it.
            reference = use.evaluator.reference_jobs(use.values, use.search)
            searcher.enqueue(reference, first=reference)


def _uses(evaluator: Evaluator) -> Iterator[_Use]:
    """The searches at the real size are left out, because they depend on the others' results."""
    check = evaluator.check
    if check.spec.single:
        return
    for values in check.cases():
        for entry in check.rules.scenarios(values):
            is_wanted = entry.scenario in evaluator.policy.scenarios
            if is_wanted and isinstance(entry, Search) and not entry.real_size:
                yield _Use(evaluator, values, entry)


def _likely_violations(uses: Mapping[Job, list[_Use]]) -> Iterator[Job]:
    """Within a row the small searches come first, because they answer soonest."""
    for row in _LIKELY_ROWS:
        for job in sorted(uses, key=lambda job: job.size_rank):
            if any(use.search.scenario == row and not use.search.advisory for use in uses[job]):
                yield job


def _error_in(use: _Use) -> EarlyError | None:
    check = use.evaluator.check
    cell = use.evaluator.first_error(use.values, use.search)
    if cell is None or cell.finding is None:
        return None
    conditions = [
        f"{choice.knob} is {choice.values[use.values[choice.knob]]}"
        for choice in check.spec.unspecified
        if not choice.every
    ]
    if use.evaluator.policy.deep and _has_real_size(use):
        conditions.append("the real size behaves like the reduced instance")
    return EarlyError(name_cells([cell]), cell.finding.location, tuple(conditions))


def _has_real_size(use: _Use) -> bool:
    """Whether a later search of the same row, with all nodes, may replace the result."""
    return any(
        isinstance(entry, Search) and entry.real_size and not entry.hunt_only
        for entry in use.evaluator.check.rules.scenarios(use.values)
        if entry.scenario == use.search.scenario
    )
