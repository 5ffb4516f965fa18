"""The line after "holds" that names the catalogued bugs which other parameter values show."""

from typing import TYPE_CHECKING

from splitbrain.checks.plan import Plan
from splitbrain.errors import SplitbrainError
from splitbrain.traces.characters import printable
from splitbrain.traces.wording.scope import listed

if TYPE_CHECKING:
    from splitbrain.catalogue.catalogue import Bug

_MOST_NAMED = 3


def nearby_bugs(plan: Plan) -> str:
    """Return the line, or "" if there is no such bug."""
    # The rows describe the installed model, and not a variant or another class of a user's file.
    if ":" in plan.model.name or not plan.model.catalogue:
        return ""
    # Imported late, because a check of a user's file needs no catalogue.
    from splitbrain.catalogue.catalogue import read

    try:
        catalogue = read(plan.model)
        # The bugs that need the fewest changes to the fault model come first.
        bugs = sorted(catalogue.bugs, key=lambda bug: len(bug.world))
        causes = {catalogue.full_name(bug): _changed_causes(plan, bug) for bug in bugs}
    except SplitbrainError:
        # `regress` reports a faulty catalogue. It must not cost a check its verdict.
        return ""
    examples: dict[str, str] = {}
    for name, parameters in causes.items():
        for parameter in parameters:
            examples.setdefault(parameter, name)
    if not examples:
        return ""
    shown = [name for name in causes if causes[name]]
    names = [*dict.fromkeys([*examples.values(), *shown])][:_MOST_NAMED]
    if len(shown) > len(names):
        names.append(f"{len(shown) - len(names)} more")
    return printable(
        f"catalogued bugs with other values of {listed([*examples], 'or')}: {listed(names)}"
    )


def _changed_causes(plan: Plan, bug: Bug) -> list[str]:
    """The parameters that distinguish a bug from its control, and also from the plan."""
    if bug.variant or bug.repair:
        return []
    faulty = plan.model.build(bug.set)
    names = (plan.model.parameter(name).name for name in bug.control)
    return [name for name in names if getattr(faulty, name) != getattr(plan.protocol, name)]
