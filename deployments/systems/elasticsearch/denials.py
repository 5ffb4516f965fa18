"""The assumption that each of this system's warnings denies."""

from splitbrain.configuration.rules.assumptions import (
    APART,
    FORGETS,
    LOSES_DATA,
    NO_FAILOVER,
    NO_KNOWN_EFFECT,
    SEARCHED,
    SEARCHED_LOSS,
    UNAVAILABLE,
    by_rule,
)

_RULES = {
    APART: "elasticsearch/seed-hosts",
    UNAVAILABLE: "elasticsearch/never-forms",
    LOSES_DATA: "elasticsearch/unsafe-setting",
    FORGETS: "elasticsearch/dynamic-minimum",
    NO_FAILOVER: "elasticsearch/no-quorum",
    SEARCHED: "elasticsearch/separate-bootstrap elasticsearch/bootstrap-entry",
    SEARCHED_LOSS: "elasticsearch/ephemeral-storage",
    NO_KNOWN_EFFECT: "elasticsearch/version elasticsearch/no-vote",
}
DENIALS = by_rule(_RULES)
