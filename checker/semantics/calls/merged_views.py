"""Lets one evaluation of a property or history serve all views that agree on its `fields=`.

The declaration is only a hint. The function gets real views, and its result stands for other views
only if the call has shown that it uses nothing else. Otherwise the declaration is ignored from then on.
Fields that `splitbrain.checks.reducing.field_inference` has guessed are tested in the same way.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import cache
from itertools import chain
from typing import Any

import attrs

from splitbrain.host.undo import hold, restoring
from splitbrain.semantics.calls.references import References
from splitbrain.semantics.calls.view_reads import RECORDING_LOCK, ReadRecorder, can_be_recorded
from splitbrain.semantics.watchdog import calls_model
from splitbrain.spec.locality import Fields, projection_key
from splitbrain.spec.properties import Fold, Property
from splitbrain.spec.values import same

Declaration = Property | Fold
#: The views of a state, or those of both ends of a step.
Clusters = Sequence[tuple[Any, ...]]
#: Gets a function, its number of calls, and about how many clusters each call has served.
Review = Callable[[Declaration, int, float], None]
#: The calls of a function with inferred fields between two reviews.
CALLS_PER_REVIEW = 1_024


class IncompleteFieldsError(Exception):
    """A search has relied on an incomplete `fields=`, and must begin again."""

    def __init__(self, incomplete: dict[Declaration, str]) -> None:
        super().__init__(", ".join(each.name for each in incomplete))
        self.incomplete = incomplete


class WrongGuessError(IncompleteFieldsError):
    """The inferred fields of a function do not serve.

    Args:
        missed: None if it should get whole views.
    """

    def __init__(self, name: str, missed: Fields) -> None:
        super().__init__({})
        self.name = name
        self.missed = missed


class Representatives:
    """Maps each view to the first one that agreed with it on some fields."""

    def __init__(self, fields: Fields) -> None:
        self._fields = fields
        self._first: dict[Any, Any] = {}
        #: By the `id()` of a representative: another view for which it stands.
        self._second: dict[int, Any] = {}
        #: By `id()`: the view, which keeps that id in use, and its representative.
        self._known: dict[int, tuple[Any, Any]] = {}

    def __call__(self, view: Any) -> Any:
        found = self._known.get(id(view))
        if found is None:
            first = self._first_like(view)
            if first is not view:
                self._second.setdefault(id(first), view)
            found = self._known[id(view)] = view, first
        return found[1]

    @property
    def mean_size(self) -> float:
        """For how many of the views so far a representative stands."""
        return len(self._known) / max(len(self._first), 1)

    def after_change(self, old: Any, new: Any) -> Any:
        """The representative of a view that has changed. It is never that of the old view."""
        first = self(new)
        return self._second[id(first)] if first is self(old) else first

    def _first_like(self, view: Any) -> Any:
        fields = self._fields if can_be_recorded(view.__class__) else None
        try:
            return self._first.setdefault(projection_key(view, fields), view)
        except Exception:
            # A computed attribute may be unhashable, or fail in views where it is never read.
            return self._first.setdefault(projection_key(view, None), view)


class MergedViews:
    """The declarations of one system, and what its calls have shown about them."""

    def __init__(self) -> None:
        #: The ignored declarations, each with an attribute that it omits, or "" if none is known.
        self.incomplete: dict[Declaration, str] = {}
        #: Set by a search that keeps representatives, and so cannot go back to the real views.
        self.is_relied_on = False
        #: The guessed fields, while a search runs that can begin again: see `System.assume_fields`.
        self.inferred: Mapping[Declaration, tuple[str, ...]] = {}
        #: May end a guess that does not pay, by raising WrongGuessError.
        self.review: Review | None = None
        #: Whether a call tests the fields of its function.
        self.is_testing = True
        self._calls = Counter[Declaration]()
        self.representatives = cache(Representatives)
        self.references = cache(_references)
        self._recorders = cache(ReadRecorder)

    def fields(self, declaration: Declaration) -> Fields:
        """The fields by which views are merged for it; None if they are not merged."""
        if self.incomplete and declaration in self.incomplete:
            return None
        if self.inferred and declaration.fields is None:
            return self.inferred.get(declaration)
        return declaration.fields

    def is_local(self, prop: Property) -> bool:
        """`Property.is_local`, which inferred fields also make true."""
        return prop.is_local or (prop in self.inferred and prop.can_be_local)

    def sees_changes(self, prop: Property) -> bool:
        """Whether a property with fields is also evaluated on the steps that keep them."""
        if prop.kind != "step" or prop.triggers:
            return False
        return prop.fields is not None or prop in self.inferred

    def merged_arguments(self, prop: Property, args: tuple[Any, ...]) -> tuple[Any, ...]:
        """The arguments of a property or bound, with representatives in place of its views."""
        return (*self.merged(prop, args[: prop.views]), *args[prop.views :])

    def merged(self, prop: Property, clusters: Clusters) -> Clusters:
        """The views on which a property is evaluated in place of these."""
        representatives = self.representatives(self.fields(prop))
        if not self.sees_changes(prop):
            return [tuple(map(representatives, views)) for views in clusters]
        # The property can see which views a step has changed, as with `old is new`.
        after = [
            representatives(new) if old is new else representatives.after_change(old, new)
            for old, new in zip(*clusters, strict=True)
        ]
        return tuple(map(representatives, clusters[0])), tuple(after)

    @calls_model
    def call(
        self, declaration: Declaration, function: Callable[..., Any], clusters: Clusters, *rest: Any
    ) -> Any:
        """Return `function(*clusters, *rest)`, and test the declaration.

        If `fields` changes, the result or exception applies only to these very views. Raises
        IncompleteFieldsError instead if the declarations are relied on.
        """
        fields = self.fields(declaration)
        if fields is None or not self.is_testing:
            return function(*clusters, *rest)
        if self.review and declaration.fields is None:
            self._calls[declaration] += 1
            if not self._calls[declaration] % CALLS_PER_REVIEW:
                gain = self.representatives(fields).mean_size ** len(clusters[-1])
                self.review(declaration, self._calls[declaration], gain)
        return self._call_recorded(declaration, self._recorders(fields), function, clusters, rest)

    @restoring
    @calls_model
    def _call_recorded(
        self,
        declaration: Declaration,
        recorder: ReadRecorder,
        function: Callable[..., Any],
        clusters: Clusters,
        rest: tuple[Any, ...],
    ) -> Any:
        classes = frozenset(map(type, chain(*clusters)))
        is_tested = not declaration.triggers
        is_complete = not (is_tested and self.may_recognise(declaration, clusters, rest))
        hold(RECORDING_LOCK)
        recorder.start(classes)
        try:
            result = function(*clusters, *rest)
        except Exception:
            # A report of the error should show the real views, which a guess must not replace.
            if declaration.fields is None or recorder.undeclared or not is_complete:
                self._refute(declaration, recorder.undeclared, classes)
            raise
        if is_complete and is_tested and not recorder.undeclared:
            is_complete = _fields_suffice(recorder, function, clusters, rest, result)
        if recorder.undeclared or not is_complete:
            self._refute(declaration, recorder.undeclared, classes)
        return result

    def may_recognise(
        self, declaration: Declaration, clusters: Clusters, rest: Sequence[Any]
    ) -> bool:
        """Whether a call could tell a view from its representative with `is`, without a read."""
        classes = frozenset(filter(can_be_recorded, map(type, chain(*clusters))))
        values = chain(rest, _field_values(clusters))
        return self.references(declaration, classes).may_recognise(classes, values)

    def verify_mapping(
        self, declarations: Iterable[Declaration], views: Sequence[Any], image: Callable[[Any], Any]
    ) -> None:
        """Give up the fields by which two of these views are merged, although their images are not.

        A symmetry is verified only on the representatives. That covers the other views unless a field
        is computed from what the symmetry changes, as in `leads = id > peer`.
        """

        @cache
        def is_respected(fields: tuple[str, ...]) -> bool:
            first = self.representatives(fields)
            return all(first(image(view)) is first(image(first(view))) for view in views)

        for declaration in declarations:
            fields = self.fields(declaration)
            if fields and not is_respected(fields):
                self._refute(declaration, [], frozenset())

    def _refute(self, declaration: Declaration, read: list[str], classes: frozenset[type]) -> None:
        """Give up some fields.

        Args:
            read: The further attributes that a call has read, if any.
        """
        if declaration.fields is None:
            stored = {name for cls in classes if attrs.has(cls) for name in attrs.fields_dict(cls)}
            missed = tuple(read) if read and stored.issuperset(read) else None
            raise WrongGuessError(declaration.name, missed)
        self.incomplete[declaration] = read[0] if read else ""
        if self.is_relied_on:
            raise IncompleteFieldsError(self.incomplete)

    def notes(self) -> list[str]:
        """A remark on each ignored declaration."""
        notes = []
        for declaration, attribute in self.incomplete.items():
            is_public = attribute and not attribute.startswith("_")
            use = f"reads `{attribute}`" if is_public else "uses whole views"
            notes.append(f"{declaration.name} {use}, so its fields= did not speed up the check")
        return sorted(notes)


def can_track_reads(properties: Sequence[Property], folds: Sequence[Fold]) -> bool:
    """Whether a search without symmetry can widen the fields as it goes, and so needs no guess.

    It then renumbers the views, so nothing may compare those numbers or look them up later.
    """
    if folds or any(prop.is_liveness for prop in properties):
        return False
    return all(prop.is_local for prop in properties if prop.kind == "step" or prop.is_progress)


def _references(declaration: Declaration, classes: frozenset[type]) -> References:
    if isinstance(declaration, Fold):
        return References([declaration.update, *classes])
    specification = getattr(declaration, "spec", None)
    return References([declaration.function, specification, *classes])


def _field_values(clusters: Clusters) -> Iterator[Any]:
    """The contents of the views, one of which may hold another. These reads are not recorded."""
    for view in chain(*clusters):
        if can_be_recorded(view.__class__):
            for field in attrs.fields(type(view)):
                yield object.__getattribute__(view, field.name)


def _fields_suffice(
    recorder: ReadRecorder,
    function: Callable[..., Any],
    clusters: Clusters,
    rest: tuple[Any, ...],
    result: Any,
) -> bool:
    """Whether a function returns the same if the other fields do not exist.

    A view can be used without a recorded read: `view in START` first compares identities, and a
    history can store the view itself.
    """
    ids = [[getattr(view, "id", None) for view in views] for views in clusters if views]
    if any(len(set(each)) < len(each) or each != ids[0] for each in ids):
        # The views of two processes may have one representative, which `is` would show.
        return False
    views_by_id = {id(view): view for view in chain(*clusters)}
    try:
        stripped = {key: recorder.stripped(view) for key, view in views_by_id.items()}
        copies = [tuple([stripped[id(view)] for view in views]) for views in clusters]
        return same(function(*copies, *rest), result)
    except Exception:
        return False
