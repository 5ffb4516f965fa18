"""Chooses the few wide scopes in which the walks of a deep check take place.

Each scope has a budget for every claimed fault. The scopes differ in what a walk cannot vary: the
nodes, the bounds, and the kinds of storage, network and timing. The weights follow the catalogue, where
most bugs need the usual bounds or one more round. They were tried on its faulty variants.
"""

from collections import defaultdict
from collections.abc import Iterator
from typing import Any, NamedTuple

from splitbrain.deep.coordinator import Coordinator
from splitbrain.deep.faults import total
from splitbrain.deep.scope_claims import Names
from splitbrain.deep.space import BUDGETS, Space, TrialScope
from splitbrain.deep.variations import FAULT_BUDGETS, Variation, scope_with
from splitbrain.spec.claims.majority import claimed_crashes
from splitbrain.spec.protocol import handlers

#: The weights of the scopes whose bounds are higher by 1, 0 and 2.
RISE_WEIGHTS = {1: 3.0, 0: 2.0, 2: 1.5}
#: The weight of the whole walks with the highest bounds, and the total weight of the same walks from
#: other initial states.
LONG_RUNS_WEIGHT = 1.5
OTHER_STARTS_WEIGHT = 4.0
#: The most that all other scopes weigh together. Each of those scopes weighs up to 1, or up to
#: `FAR_SIZE_WEIGHT` if its size differs from the base scope by more than one node.
ALTERNATIVES_WEIGHT = 7.0
FAR_SIZE_WEIGHT = 0.5
#: The budget of each fault. Hardly any bug of the catalogue needs three faults of the same kind.
FAULT_COUNT = 2
#: A higher budget of the base scope is kept up to this number. A walk would never spend an unlimited
#: budget.
MAX_OWN_FAULT_COUNT = 3
#: The rules that change every run, and so get a scope of their own.
_SEPARATE_RULES = ("storage", "network", "timing")


class WalkScope(NamedTuple):
    """A scope, with the properties that the model claims for some of its runs."""

    scope: TrialScope
    names: Names
    #: Whether the walks restart from rare states. Otherwise they are the whole walks of the other
    #: strategies.
    has_restarts: bool = True


class _Choice(NamedTuple):
    variations: list[Variation]
    #: By how much the numeric bounds are higher than in the base scope.
    rise: int
    weight: float
    has_restarts: bool = True


class WalkScopes:
    """Derives the scopes of the walks from the model's claim."""

    def __init__(self, space: Space, coordinator: Coordinator) -> None:
        self._space = space
        self._coordinator = coordinator
        variations = [each for each in coordinator.rows.by_variation if each.has_changes]
        self._claimed = [each for each in variations if coordinator.claims.row_split(each).claimed]
        self._faults = [
            each for each in variations if each.fault and coordinator.rows.is_ever_claimed(each)
        ]
        if all(handler.kind != "disk-failed" for handler in handlers(space.model.protocol)):
            # A failed disk is then just a crash. With four crashes in all, few walks would keep a
            # majority.
            self._faults = [each for each in self._faults if each.name != "failed_disks"]

    def weighted(self) -> dict[WalkScope, float]:
        """The scopes with their relative amounts of work."""
        choices = [_Choice([], rise, weight) for rise, weight in RISE_WEIGHTS.items()]
        choices += self._long_runs()
        alternatives = [*self._alternatives()]
        total_weight = max(sum(each.weight for each in alternatives), ALTERNATIVES_WEIGHT)
        for choice in alternatives:
            choices.append(
                choice._replace(weight=ALTERNATIVES_WEIGHT * choice.weight / total_weight)
            )
        weights: dict[WalkScope, float] = defaultdict(float)
        for choice in choices:
            narrow = scope_with(self._space, self._with_higher_bounds(choice))
            scope = self._with_all_faults(narrow)
            if (
                names := self._coordinator.claims.split(narrow).claimed
                or self._coordinator.claims.split(scope).claimed
            ):
                weights[WalkScope(scope, names, choice.has_restarts)] += choice.weight
        return weights

    def _long_runs(self) -> list[_Choice]:
        """The choices with whole walks, which a bug of four terms needs.

        Figure 8 of the Raft paper is such a bug. A parameter such as `start=settled` can save one term.
        """
        if not any(map(self._is_rising, self._claimed)):
            return []
        starts = [[each] for each in self._claimed if str in map(type, each.parameters.values())]
        usual = _Choice([], max(RISE_WEIGHTS), LONG_RUNS_WEIGHT, has_restarts=False)
        weight = OTHER_STARTS_WEIGHT / max(len(starts), 1)
        return [usual, *(usual._replace(variations=each, weight=weight) for each in starts)]

    def _alternatives(self) -> Iterator[_Choice]:
        """The variations that need scopes of their own."""
        nodes = self._space.protocol.nodes
        for variation in self._claimed:
            if variation.nodes:
                rise = 1 if variation.nodes < nodes else 0
                is_far = abs(variation.nodes - nodes) > 1
                yield _Choice([variation], rise, FAR_SIZE_WEIGHT if is_far else 1)
            elif variation.fault:
                if self._is_separate(variation):
                    yield _Choice([variation], 0, 1)
            elif not self._is_rising(variation):
                yield _Choice([variation], 1, 1)

    def _is_rising(self, variation: Variation) -> bool:
        """Whether the scopes of the walks raise this bound.

        A bound of 0 does not rise, because 0 often turns a feature off or means "unlimited".
        """
        values = [getattr(self._space.protocol, name) for name in variation.parameters]
        is_limited = bool(self._coordinator.claims.row_split(variation).unclaimed)
        return variation.raises_bound and 0 not in values and not is_limited

    def _is_separate(self, variation: Variation) -> bool:
        rules = variation.rules
        if "cuts" in rules:
            # A budget does not show which shape of partition a run has spent, so a known limit for one
            # shape would apply to all shapes.
            return bool(self._coordinator.claims.row_split(variation).unclaimed)
        base = self._space.environment
        return any(name in rules and rules[name] != getattr(base, name) for name in _SEPARATE_RULES)

    def _with_higher_bounds(self, choice: _Choice) -> list[Variation]:
        """Raise the bounds together, except where the model would refuse the scope or claim less."""
        variations = choice.variations
        claimed = {*self._coordinator.claims.split(scope_with(self._space, variations)).claimed}
        rising = [*filter(self._is_rising, self._claimed)]
        if not choice.has_restarts and self._space.environment.budget.requests > 1:
            # Whole walks spend all requests, and two suffice for logs to diverge.
            rising = [each for each in rising if each.parameters]
        for variation in choice.rise * rising:
            wider = [*variations, variation]
            if claimed <= {*self._coordinator.claims.split(scope_with(self._space, wider)).claimed}:
                variations = wider
        return variations

    def _with_all_faults(self, scope: TrialScope) -> TrialScope:
        """Add each claimed fault that the model accepts together with the faults added before."""
        space = self._space
        parameters = dict(scope.parameters)
        rules = dict.fromkeys(FAULT_BUDGETS, 0) | space.implied_rules | dict(scope.rules)
        most_crashes = 0
        if any(self._coordinator.claims.split(scope)):
            most_crashes = claimed_crashes(space.build(parameters)) or 0
        for variation in self._faults:
            if not self._is_separate(variation):
                wider = self._with_fault(rules, variation)
                if variation.name in ("crashes", "restarts"):
                    wider[variation.name] = max(wider[variation.name], most_crashes)
                candidate = space.scope(parameters, wider)
                if any(self._coordinator.claims.split(candidate)):
                    rules = wider
                    scope = candidate
        return scope

    def _with_fault(self, rules: dict[str, Any], variation: Variation) -> dict[str, Any]:
        base = self._space.environment
        repeated = scope_with(self._space, FAULT_COUNT * [variation])
        count = FAULT_COUNT if self._coordinator.claims.split(repeated).claimed else 1
        rules = dict(rules)
        for name, value in variation.rules.items():
            if name in BUDGETS:
                own = min(total(getattr(base.budget, name)), MAX_OWN_FAULT_COUNT)
                rules[name] = max(rules[name], count, own)
            elif name == "cuts":
                rules[name] = tuple(dict.fromkeys((*rules.get(name, base.cuts), *value)))
            else:
                rules[name] = value
        return rules
