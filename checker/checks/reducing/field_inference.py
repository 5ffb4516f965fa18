"""Guesses the `fields=` of the properties, histories and bounds that declare none.

A guess is as untrusted as a declaration: `splitbrain.semantics.calls.merged_views` tests it on every
call. If it is wrong, the search begins again, first with the missing fields and then with whole views.
"""

from collections.abc import Mapping

import attrs

from splitbrain.checks.execution.task import Task
from splitbrain.errors import ModelError
from splitbrain.search import thresholds
from splitbrain.search.request import DEFERRED_REPLIES
from splitbrain.semantics.calls.merged_views import Declaration, WrongGuessError, can_track_reads
from splitbrain.semantics.calls.view_reads import can_be_recorded
from splitbrain.semantics.system import System
from splitbrain.spec.locality import Fields

#: By the name of a function, because each search has its own bounds: the fields that a first guess has
#: lacked, or None if it is to get no further guess. None if no function gets one.
Corrections = Mapping[str, Fields] | None


def guesses(task: Task, corrections: Corrections) -> dict[Declaration, tuple[str, ...]]:
    """The fields to assume in a search."""
    candidates = [each for each in _candidates(task) if each.fields is None]
    if not candidates or corrections is None:
        return {}
    classes = _view_classes(task.system)
    stored = {name for cls in classes for name in attrs.fields_dict(cls)}
    guessed = {}
    for declaration in candidates:
        missed = corrections.get(declaration.name, ())
        if missed is None:
            continue
        references = task.system.merged_views.references(declaration, classes)
        # An f-string usually explains a violation, so it does not run while the property holds.
        named = references.names if missed else references.names_outside_text
        fields = {"id", *missed, *(named & stored)}
        # Otherwise no two views would be merged.
        if stored - fields:
            guessed[declaration] = tuple(sorted(fields))
    return guessed


def corrected(corrections: Corrections, error: WrongGuessError) -> Corrections:
    """Learn from a search that must begin again."""
    assert corrections is not None
    return {**corrections, error.name: None if error.name in corrections else error.missed}


def review_guess(task: Task, declaration: Declaration, calls: int, gain: float) -> None:
    """Raise WrongGuessError if a guess merges few views, and its calls cost more than a new search."""
    if task.request.stage and task.request.stage.is_unread:
        # The stored search has passed its reviews, and its states are not counted yet.
        return
    search_cost = task.meter.counts.distinct / thresholds.CALL_COST + len(
        task.system.model_cache.value
    )
    if gain < thresholds.MIN_GAIN_OF_GUESS and calls > search_cost:
        raise WrongGuessError(declaration.name, None)


def _candidates(task: Task) -> list[Declaration]:
    """The functions on which a guess saves more than testing it costs."""
    system = task.system
    request = task.request
    # A walk repeats few views, and a search of real code is too long to begin again.
    if request.takes_walks or not system.subject.is_pure:
        return []
    asked = [each for prop in task.properties for each in (prop, prop.about) if each]
    if request.symmetry or DEFERRED_REPLIES in task.reductions:
        # These multiply the calls: by all renamings, and by all combinations of deferred steps.
        readers = [each for each in (*asked, *system.constraints) if not each.blind]
        # Few states have the same messages.
        return [*(each for each in readers if "messages" not in each.words), *system.folds]
    if request.is_stored:
        # Only with symmetry does a resumed search test its guesses on the stored states again.
        return []
    if can_track_reads(task.properties, system.folds):
        return [each for each in asked if each.is_local]
    return [*(each for each in asked if each.can_be_local), *system.folds]


def _view_classes(system: System) -> frozenset[type]:
    """The classes of the initial views whose reads can be recorded."""
    model = system.model_cache
    try:
        classes = {model.view(local).__class__ for local in model.beginnings.locals()}
    except ModelError:
        # The search reports this with a trace.
        return frozenset()
    return frozenset(filter(can_be_recorded, classes))
