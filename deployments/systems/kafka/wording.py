"""The sentences of Kafka's checks: their open values, their assumptions, and why one has no verdict."""

from collections.abc import Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import (
    ContradictionError,
    Diagnostic,
    InputError,
    Place,
    UnknownValueError,
)
from splitbrain.configuration.schema import Value
from splitbrain.configuration.settings import Guess, with_id
from splitbrain.systems.kafka.facts import KafkaFacts, VoterLists
from splitbrain.systems.kafka.fragments import BROKER_CONFIG
from splitbrain.systems.kafka.settings import (
    AUTO_CREATE,
    FACTOR,
    MIN_ISR,
    ROLES,
    TOPIC_REPLICAS,
    UNCLEAN,
    VOTERS,
)
from splitbrain.traces.wording.scope import amount

SINGLE_BROKER = "a single broker: no replication and no failover, which need 3 brokers"
SINGLE_CONTROLLER = "a single controller: while it is down, no partition can change its leader"
NO_OTHER_BROKER = "no other broker joins this one"
ELR_IS_ON = "eligible leader replicas are on, as in clusters created with 4.1 or later"
UNCLEAN_IGNORED = f"KRaft ignored {UNCLEAN} before 3.9"
ANY_UNCLEAN_ELECTION = Choice(
    "unclean_leader_election_enable",
    {True: "true (3.9 or later)", False: "without effect (before 3.9)"},
    UNCLEAN_IGNORED,
    "--set unclean_leader_election_enable=...",
)
AROUND_3_7 = Choice(
    "version",
    {"3.7": "3.7 or later", "2.1": "2.1 to 3.6"},
    "the files do not give the release",
    "--set version=...",
)
_DEFAULTS = "default topic settings"
_SCOPE = (
    "topics that the files do not show use the brokers' defaults; the controller stays available"
)


def around_2_1(newest: str) -> Choice:
    """The choice between the newest possible model version and the releases before 2.1."""
    return evolve(AROUND_3_7, values={newest: "2.1 or later", "2.0": "before 2.1"})


def topic_name(topic: Node | None, variant: int) -> str:
    """A topic has several variants if the servers or producers differ in a setting."""
    name = f"topic {topic.workload.name}" if topic else _DEFAULTS
    return f"{name} (variant {variant})" if variant > 1 else name


def subject(topics: Sequence[str]) -> str:
    """The heading of the table that these topics share."""
    first, *others = dict.fromkeys(topics)
    return f"{first} and {len(others)} more" if others and first != _DEFAULTS else first


def topic_assumptions(factor: Value) -> tuple[str, ...]:
    """What a topic's table takes for granted, including its replication factor if that is a guess."""
    return (_SCOPE, *with_id([factor.origin.text], "client/topic-settings"))


def topics_of_applications(factor: int, *, sets_minimum: bool) -> Guess:
    with_minimum = f" and {MIN_ISR}=2" if sets_minimum else ""
    text = (
        f"applications create their topics with {amount(factor, 'replicas')}{with_minimum}"
        f" ({AUTO_CREATE} is false; --set {TOPIC_REPLICAS}=...)"
    )
    return Guess(text, "client/topic-settings")


def default_acks(default: str) -> str:
    period = "since" if default == "all" else "before"
    return f"producers use acks={default}, the Java client's default {period} 3.0 (--set acks=...)"


def shared_controller(place: Place) -> Diagnostic:
    message = "several brokers depend on one controller: while it is down, none fails over"
    return Diagnostic("kraft/one-controller", "warning", place, message, "Run 3 controllers.")


def topic_lacks_setting(topic: Node, name: str) -> UnknownValueError:
    lacking = "its replication factor" if name == FACTOR else name
    message = f"the topic {topic.workload.name} does not show {lacking}"
    command = "topics.sh --describe" if name == FACTOR else "configs.sh --describe --all"
    fix = f"Give server.properties too, or the output of kafka-{command}."
    return UnknownValueError(topic.place, message, fix)


def voters_differ(lists: VoterLists) -> ContradictionError:
    places = dict.fromkeys(member.location for own in lists.values() for member in own.values())
    return ContradictionError(f"{VOTERS} differs; it must be the same on every node", *places)


def nothing_to_check(cluster: KafkaFacts) -> InputError:
    """The error if the files do not concern the model that the user named."""
    if cluster.brokers:
        problem = f"{ROLES} is not set, so this cluster uses ZooKeeper and has no controller quorum"
        fix = "Use splitbrain check kafka, and splitbrain check zab for ZooKeeper."
    elif cluster.has_quorum:
        problem = "controllers keep no records"
        fix = "Give a broker's file, or use splitbrain check kraft."
    elif cluster.fragments(BROKER_CONFIG):
        problem = "these are only the settings that were changed at run time"
        fix = "Give server.properties too, or the output of kafka-configs.sh --describe --all."
    else:
        problem = "this is a client's file, or has no broker settings"
        fix = "Give server.properties too."
    return InputError(cluster.cluster.place, problem, fix)
