"""The assumption that each of this system's warnings denies."""

from splitbrain.configuration.diagnostics import Denial
from splitbrain.configuration.rules.assumptions import (
    APART,
    BUGGY,
    FALSE_FAILOVER,
    FORGETS,
    NO_COPY,
    NO_FAILOVER,
    NO_RECOVERY,
    NOT_A_QUESTION,
    SEARCHED,
    SECOND_WRITER,
    UNSETTLED,
    by_rule,
)
from splitbrain.configuration.scenarios import QUESTIONS

#: While only one node restarts, the other sentinels answer.
FALLS_BACK = Denial(
    "a node keeps its role if no sentinel answers", QUESTIONS, NO_RECOVERY.scenarios
)

_RULES = {
    APART: "redis/sentinel-access redis/sentinel-address",
    FALSE_FAILOVER: "redis/short-timeout",
    NO_FAILOVER: "redis/sentinel-quorum redis/sentinel-timeout",
    NO_COPY: "redis/replication-auth redis/replication-setting",
    FORGETS: "redis/state-file",
    FALLS_BACK: "redis/start-fallback",
    SECOND_WRITER: "redis/sentinel-shared-epoch",
    UNSETTLED: "redis/cluster-state",
    BUGGY: "redis/known-bug",
    SEARCHED: "redis/sentinel-low-quorum",
    NOT_A_QUESTION: "redis/cluster-stale-reads",
}
DENIALS = by_rule(_RULES)
