"""The JSON object of `check --json`."""

import sys
from contextlib import redirect_stdout
from enum import Enum
from typing import Any

import attrs

from splitbrain.checks.client_views import skipped_view_remarks
from splitbrain.checks.diagnosis.inactivity import inactivity
from splitbrain.checks.diagnosis.stuck_messages import stuck_message
from splitbrain.checks.diagnosis.unchanged_fields import unchanged_field_remarks, unchanged_fields
from splitbrain.checks.diagnosis.unrun_lines import unrun_lines
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report, Result
from splitbrain.checks.wording.link_caveats import (
    assumes_clean_crashes,
    assumes_reliable_links,
    blind_to_loss,
)
from splitbrain.checks.wording.summary import unlisted_properties
from splitbrain.cli.failure import failure_of
from splitbrain.cli.options.selection import Selection
from splitbrain.cli.reports.pictures import Pictures
from splitbrain.errors import ModelError
from splitbrain.host.memory import peak
from splitbrain.search.livelock import COMING_TO_REST, Livelock, Unsought
from splitbrain.traces.lengths import LONGEST_WITHOUT_OUTLINE


def summary(report: Report, selected: Selection, pictures: Pictures) -> dict[str, Any]:
    plan: Plan = report.plan
    exploration = report.exploration
    counts = report.exploration.counts
    fired, silent = report.handlers
    failure = exploration.failure
    return {
        "model": plan.model.name,
        "knobs": plan.parameters(),
        "scope": plan.scope(),
        "from": selected.start and dict(zip(("trace", "steps"), selected.start, strict=True)),
        "engine": report.engine,
        "search": plan.request.search,
        "symmetry": plan.request.symmetry,
        "symmetry_checked": round(report.symmetry_checked, 4) if plan.request.symmetry else None,
        "reductions": report.reductions,
        "reductions_dropped": dict(report.dropped),
        "reduced_after": report.reduced_after,
        "searches": [attrs.asdict(search) for search in report.searches],
        "workers": report.workers,
        "verdict": str(report.verdict),
        "properties": [
            {
                "name": r.property.name,
                "kind": r.property.kind,
                "expression": r.property.expression or None,
                "verdict": str(r.verdict),
                "reason": r.reason,
                "trace_length": len(r.run) - 1 if r.run else None,
                "trap": {"after": r.lasso.trapped, "loop": r.lasso.loop} if r.lasso else None,
                "epoch_shift": r.lasso.shift if r.lasso else None,
                "suspected_at": list(r.bounds),
                "shortest": r.found is None and not r.property.is_liveness if r.run else None,
                "trace": next(iter(pictures.files.get(r.property.name, ())), None),
                "itf": pictures.documents.get(r.property.name),
                "outline": outline_of(report, r) if r in report.shown else None,
            }
            for r in report.results
        ],
        "complete": exploration.complete,
        "stopped": str(exploration.stopped or ""),
        "stopped_by": exploration.stopped.kind if exploration.stopped else None,
        "distinct": counts.distinct,
        "states_in_all_passes": report.tally.states,
        "covered_steps": {} if exploration.complete else report.tally.covered_steps,
        "bounded": counts.bounded,
        "limits_reached": list(report.limits) if exploration.complete else None,
        "transitions": counts.transitions,
        "depth": counts.depth,
        "seconds": round(report.seconds.total, 3),
        "seconds_in": {name: round(s, 3) for name, s in attrs.asdict(report.seconds).items()},
        "states_per_second": round(counts.distinct / max(exploration.seconds, 1e-9)),
        "peak_memory_bytes": peak(),
        "stored_bytes": exploration.stored,
        "coverage": counts.coverage,
        "tallies": counts.tallies,
        "untested_failover": exploration.hunt.untested_failover,
        "handlers_covered": {"fired": len(fired), "all": len(fired) + len(silent)},
        "never_reached": report.missing,
        "never_acted": never_acted(report),
        "lines_never_run": unrun_lines(report)._asdict(),
        "conditions": [each._asdict() for each in selected.assumptions(report)],
        "assumes_reliable_links": assumes_reliable_links(report.plan),
        "assumes_clean_crashes": assumes_clean_crashes(report.plan),
        "lacks_detector": report.plan.lacks_detector,
        "properties_assuming_delivery": blind_to_loss(plan, plan.properties),
        "stuck_message": stuck._asdict() if (stuck := stuck_message(report)) else None,
        "unlisted_properties": unlisted_properties(plan),
        "notes": [*report.notes, *skipped_view_remarks(report), *unchanged_field_remarks(report)],
        "without_effect": report.idle_budgets,
        "livelock": livelock_of(report, pictures),
        **walked(report),
        "settings": settings_of(selected),
        **({"error": failure_of(ModelError(failure.message)).data()} if failure else {}),
        "not_written": [failure.data() for failure in pictures.failures],
    }


def outline_of(report: Report, result: Result) -> list[dict[str, Any]] | None:
    """The outline of a result's run; None if it has none."""
    if result.run is None or len(result.run) - 1 <= LONGEST_WITHOUT_OUTLINE:
        return None
    # Imported lazily, because few checks have a long run.
    from splitbrain.runs.recording import record
    from splitbrain.traces.wording.outline_data import outline_data

    try:
        with redirect_stdout(sys.stderr):
            return outline_data(record(report, result))
    except Exception as error:
        # Recording runs the checked code again, which must not cost the result of the search.
        failure_of(error).tell()
        return None


def never_acted(report: Report) -> dict[str, list[str]]:
    """The parts of the model that had no effect, for --json. Only a complete search shows any."""
    found = inactivity(report)
    fields = {*found.fields}
    for name, unchanged in unchanged_fields(report).items():
        if name in report.tally.complete_systems:
            fields.update(unchanged)
    return found._replace(fields=sorted(fields))._asdict()


def livelock_of(report: Report, pictures: Pictures) -> dict[str, Any] | None:
    """The livelock analysis, for --json. None if it found nothing or was not requested."""
    name = COMING_TO_REST.name
    facts = {
        "states": None,
        "run": None,
        "cycle": None,
        "trace": next(iter(pictures.files.get(name, ())), None),
        "itf": pictures.documents.get(name),
        "outline": outline_of(report, report.endless) if report.endless else None,
        "unsought": None,
    }
    match report.exploration.livelock:
        case Livelock(states, lasso):
            begun = lasso.loop or 0
            return facts | {"states": states, "run": begun, "cycle": len(lasso.run) - 1 - begun}
        case Unsought(reason):
            return facts | {"unsought": str(reason)}
    return None


def walked(report: Report) -> dict[str, Any]:
    """The --json keys for random walks, which are null for other searches."""
    counts = report.exploration.counts
    facts = {
        "seed": report.plan.request.seed,
        "walks": counts.walks,
        "views_seen": counts.views,
        "last_new_view_in_walk": counts.last_view,
    }
    return dict.fromkeys(facts) if report.kind.is_exhaustive else facts


def settings_of(selected: Selection) -> dict[str, Any]:
    """The value and origin of each parameter."""
    protocol = selected.plan.protocol
    return {
        parameter.setting or parameter.name: {
            "value": plain_value(getattr(protocol, parameter.name)),
            "from": selected.origins.get(parameter.name, "default"),
        }
        for parameter in selected.plan.model.parameters()
    }


def plain_value(value: Any) -> Any:
    """A value in a form that suits both JSON and --set."""
    if isinstance(value, Enum):
        return value.name.lower()
    return value if value is None or isinstance(value, bool | int | str) else str(value)
