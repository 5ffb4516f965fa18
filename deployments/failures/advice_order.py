"""Derives one sequence of the changes for a cluster from what each resolves and what it endangers.

An edge of the graph leads from a change to one that needs it. A change that risks a danger needs
every change that resolves it. The edges of grave dangers always apply, so a cycle among them means
that no order is safe. Every other edge applies unless it would close a cycle.
"""

from collections.abc import Collection, Iterator, Sequence
from itertools import pairwise, permutations, product

from attrs import evolve, frozen

from splitbrain.configuration.procedures import Procedure
from splitbrain.failures.caution import caution
from splitbrain.failures.changes import Advice, AdvisedChange
from splitbrain.failures.hazards import Danger
from splitbrain.failures.table import FailureTable, Finding

Edge = tuple[AdvisedChange, AdvisedChange]


@frozen
class _Step:
    """One change of the sequence, or several for which no order is safe."""

    changes: tuple[AdvisedChange, ...]
    #: The changes of the steps that must precede it, in order.
    needs: tuple[AdvisedChange, ...]


def in_safe_order(
    tables: Sequence[FailureTable], required: Collection[str] = (), accepted: Collection[str] = ()
) -> tuple[str, tuple[FailureTable, ...]]:
    """Return what to say before any advice, or "", and the tables with their advice in order.

    Args:
        required: The columns of `--require`.
        accepted: The rules whose warnings the user has accepted. Nothing waits for those.
    """
    advice = Advice(required, accepted)
    for table in tables:
        advice.add(table)
    if not any(change.hazards for change in advice.changes.values()):
        return "", tuple(tables)
    steps = _sequence(advice)
    first = _leading(steps)
    is_constrained = any(step.needs or len(step.changes) > 1 for step in steps)
    # A verified fix is also made in the files, and deploying those replaces the containers.
    edits = (change for parts in advice.fixes for part in parts for change in part)
    is_constrained |= any(not change.hazards for change in edits)
    text = caution(first, is_constrained=is_constrained)
    if not text:
        return "", tuple(tables)
    names = [change.name for changes in first for change in changes]
    ordered = (
        _in_order(_with_waits(table, parts, advice, steps), names)
        for table, parts in zip(tables, advice.fixes, strict=True)
    )
    return text, tuple(ordered)


def _sequence(advice: Advice) -> list[_Step]:
    # Most clusters have no hazard, and the import is slow.
    import networkx as nx

    changes = [*advice.changes.values()]
    graph: nx.DiGraph[AdvisedChange] = nx.DiGraph()
    graph.add_nodes_from(changes)
    for danger in Danger:
        if danger.is_grave:
            graph.add_edges_from(_avoiding(danger, advice))
    for earlier, later in _preferences(advice):
        if not nx.has_path(graph, later, earlier):
            graph.add_edge(earlier, later)
    groups = nx.condensation(graph)
    members = {group: sorted(groups.nodes[group]["members"], key=changes.index) for group in groups}

    def urgency(group: int) -> tuple[int, int]:
        dangers = (danger for change in members[group] for danger in change.resolves)
        return min(dangers, default=max(Danger) + 1), changes.index(members[group][0])

    order = [*nx.lexicographical_topological_sort(groups, key=urgency)]
    steps = []
    for group in order:
        ancestors = sorted(nx.ancestors(groups, group), key=order.index)
        needs = tuple(change for ancestor in ancestors for change in members[ancestor])
        steps.append(_Step(tuple(members[group]), needs))
    return steps


def _avoiding(danger: Danger, advice: Advice) -> Iterator[Edge]:
    """Yield the edges by which no change does this harm."""
    parts = [part for fix in advice.fixes for part in fix]
    for remedy, change in permutations(advice.changes.values(), 2):
        if danger not in remedy.resolves or danger not in change.risks:
            continue
        is_remedy_too = danger in change.resolves
        if danger is Danger.OUTAGE and change.changes_members:
            is_remedy_too = True
        # Of two moves to a volume, for example, one has to be the first.
        are_alike = is_remedy_too and danger in remedy.risks
        are_one = any(remedy in part and change in part for part in parts)
        if not (are_alike or are_one):
            yield remedy, change


def _preferences(advice: Advice) -> Iterator[Edge]:
    """Yield the edges that may give way, the most important first."""
    for needed, change in permutations(advice.changes.values(), 2):
        if any(needed.name in procedure.needs for procedure in change.procedures):
            yield needed, change
    for parts in advice.fixes:
        # The dangers decide what follows a move of the data; the runbook orders all other parts.
        for earlier, later in pairwise(parts):
            if not any(Danger.LOST_DISK in change.resolves for change in earlier):
                yield from product(earlier, later)
    for danger in Danger:
        if not danger.is_grave:
            yield from _avoiding(danger, advice)


def _leading(steps: Sequence[_Step]) -> list[tuple[AdvisedChange, ...]]:
    """Return the steps that resolve a hazard, and those that they need. All others can follow."""
    remedies = [step for step in steps if any(change.hazards for change in step.changes)]
    leading = {change for step in remedies for change in (*step.changes, *step.needs)}
    return [step.changes for step in steps if step.changes[0] in leading]


def _with_waits(
    table: FailureTable,
    parts: Sequence[Sequence[AdvisedChange]],
    advice: Advice,
    steps: Sequence[_Step],
) -> FailureTable:
    """Make each procedure of a table say what it waits for."""
    findings = []
    for finding in table.findings:
        change = advice.changes.get(finding.diagnostic.rule)
        if change and advice.is_open(finding):
            procedures = (_waiting(p, [change], [change], steps) for p in finding.procedures)
            finding = evolve(finding, procedures=tuple(procedures))
        findings.append(finding)
    table = evolve(table, findings=tuple(findings))
    if not table.fix:
        return table
    turns = {change: turn for turn, step in enumerate(steps) for change in step.changes}
    pairs = sorted(
        zip(table.fix.procedures, parts, strict=True),
        key=lambda pair: max(turns[change] for change in pair[1]),
    )
    whole = [change for part in parts for change in part]
    procedures = (_waiting(procedure, part, whole, steps) for procedure, part in pairs)
    return evolve(table, fix=evolve(table.fix, procedures=tuple(procedures)))


def _waiting(
    procedure: Procedure,
    own: Sequence[AdvisedChange],
    beside: Sequence[AdvisedChange],
    steps: Sequence[_Step],
) -> Procedure:
    """own: the changes that it belongs to. beside: those that are printed with it, in order."""
    own_steps = [step for step in steps if any(change in own for change in step.changes)]
    for step in own_steps:
        if len(step.changes) > 1:
            return procedure.withheld([change.name for change in step.changes])
    needs = (change.name for step in own_steps for change in step.needs if change not in beside)
    names = [*dict.fromkeys(needs)]
    return procedure.postponed(names) if names else procedure


def _in_order(table: FailureTable, names: Sequence[str]) -> FailureTable:
    """The errors stay first, because they explain the verdict."""

    def turn(finding: Finding) -> tuple[bool, int]:
        rule = finding.diagnostic.rule
        position = names.index(rule) if rule in names else len(names)
        return finding.diagnostic.severity != "error", position

    return evolve(table, findings=tuple(sorted(table.findings, key=turn)))
