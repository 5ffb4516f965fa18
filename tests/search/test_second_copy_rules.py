"""On a set network, a goal must not rely on a second copy of a message."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.agenda import Purpose
from splitbrain.runs.positions import Position, retrace
from splitbrain.runs.recording import Recorder
from splitbrain.search.reductions.lifting import lift
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.semantics.second_copies import second_copies_can_matter
from splitbrain.semantics.system import System
from splitbrain.traces.render import render
from tests.support import handovers
from tests.support.clock import Clock
from tests.support.handovers import (
    GOALS,
    N1,
    N2,
    Handover,
    Job,
)
from tests.support.jobs import expire_after_first_job, jobs_for


@pytest.mark.parametrize("engine", ["reference", "table"])
@pytest.mark.parametrize("goal", GOALS)
def test_a_goal_that_needs_a_second_copy_is_violated(engine, goal):
    assert sb.check(Handover(), properties=[goal], engine=engine).verdict == "violated"


@pytest.mark.parametrize("links", ["auto", "reliable", "lossy"])
@pytest.mark.parametrize("goal", GOALS)
def test_a_running_sender_does_not_repeat_a_message_that_has_arrived(links, goal):
    scope = {"crashes": {"n2": 1}, "properties": [goal]}
    assert sb.check(Handover(), links=links, **scope).verdict == "violated"
    if links != "lossy":
        sb.check(Handover(saves_job=True), links=links, **scope).assert_holds()


def test_a_property_of_the_messages_sees_all_that_was_sent():
    report = sb.check(Handover(), go_on=True, crash_mode="clean")
    assert [*report.traces] == GOALS


@pytest.mark.ci
def test_a_pass_has_the_counts_and_the_limits_of_the_first_search(command):
    model = (f"{handovers.__file__}:Handover", "--set=saves_job=true", "--property=ends_served")
    assert command.json("check", *model, "--crash-mode=fading")["distinct"] > 24
    report = command.json("check", *model, "--max-states=24")
    # This is the count of the first search.
    assert (report["verdict"], report["distinct"]) == ("holds", 23)
    assert "crash_mode" not in report["scope"]


@pytest.mark.ci
def test_an_unfinished_second_search_is_no_pass(monkeypatch):
    expire_after_first_job(monkeypatch, Clock(monkeypatch))
    report = sb.check(Handover(saves_job=True), properties=["ends_served"], time_limit=30)
    assert report.verdict == "undetermined"


@pytest.mark.ci
@pytest.mark.parametrize("goal", GOALS)
def test_a_continuation_with_a_last_copy_replays(command, tmp_path, goal):
    model = f"{handovers.__file__}:Handover"
    start = tmp_path / "start.trace"
    run = tmp_path / "run.trace"
    simulation = sb.Simulation(Handover())
    simulation.timeout("n1")
    render(simulation.trace(), start)
    assert command("check", model, "--property", goal, "--from", start, "--out", run) in (12, 13)
    assert "the last copy" in command.out
    assert command("replay", run, "--model", model) == 0


@pytest.mark.ci
def test_a_sender_may_stay_down_although_restarts_are_unlimited():
    scope = {"crashes": "unlimited", "restarts": "unlimited", "properties": ["ends_served"]}
    assert sb.check(Handover(), **scope).verdict == "violated"
    sb.check(Handover(saves_job=True), **scope).assert_holds()


def test_the_report_names_the_second_search(command):
    assert command("check", f"{handovers.__file__}:Handover", "--property=ends_served") == 12
    assert command.out.count("for ends_served, again with --crash-mode fading") == 1


@pytest.mark.ci
def test_a_continuation_with_the_options_of_its_check_keeps_the_last_copy(command, tmp_path):
    options = (f"{handovers.__file__}:Handover", "--property=ends_served", "--crash-mode=clean")
    run = tmp_path / "run.trace"
    assert command("check", *options, "--out", run) == 12
    assert command("check", *options, "--from", run) == 12


def test_a_repeated_run_keeps_its_last_copy():
    environment = sb.Environment(network="set", crash_mode="fading", budget=sb.Budget(crashes=1))
    system = System(Handover(), environment)
    (start,) = system.initial_states()
    run = [(None, start)]
    for name, note in ("hand_over", ""), ("crash", ""), ("Job", "the last copy"):
        moves = system.successors(run[-1][1])
        run.append(next(move for move in moves if (move[0].name, move[0].note) == (name, note)))
    assert not run[-1][1].flight
    assert lift(system, run) == tuple(run)
    assert retrace(Position.initial(Recorder(system, ())), run).state == run[-1][1]


@frozen
class Lost:
    pass


@sb.invariant(over="process")
def is_valid(node):
    return node.id in (N1, N2)


@sb.at_rest(over="process")
def keeps_its_job(node):
    return node.has_job or not node.saved_job


@frozen
class Forgetful(Handover):
    """n2 may drop its job once. `saved_job` says that it has."""

    #: What a later copy of the job then does.
    remedy: str = "restores"

    environment = sb.Environment(network="set", budget=sb.Budget(crashes={"n1": 1}))
    properties = (is_valid, keeps_its_job)

    @sb.timeout(when=lambda s: s.has_job and not s.saved_job)
    def forget(self, s):
        return sb.Outcome(evolve(s, has_job=self.remedy == "needless", saved_job=True))

    @sb.upon(Job)
    def job(self, s, msg):
        if self.remedy == "reminds" and s.saved_job:
            return sb.Outcome(s, [sb.Send(N2, Lost())])
        return sb.Outcome(evolve(s, has_job=True), [sb.Send(N1, Lost())])

    @sb.upon(Lost)
    def lost(self, s, msg):
        return sb.Outcome(evolve(s, has_job=s.id == N2))


@frozen
class SilentlyForgetful(Forgetful):
    @sb.upon(Job)
    def job(self, s, msg):
        return sb.Outcome(evolve(s, has_job=True))


@pytest.mark.ci
@pytest.mark.parametrize("reduce", [False, True])
@pytest.mark.parametrize("model", [Forgetful(), Forgetful(remedy="reminds"), SilentlyForgetful()])
def test_a_second_copy_with_an_effect_is_noticed(model, reduce):
    assert sb.check(model, reduce=reduce).verdict == "violated"


@pytest.fixture
def second_searches(monkeypatch):
    """The plan of each search with fading crashes."""
    return jobs_for(monkeypatch, Purpose.LAST_COPIES)


@pytest.mark.ci
@pytest.mark.parametrize(
    "options", [{"engine": "reference"}, {"engine": "table"}, {"reduce": True}]
)
def test_no_second_search_follows_if_a_copy_only_repeats_its_reply(second_searches, options):
    sb.check(Forgetful(remedy="needless"), **options).assert_holds()
    assert not second_searches


def test_no_second_search_follows_if_no_receiver_can_restart(second_searches):
    sb.check(Handover(), crashes=1, restarts=0, properties=GOALS[:2]).assert_holds()
    assert not second_searches


@pytest.mark.ci
@pytest.mark.parametrize("links", ["auto", "reliable"])
def test_the_receiver_of_a_last_copy_may_use_the_only_crash(links):
    report = sb.check(Handover(), crashes=1, links=links, properties=["ends_served"])
    assert report.verdict == "violated"


def test_a_sender_with_a_timer_needs_no_second_copy(second_searches):
    class Resending(Handover):
        @sb.timeout(when=lambda s: s.id == N1)
        def hand_over(self, s):
            return sb.Outcome(evolve(s, has_sent=True), [sb.Send(N2, Job())])

    sb.check(Resending(), crashes=1, properties=["ends_served"]).assert_holds()
    assert len(second_searches) == 1


def test_a_restart_before_any_suspicion_gets_no_second_copy():
    class Watching(Handover):
        @sb.upon(sb.Suspect)
        def suspect(self, s, peer):
            return sb.Outcome(evolve(s, has_sent=False)) if s.has_sent else ()

    scope = {"crashes": 1, "detector": "perfect", "properties": ["ends_served"]}
    assert sb.check(Watching(), **scope).verdict == "violated"


@pytest.mark.ci
def test_a_second_search_follows_if_an_outage_can_lose_a_reply(second_searches):
    model = Forgetful(remedy="needless")
    sb.check(model, restarts=1, links="lossy").assert_holds()
    assert second_searches


def test_the_states_of_a_second_search_are_counted(command, second_searches):
    model = (f"{handovers.__file__}:Handover", "--set=saves_job=true", "--property=ends_served")
    report = command.json("check", *model)
    assert len(second_searches) == 1
    again = command.json("check", *model, "--crash-mode=fading")["distinct"]
    assert report["states_in_all_passes"] == report["distinct"] + again


@sb.at_rest()
def settles(nodes):
    return len(nodes) == 2


@sb.at_rest()
def sender_learns_of_the_loss(nodes, world):
    return bool(world.down) or not nodes[1].saved_job or nodes[0].saved_job


@frozen
class Complaining(Forgetful):
    """After n2 has dropped its job, it answers each copy with a complaint."""

    #: The node that gets the complaint. If that is n2 itself, it takes the job up again.
    listener: int = 1

    properties = (settles, keeps_its_job, sender_learns_of_the_loss)

    @sb.upon(Job)
    def job(self, s, msg, src):
        if s.saved_job:
            return sb.Outcome(s, [sb.Send(sb.Id("n", self.listener), Lost())])
        return sb.Outcome(evolve(s, has_job=True))


def test_a_new_reply_needs_a_second_search(second_searches):
    sb.check(Complaining(), properties=[settles]).assert_holds()
    assert second_searches


@pytest.mark.ci
def test_a_new_message_to_another_node_needs_a_second_search():
    assert sb.check(Complaining(listener=2), properties=[keeps_its_job]).verdict == "violated"


@frozen
class Heard(Complaining):
    """The sender notes a complaint, which only a second copy of the job can cause.

    A crash loses nothing, because n2 marks its job in the durable field `has_sent`.
    """

    @sb.timeout(when=lambda s: s.id == N2 and s.has_sent and not s.saved_job)
    def forget(self, s):
        return sb.Outcome(evolve(s, saved_job=True))

    @sb.upon(Job)
    def job(self, s, msg, src):
        if s.saved_job:
            return sb.Outcome(s, [sb.Send(src, Lost())])
        return sb.Outcome(evolve(s, has_sent=True))

    @sb.upon(Lost)
    def lost(self, s, msg):
        return sb.Outcome(evolve(s, saved_job=True))


@pytest.mark.ci
def test_a_running_sender_gets_no_reply_to_a_second_copy():
    report = sb.check(Heard(), crashes=0, properties=[sender_learns_of_the_loss])
    assert report.verdict == "violated"


@frozen
class Bounded(Complaining):
    @sb.bound()
    def before_the_loss(self, nodes):
        return not nodes[1].saved_job


def test_a_new_reply_matters_beyond_a_bound():
    assert sb.check(Bounded(), restarts=1, properties=[keeps_its_job]).verdict == "violated"


@frozen
class Peer:
    id: sb.Id
    has_sent: bool = False
    job_from: sb.Id | None = None
    has_dropped: bool = False


@sb.at_rest(over="process")
def gets_its_job_back(peer):
    return not peer.has_dropped or peer.job_from is not None


@frozen
class Peers(sb.Protocol):
    """Each peer may send a job, and may drop the job that it has got."""

    nodes: int = 2

    environment = sb.Environment(network="set", budget=sb.Budget(crashes=1))
    properties = (gets_its_job_back,)

    def symmetric(self):
        return (self.processes(),)

    def initial(self, id):
        return Peer(id)

    @sb.timeout(when=lambda s: not s.has_sent)
    def hand_over(self, s):
        return sb.Outcome(evolve(s, has_sent=True), sb.to(self.others(s), Job()))

    @sb.upon(Job)
    def job(self, s, msg, src):
        return sb.Outcome(evolve(s, job_from=src))

    @sb.timeout(when=lambda s: s.job_from and not s.has_dropped)
    def drop(self, s):
        return sb.Outcome(evolve(s, job_from=None, has_dropped=True))


def test_a_second_copy_is_noticed_if_only_a_renaming_of_it_was_delivered():
    system = System(Peers(), Peers.environment)
    model = system.model_cache
    (start,) = system.initial_states()
    first, second = start.locals
    hand_over, drop = sorted(model.of("timeout"), key=lambda handler: handler.name, reverse=True)

    def job_for(receiver, sender):
        (sent,) = model.local_event(hand_over, sender)
        (received,) = model.deliver(receiver, *sent.sends)
        return received.local

    (swap,) = Symmetry(system).renamings
    # n1 gets the job. Only n2 drops it, and gets it again.
    with_job = job_for(first, second)
    (dropped,) = model.local_event(drop, swap(with_job))
    job_for(dropped.local, first)
    assert not second_copies_can_matter(system, ())
    assert second_copies_can_matter(system, [swap])


@frozen
class Commit:
    pass


@frozen
class Follower:
    id: sb.Id
    has_job: bool = False
    has_applied: bool = False


def all_apply(nodes):
    return all(node.has_applied for node in nodes)


@frozen
class Overtaking(sb.Protocol):
    """n1 sends a job and its commit, which may arrive first."""

    nodes: int = 2
    #: What becomes of an early commit.
    early: str = "ignored"

    environment = sb.Environment(network="set")

    def initial(self, id):
        return Follower(id)

    @sb.timeout(when=lambda s: s.id == N1 and not s.has_job)
    def write(self, s):
        return sb.Outcome(Follower(N1, True, True), [sb.Send(N2, Job()), sb.Send(N2, Commit())])

    @sb.timeout(when=lambda self, s: self.early == "resent" and s.id == N1 and s.has_job)
    def resend(self, s):
        return sb.Outcome(s, [sb.Send(N2, Commit())])

    @sb.upon(Job)
    def store(self, s, msg):
        return sb.Outcome(evolve(s, has_job=True))

    @sb.upon(Commit)
    def apply(self, s, msg):
        if s.has_job:
            return sb.Outcome(evolve(s, has_applied=True))
        rejection = [sb.Send(N1, Lost())] if self.early == "rejected" else []
        return () if self.early == "kept" else sb.Outcome(s, rejection)

    @sb.upon(Lost)
    def note(self, s, msg):
        return sb.Outcome(s)


def overtaking(kind, early):
    class Checked(Overtaking):
        properties = (kind(all_apply),)

    return Checked(early=early)


@pytest.mark.parametrize("engine", ["reference", "table"])
@pytest.mark.parametrize("kind", [sb.at_rest, sb.recoverable, sb.eventually])
@pytest.mark.parametrize(
    ("early", "verdict"),
    [("ignored", "violated"), ("rejected", "violated"), ("kept", "holds"), ("resent", "holds")],
)
def test_a_message_that_has_arrived_early_is_not_sent_again(engine, kind, early, verdict):
    assert sb.check(overtaking(kind, early), engine=engine).verdict == verdict


@pytest.mark.ci
@pytest.mark.parametrize(
    "options",
    [{"reduce": True}, {"partitions": 1, "links": "lossy"}, {"timing": "synchronous"}],
)
def test_no_option_brings_an_early_message_again(options):
    assert sb.check(overtaking(sb.at_rest, "ignored"), **options).verdict == "violated"


@pytest.mark.parametrize("kind", [sb.at_rest, sb.eventually])
def test_no_second_search_follows_if_an_early_message_is_kept(second_searches, kind):
    sb.check(overtaking(kind, "kept")).assert_holds()
    assert not second_searches


@frozen
class Applying(Overtaking):
    properties = (sb.at_rest(all_apply),)


@pytest.mark.ci
@pytest.mark.parametrize("suffix", [".trace", ".itf.json"])
def test_a_run_with_an_ignored_last_copy_replays(command, tmp_path, suffix):
    model = f"{__file__}:Applying"
    run = tmp_path / f"run{suffix}"
    assert command("check", model, "--out", run) == 12
    assert command("replay", run, "--model", model) == 0
