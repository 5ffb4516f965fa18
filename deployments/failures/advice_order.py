"""Puts the advice for a cluster into a sequence whose restarts have been searched.

The known dangers give a first sequence. If a later change would make one of its steps safer, it
moves before that step, or into the same edit, and the new sequence is searched again.
"""

from collections.abc import Collection, Sequence, Set

from attrs import evolve

from splitbrain.configuration.procedures import Procedure
from splitbrain.failures.caution import caution, caution_without_order
from splitbrain.failures.changes import Advice, AdvisedChange
from splitbrain.failures.hazards import Statement
from splitbrain.failures.sequence import Edge, Step, leading, sequence
from splitbrain.failures.step_search import Changes, StepCheck
from splitbrain.failures.table import FailureTable, Finding


def in_safe_order(
    tables: Sequence[FailureTable],
    check_step: StepCheck,
    required: Collection[str] = (),
    accepted: Collection[str] = (),
) -> tuple[str, tuple[FailureTable, ...]]:
    """Return what to say before any advice, or "", and the tables with their advice in order.

    Args:
        required: The columns of `--require`.
        accepted: The rules whose warnings the user has accepted. Nothing waits for those.
    """
    advice = Advice.of(tables, required, accepted)
    if not _needs_order(advice):
        return "", tuple(tables)
    steps, obstacle = _searched_order(advice, check_step)
    first = leading(steps)
    rejoined = tables[0].check.target.system.runbook().rejoined
    text = caution_without_order(advice, obstacle) if obstacle else caution(advice, first, rejoined)
    names = [change.name for step in first for change in step.changes]
    ordered = []
    for table, parts in zip(tables, advice.fixes, strict=True):
        table = _with_waits(table, parts, advice, steps, obstacle)
        ordered.append(table if obstacle else _in_order(table, names))
    return text, tuple(ordered)


def _needs_order(advice: Advice) -> bool:
    changes = advice.changes.values()
    if any(name in advice.changes for c in changes for p in c.procedures for name in p.needs):
        return True
    if advice.statements == {Statement.NOT_KEPT}:
        # The procedure for a missing volume says as much as a caution would.
        return not all(change.hazards for change in changes)
    return bool(advice.statements)


def _searched_order(
    advice: Advice, check_step: StepCheck, searched: Set[Edge] = frozenset()
) -> tuple[Sequence[Step], str]:
    """Return a sequence and its obstacle, or "". searched: the edges that searches have found."""
    steps = sequence(advice, searched)
    for change in (change for step in leading(steps) for change in step.changes):
        if not change.has_remedy:
            return steps, f"no remedy is known for {change.name}"
    earlier: list[AdvisedChange] = []
    for step in leading(steps):
        if not step.is_deadlocked and any(change.stops_servers for change in step.changes):
            result = check_step(advice, step.changes, earlier)
            edges = {(cause, step.changes[0]) for cause in result.causes.difference(step.changes)}
            if useful := {edge for edge in edges if _is_useful(edge, advice, searched)}:
                return _searched_order(advice, check_step, searched | useful)
            if result.obstacle:
                names = " and ".join(change.name for change in step.changes)
                return steps, f"for {names}, {result.obstacle}"
        earlier += step.changes
    return steps, ""


def _is_useful(edge: Edge, advice: Advice, searched: Set[Edge]) -> bool:
    """Whether the cause can come earlier, or else helps in the same edit.

    An upgrade does neither for a move to a volume: it replaces the containers too, and the first
    server that returns empty still meets the old release.
    """
    cause, change = edge
    steps = sequence(advice, searched | {edge})
    is_joined = any(cause in step.changes and change in step.changes for step in steps)
    return cause.acts_at_start or not is_joined


def _with_waits(
    table: FailureTable,
    parts: Sequence[Changes],
    advice: Advice,
    steps: Sequence[Step],
    obstacle: str,
) -> FailureTable:
    """Make each procedure of a table say what it waits for."""

    def waiting(procedure: Procedure, own: Changes, beside: Changes) -> Procedure:
        own_steps = [step for step in steps if any(change in own for change in step.changes)]
        if not obstacle:
            return _waiting(procedure, own_steps, beside)
        is_free = not any(step.needs or c.risks for step in own_steps for c in step.changes)
        return procedure if is_free or len(advice.changes) == 1 else procedure.unordered()

    findings = []
    for finding in table.findings:
        change = advice.changes.get(finding.diagnostic.rule)
        if change and advice.is_open(finding):
            procedures = (waiting(p, [change], [change]) for p in advice.printed(finding, table))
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
    procedures = (waiting(procedure, part, whole) for procedure, part in pairs)
    return evolve(table, fix=evolve(table.fix, procedures=tuple(procedures)))


def _waiting(procedure: Procedure, own_steps: Sequence[Step], beside: Changes) -> Procedure:
    """beside: the changes that are printed with the procedure."""
    for step in own_steps:
        names = [change.name for change in step.changes]
        if step.is_deadlocked:
            return procedure.withheld(names)
        if len(names) > 1:
            procedure = procedure.combined(names)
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
