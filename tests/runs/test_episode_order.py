"""A long breadth-first run has each episode together, unless replay does not confirm that order."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.confirmation import reordering
from splitbrain.cli.commands.regress import _reworded
from splitbrain.errors import ModelError
from splitbrain.search import episode_order
from splitbrain.traces.formats.schedule import dump
from splitbrain.traces.render import render
from splitbrain.traces.wording.story import story
from tests.support.outlines import assert_true_outline

HOPS = 6
PARTNERS = {2: 3, 3: 4, 4: 3, 5: 6, 6: 5}


@frozen
class Ball:
    hops: int


@frozen
class Player:
    id: sb.Id
    has_served: bool = False
    has_won: bool = False


def both_have_won(players):
    return sum(player.has_won for player in players) == 2


@sb.invariant()
def one_winner(players):
    """At most one player wins."""
    return not both_have_won(players)


@sb.recoverable()
def can_have_one_winner(players):
    """A state with at most one winner stays reachable."""
    return not both_have_won(players)


@sb.invariant()
def can_count(players):
    """The winners can be counted."""
    return 1 / (not both_have_won(players)) > 0


@frozen
class Rallies(sb.Protocol):
    """n2 serves to n5 and n6, who pass the ball between them. Only then it passes n1's to n3 and n4."""

    nodes: int = 6
    properties = (one_winner,)

    def initial(self, id):
        return Player(id)

    @sb.timeout(when=lambda s: s.id.number <= 2 and not s.has_served)
    def serve(self, s):
        receiver = sb.Id("n", 2 if s.id.number == 1 else 5)
        return sb.Outcome(evolve(s, has_served=True), [sb.Send(receiver, Ball(HOPS))])

    @sb.upon(Ball)
    def hit(self, s, msg):
        if s.id.number == 2 and not s.has_served:
            return ()
        if msg.hops == 1:
            return sb.Outcome(evolve(s, has_won=True))
        return sb.Outcome(s, [sb.Send(sb.Id("n", PARTNERS[s.id.number]), Ball(msg.hops - 1))])


@frozen
class Uncountable(Rallies):
    properties = (can_count,)


@frozen
class Trapped(Rallies):
    properties = (can_have_one_winner,)


def counterexample(model=Rallies):
    (trace,) = sb.check(model(), workers=1).traces.values()
    return trace


def episodes(trace):
    return [line.numbers for line in story(trace).outline]


@pytest.fixture
def as_found(monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(episode_order, "MOST_STEPS", 0)
        return counterexample()


def test_each_rally_is_one_episode(as_found):
    trace = counterexample()
    assert episodes(trace) == ["1-7", "8-14"]
    assert len(episodes(as_found)) > 2
    assert trace.steps[-1].state == as_found.steps[-1].state
    assert_true_outline(trace)


def test_the_steps_before_an_error_in_the_model_are_reordered():
    trace = counterexample(Uncountable)
    assert episodes(trace) == ["1-6", "7-13", "14", "15"]
    assert story(trace).failure.startswith("can_count raised ZeroDivisionError")
    assert story(trace).outline[-1].text.count("ZeroDivisionError") == 1
    assert_true_outline(trace)


def test_the_steps_before_a_trap_are_reordered():
    trace = counterexample(Trapped)
    assert (trace.trap.first, episodes(trace)) == (14, ["1-6", "7-13", "14"])


def test_the_order_stays_if_replay_does_not_confirm_the_violation(as_found, monkeypatch):
    def refuse(*_):
        raise ModelError("it did not occur on replay")

    monkeypatch.setattr(reordering, "walk_again", refuse)
    assert counterexample().steps == as_found.steps


def test_the_order_stays_if_the_dependencies_propose_an_impossible_one(as_found, monkeypatch):
    monkeypatch.setattr(episode_order, "_best_order", lambda steps: (*sorted(steps)[::-1],))
    counts = iter([1, 9] * 4)
    monkeypatch.setattr(episode_order, "_count_episodes", lambda *_: next(counts))
    assert counterexample().steps == as_found.steps


def test_a_stored_run_keeps_its_order_in_replay_and_bless(as_found, command, tmp_path):
    stored = tmp_path / "run.trace"
    render(as_found, stored)
    outline = command.json("replay", stored, "--model", f"{__file__}:Rallies")["outline"]
    assert len(outline) == len(episodes(as_found))
    assert not _reworded(stored, dump(counterexample()))
    assert _reworded(stored, dump(counterexample()).replace("hops 3", "hops 9"))


def test_the_json_of_a_check_has_the_outline(command):
    (result,) = command.json("check", f"{__file__}:Rallies", "--workers", 1)["properties"]
    assert [(each["first"], each["last"]) for each in result["outline"]] == [(1, 7), (8, 14)]
    assert [(each["kind"], each["process"]) for each in result["outline"]] == [
        ("timeout", "n2"),
        ("timeout", "n1"),
    ]
