"""The stored counterexamples of the installed models, run again."""

from functools import cache
from pathlib import Path

from splitbrain.loading.registry import find
from splitbrain.runs.rerun import rerun
from splitbrain.traces.formats.files import read_text
from splitbrain.traces.formats.schedule import load
from splitbrain.traces.trace import Trace
from tests.support.places import ROOT

STORED = sorted(ROOT.glob("models/*/counterexamples/*.trace"))
model_of = cache(find)


@cache
def stored_trace(path: Path) -> Trace:
    """The trace with its states, which shows what it claims."""
    schedule = load(read_text(path), str(path))
    trace, outcome = rerun(schedule, model_of(schedule.model))
    assert trace is not None and outcome.ok, outcome.why
    return trace
