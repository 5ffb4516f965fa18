"""Finds the parts in which a sample of the stored states differs most."""

from collections import Counter, defaultdict
from typing import Any

from splitbrain.checks.diagnosis.parts import StatePart, fields_of, parts_of
from splitbrain.checks.plan import Plan
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.storage import memory
from splitbrain.spec.properties import folds_of
from splitbrain.traces.wording.scope import amount, listed

_MAX_PARTS = 3
#: A part is named if it has at least this share of the combinations of the most varied one.
_MIN_VARIETY = 0.2


class Variety:
    """The counts of a sample."""

    def __init__(self, plan: Plan) -> None:
        self._folds = folds_of(plan.properties)
        self.states = 0
        #: A combination of a field has one value for each process with that field.
        self._combinations: dict[StatePart, set[tuple[Any, ...]]] = defaultdict(set)
        #: By the name of a field, and then by the index of a process.
        self._field_values: dict[str, dict[int, set[Any]]] = defaultdict(lambda: defaultdict(set))

    def add(self, state: ClusterState) -> None:
        self.states += 1
        for part, values in parts_of(state, self._folds).items():
            self._combinations[part].add(tuple(values))
        for index, local in enumerate(state.locals):
            for name, value in fields_of(memory(local)).items():
                self._field_values[name][index].add(value)

    def describe(self) -> str:
        """The most varied parts."""
        counts = Counter({part: len(each) for part, each in self._combinations.items()})
        ranked = counts.most_common(_MAX_PARTS)
        named = [self._text(part) for part, count in ranked if count >= _MIN_VARIETY * ranked[0][1]]
        return f"large search: {self.states} sampled states differ most in {listed(named)}."

    def _text(self, part: StatePart) -> str:
        if part.kind != "field":
            return str(part)
        count = max(len(values) for values in self._field_values[part.name].values())
        return f"{part} ({amount(count, 'values')} in one process)"
