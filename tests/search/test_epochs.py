"""Searches modulo a shift of all epochs hide no bug, and refuse models that see absolute values."""

import json

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import Epoch, Outcome
from splitbrain.cli.main import run
from splitbrain.errors import UnsoundError
from splitbrain.models.bully_election.model import BullyElection
from splitbrain.models.paxos_election.model import PaxosElection
from splitbrain.models.raft_election.model import RaftElection, Role
from splitbrain.properties.election import election_safety
from tests.support.one_property import checked, stated

N1, N2 = sb.ids("n", 2)


def test_epochs_are_ordered_by_round_and_owner():
    first = Epoch().next(N1)
    assert Epoch() < first < first.next(N2) < first.next(N2).next(N1) == first.next(N1)
    with pytest.raises(TypeError):
        Epoch() + 1


@pytest.mark.release
def test_a_candidate_that_counts_an_old_vote_is_found():
    @frozen
    class CountsOldVotes(RaftElection):
        def is_counted(self, s, msg):
            return s.role is Role.CANDIDATE

    report = checked(CountsOldVotes(timeouts="any"), election_safety)
    assert report.verdict == "violated"


@frozen
class Clock:
    id: sb.Id
    term: Epoch


@frozen
class Ticks(sb.Protocol):
    spread: int = sb.epoch_spread(1)

    def initial(self, id):
        return Clock(id, Epoch())

    @sb.timeout()
    def tick(self, s):
        return Outcome(evolve(s, term=s.term.next()))


@sb.invariant()
def anything(views):
    """It is always true."""
    return True


def test_an_endless_counter_is_one_state():
    report = checked(Ticks(1), anything)
    assert (report.verdict, report.exploration.counts.distinct) == ("holds", 1)


def test_a_term_that_is_lost_in_a_crash_is_not_hidden():
    with pytest.raises(
        UnsoundError, match=r"a crash, which resets the fields that are not durable"
    ):
        checked(Ticks(1), anything, crashes=1, restarts=1)


def test_a_handler_that_compares_with_a_constant_is_refused():
    @frozen
    class Stops(Ticks):
        @sb.timeout()
        def tick(self, s):
            late = s.term > Epoch().next().next().next()
            return () if late else Outcome(evolve(s, term=s.term.next()))

    with pytest.raises(UnsoundError, match=r"Stops\.tick.*all epochs are raised"):
        checked(Stops(1), anything)


def test_a_property_that_compares_with_a_constant_is_refused():
    early = sb.invariant()(stated(lambda views: views[0].term < Epoch().next().next().next()))
    with pytest.raises(UnsoundError, match="all epochs are raised"):
        checked(Ticks(1), early)


@frozen
class Alarm(Clock):
    is_set: bool = False

    @property
    def rings(self):
        return self.is_set and self.term > Epoch().next().next().next()


def test_a_declared_attribute_that_compares_with_a_constant_is_refused():
    class Alarms(Ticks):
        def initial(self, id):
            return Alarm(id, Epoch())

        @sb.timeout()
        def arm(self, s):
            return Outcome(evolve(s, is_set=True))

    silent = sb.invariant(fields=["rings"])(stated(lambda views: not views[0].rings))
    with pytest.raises(UnsoundError, match="all epochs are raised"):
        checked(Alarms(1), silent)


def test_the_spread_is_a_bound_that_proves_no_liveness():
    trivial = sb.infinitely_often()(stated(lambda views: True))
    assert checked(Ticks(2), trivial).verdict == "undetermined"


FORMATS = ("svg", "dot", "html", "mmd", "txt", "json", "trace")


@pytest.mark.release
def test_every_format_shows_the_cycle_and_the_trace_replays(tmp_path, capsys):
    files = {suffix: tmp_path / f"votes.{suffix}" for suffix in FORMATS}
    command = "check raft-election --set timeouts=any --property a_leader_is_eventually_elected"
    assert run([*command.split(), *(f"--out={file}" for file in files.values())]) == 13
    assert "every term raised by 2" in " ".join(capsys.readouterr().out.split())
    for suffix in ("svg", "dot", "html"):
        assert "cycle starts" in files[suffix].read_text()
    assert "loop forever" in files["mmd"].read_text()
    assert json.loads(files["json"].read_text())["loop"] == 3
    for suffix in ("trace", "json"):
        assert run(["replay", str(files[suffix])]) == 0


def test_a_stored_cycle_that_is_unfair_does_not_replay(tmp_path, capsys):
    file = tmp_path / "unstable.trace"
    assert run(["check", "bully-election", "--set", "demote=false", "--out", str(file)]) == 13
    file.write_text(file.read_text().replace("loop = 0\n", "").replace(" 2  n3 restart\n", ""))
    assert run(["replay", str(file)]) == 30
    assert "unfair" in "".join(capsys.readouterr())


@pytest.mark.release
@pytest.mark.parametrize(
    "model", [BullyElection(), PaxosElection(), RaftElection(timeouts="any")], ids=repr
)
def test_both_engines_count_the_same_shifted_states(model):
    reports = [sb.check(model, engine=engine, go_on=True) for engine in ("reference", "table")]
    first, second = ((report.verdicts, report.distinct) for report in reports)
    assert first == second
