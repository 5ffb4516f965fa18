"""No report says both that a message may be lost and that this loss is not checked."""

from itertools import product
from typing import get_args

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.wording.assumptions import scope_of
from splitbrain.checks.wording.link_caveats import loss_caveats, untried_losses
from splitbrain.checks.wording.scope_words import scope_line
from splitbrain.semantics.environment import CrashMode, Links, Timing
from splitbrain.semantics.network import NetworkKind
from splitbrain.traces.wording.story import story
from tests.support.verdicts import conditions

# The ways to lose a message.
RUNNING = "between running, connected nodes"
CUT = "on a cut link"
TO_CRASHED = "to a crashed node"
FROM_RESTARTED = "from a node that restarts"
FROM_DEAD = "from a node that stays down"
EVERY_LOSS = {RUNNING, CUT, TO_CRASHED, FROM_RESTARTED, FROM_DEAD}

#: What a reader takes each phrase of the scope to cover.
COVERED = {
    "messages may be lost": EVERY_LOSS,
    "the loss of any message is covered": EVERY_LOSS,
    "unlimited lost messages": EVERY_LOSS,
    "1 lost message": EVERY_LOSS,
    "messages to a node that is down or cut off may be lost": {CUT, TO_CRASHED},
    "a crash may lose messages that the node has sent": {FROM_RESTARTED, FROM_DEAD},
    "a node that never returns may lose messages that it has sent": {FROM_DEAD},
}
#: What a reader takes each phrase under "not checked" to leave out.
LEFT_OUT = {
    "messages lost in a crash or a partition": EVERY_LOSS - {RUNNING},
    "messages lost in outages other than crashes": {CUT},
    "lost messages, except from a node that never returns": EVERY_LOSS - {FROM_DEAD},
    "crashes that lose what the node has sent": {FROM_RESTARTED, FROM_DEAD},
    "messages lost between running, connected nodes": {RUNNING},
}


@frozen
class Hello: ...


@frozen
class Node:
    id: sb.Id
    has_sent: bool = sb.durable(False)


@sb.invariant()
def safe(nodes):
    return len(nodes) == 2


@sb.invariant()
def reads_messages(nodes, messages):
    return len(messages) <= 2


@sb.at_rest(holds="with-all-nodes")
def settles(nodes):
    return all(node.has_sent for node in nodes)


@frozen
class Greeting(sb.Protocol):
    nodes: int = 2
    properties = (safe, reads_messages, settles)

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: not s.has_sent)
    def greet(self, s):
        return sb.Outcome(evolve(s, has_sent=True), sb.to(self.others(s), Hello()))

    @sb.upon(Hello)
    def hear(self, s, msg):
        return sb.Outcome(s)


SELECTIONS = [
    (safe,),
    (reads_messages,),
    (settles,),
    (safe, settles),
    (safe, reads_messages),
]
OUTAGES = [
    {},
    {"crashes": 1},
    {"crashes": 1, "restarts": 1},
    {"partitions": 1},
    {"rollouts": 1},
    {"crashes": 1, "restarts": 1, "partitions": 1},
]


RULES = {
    "timing": get_args(Timing),
    "network": get_args(NetworkKind),
    "links": get_args(Links),
    "crash_mode": get_args(CrashMode),
    "heal": ("any", "at-rest"),
}


def environments():
    for values in product(*RULES.values()):
        rules = dict(zip(RULES, values, strict=True))
        all_drops = [0] if rules["network"] == "set" else [0, 1, sb.UNLIMITED]
        for outages, drops in product(OUTAGES, all_drops):
            if rules["heal"] == "any" or "partitions" in outages:
                yield sb.Environment(**rules, budget=sb.Budget(drops=drops, **outages))


def claimed_losses(texts, prop):
    """The losses that these texts of a scope say are covered for a property."""
    losses = set()
    for text in texts:
        exceptions = text.partition(", except for ")[2]
        for phrase, covered in COVERED.items():
            if phrase in text and prop.name not in exceptions:
                losses |= covered
    return losses


def unchecked_losses(plan, prop):
    """The losses that the report lists as not checked for a property."""
    losses = set()
    for row in (*untried_losses(plan), *loss_caveats(plan, plan.properties)):
        phrase, _, names = row.text.partition(", for ")
        if phrase.endswith(", beyond what --drops allows"):
            # This does not deny the losses within the budget, but an unlimited budget has no beyond.
            assert plan.environment.budget.drops == 1
        elif not names or prop.name in names:
            losses |= LEFT_OUT[phrase]
    return losses


@pytest.mark.release
def test_no_loss_is_both_covered_and_not_checked():
    base_plan = sb.check(Greeting()).report.plan
    for environment, properties in product(environments(), SELECTIONS):
        plan = evolve(base_plan, environment=environment, properties=properties)
        rows = [row.text for row in scope_of(plan)]
        line = scope_line(plan).split("; ")
        for prop in properties:
            claimed = claimed_losses([*rows, *line], prop)
            assert not claimed & unchecked_losses(plan, prop), (environment, prop.name)


def test_a_set_network_says_for_which_properties_it_loses_messages():
    def text(*names):
        return conditions(sb.check(Greeting(), properties=names, network="set", partitions=1))

    assert "messages may be lost, duplicated and reordered" in text("safe")
    both = text("safe", "settles")
    assert "the loss of any message is covered, except for settles." in both
    assert "Not checked: messages lost in a crash or a partition, for settles" in both
    assert "Scope: messages may be duplicated and reordered." in text("settles")
    assert "is covered" not in text("settles")


@sb.tolerates(bounds={"nodes": ()})
@frozen
class DeclaredSet(Greeting):
    environment = sb.Environment(network="set", links="reliable")


@pytest.mark.release
@pytest.mark.parametrize("name", ["safe", "settles"])
def test_a_deep_check_does_not_say_both(command, name):
    command("check", f"{__file__}:DeclaredSet", "--deep", "--property", name, "--workers", 1)
    text = " ".join(command.out.split())
    assert "lost messages, except from a node that never returns" in text
    assert "may be lost" not in text


@pytest.mark.parametrize(
    ("name", "links", "loses"),
    [("safe", "auto", True), ("safe", "reliable", False), ("settles", "auto", False)],
)
def test_a_caption_promises_no_more_losses_than_the_report(name, links, loses):
    run = sb.Simulation(Greeting(), properties=[name], network="set", links=links)
    assert ("may be lost" in story(run.trace()).settings[-1]) == loses
