"""The declarations with which an author can answer the findings of a deep check."""

from collections.abc import Iterator

from splitbrain.deep.faults import FAULTS
from splitbrain.deep.findings import Finding
from splitbrain.deep.space import Scope, Space
from splitbrain.deep.table import Table
from splitbrain.search.sources import is_shipped
from splitbrain.spec.knobs import value_text
from splitbrain.spec.majority import roles_of
from splitbrain.spec.tolerance import TOLERANCE, declared_tolerance


def next_steps(table: Table) -> Iterator[str]:
    """Sentences, each followed by its code on indented lines."""
    space = table.space
    if is_shipped(space.model.protocol):
        return
    steps = {}
    failures = table.failures
    size_errors = [each for each in failures if each.is_error and _has_other_size(each.scope)]
    invalid_rows = [row.name for row in table.rows if row.is_error_claimed]
    if size_errors or any(name.startswith("nodes=") for name in invalid_rows):
        nodes = space.protocol.nodes
        condition = f"If the model is written for {nodes} nodes only, pass --nodes {nodes}, or"
        steps[condition] = 'bounds={"nodes": ()}'
    keys = dict.fromkeys(_limit_key(space, each) for each in failures if each not in size_errors)
    if entries := [f'"{key}": "Say why."' for key in keys if key]:
        steps["If the model is not meant to survive this,"] = f"limits={{{', '.join(entries)}}}"
    if any(each.depends_on_voters for each in table.doubts):
        roles = ", ".join(f'"{role}"' for role in roles_of(space.protocol))
        condition = "To name the voters, omit any role that does not count for a majority, and"
        steps[condition] = f"voters=[{roles}]"
    owner, _ = declared_tolerance(space.model.protocol)
    is_declared = TOLERANCE in vars(owner)
    for condition, argument in steps.items():
        if is_declared and not is_shipped(owner):
            yield f"{condition} add to the @tolerates of {owner.__name__}:"
            yield f"    {argument}"
            continue
        yield f"{condition} write above the model's class:"
        yield "    from splitbrain import tolerates"
        yield f"    @tolerates({argument})"
        if is_declared:
            yield f"That replaces the @tolerates of {owner.__name__}, so copy its arguments too."
        owner = space.model.protocol
        is_declared = True


def _has_other_size(scope: Scope) -> bool:
    return "nodes" in dict(scope.parameters)


def _limit_key(space: Space, finding: Finding) -> str:
    """The conditions of a limit that covers a finding, but not the base scope; "" if there are none."""
    if finding.is_error:
        # The limit would cover all properties, only to hide a mistake in the model's code.
        return ""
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
    return ", ".join([*conditions, finding.name]) if conditions else ""
