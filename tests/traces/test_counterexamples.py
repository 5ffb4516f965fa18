"""Each stored counterexample of the shipped catalogues shows what it claims, and not a step sooner."""

from pathlib import Path

import attrs
import pytest

from splitbrain.runs.rerun import rerun
from splitbrain.traces.formats.schedule import dump, load
from tests.support.counterexamples import STORED, model_of, stored_trace
from tests.tiers.markers import marked


@pytest.mark.release
@pytest.mark.parametrize(
    "file",
    marked(STORED, ci=["vote-without-log.trace"]),
    ids=lambda file: f"{file.parts[-3]}/{file.stem}",
)
def test_a_counterexample_ends_where_the_property_breaks(file: Path) -> None:
    text = file.read_text(encoding="utf-8")
    assert len(text.encode()) < 5000
    schedule = load(text)
    again = load(dump(stored_trace(file)))
    assert (again.world, again.length, again.trap) == (
        schedule.world,
        schedule.length,
        schedule.trap,
    )
    assert schedule.knobs.items() <= again.knobs.items()
    if not schedule.steps:  # The initial state violates the property.
        return
    short = attrs.evolve(schedule, steps=schedule.steps[:-1])
    outcome = rerun(short, model_of(schedule.model)).outcome
    assert outcome.departs == schedule.length - 1
    assert schedule.property in outcome.why
