"""History variables: one value for each fold, stored in every state."""

from collections.abc import Callable, Container, Sequence
from functools import partial
from itertools import permutations
from typing import Any

from splitbrain.errors import CallError, ModelError
from splitbrain.semantics.calls.handlers import ModelCache
from splitbrain.semantics.calls.invoke import FAULTS, accept, raised
from splitbrain.semantics.calls.memoised_call import MemoisedCall
from splitbrain.semantics.calls.merged_views import Declaration, IncompleteFieldsError, MergedViews
from splitbrain.semantics.calls.process_views import UNSEEN
from splitbrain.semantics.watchdog import calls_model
from splitbrain.spec.properties import Fold


class Histories:
    """Updates the histories of a state when the view of a process changes."""

    def __init__(
        self, model_cache: ModelCache, folds: tuple[Fold, ...], merged_views: MergedViews
    ) -> None:
        self.folds = folds
        self._model_cache = model_cache
        self._merged_views = merged_views
        self._commuting: set[tuple[int, ...]] = set()
        self._updates = [
            (fold, model_cache.memoise(fold.name, partial(self._remember, fold))) for fold in folds
        ]

    def forget_calls(self, folds: Container[Declaration]) -> None:
        """Discard the memoised updates of these histories."""
        for fold, update in self._updates:
            if fold in folds:
                update.results.clear()

    def begun(self, locals_: tuple[Any, ...]) -> tuple[Any, ...]:
        """The histories of an initial state, after folding in each process's view."""
        history = tuple(self._model_cache.value(fold.initial) for fold in self.folds)
        if history:
            for local in locals_:
                view = self._model_cache.view(local)
                if view is not UNSEEN:
                    history = self.after(history, None, view)
        return history

    def after(self, history: tuple[Any, ...], before: Any, after: Any) -> tuple[Any, ...]:
        """The histories after the view of one process has changed."""
        incomplete = self._merged_views.incomplete
        known = len(incomplete)
        updated = []
        try:
            for (fold, update), seen in zip(self._updates, history, strict=True):
                change = self._merged(fold, before, after)
                updated.append(update(*change, seen) if change else seen)
        except CallError:
            if len(incomplete) == known:
                raise
        if len(incomplete) > known:
            # Some representatives did not stand for these views.
            return self.after(history, before, after)
        return tuple(updated)

    def changes_of(self, fold: Fold) -> list[tuple[Any, Any]]:
        """The views before and after each step so far that has changed a history."""
        calls = dict(self._updates)[fold].results.values()
        return [(old, new) for old, new, seen, now in calls if old is not None and now is not seen]

    def _merged(self, fold: Fold, before: Any, after: Any) -> tuple[Any, Any] | None:
        """The views with which a history is updated in place of these; None if it skips them."""
        fields = self._merged_views.fields(fold)
        if fields is None:
            return None if before is after else (before, after)
        representatives = self._merged_views.representatives(fields)
        new = representatives(after)
        if before is None:
            return None, new
        old = representatives(before)
        if old is not new:
            return old, new
        if fold.triggers or before is after:
            return None
        return old, representatives.after_change(before, after)

    def order_dependent(self, changes: Sequence[tuple[Any, Any]]) -> Fold | None:
        """A history whose value depends on the order of these changes of views, before and after.

        Only values from which the search applied all changes, in the given order, are tried.
        """
        for fold, update in self._updates:
            merged = (self._merged(fold, old, new) for old, new in changes)
            steps = [change for change in merged if change]
            key = (id(fold), *(id(view) for step in steps for view in step))
            if len(steps) > 1 and key not in self._commuting:
                if not all(_commutes(update, steps, seen) for seen in _starts(update, steps)):
                    return fold
                self._commuting.add(key)
        return None

    def _remember(self, fold: Fold, before: Any, after: Any, seen: Any) -> Any:
        clusters = () if before is None else (before,), (after,)
        try:
            result = self._merged_views.call(fold, partial(_updated, fold.update), clusters, seen)
        except ModelError, IncompleteFieldsError:
            raise
        except FAULTS as error:
            raise raised(fold.update, (seen, before, after), error) from error
        return accept(fold.update, result, self._model_cache.value)


@calls_model
def _updated(
    update: Callable[..., Any], before: tuple[Any, ...], after: tuple[Any], seen: Any
) -> Any:
    return update(seen, before[0] if before else None, after[0])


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
