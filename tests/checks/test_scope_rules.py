"""A report claims only the faults and the steps that its search has had."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.wording.assumptions import assumptions


@frozen
class Node:
    id: sb.Id
    has_run: bool = False
    up: bool = True


def some_node_has_run(nodes):
    return any(node.up and node.has_run for node in nodes)


@frozen
class Running(sb.Protocol):
    properties = (sb.invariant(lambda nodes: len(nodes) < 9),)

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: not s.has_run)
    def run(self, s):
        return sb.Outcome(evolve(s, has_run=True))


@pytest.mark.parametrize("kind", [sb.at_rest, sb.recoverable, sb.eventually_always])
@pytest.mark.parametrize(
    ("holds", "scope", "verdict"),
    [
        ("with-all-nodes", {"crashes": 1}, "vacuous"),
        ("with-all-nodes", {"crashes": 1, "restarts": 1}, "holds"),
        ("with-all-nodes", {"crashes": 1, "restarts": {"n2": 1}}, "vacuous"),
        ("with-all-nodes", {"failed_disks": 1}, "vacuous"),
        ("with-all-nodes", {"partitions": 1, "heal": "never"}, "vacuous"),
        ("with-all-nodes", {"partitions": 1}, "holds"),
        ("with-majority", {"crashes": 1}, "vacuous"),
        ("always", {"crashes": 1}, "holds"),
    ],
)
def test_a_fault_whose_runs_are_all_exempt_is_not_checked(kind, holds, scope, verdict):
    class Exempt(Running):
        properties = (kind(holds=holds)(some_node_has_run),)

    assert sb.check(Exempt(nodes=2), **scope).verdict == verdict


@pytest.mark.parametrize(("heal", "verdict"), [("never", "vacuous"), ("any", "holds")])
def test_a_property_of_healed_networks_needs_a_healing(heal, verdict):
    class Healed(Running):
        properties = (sb.at_rest(healed=True)(some_node_has_run),)

    assert sb.check(Healed(nodes=2), partitions=1, heal=heal).verdict == verdict


def test_a_crash_that_leaves_a_majority_is_checked():
    class Majority(Running):
        properties = (sb.at_rest(holds="with-majority")(some_node_has_run),)

    sb.check(Majority(nodes=3), crashes=2).assert_holds()


@frozen
class Hello:
    pass


class Sending(Running):
    @sb.upon(Hello)
    def hear(self, s, msg):
        return sb.Outcome(s)


class Polling(Running):
    @sb.poll(reply=lambda s: s.has_run)
    def ask(self, s, replies):
        return ()


class Meeting(Running):
    @sb.meet()
    def visit(self, s, t):
        return ()


class Sharing(Running):
    @sb.shared()
    def store(self, id):
        return Store(id)

    @sb.timeout(when=lambda s: not s.has_run)
    def run(self, s: Node, store):
        return sb.Outcome(evolve(s, has_run=True))


@frozen
class Store:
    id: sb.Id


TIMERS = "timeouts may fire at any time"
ANSWERED = "every running, connected peer answers a poll"


@pytest.mark.parametrize(
    ("model", "scope", "rules"),
    [
        (Running, {}, {TIMERS}),
        (Running, {"network": "set"}, {TIMERS}),
        (Running, {"network": "fifo", "timing": "synchronous", "detector": "perfect"}, {TIMERS}),
        (Sending, {}, {TIMERS, "messages may be reordered"}),
        (Polling, {}, {TIMERS, ANSWERED}),
        (Polling, {"drops": 1}, {TIMERS}),
        (Meeting, {}, {TIMERS, "a step with a peer is atomic, and loses no reply"}),
        (Sharing, {}, {TIMERS, "a step with store is atomic, and loses no reply"}),
    ],
)
def test_a_report_has_the_rules_of_the_steps_that_the_model_has(model, scope, rules):
    _size, *others = assumptions(sb.check(model(nodes=2), **scope).report)
    assert {each.text for each in others if each.kind != "not checked"} == rules
