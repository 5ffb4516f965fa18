"""Whether a property or history can tell a crashed node, and whether a crash resets what it reads."""

from collections.abc import Collection, Iterator
from typing import Any

from splitbrain.semantics.calls.handlers import ModelCache
from splitbrain.semantics.calls.merged_views import Declaration
from splitbrain.semantics.calls.process_views import hides_crash, marked_down
from splitbrain.semantics.calls.references import References
from splitbrain.semantics.system import System
from splitbrain.spec.locality import projection_key
from splitbrain.spec.properties import Fold
from splitbrain.spec.refinement import Refinement

#: The attributes of `world` and `action` that show a crash.
_SIGNS = {"world": {"down", "reaches_majority"}, "action": {"kind", "name"}}


def sample_views(model: ModelCache) -> list[Any]:
    """A view of each class that the processes have shown so far."""
    seen = model.views_by_process()
    # A search with stored tables may have computed no view.
    views = [model.view(local) for local in model.beginnings.locals()]
    views += [view for id in model.ids for view in seen.get(id, ())]
    return [*{type(view): view for view in views}.values()]


def notices_crashes(declaration: Declaration, views: Collection[Any]) -> bool:
    """Whether its code reads `up`, which one of these views has, or another sign of a crash."""
    if isinstance(declaration, Refinement):
        # Its specification judges each reset.
        return True
    function = (
        declaration.update if isinstance(declaration, Fold) else declaration.declared.function
    )
    # An f-string only explains a violation.
    names = References([function, *map(type, views)]).names_outside_text
    words = () if isinstance(declaration, Fold) else declaration.declared.words
    if any(names & _SIGNS.get(word, set()) for word in words):
        return True
    return "up" in names and not all(hides_crash(marked_down(view)) for view in views)


def sees_a_reset(system: System, declaration: Declaration) -> bool:
    """After a complete search: whether a crash has changed a history, or what a property reads."""
    fields = system.merged_views.fields(declaration)
    resets = {
        (projection_key(running, fields), projection_key(reset, fields))
        for running, last, reset in _crashes(system.model_cache)
        if projection_key(last, fields) != projection_key(reset, fields)
    }
    if not isinstance(declaration, Fold):
        return bool(resets)
    return any(
        (projection_key(before, fields), projection_key(after, fields)) in resets
        for before, after in system.histories.changes_of(declaration)
    )


def _crashes(model: ModelCache) -> Iterator[tuple[Any, Any, Any]]:
    """For each crash so far: the view before it, and the views after it without and with the reset."""
    for kind, before, after in [*model.harms_seen.values()]:
        if model.takes_down(kind, before.id):
            running = model.view(before)
            yield running, marked_down(running), model.view(after, False)
