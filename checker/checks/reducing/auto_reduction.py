"""What a plain search would gain if it began again with reductions. `checks/pace.py` decides when."""

from collections.abc import Callable, Mapping
from functools import cache, cached_property, partial
from typing import NamedTuple

import attrs

from splitbrain.checks.plan import Groups, Plan
from splitbrain.checks.planner import PlannedSearch, plan_searches
from splitbrain.checks.reducing.gain import StateAt, dead_message_gain
from splitbrain.checks.reducing.likeness import candidate_groups
from splitbrain.errors import ModelError
from splitbrain.search import thresholds
from splitbrain.search.reductions.symmetry import count_renamings
from splitbrain.search.request import DEAD_MESSAGES, SYMMETRY
from splitbrain.semantics.system import System


def with_reductions(plan: Plan) -> Plan:
    """The plan that applies its automatic reductions from the start."""
    return plan.searched(reduce=plan.request.reduce_when_large, reduce_when_large=frozenset())


class Prospect(NamedTuple):
    """What beginning again with reductions would bring."""

    #: Whether some property gets a further reduction, and whether each does.
    can_reduce: bool
    reduces_all: bool
    removes_messages: bool
    #: Those of a symmetry that would apply to all properties.
    renamings: int
    needs_only_symmetry: bool
    only_removes_messages: bool


class Prospects:
    """Those of one plain search."""

    def __init__(
        self,
        plan: Plan,
        search: PlannedSearch,
        unusable: Mapping[str, str],
        find_groups: Callable[[], Groups],
    ) -> None:
        """unusable: the reductions that the check has given up."""
        self._plan = plan
        self._search = search
        reduced = attrs.evolve(with_reductions(plan), properties=search.properties)
        self._with_groups = cache(partial(_prospect, reduced, search, unusable))
        self._find_groups = find_groups
        #: The latest estimate for the removal of dead messages.
        self.gain = 1.0

    @property
    def expects_reuse(self) -> bool:
        """Whether the search should memoise all its calls, because another will soon repeat them."""
        return self._with_groups(()).needs_only_symmetry

    @cached_property
    def at_best(self) -> Prospect:
        """If all processes of a kind proved alike."""
        return self._with_groups(candidate_groups(self._plan))

    @property
    def actual(self) -> Prospect:
        return self._with_groups(self._find_groups())

    def sample_gain(self, state_at: StateAt, states: int) -> None:
        try:
            self.gain = dead_message_gain(self._sampling_system, state_at, states)
        except ModelError:
            # If a run has that call, the search reports it with a trace.
            self.gain = 0.0

    @cached_property
    def _sampling_system(self) -> System:
        return self._search.narrow(self._plan).system()


def _prospect(
    reduced: Plan, search: PlannedSearch, unusable: Mapping[str, str], found_groups: Groups
) -> Prospect:
    reduced = attrs.evolve(reduced, found_groups=found_groups)
    try:
        searches = plan_searches(reduced, unusable=unusable).searches
        renamings = count_renamings(reduced.groups)
    except Exception:
        # The planner refuses real code, and a plain check does not need a valid `symmetric()`.
        searches = [search]
        renamings = 1
    further = [each.reductions - search.reductions for each in searches]
    return Prospect(
        can_reduce=any(further),
        # The least reduced search determines the duration of the check.
        reduces_all=all(further),
        removes_messages=all(DEAD_MESSAGES in reductions for reductions in further),
        renamings=renamings if all(SYMMETRY in reductions for reductions in further) else 1,
        needs_only_symmetry=renamings >= thresholds.MANY_RENAMINGS
        and all(reductions == {SYMMETRY} for reductions in further),
        only_removes_messages=all(reductions == {DEAD_MESSAGES} for reductions in further),
    )
