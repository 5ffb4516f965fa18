"""What a checkpoint stores of the decisions that a check has taken before its current search."""

from collections.abc import Mapping
from typing import Any

import attrs

from splitbrain.checks.execution.tally import Tally
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import PlannedSearch
from splitbrain.search.checkpoints.stage import SEARCH
from splitbrain.search.request import DEAD_MESSAGES, SYMMETRY
from splitbrain.semantics.calls.beginnings import process_ids
from splitbrain.semantics.system import System
from splitbrain.spec.locality import Fields

#: The name of a check's `Position` in a `Stage`.
CHECK = "check"
#: The name of the `Position` of its attempt on a set network.
ATTEMPT = "attempt"


@attrs.frozen(kw_only=True)
class Position:
    """Its fields are JSON. Their defaults describe a search that is the only one of its check."""

    #: As in `SearchRequest`.
    symmetry: bool = False
    reduce: list[str] = attrs.Factory(list)
    reduce_when_large: list[str] = attrs.Factory(list)
    #: As in `Plan`, by name.
    found_groups: list[list[str]] = attrs.Factory(list)
    #: The others are as in `SearchSequence` and its `Tally`.
    dropped: list[str] = attrs.Factory(list)
    automatic: list[str] = attrs.Factory(list)
    failed_shortcuts: list[str] = attrs.Factory(list)
    field_corrections: dict[str, Fields] | None = None
    turns: dict[str, float | None] | None = None
    reduced_after: int | None = None
    earlier_states: int = 0
    pass_number: int = 1
    covered_steps: dict[str, int] = attrs.Factory(dict)
    covered_if_symmetric: dict[str, int] = attrs.Factory(dict)

    @classmethod
    def of(cls, plan: Plan, tally: Tally, **decisions: Any) -> Position:
        request = plan.request
        return cls(
            symmetry=request.symmetry,
            reduce=sorted(request.reduce),
            reduce_when_large=sorted(request.reduce_when_large),
            found_groups=_names(plan.found_groups),
            earlier_states=tally.earlier_states,
            pass_number=tally.pass_number,
            covered_steps=tally.covered_steps,
            covered_if_symmetric=tally.covered_if_symmetric,
            **decisions,
        )

    def unusable(self, plan: Plan) -> dict[str, str]:
        """The reductions that the resumed check does without, with the reason."""
        named = plan.request.reduce & {SYMMETRY, DEAD_MESSAGES}
        names = {*self.dropped} | (named - {*self.reduce, *self.reduce_when_large})
        return dict.fromkeys(sorted(names), "the stored search began without it")

    def restore(self, plan: Plan, tally: Tally) -> Plan:
        """The plan at this position, without any reduction that the user's options exclude."""
        tally.rewind(self.earlier_states, 0)
        tally.pass_number = self.pass_number
        tally.covered_steps |= self.covered_steps
        tally.covered_if_symmetric |= self.covered_if_symmetric
        request = plan.request
        permitted = request.reduce | request.reduce_when_large
        if request.symmetry:
            permitted |= {SYMMETRY}
        ids = {str(id): id for id in process_ids(plan.protocol)}
        groups = tuple(tuple(ids[name] for name in group) for group in self.found_groups)
        return attrs.evolve(plan, found_groups=groups).searched(
            symmetry=request.symmetry or (self.symmetry and SYMMETRY in permitted),
            reduce=permitted & {*self.reduce},
            reduce_when_large=permitted & {*self.reduce_when_large},
        )


def stored_descriptions(meta: Mapping[str, Any]) -> dict[str, Any]:
    """The `Stage` in the header of a checkpoint. Raises TypeError or LookupError if it is damaged."""
    stored = meta.get("stage")
    if not stored:
        # Version 1 has a single search, whose only reduction can be symmetry.
        symmetry = bool(meta["identity"]["symmetry"])
        stored = {
            CHECK: {"symmetry": symmetry},
            SEARCH: {"reductions": [SYMMETRY] if symmetry else []},
        }
    positions = {name: Position(**stored[name]) for name in (CHECK, ATTEMPT) if name in stored}
    return {**stored, **positions}


def describe_search(plan: Plan, search: PlannedSearch, system: System) -> dict[str, Any]:
    """All that gives the stored states their meaning, besides the identity of the check."""
    return {
        "reductions": sorted(search.reductions),
        "groups": _names(plan.groups) if SYMMETRY in search.reductions else [],
        "scope": {name: str(value) for name, value in plan.scope().items()},
        "properties": [prop.name for prop in search.properties],
        "fields": {each.name: [*names] for each, names in system.merged_views.inferred.items()},
    }


def _names(groups: Any) -> list[list[str]]:
    return [[*map(str, group)] for group in groups]
