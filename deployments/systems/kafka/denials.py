"""The assumption that each of this system's warnings denies."""

from splitbrain.configuration.diagnostics import Denial
from splitbrain.configuration.rules.assumptions import (
    APART,
    BUGGY,
    LOSES_DATA,
    NO_FAILOVER,
    NO_REJOIN,
    NOT_A_QUESTION,
    SEARCHED,
    SEARCHED_LOSS,
    UNAVAILABLE,
    UNSTABLE,
    by_rule,
)
from splitbrain.configuration.scenarios import QUESTIONS

_RULES = {
    Denial("the controllers form one quorum", QUESTIONS): "kraft/dynamic-quorum",
    APART: "kafka/may-not-start",
    UNAVAILABLE: "kafka/too-few-brokers",
    UNSTABLE: "kafka/replication-limits",
    NO_FAILOVER: "kafka/internal-topics kraft/one-controller",
    NO_REJOIN: "kafka/generated-id",
    LOSES_DATA: "kafka/acks kafka/old-message-format",
    BUGGY: "kafka/known-bugs",
    SEARCHED: "kafka/ignored-variable kafka/nodes-differ",
    SEARCHED_LOSS: "kafka/ephemeral-storage",
    NOT_A_QUESTION: "kafka/one-replica kafka/retention",
}
DENIALS = by_rule(_RULES)
