"""The scopes, rows and findings of a deep check in words."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from splitbrain.checks.grades import Grade
from splitbrain.checks.plan import Plan
from splitbrain.checks.wording.scope_words import has_fault_budget
from splitbrain.deep.excuses import can_be_excused
from splitbrain.deep.faults import FAULTS, total
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.rows import BASE, COMBINATIONS, DeepRow
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.variations import is_lowered
from splitbrain.spec.claims.majority import Quorum
from splitbrain.spec.parameters import value_text
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol
from splitbrain.traces.wording.scope import amount, budget_words, counted, listed


class RowWords(NamedTuple):
    """The words in which the text of a report differs from its JSON."""

    #: The word for a property or a row that a search could not decide.
    undetermined: str
    #: The words before the reason of a refused row. The text shows such a row as undetermined.
    refused: str


TEXT_WORDS = RowWords("undetermined", "cannot be tried: ")
#: The values in JSON keep their earlier wording, and a row's `grade` says whether it was refused.
JSON_WORDS = RowWords("undecided", "")


def changes_in(space: Space, scope: TrialScope) -> str:
    """All faults of a scope, and the bounds and rules in which it differs from the base scope."""
    plan = space.plan(scope)
    faults = [*_fault_words(plan, scope), *_rule_words(space, plan)]
    if not faults and has_fault_budget(space.plan(TrialScope())):
        faults = ["no faults"]
    if "links" in scope.losses:
        faults.append("lossy links")
    return ", ".join([*faults, *_bound_words(space, scope, plan, lower=True)]) or "no faults"


def _causes_of(space: Space, finding: DeepFinding) -> str:
    """What a shrunk violation needs, as in "a crash and a restart", or "" if it needs nothing."""
    scope = finding.scope
    plan = space.plan(scope)
    faults = [_with_article(words) for words in _fault_words(plan, TrialScope())]
    bounds = _bound_words(space, scope, plan, lower=finding.needs_lower_bounds)
    causes = listed([*faults, *_rule_words(space, plan), *bounds])
    if "links" in scope.losses:
        causes += " on lossy links"
    if "crash_mode" in scope.losses:
        causes += ", if crashes are abrupt"
    return causes


def failure_text(space: Space, finding: DeepFinding) -> str:
    """A finding as a clause: "one_leader fails with a crash and a restart"."""
    verb = "may fail" if finding.doubt or finding.is_suspected else "fails"
    subject = "the model raises an exception" if finding.is_error else f"{finding.name} {verb}"
    if finding.scope == TrialScope():
        return f"{subject} in the base scope"
    causes = _causes_of(space, finding)
    return f"{subject} with {causes}" if causes else f"{subject} without any fault"


def row_detail(space: Space, row: DeepRow, words: RowWords = TEXT_WORDS) -> str:
    """The scope or the reason that goes with the grade of a row."""
    if row.grade is Grade.HOLDS:
        assert row.held is not None
        text = _scope_text(space, row.held)
        if row.held == TrialScope() and row.name != BASE:
            text = "within the base scope"
        if row.undecided:
            text += f"; {words.undetermined}: {listed(row.undecided)}"
        if row.exempt:
            text += f"; never required: {listed(row.exempt)}"
        return text + _full_size_text(row)
    if row.grade is Grade.SAMPLED and row.full_size:
        # The walks have had more faults than the search with the depth, so their scope must not stand
        # beside that depth.
        text = _scope_text(space, row.full_size.scope) + _full_size_text(row)
        return f"{text}; also {counted(row.walks, 'walks')}" if row.walks else text
    if row.grade is Grade.SAMPLED:
        return _sample_text(space, row)
    finding = row.finding
    if row.error and not (finding and finding.is_failure):
        return row.error.partition("\n")[0]
    if finding and not (finding.limit and row.name == COMBINATIONS):
        return failure_text(space, finding)
    return words.refused + row.reason if row.grade is Grade.REFUSED else row.reason


def _full_size_text(row: DeepRow) -> str:
    search = row.full_size
    if search is None:
        return ""
    where = "with the base scope's faults" if row.is_exhausted else "at full size"
    if not search.steps:
        return f"; {where}, no violation found in {counted(search.states, 'states')}"
    text = f"; {where}, no violation within {amount(search.steps, 'steps')}"
    if search.uncovered:
        total_count = len(search.properties) + len(search.uncovered)
        text += f" ({len(search.properties)} of {total_count} properties)"
    return text


def _sample_text(space: Space, row: DeepRow) -> str:
    counts = [counted(row.states, "states")] if row.states else []
    if row.walks:
        counts.append(counted(row.walks, "walks"))
    where = _scope_text(space, row.sampled[-1])
    if row.name == COMBINATIONS:
        where = counted(len(row.sampled), "scopes")
    return f"{where} ({listed(counts)})"


def _scope_text(space: Space, scope: TrialScope) -> str:
    changes = changes_in(space, scope)
    return f"{changes}, {cluster_text(space.protocol)}" if scope == TrialScope() else changes


def cluster_text(protocol: Protocol) -> str:
    """The size of a cluster, as in "3 nodes" or "2 data + 1 witness nodes"."""
    counts = Counter(id.kind for id in protocol.processes())
    if len(counts) == 1:
        return amount(counts.total(), "nodes")
    return " + ".join(f"{count} {role}" for role, count in counts.items()) + " nodes"


def majority_notes(plan: Plan, properties: Sequence[Property]) -> Iterator[str]:
    """Yield the notes that say which of these properties need a majority, and of which voters."""
    quorum = Quorum.of(plan.protocol)
    names = [prop.name for prop in properties if can_be_excused(plan, prop)]
    if not (names and quorum.groups):
        return
    yield f"beyond the base scope, progress is required only {quorum}: {listed(names)}"
    if quorum != Quorum.of_any_voters(plan.protocol):
        yield "these voters are a guess; @tolerates(voters=[...]) names their roles"


def _with_article(words: str) -> str:
    return re.sub("^1 ", "a ", words)


def _fault_words(plan: Plan, scope: TrialScope) -> list[str]:
    limited, unlimited = budget_words(plan.scope() | {"requests": 0})
    words = [*limited, *unlimited]
    if "crash_mode" in scope.losses:
        return [re.sub(r"^(\w+) crash", r"\1 abrupt crash", each) for each in words]
    return words


def _rule_words(space: Space, plan: Plan) -> Iterator[str]:
    """The faults that are rules rather than budgets, unless the base scope has that rule."""
    for fault in FAULTS:
        if fault.amount(plan.environment) and not fault.needs_rule(space.environment):
            yield fault.rule_text or fault.title
    if plan.environment.detector == "perfect" and space.environment.detector == "none":
        yield "a perfect failure detector"


def _bound_words(space: Space, scope: TrialScope, plan: Plan, *, lower: bool) -> Iterator[str]:
    """Yield the words for the bounds in which a scope differs from the base scope.

    Args:
        lower: Whether to include the bounds that are lower than in the base scope.
    """
    requests = total(plan.environment.budget.requests)
    usual = total(space.environment.budget.requests)
    if requests > usual or (lower and requests < usual):
        yield amount(requests, "client requests")
    for name, value in scope.parameters:
        if name == "nodes":
            yield amount(value, "nodes")
        elif lower or not is_lowered(space, name, value):
            yield f"{name}={value_text(value)}"
