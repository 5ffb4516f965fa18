"""Fairness under synchronous timing, message loss, and stored prefixes."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import Outcome
from splitbrain.runs.continuation import check_from
from splitbrain.table.search import fair_cycles
from tests.support.one_property import checked

N1, N2 = sb.ids("n", 2)


@frozen
class Node:
    id: sb.Id
    done: bool = False
    mode: object = 0


@frozen
class Note:
    text: object = ""


@sb.eventually()
def finishes(views):
    """Some process finishes."""
    return any(view.done for view in views)


@frozen
class Pair(sb.Protocol):
    nodes: int = 2
    messages = ()

    def clusters(self):
        yield sb.Cluster([Node(N1), Node(N2)], [sb.Envelope(N2, N1, m) for m in self.messages])


@pytest.fixture(params=["reference", "table"])
def decide(request):
    def result(model, **options):
        return checked(model, finishes, engine=request.param, **options).results[0]

    return result


def redirecting(fairness="weak", may_stop=False, must_stop=False):
    @frozen
    class Redirects(Pair):
        messages = (Note(),)

        @sb.upon(Note)
        def redirect(self, s, msg):
            passed_on = () if must_stop else (Outcome(s, sb.to(self.others(s), msg)),)
            return (*passed_on, *([Outcome(s)] if may_stop or must_stop else []))

        @sb.timeout(fairness=fairness)
        def finish(self, s):
            return Outcome(evolve(s, done=True))

    return Redirects()


@pytest.mark.release
@pytest.mark.parametrize("fairness", ["weak", "strong"])
@pytest.mark.parametrize("may_stop", [False, True])
def test_a_message_loop_starves_synchronous_timers(decide, fairness, may_stop):
    found = decide(redirecting(fairness, may_stop), timing="synchronous")
    assert found.verdict == "violated"
    assert {action.name for action, _ in found.run[found.lasso.loop + 1 :]} == {"Note"}
    assert decide(redirecting(fairness, may_stop)).verdict == "holds"
    assert decide(redirecting(fairness, must_stop=True), timing="synchronous").verdict == "holds"


@pytest.mark.release
def test_a_timer_that_can_fire_again_and_again_is_not_starved_by_another(decide):
    @frozen
    class Beats(Pair):
        @sb.timeout()
        def beat(self, s):
            return Outcome(s, sb.to(self.others(s), Note()))

        @sb.upon(Note)
        def hear(self, s, msg):
            return Outcome(s)

        @sb.timeout()
        def finish(self, s):
            return Outcome(evolve(s, done=True))

    assert decide(Beats(), timing="synchronous").verdict == "holds"


@pytest.mark.release
@pytest.mark.parametrize(
    ("unanswered", "verdict"),
    [
        (lambda s: (), "violated"),
        (Outcome, "violated"),
        (lambda s: Outcome(evolve(s, mode=1 - s.mode)), "violated"),
        (lambda s: Outcome(evolve(s, done=True)), "holds"),
    ],
    ids=["refuses", "stays", "retries", "finishes anyway"],
)
@pytest.mark.parametrize("fairness", ["weak", "strong"])
def test_every_reply_to_a_poll_may_be_lost(decide, unanswered, verdict, fairness):
    @frozen
    class Polls(Pair):
        def alive(self, s):
            return True

        @sb.poll(reply=alive, fairness=fairness)
        def elect(self, s, replies):
            return Outcome(evolve(s, done=True)) if replies else unanswered(s)

    assert decide(Polls(), drops="unlimited").verdict == verdict
    assert decide(Polls(), drops=2).verdict == "holds"


@pytest.mark.release
@pytest.mark.parametrize(
    ("own", "other", "verdict"), [("none", "weak", "violated"), ("weak", "none", "holds")]
)
def test_classes_with_one_name_keep_their_own_fairness(decide, own, other, verdict):
    vote, append = (frozen(type("Request", (), {"__qualname__": f"{x}.Request"})) for x in "VA")

    @frozen
    class Namesakes(Pair):
        messages = (append(),)

        @sb.upon(vote, fairness=other)
        def cast(self, s, msg):
            return Outcome(s)

        @sb.upon(append, fairness=own)
        def store(self, s, msg):
            return Outcome(evolve(s, done=True))

    assert decide(Namesakes()).verdict == verdict


@pytest.mark.release
def test_the_role_of_the_receiver_chooses_the_fairness(decide):
    @frozen
    class Sleeper:
        id: sb.Id
        done: bool = False

    @frozen
    class EitherRole(Pair):
        def clusters(self):
            for first in Node(N1), Sleeper(N1):
                yield sb.Cluster([first, Node(N2)], [sb.Envelope(N2, N1, Note())])

        @sb.upon(Note)
        def act(self, s: Node, msg):
            return Outcome(evolve(s, done=True))

        @sb.upon(Note, fairness="none")
        def wake(self, s: Sleeper, msg):
            return Outcome(evolve(s, done=True))

    found = decide(EitherRole())
    assert (found.verdict, type(found.run[0][1].locals[0])) == ("violated", Sleeper)


@frozen
class Commands(Pair):
    environment = sb.Environment(network="set")
    messages = (Note(0), Note(1), Note("finish"))

    @sb.upon(Note)
    def obey(self, s, msg):
        return Outcome(evolve(s, done=True) if msg.text == "finish" else evolve(s, mode=msg.text))


@pytest.mark.release
def test_no_message_starves_behind_others_of_its_class(decide, monkeypatch):
    assert decide(Commands()).verdict == "holds"
    monkeypatch.setattr(fair_cycles, "MOST_LABELS", 1)
    assert decide(Commands()).verdict == "holds"


@pytest.mark.release
def test_a_lasso_names_the_message_that_a_shared_condition_starves(decide):
    @frozen
    class Grouped(Commands):
        def fairness(self):
            return (sb.weak("obey"),)

    assert "never delivers Note(text='finish') to n1" in decide(Grouped()).reason


@sb.leads_to(lambda views: views[0].mode == "asks")
def granted(views):
    """A request is granted."""
    return views[1].done


@frozen
class Lock(Pair):
    environment = sb.Environment(budget=sb.Budget(requests=1))
    properties = (granted,)

    @sb.request(when=lambda s: s.id == N1)
    def ask(self, s):
        return Outcome(evolve(s, mode="asks"))

    @sb.timeout(when=lambda s: s.mode == "asks")
    def send(self, s):
        return Outcome(evolve(s, mode=0), sb.Send(N2, Note()))

    @sb.upon(Note)
    def grant(self, s, msg):
        return Outcome(evolve(s, done=True))


def asked(**world):
    simulation = sb.Simulation(Lock(), **world)
    simulation.request("n1")
    simulation.timeout("n1")
    return simulation


@pytest.mark.parametrize("engine", ["reference", "table"])
def test_a_cause_in_the_prefix_must_be_answered(engine):
    def continued(simulation):
        (result,) = check_from(simulation.run, simulation.plan.searched(engine=engine)).results
        return result

    assert continued(asked()).verdict == "holds"
    found = continued(asked(drops=1))
    assert (found.property, found.verdict, found.lasso.trapped) == (granted, "violated", 1)
    assert [action.kind for action, _ in found.run[1:]] == ["request", "timeout", "drop"]
    answered = asked(drops=1)
    answered.deliver(Note)
    assert continued(answered).verdict == "holds"


def test_a_simulation_that_is_stuck_without_its_goal_does_not_hold():
    simulation = asked(drops=1)
    simulation.assert_holds()
    simulation.step(kind="drop")
    with pytest.raises(AssertionError, match="granted"):
        simulation.assert_holds()
    simulation.back()
    simulation.deliver(Note)
    simulation.assert_holds()
    sb.Simulation(Lock()).assert_holds()
