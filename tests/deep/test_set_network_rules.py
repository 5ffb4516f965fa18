"""A set network covers lost messages only for properties of safety, and the reports say so."""

import json

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.grades import Grade
from tests.support.verdicts import conditions

NO_OUTAGES = {"crashes": 0, "partitions": 0, "pauses": 0, "workers": 1}


@frozen
class Node:
    id: sb.Id
    sent: bool = False
    heard: bool = False


@frozen
class Hello:
    pass


def arrives(nodes):
    return nodes[1].heard


def was_sent(nodes):
    return nodes[0].sent or not nodes[1].heard


def sending_once(prop):
    @sb.tolerates(bounds={"nodes": ()})
    @frozen
    class Once(sb.Protocol):
        nodes: int = 2
        environment = sb.Environment(network="set")
        properties = (prop,)

        def initial(self, id):
            return Node(id)

        @sb.timeout(when=lambda s: s.id.number == 1 and not s.sent)
        def greet(self, s):
            return sb.Outcome(evolve(s, sent=True), sb.to(self.others(s), Hello()))

        @sb.upon(Hello)
        def hear(self, s, msg):
            return sb.Outcome(evolve(s, heard=True))

    return Once()


@pytest.mark.ci
@pytest.mark.parametrize("kind", [sb.eventually, sb.recoverable, sb.at_rest])
def test_a_goal_that_one_loss_prevents_does_not_hold_under_loss(kind):
    model = sending_once(kind()(arrives))
    assert sb.check(model, network="bag", drops=1).verdict == "violated"
    assert "connected nodes, for arrives" in conditions(sb.check(model))
    grades = sb.deep_check(model, **NO_OUTAGES).grades
    assert (grades["drops"], grades["duplicates"]) == (Grade.UNDETERMINED, Grade.HOLDS)


@pytest.mark.ci
def test_an_invariant_holds_under_loss():
    model = sending_once(sb.invariant()(was_sent))
    assert "connected nodes" not in conditions(sb.check(model))
    assert sb.deep_check(model, **NO_OUTAGES).grades["drops"] is Grade.HOLDS


@sb.invariant()
def never_gives_up(nodes):
    return nodes[1].heard or not nodes[0].heard


@sb.tolerates(bounds={"nodes": ()})
@frozen
class Impatient(type(sending_once(never_gives_up))):
    environment = sb.Environment(network="set", timing="synchronous")

    @sb.timeout(when=lambda s: s.sent)
    def assume_it_was_heard(self, s):
        return sb.Outcome(evolve(s, heard=True))


@pytest.mark.ci
def test_an_invariant_does_not_hold_under_loss_if_timers_wait_for_every_message():
    assert sb.check(Impatient(), network="bag", drops=1).verdict == "violated"
    assert "connected nodes, for never_gives_up" in conditions(sb.check(Impatient()))
    assert sb.deep_check(Impatient(), **NO_OUTAGES).grades["drops"] is Grade.UNDETERMINED


@pytest.mark.parametrize(("heal", "is_named"), [("any", False), ("at-rest", True)])
def test_a_healing_that_waits_for_every_message_hides_losses_too(heal, is_named):
    text = conditions(sb.check(Safety(), partitions=1, heal=heal))
    assert ("connected nodes, for was_sent" in text) == is_named


Goal = type(sending_once(sb.at_rest()(arrives)))
Safety = type(sending_once(sb.invariant()(was_sent)))


@pytest.mark.ci
@pytest.mark.parametrize(
    ("model", "network", "names"),
    [("Goal", "set", ["arrives"]), ("Goal", "bag", []), ("Safety", "set", [])],
)
def test_json_names_the_properties_that_assume_delivery(command, model, network, names):
    assert command("check", f"{__file__}:{model}", "--network", network, "--json") == 0
    assert json.loads(command.out)["properties_assuming_delivery"] == names
