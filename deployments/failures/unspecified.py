"""Combines the verdicts for all values that the files leave unspecified.

If they differ, the difference is the answer: "holds up to 3 master-eligible nodes, violated from 4".
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby
from typing import Any

from attrs import frozen

from splitbrain.configuration.conclusions import Choice
from splitbrain.search.monitor import Verdict

Outcome = tuple[Mapping[str, Any], Verdict]


@frozen
class Verdicts:
    """The verdict for each combination of the choices' values."""

    choices: Sequence[Choice]
    outcomes: Sequence[Outcome]

    @property
    def verdict(self) -> Verdict:
        """The common verdict, or undetermined if it depends on an unspecified value."""
        verdicts = set()
        for outcomes in self._grouped([c for c in self.choices if not c.every]).values():
            found = {verdict for _, verdict in outcomes}
            verdicts.add(Verdict.VIOLATED if Verdict.VIOLATED in found else _common(found))
        return _common(verdicts)

    def answer(self) -> str:
        """Say which values give which verdict, and which option decides; "" if there is no choice."""
        sentences = list(self._sentences()) if self.choices else []
        unspecified = [choice for choice in self.choices if not choice.every]
        if sentences and unspecified and self.verdict is Verdict.UNDETERMINED:
            deciding = [choice for choice in unspecified if self._decides(choice)] or unspecified
            sentences.append(f"specify {' and '.join(choice.advice for choice in deciding)}")
        return "; ".join(sentences)

    def _grouped(self, choices: Sequence[Choice]) -> dict[tuple[Any, ...], list[Outcome]]:
        groups = defaultdict(list)
        for values, verdict in self.outcomes:
            groups[tuple(values[choice.knob] for choice in choices)].append((values, verdict))
        return groups

    def _decides(self, choice: Choice) -> bool:
        groups = self._grouped([other for other in self.choices if other is not choice])
        return any(len({verdict for _, verdict in group}) > 1 for group in groups.values())

    def _sentences(self) -> Iterator[str]:
        sizes = next((choice for choice in self.choices if choice.unit), None)
        others = [choice for choice in self.choices if choice is not sizes]
        results = defaultdict(list)
        for values, outcomes in self._grouped(others).items():
            result = _by_size(sizes, outcomes) if sizes else str(outcomes[0][1])
            labels = (choice.values[value] for choice, value in zip(others, values, strict=True))
            results[result].append(" and ".join(labels))
        if len(results) == 1:
            # Without sizes it would only repeat the verdict.
            if sizes:
                yield from results
            return
        name = " and ".join(choice.knob for choice in others if not choice.every)
        for result, (*first, last) in results.items():
            which = f"{', '.join(first)} or {last}" if first else last
            yield f"{name} {which}: {result}".lstrip()


def _common(verdicts: set[Verdict]) -> Verdict:
    return next(iter(verdicts)) if len(verdicts) == 1 else Verdict.UNDETERMINED


def _by_size(choice: Choice, outcomes: Sequence[Outcome]) -> str:
    """The verdicts along the sizes: "holds up to 3 master-eligible nodes, violated from 4"."""
    runs = [
        (verdict, [values[choice.knob] for values, _ in group])
        for verdict, group in groupby(outcomes, lambda outcome: outcome[1])
    ]
    parts = []
    for number, (verdict, sizes) in enumerate(runs):
        first = sizes[0]
        last = sizes[-1]
        if number == len(runs) - 1 and choice.beyond and verdict is Verdict.VIOLATED:
            where = f"from {first}"
        elif number == 0 and len(sizes) > 1:
            where = f"up to {last}"
        else:
            where = f"with {first}" if first == last else f"with {first} to {last}"
        unit = f" {choice.unit}{'s' if last > 1 else ''}" if number == 0 else ""
        parts.append(f"{verdict} {where}{unit}")
    return ", ".join(parts)
