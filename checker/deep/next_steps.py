"""The declarations with which an author can answer the findings of a deep check."""

from collections.abc import Collection, Iterator

from splitbrain.checks.diagnosis.lagging_nodes import node_exemption
from splitbrain.deep.claim import FaultClaim, needs_restart
from splitbrain.deep.declarations import declarations
from splitbrain.deep.faults import FAULTS
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.space import Space
from splitbrain.deep.table import Table
from splitbrain.search.sources import is_shipped
from splitbrain.spec.knobs import value_text
from splitbrain.spec.majority import voters_argument
from splitbrain.spec.tolerance import CRASH_RECOVERY, CRASH_STOP, TOLERANCE, declared_tolerance
from splitbrain.traces.scope import listed


def next_steps(table: Table) -> Iterator[str]:
    """Yield the sentences of the advice. Each is followed by its code on indented lines."""
    space = table.space
    if is_shipped(space.model.protocol):
        return
    for finding in table.findings:
        if finding.is_excused:
            yield from declarations(space, finding)
    exemptions = node_exemptions(table)
    # Several findings may need the same exemption.
    for lines in dict.fromkeys(exemptions.values()):
        yield from lines
    owner, _ = declared_tolerance(space.model.protocol)
    is_declared = TOLERANCE in vars(owner)
    for condition, argument in _arguments(table, exemptions):
        is_failure_model = argument == f'"{CRASH_STOP}"'
        if is_declared and not is_shipped(owner):
            yield f"{condition} add to the @tolerates of {owner.__name__}:"
            # A failure model is a positional argument, so it must precede the keywords.
            yield f"    @tolerates({argument}, ...)" if is_failure_model else f"    {argument}"
            continue
        yield f"{condition} write above the model's class:"
        yield "    from splitbrain import tolerates"
        yield f"    @tolerates({argument})"
        if is_declared:
            yield f"That replaces the @tolerates of {owner.__name__}, so copy its arguments too."
        # The known limits that follow are an alternative to the failure model, not an addition.
        if not is_failure_model:
            owner = space.model.protocol
            is_declared = True


def node_exemptions(table: Table) -> dict[DeepFinding, tuple[str, ...]]:
    """The advice for the findings that concern only nodes which are down or cut off."""
    findings = (*table.failures, *table.blocking_doubts)
    advice = {each: node_exemption(each.report, each.result) for each in findings}
    return {finding: tuple(lines) for finding, lines in advice.items() if lines}


def _arguments(table: Table, exempt: Collection[DeepFinding]) -> Iterator[tuple[str, str]]:
    """Yield each argument for `@tolerates`, after the words that introduce the argument.

    Args:
        exempt: The findings that have a narrower remedy than a known limit.
    """
    space = table.space
    size_errors = [each for each in table.failures if each.is_error and each.needed_bounds(space)]
    sizes = {name for each in size_errors for name, _ in each.needed_bounds(space)}
    invalid_rows = [row.name for row in table.rows if row.is_error_claimed]
    sizes |= {name.partition("=")[0] for name in invalid_rows if "=" in name}
    if sizes:
        values = [f"{name}={value_text(getattr(space.protocol, name))}" for name in sorted(sizes)]
        entries = [f'"{name}": ()' for name in sorted(sizes)]
        yield f"If the model is written only for {listed(values)},", f"bounds={_braced(entries)}"
    if lie_outside(table, CRASH_STOP):
        words = f"All these failures lie outside {CRASH_STOP}, in which nodes only crash for good."
        if lie_outside(table, CRASH_RECOVERY):
            words += f' They also lie outside "{CRASH_RECOVERY}", which adds restarts.'
        yield f"{words} If the algorithm assumes {CRASH_STOP},", f'"{CRASH_STOP}"'
    keys = [
        _limit_key(space, each) for each in table.failures if each not in (*size_errors, *exempt)
    ]
    if entries := [f'"{key}": "Say why."' for key in dict.fromkeys(keys) if key]:
        yield "If the model is not meant to survive this,", f"limits={_braced(entries)}"
    if any(each.depends_on_voters for each in table.doubts):
        words = "To name the voters, omit any role that does not count for a majority, and"
        yield words, voters_argument(space.protocol)


def lie_outside(table: Table, failure_model: str) -> bool:
    """Whether the check has failures, and this failure model would make all of them known limits."""
    space = table.space
    _, tolerance = declared_tolerance(space.model.protocol)
    # An author who has claimed restarts does not mean crash-stop.
    if tolerance.failure_model or any(map(needs_restart, tolerance.faults)):
        return False
    claim = FaultClaim(space, failure_model)
    claim.has_synced = True
    limits = [claim.limit(space.plan(each.scope), each.name) for each in table.failures]
    return bool(limits) and all(limits)


def _braced(entries: list[str]) -> str:
    return "{" + ", ".join(entries) + "}"


def _limit_key(space: Space, finding: DeepFinding) -> str:
    """The key for `limits=` that covers a finding but not the base scope, or "" if none exists."""
    environment = space.plan(finding.scope).environment
    added = [each for each in FAULTS if each.amount(environment) > each.amount(space.environment)]
    conditions = []
    for fault in added:
        times = fault.amount(environment)
        # A restart needs a crash, so the crash need not be named.
        is_part = any(fault.changes.items() < other.changes.items() for other in added)
        if times > 1:
            conditions.append(f"{fault.name}>{times - 1}")
        elif not is_part:
            conditions.append(fault.name)
    if not conditions:
        conditions = [f"{name}={value_text(value)}" for name, value in finding.needed_bounds(space)]
    if conditions and not finding.is_error:
        conditions.append(finding.name)
    return ", ".join(conditions)
