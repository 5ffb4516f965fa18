"""The assumption that each of this system's warnings denies."""

from splitbrain.configuration.rules.assumptions import (
    APART,
    BUGGY,
    NO_FAILOVER,
    SEARCHED,
    SEARCHED_LOSS,
    SEVERAL_FIRST_LEADERS,
    UNSTABLE,
    by_rule,
)

_RULES = {
    APART: "zookeeper/may-not-start zookeeper/myid",
    UNSTABLE: "zookeeper/short-timeout",
    BUGGY: "zookeeper/known-bugs",
    SEVERAL_FIRST_LEADERS: "zookeeper/standalone",
    SEARCHED: """
        zookeeper/weights zookeeper/different-lists zookeeper/missing-server zookeeper/observers""",
    SEARCHED_LOSS: "zookeeper/ephemeral-storage",
    NO_FAILOVER: "zookeeper/one-server-used",
}
DENIALS = by_rule(_RULES)
