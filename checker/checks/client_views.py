"""Keeps linearizability from passing because it has skipped the clients.

Its histories refuse a process that is a client only in some states, so the initial views suffice.
"""

from collections.abc import Iterator
from typing import Any

from splitbrain.checks.diagnosis.inactivity import few
from splitbrain.checks.report import Report
from splitbrain.errors import ModelError
from splitbrain.search.monitor import Verdict
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Fold, folds_of
from splitbrain.spec.values import Id


def require_clients(system: System) -> None:
    """Raise ModelError if a history of clients would skip every process."""
    for fold in system.folds:
        skipped = _skipped_views(system, fold)
        if skipped and skipped.keys() >= {*system.model_cache.ids}:
            classes = " or a ".join(sorted({type(view).__name__ for view in skipped.values()}))
            raise ModelError(
                f"{type(system.protocol).__name__}.view: linearizability needs an OperationView of"
                f" each client, but every view is a {classes}, so it would see no operation: return"
                " an OperationView for each client from view(self, s)"
            )


def skipped_view_remarks(report: Report) -> Iterator[str]:
    """Name the skipped processes, because one of them may be meant as a client."""
    if report.verdict is Verdict.VIOLATED:
        return
    system = report.system
    folds = folds_of(report.plan.properties)
    skipped = {id for fold in folds for id in _skipped_views(system, fold)}
    if names := [str(id) for id in system.model_cache.ids if id in skipped]:
        yield f"not clients for linearizability, because they have no OperationView: {few(names)}"


def _skipped_views(system: System, fold: Fold) -> dict[Id, Any]:
    """An initial view of each process that the history follows in no run."""
    if fold.is_client is None:
        return {}
    model = system.model_cache
    try:
        views = [(local.id, model.view(local)) for local in model.beginnings.locals()]
    except ModelError:
        # The search reports this with a trace.
        return {}
    clients = {id for id, view in views if fold.is_client(view)}
    return {id: view for id, view in views if id not in clients}
