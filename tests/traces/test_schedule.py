"""Runs as text can be read back, and errors in them are named with their line."""

import pytest
from attrs import evolve
from hypothesis import given, settings

from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats import itf
from splitbrain.traces.formats.schedule import choices, dump, load
from splitbrain.traces.trace import Action, Envelope, Trace
from tests.support.traces_samples import (
    SAMPLES,
    Run,
    message,
    random_runs,
    split_brain,
    trapped_runs,
)

TEXT = """\
model = "bully"
set = {nodes = 2, votes = "off", store = "none"}
default = {elections = 1}
world = {timing = "asynchronous", crashes = 1}
property = "one_leader"
reason = "n1 and n2 both lead"

 0  n1 vote yes
 1  n1 election_timeout: waits  no   longer
 2  partition: n1 | n2
"""


def test_a_schedule_has_the_settings_the_claim_and_the_events() -> None:
    schedule = load(TEXT)
    assert schedule.knobs == {"nodes": 2, "votes": "off", "store": "none", "elections": 1}
    assert schedule.world == {"timing": "asynchronous", "crashes": 1}
    assert (schedule.model, schedule.property) == ("bully", "one_leader")
    assert schedule.reason == "n1 and n2 both lead"
    assert schedule.start == "n1 vote yes"
    assert schedule.steps == ("n1 election_timeout: waits no longer", "partition: n1 | n2")
    # As an editor for Windows leaves it.
    assert load(TEXT.replace("\n", "\r\n")) == schedule
    assert load(TEXT.replace(" 1  n1", "\n 1  n1") + "  \n\n") == schedule


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ('"bully"', "bully", "x.trace: not a trace: its header is not TOML: "),
        ("crashes = 1", "crashes = 0.5", "x.trace: world.crashes: 0.5 is not valid"),
        ("crashes = 1", f"crashes = {'9' * 5000}", "its header has an invalid value"),
        ("model =", "modle =", "x.trace: unknown key 'modle': the header accepts model, set, def"),
        ('model = "bully"\n', "", 'x.trace: has no "model"'),
        ('"one_leader"', "1", "x.trace: property: must be a string"),
        (" 1  n1", " 2  n1", "x.trace:9: must be step 1, as in '1  n1 crash'"),
        (" 2  part", " 3  part", "x.trace:10: must be step 2"),
        (" 2  part", "part", "x.trace:10: must be step 2"),
        (" 1  n1", "\n 2  n1", "x.trace:10: must be step 1"),
        ("\n\n", "\ntrapped = 3\n\n", "trapped: must be the number of a step from 0 to 2"),
        ("\n\n", "\ntrapped = 1\nloop = 2\n\n", "loop: must be the number of a step from 1 to 1"),
        ("\n\n", "\nloop = 1\n\n", "loop: is valid only in a trace with"),
    ],
)
def test_errors_are_named(old: str, new: str, message: str) -> None:
    assert old in TEXT
    with pytest.raises(TraceError) as caught:
        load(TEXT.replace(old, new), "x.trace")
    assert message in str(caught.value)


@pytest.mark.parametrize("name", SAMPLES)
def test_a_trace_is_written_a_line_a_step(name: str) -> None:
    trace = SAMPLES[name]()
    schedule = load(dump(trace))
    assert (schedule.model, schedule.property, schedule.reason, schedule.length) == (
        trace.model,
        trace.property,
        trace.reason,
        trace.length,
    )


@pytest.mark.release
@settings(max_examples=20, deadline=None)
@given(trapped_runs())
def test_a_trap_is_kept_in_both_formats(trace: Trace) -> None:
    assert load(dump(trace)).trap == trace.trap
    assert itf.load(itf.dump(trace)).trap == trace.trap


@pytest.mark.release
@settings(max_examples=50, deadline=None)
@given(random_runs())
def test_any_run_can_be_written_and_read(run: Run) -> None:
    trace = evolve(run.trace(), reason='a "quoted"\nreason \x7f of n1')
    schedule = load(dump(trace))
    assert (schedule.length, schedule.reason) == (trace.length, trace.reason)


def test_outcomes_of_one_event_are_labelled_by_their_differences() -> None:
    state = split_brain().steps[0].state
    votes = [
        Action("deliver", "Ask", "n1", sends=(Envelope("n1", "n2", message("Vote", yes=yes)),))
        for yes in (True, False)
    ]
    assert choices([(vote, state) for vote in votes]) == [
        "→ n2 Vote(yes true)",
        "→ n2 Vote(yes false)",
    ]
    silent = Action("timeout", "guess", "n1")
    ends = [
        evolve(state, processes={**state.processes, "n1": {"guess": guess, "rest": 1}})
        for guess in (3, 4)
    ]
    assert choices([(silent, end) for end in ends]) == ["guess 3", "guess 4"]
    assert choices([(silent, state), (silent, evolve(state, down=("n2",)))]) == ["1 of 2", "2 of 2"]
