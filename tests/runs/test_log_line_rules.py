"""Which lines of a log a step needs, and which steps a log excludes."""

from types import SimpleNamespace

import pytest

from splitbrain import Id
from splitbrain.runs.logs.event_log import LogLine
from splitbrain.runs.logs.log_matching import Matcher
from splitbrain.runs.positions import Step
from splitbrain.semantics.state import Action
from splitbrain.spec.protocol import Envelope

N1, N2 = Id("n", 1), Id("n", 2)
#: Its model has a handler with the name of the network's step `heal`.
SYSTEM = SimpleNamespace(
    ids=(N1, N2),
    event_names=SimpleNamespace(shared={"heal": None}),
    model_cache=SimpleNamespace(view=lambda local, is_up: SimpleNamespace(up=is_up)),
)
LOCALS = [SimpleNamespace(term=term) for term in range(2)]
VOTE = Envelope(src=N2, dst=N1, message="vote")


def state(term=0, down=()):
    """n1 is in this term, and n2 in term 0."""
    return SimpleNamespace(locals=(LOCALS[term], LOCALS[0]), world=SimpleNamespace(down=down))


def step(name, process=N1, *, term=0, **fields):
    """A step from the initial state that leaves n1 in this term."""
    action = Action("timeout", name, process, **fields)
    return Step(action, state(term), SimpleNamespace(state=state()))


def restart(node=N1):
    origin = SimpleNamespace(state=state(down=[node]))
    return Step(Action("restart", "restart", node), state(), origin)


def line(node=N1, event=None, *, peer=None, message=(), **values):
    fields = {("view" if name == "up" else "state", name): value for name, value in values.items()}
    return LogLine("log", 1, "", node, event, peer, dict(message), fields, None)


def consumed(lines, taken, *, gaps=False):
    """The numbers of lines that a step can account for; none if the log excludes the step."""
    return [count for (count,) in Matcher(SYSTEM, [lines], gaps).cursors((0,), taken)]


@pytest.mark.parametrize(
    ("logged", "is_observed"),
    [
        (line(term=0), True),
        (line(None, term=1), True),
        (line(term=1), False),
        (line(vote=0), False),
        (line(event="tick", term=0), False),
    ],
)
def test_a_line_needs_no_step_only_if_it_has_no_event_and_is_true(logged, is_observed):
    matcher = Matcher(SYSTEM, [[logged]], gaps=False)
    assert [*matcher.observations((0,), state())] == ([(1,)] if is_observed else [])
    assert [*matcher.observations((1,), state())] == []


@pytest.mark.parametrize(
    ("lines", "counts"),
    [
        ([line(term=1)], [1]),
        ([line(term=0)], []),
        ([line(event="other", term=1)], []),
        ([line(N2, term=0), line(term=1)], []),
        ([line(N2, term=0)], [0]),
    ],
)
def test_a_change_in_a_logged_node_needs_the_next_line(lines, counts):
    assert consumed(lines, step("tick", term=1)) == counts


@pytest.mark.parametrize(
    ("logged", "taken", "counts"),
    [
        (line(event="tick"), step("tick"), [1]),
        (line(None, "tick"), step("tick"), [1, 0]),
        (line(event="tick", term=1), step("tick"), []),
        (line(event="tick"), step("tick", N2), [0]),
        (line(event="Vote", peer=N2), step("Vote", envelope=VOTE), [1]),
        (line(event="Vote", peer=N1), step("Vote", envelope=VOTE), []),
        (line(event="Vote", message={"term": 1}), step("Vote", envelope=VOTE), []),
        (line(event="Suspect", peer=N2), step("Suspect", peer=N2), [1]),
        (line(event="drop"), step("drop", None, envelope=VOTE), [1]),
        (line(event="cut"), step("cut", None), []),
        (line(None, "heal"), step("heal", None), [1]),
        (line(None, "heal"), step("heal"), [0]),
        (line(event="heal"), step("heal", None), [0]),
    ],
)
def test_a_line_matches_an_event_only_in_its_node_peer_message_and_fields(logged, taken, counts):
    assert consumed([logged], taken) == counts


@pytest.mark.parametrize(("gaps", "counts"), [(False, []), (True, [0])])
def test_a_mentioned_event_occurs_out_of_turn_only_in_a_log_with_gaps(gaps, counts):
    assert consumed([line(event="other"), line(event="tick")], step("tick"), gaps=gaps) == counts


@pytest.mark.parametrize(
    ("lines", "counts"),
    [
        ([line(up=True)], [1]),
        ([line(term=0), line(up=True)], [1]),
        ([line(term=0), line(N2, "tick"), line(up=True)], [1]),
        ([line(term=0), line(up=False)], []),
        ([line(term=0), line(event="tick"), line(up=True)], []),
        ([line(term=0), line(term=1), line(up=True)], []),
        ([line(term=0), line(N2, up=True)], []),
        ([line(term=0)], [0]),
        ([line(N2, up=True)], [0]),
    ],
)
def test_a_log_that_mentions_up_must_report_a_restart_before_the_node_acts(lines, counts):
    assert consumed(lines, restart()) == counts


def test_a_log_with_gaps_may_omit_a_restart():
    assert consumed([line(up=False)], restart(), gaps=True) == [0]


def test_a_crash_needs_no_line():
    crash = Step(Action("crash", "crash", N1), state(down=[N1]), SimpleNamespace(state=state()))
    assert consumed([line(up=True)], crash) == [0]
