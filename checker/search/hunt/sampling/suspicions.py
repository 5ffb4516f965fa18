"""Evaluates properties on the samples of a walk.

Each sample is a true state, but history variables and step properties miss the states between two
samples. A suspicion can therefore be false, and a violation can go unnoticed.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.hunt.baseline import without_numbers
from splitbrain.search.hunt.plans.ops import Sample
from splitbrain.search.hunt.sampling.sampled_walk import NO_LIMIT, SampledWalk, rebooted_nodes
from splitbrain.semantics.calls.process_views import marked_down
from splitbrain.semantics.watchdog import calls_model
from splitbrain.spec.clients import Linearizability, anomaly, quick_verdict
from splitbrain.spec.properties import Fold, Property
from splitbrain.spec.real_code.panics import panic_group
from splitbrain.spec.refinement import Refinement

#: The most partial orders that the test of one sampled history visits.
MAX_ORDERS = 1_000


class Suspicion(NamedTuple):
    """A reason to repeat a walk step by step."""

    #: The name of the property, or the group of a panic.
    name: str
    #: Tells suspicions of one property apart. It contains no number and no name of a node.
    symptom: str
    #: The length of the trail at which it arose.
    length: int
    #: Whether it arose in the recovery phase, whose steps may exceed the user's bounds.
    is_after_walk: bool = False


def needs_every_step(prop: Property) -> bool:
    """Whether a property cannot be evaluated on samples, which have only views."""
    return bool(prop.words) or isinstance(prop, Refinement)


class Screening:
    """The suspicions of one walk, at most one for each property."""

    def __init__(
        self,
        walk: SampledWalk,
        properties: Iterable[Property],
        length: int = NO_LIMIT,
        history_length: int = NO_LIMIT,
    ) -> None:
        """The lengths are those of the trail and the history before the recovery phase."""
        self._walk_length = length
        self._history_length = history_length
        self.suspicions: list[Suspicion] = []
        #: Whether the clients' history was too long for the linearizability test.
        self.has_unchecked_history = False
        self._walk = walk
        self._properties = [
            p for p in properties if p.kind in ("invariant", "step") and not needs_every_step(p)
        ]
        self._open = [p for p in self._properties if not isinstance(p, Linearizability)]
        self._histories = {fold: fold.initial for prop in self._open for fold in _folds_of(prop)}
        #: Their values before the recovery phase, which may exceed the bounds.
        self._bounded_histories = self._histories
        self._length = 0
        if walk.panic:
            self._suspect(panic_group(walk.panic), "", len(walk.trail))
        elif walk.failure:
            self._suspect(NO_FAILURE.name, "", len(walk.trail))
        if self._open:
            # Of the recovery phase, only the end is checked.
            samples = [sample for sample in walk.samples[:-1] if sample.length <= length]
            self._check_samples([*samples, *walk.samples[-1:]])
        for prop in self._properties:
            if isinstance(prop, Linearizability):
                self._check_history(prop)

    def applicable(self, known: set[str]) -> Iterator[str]:
        """The further properties whose precondition is met in the last sample within the bounds."""
        wanted = [prop for prop in self._properties if prop.name not in known]
        samples = [sample for sample in self._walk.samples if sample.length <= self._walk_length]
        if not samples:
            return
        views = samples[-1].views
        for prop in wanted:
            if (
                prop.about is None
                or self._value(prop.about, self._bounded_histories, views) is True
            ):
                yield prop.name

    def _check_samples(self, samples: list[Sample]) -> None:
        views: Sequence[Any] = ()
        for sample in samples:
            if sample.length > self._walk_length:
                self._histories = dict(self._histories)
            steps = self._walk.trail[self._length : sample.length]
            self._length = sample.length
            rebooted = rebooted_nodes(steps)
            if views and rebooted:
                # A step property may allow a change only in a crash.
                crashed = [*views]
                for node in rebooted:
                    crashed[node] = marked_down(sample.views[node])
                self._check_step(views, tuple(crashed))
                views = tuple(crashed)
            changed_fields = self._check_step(views, sample.views)
            views = sample.views
            for prop in self._open:
                if prop.kind == "invariant" and (rebooted or _reads_any(prop, changed_fields)):
                    self._record(prop, self._value(prop, self._histories, views))

    def _check_step(self, old_views: Sequence[Any], views: Sequence[Any]) -> set[str]:
        """Evaluate the step properties, and update the histories. Returns what has changed."""
        changes = [
            (old, new)
            for old, new in zip(old_views or [None] * len(views), views, strict=True)
            if old is not new
        ]
        fields = {
            field.name
            for old, new in changes
            for field in new.__attrs_attrs__
            if old is None or getattr(old, field.name) != getattr(new, field.name)
        }
        for prop in self._open:
            if prop.kind == "step" and old_views and _reads_any(prop, fields):
                ends = zip(*changes, strict=True) if prop.over == "process" else (old_views, views)
                self._record(prop, self._value(prop, self._histories, *ends))
        for fold, before in self._histories.items():
            seen = before
            for old, new in changes:
                seen = _result_of(fold.update, seen, old, new)
            self._histories[fold] = seen
            if seen != before:
                fields.add(fold.name)
        return fields

    def _check_history(self, prop: Linearizability) -> None:
        history = tuple(self._walk.history)
        self._length = len(self._walk.trail)
        for key in dict.fromkeys(event.key for event in history):
            events = tuple(event for event in history if event.key == key)
            verdict = _result_of(quick_verdict, prop.service, events, MAX_ORDERS)
            if verdict is None:
                self.has_unchecked_history = True
            elif verdict is not True:
                earlier = tuple(e for e in history[: self._history_length] if e.key == key)
                if _result_of(quick_verdict, prop.service, earlier, MAX_ORDERS) is False:
                    events = earlier
                    self._length = min(self._length, self._walk_length)
                # An accepted finding explains only its own kind of anomaly.
                self._record(prop, _result_of(anomaly, prop.service, events))
                return
        if not self.has_unchecked_history:
            self._bounded_histories[prop.folds[0]] = history[: self._history_length]

    def _suspect(self, name: str, symptom: str, length: int) -> None:
        self.suspicions.append(Suspicion(name, symptom, length, length > self._walk_length))

    def _record(self, prop: Property, value: object) -> None:
        if value is not True:
            self._suspect(prop.name, without_numbers(str(value)), self._length)
            self._open = [other for other in self._open if other is not prop]

    def _value(
        self, prop: Property, histories: Mapping[Fold, Any], *clusters: Sequence[Any]
    ) -> Any:
        values = [histories.get(fold, fold.initial) for fold in prop.folds]
        views = map(tuple, clusters[: prop.views])
        return _result_of(prop.function, *views, *values)


def _folds_of(prop: Property) -> tuple[Any, ...]:
    return (*prop.folds, *(prop.about.folds if prop.about else ()))


def _reads_any(prop: Property, changed: set[str]) -> bool:
    """changed: the names of fields and history variables."""
    if prop.triggers is None:
        return bool(changed)
    return not changed.isdisjoint((*prop.triggers, *(fold.name for fold in prop.folds)))


@calls_model
def _result_of(function: Any, *arguments: Any) -> Any:
    """An exception becomes a suspicion. The repetition reports it, if it occurs there too."""
    try:
        return function(*arguments)
    except (Exception, SystemExit) as error:
        return type(error).__name__
