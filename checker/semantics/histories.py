"""History variables: one value for each fold, stored in every state."""

from collections.abc import Sequence
from functools import partial
from itertools import permutations
from typing import Any

from splitbrain.semantics.handlers import UNSEEN, ModelCache
from splitbrain.semantics.invoke import accept, call
from splitbrain.semantics.memoised_call import MemoisedCall
from splitbrain.spec.locality import Representatives
from splitbrain.spec.properties import Fold


class Histories:
    """Updates the histories of a state when the view of a process changes."""

    def __init__(self, model_cache: ModelCache, folds: tuple[Fold, ...]) -> None:
        self.folds = folds
        self._model_cache = model_cache
        self._commuting: set[tuple[int, ...]] = set()
        self._updates = [
            (
                model_cache.memoise(fold.name, partial(self._remember, fold)),
                Representatives(fold.fields),
                fold.triggers == fold.fields,
            )
            for fold in folds
        ]

    def begun(self, locals_: tuple[Any, ...]) -> tuple[Any, ...]:
        """The histories of an initial state, after folding in each process's view."""
        history = tuple(self._model_cache.value(fold.initial) for fold in self.folds)
        if history:
            for local in locals_:
                view = self._model_cache.view(local)
                if view is not UNSEEN:
                    history = tuple(
                        update(None, representative(view), seen)
                        for (update, representative, _), seen in zip(
                            self._updates, history, strict=True
                        )
                    )
        return history

    def after(self, history: tuple[Any, ...], before: Any, after: Any) -> tuple[Any, ...]:
        """The histories after the view of one process has changed."""
        updated = []
        for (update, representative, skips), seen in zip(self._updates, history, strict=True):
            old = representative(before)
            new = representative(after)
            updated.append(seen if skips and old is new else update(old, new, seen))
        return tuple(updated)

    def order_dependent(self, changes: Sequence[tuple[Any, Any]]) -> Fold | None:
        """A history whose value depends on the order of these changes of views, before and after.

        Only values from which the search applied all changes, in the given order, are tried.
        """
        for fold, (update, representative, skips) in zip(self.folds, self._updates, strict=True):
            steps = [
                (representative(old), representative(new)) for old, new in changes if old is not new
            ]
            steps = [(old, new) for old, new in steps if not (skips and old is new)]
            key = (id(fold), *(id(view) for step in steps for view in step))
            if len(steps) > 1 and key not in self._commuting:
                if not all(_commutes(update, steps, seen) for seen in _starts(update, steps)):
                    return fold
                self._commuting.add(key)
        return None

    def _remember(self, fold: Fold, before: Any, after: Any, seen: Any) -> Any:
        return accept(fold.update, call(fold.update, seen, before, after), self._model_cache.value)


def _starts(update: MemoisedCall, steps: list[tuple[Any, Any]]) -> list[Any]:
    """The values of a history from which all these updates were evaluated in turn."""
    runs = [
        (seen, seen) for seen in {id(call[2]): call[2] for call in update.results.values()}.values()
    ]
    for old, new in steps:
        calls = [(start, update.results.get((id(old), id(new), id(seen)))) for start, seen in runs]
        runs = [(start, call[-1]) for start, call in calls if call]
    return [start for start, _ in runs]


def _commutes(update: MemoisedCall, steps: list[tuple[Any, Any]], start: Any) -> bool:
    results = set()
    for order in permutations(steps):
        seen = start
        for old, new in order:
            seen = update(old, new, seen)
        results.add(id(seen))
    return len(results) == 1
