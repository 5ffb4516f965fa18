"""Finds the parts in which a sample of the stored states differs most."""

from collections import Counter, defaultdict
from typing import Any

from splitbrain.checks.diagnosis.parts import StatePart, parts_of
from splitbrain.checks.diagnosis.set_network import SET_NETWORK
from splitbrain.checks.plan import Plan
from splitbrain.semantics.environment import Budget
from splitbrain.semantics.shares import is_unlimited
from splitbrain.semantics.state import ClusterState
from splitbrain.spec.properties import folds_of
from splitbrain.traces.scope import beyond_budget, listed

_MAX_PARTS = 3
#: A part is named if it has at least this share of the values of the most varied one.
_MIN_VARIETY = 0.2
#: A budget is named if at least this share of the states has spent all of it.
_MIN_SHARE = 0.5


def smaller_budget(budget: Budget, name: str) -> int:
    """The next value to try for a budget. One that is shared among roles or links becomes 0."""
    times = getattr(budget, name)
    if not isinstance(times, int):
        return 0
    return 1 if is_unlimited(times) else times - 1


class Variety:
    """The counts of a sample."""

    def __init__(self, plan: Plan) -> None:
        self._folds = folds_of(plan.properties)
        self._budget = plan.environment.budget
        self._budgets = {name: n for name, n in self._budget.plain().items() if n}
        self.states = 0
        self._values: dict[StatePart, set[tuple[Any, ...]]] = defaultdict(set)
        #: The states that have none of a budget left.
        self._spent = Counter[str]()
        #: The states with several copies of a message.
        self._with_copies = 0

    def add(self, state: ClusterState) -> None:
        self.states += 1
        for part, values in parts_of(state, self._folds).items():
            self._values[part].add(tuple(values))
        self._spent.update(name for name in self._budgets if not getattr(state.world.budget, name))
        self._with_copies += len({*state.flight}) < len(state.flight)

    def costly_budgets(self) -> list[str]:
        """The budgets without whose last fault or request most states would not exist."""
        spent = self._spent.most_common()
        return [name for name, states in spent if states >= _MIN_SHARE * self.states]

    def describe(self, *, suits_set_network: bool = False) -> str:
        """The most varied parts and the costly budgets, with their remedies."""
        counts = Counter({part: len(values) for part, values in self._values.items()})
        ranked = counts.most_common(_MAX_PARTS)
        named = {part: count for part, count in ranked if count >= _MIN_VARIETY * ranked[0][1]}
        parts = listed([f"{part} ({count} values)" for part, count in named.items()])
        sentences = [f"large search: {self.states} sampled states differ most in {parts}."]
        for name in self.costly_budgets()[:1]:
            missed = beyond_budget(name, smaller_budget(self._budget, name))
            sentences.append(
                f"{self._spent[name] / self.states:.0%} have spent all of"
                f" --{name.replace('_', '-')} {self._budgets[name]}, so a smaller budget helps,"
                f" but misses any bug that needs {missed}."
            )
        if suits_set_network and self._with_copies >= _MIN_SHARE * self.states:
            sentences.append(f"Most have copies of a message. {SET_NETWORK}")
        if len(sentences) == 1:
            sentences.append(_REMEDIES[ranked[0][0].kind])
        return " ".join(sentences)


_REMEDIES = {
    "field": "Bound it more tightly, or reset the field once no rule reads it.",
    "messages": (
        "Their interleavings multiply with each node and round, so fewer of either help, but miss"
        " any bug that needs more."
    ),
    "history": "Keep in the history only what the property needs.",
}
