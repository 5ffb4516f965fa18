"""A property or history may depend on the reset of a crash only if it notices crashes."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.agenda import Purpose
from splitbrain.properties.atomic_commit import consistent
from splitbrain.properties.views.transactions import TransactionView
from splitbrain.traces.render import render
from tests.support.counting import engines
from tests.support.jobs import jobs_for


@frozen
class Voter:
    id: sb.Id
    decision: int | None = None
    has_looked: bool = False
    up: bool = True


@frozen
class DurableVoter(Voter):
    decision: int | None = sb.durable(None)


def agree(nodes):
    return len({node.decision for node in nodes} - {None}) <= 1


def solo(prop, node=Voter):
    """A node adopts the decision of a running peer, and otherwise decides for itself."""

    @frozen
    class Solo(sb.Protocol):
        nodes: int = 2
        environment = sb.Environment(budget=sb.Budget(crashes=1))
        properties = (prop,)

        def initial(self, id):
            return node(id)

        @sb.poll(reply=lambda s: s.decision, when=lambda s: s.decision is None)
        def decide(self, s, replies):
            decision = min(replies.values(), default=s.id.number)
            return sb.Outcome(evolve(s, decision=decision, has_looked=True))

    return Solo()


def agree_after(before, after):
    return agree(after)


@engines
@pytest.mark.parametrize("prop", [sb.invariant(agree), sb.at_rest(agree), sb.step(agree_after)])
def test_an_agreement_may_not_rest_on_an_erased_decision(engine, prop):
    (result,) = sb.check(solo(prop), engine=engine).report.results
    assert result.verdict == "undetermined"
    assert "record it in a history" in result.reason
    sb.check(solo(prop), crashes=0, engine=engine).assert_holds()


@pytest.mark.ci
@pytest.mark.parametrize(
    "options",
    [
        {"restarts": 1},
        {"restarts": 1, "lost_disks": 1},
        {"crashes": 0, "rollouts": 1},
        {"crashes": 0, "failed_disks": 1},
        {"reduce": True},
        {"max_states": 9},
    ],
)
def test_every_way_to_go_down_erases_a_decision(options):
    assert sb.check(solo(sb.invariant(agree)), **options).verdict == "undetermined"


def test_the_advised_history_shows_the_disagreement():
    @sb.history(frozenset())
    def decisions(seen, before, after):
        return seen | ({after.decision} - {None})

    @sb.invariant(folds=[decisions])
    def agree_for_good(nodes, decisions):
        return len(decisions) <= 1

    assert sb.check(solo(agree_for_good)).verdict == "violated"
    assert sb.check(solo(sb.invariant(agree), DurableVoter)).verdict == "violated"


def running_agree(nodes):
    return agree([node for node in nodes if node.up])


def agree_unless_down(nodes, world):
    return len(world.down) > 1 or agree(nodes)


def has_small_decisions(nodes):
    return all((node.decision or 0) < 3 for node in nodes)


def has_ids(nodes):
    return all(node.id.number for node in nodes)


@pytest.mark.parametrize(
    ("prop", "searches"),
    [
        (sb.invariant(running_agree), 0),
        (sb.invariant(agree_unless_down), 0),
        (sb.invariant(fields=["id"])(has_ids), 0),
        (sb.invariant(has_small_decisions), 1),
    ],
)
def test_only_a_property_that_sees_a_reset_unawares_is_searched_again(monkeypatch, prop, searches):
    plans = jobs_for(monkeypatch, Purpose.CRASHED_NODES)
    sb.check(solo(prop)).assert_holds()
    assert len(plans) == searches


@engines
def test_a_node_still_restarts_without_its_volatile_fields(engine):
    @sb.invariant
    def forgets(nodes):
        return not any(node.decision == 9 for node in nodes)

    class Restarting(type(solo(forgets))):
        @sb.upon(sb.Restart)
        def recover(self, s):
            return sb.Outcome(evolve(s, decision=9) if s.has_looked else s)

    sb.check(Restarting(), restarts=1, engine=engine).assert_holds()


@pytest.mark.ci
def test_a_continuation_keeps_the_last_values_too(command, tmp_path):
    start = tmp_path / "start.trace"
    simulation = sb.Simulation(Agreeing())
    simulation.step(process="n1", handler="decide")
    render(simulation.trace(), start)
    assert command("check", f"{__file__}:Agreeing", "--from", start) == 20


@frozen
class Agreeing(type(solo(sb.invariant(agree)))):
    pass


@frozen
class Worker:
    id: sb.Id
    has_taken: bool = sb.durable(False)
    is_busy: bool = False
    up: bool = True


def queue(update, holds):
    finished = sb.history(False)(update)

    @sb.at_rest(folds=[finished], holds=holds)
    def is_finished(nodes, finished):
        return finished or not any(node.has_taken for node in nodes)

    @frozen
    class Queue(sb.Protocol):
        nodes: int = 1
        properties = (is_finished,)

        def initial(self, id):
            return Worker(id)

        @sb.timeout(when=lambda s: not s.has_taken)
        def take(self, s):
            return sb.Outcome(evolve(s, has_taken=True, is_busy=True))

        @sb.timeout(when=lambda s: s.is_busy)
        def finish(self, s):
            return sb.Outcome(evolve(s, is_busy=False))

    return Queue()


def ends(done, before, after):
    return done or bool(before and before.is_busy and not after.is_busy)


def ends_while_up(done, before, after):
    return ends(done, before, after) if after.up else done


@engines
@pytest.mark.parametrize("holds", ["always", "with-all-nodes"])
def test_a_history_may_not_take_a_reset_for_an_event(engine, holds):
    scope = {"crashes": 1, "restarts": 1, "engine": engine}
    (result,) = sb.check(queue(ends, holds), **scope).report.results
    assert result.verdict == "undetermined"
    assert "a crash changes its history ends" in result.reason
    assert sb.check(queue(ends_while_up, holds), **scope).verdict == "violated"
    sb.check(queue(ends, holds), engine=engine).assert_holds()


def test_a_history_of_safety_may_change_harmlessly():
    @sb.history(frozenset())
    def seen_decisions(seen, before, after):
        return seen | {(bool(before and before.decision), after.decision)}

    @sb.invariant(folds=[seen_decisions])
    def are_small(nodes, seen):
        return all((decision or 0) < 3 for _, decision in seen)

    sb.check(solo(are_small)).assert_holds()


def test_a_history_of_safety_may_not_forget_a_crashed_node():
    @sb.history(frozenset())
    def current(seen, before, after):
        return frozenset(each for each in seen if each[0] != after.id) | {
            (after.id, after.decision)
        }

    @sb.invariant(folds=[current])
    def agree_now(nodes, seen):
        return len({decision for _, decision in seen} - {None}) <= 1

    assert sb.check(solo(agree_now)).verdict == "undetermined"


def test_a_history_of_safety_may_not_take_a_reset_for_an_event_either():
    @sb.invariant(folds=[sb.history(False)(ends)])
    def is_idle_only_when_done(nodes, finished):
        return finished or all(node.is_busy or not node.has_taken or not node.up for node in nodes)

    class Safe(type(queue(ends, "always"))):
        properties = (is_idle_only_when_done,)

    assert sb.check(Safe(), crashes=1, restarts=1).verdict == "undetermined"


def test_a_goal_may_not_need_that_event_without_a_restart():
    assert sb.check(queue(ends, "always"), crashes=1).verdict == "undetermined"


def test_a_shipped_agreement_may_not_rest_on_an_erased_decision():
    class Committing(type(solo(consistent))):
        def view(self, s):
            return TransactionView(id=s.id, decision={1: "committed", 2: "aborted"}.get(s.decision))

    assert sb.check(Committing()).verdict == "undetermined"
