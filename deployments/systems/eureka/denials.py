"""The assumption that each of this system's warnings denies."""

from splitbrain.configuration.rules.assumptions import APART, NOT_A_QUESTION, SEARCHED, by_rule

_RULES = {
    APART: "eureka/missing-peer",
    SEARCHED: "eureka/zone-spelling eureka/starts-empty",
    NOT_A_QUESTION: "eureka/unavailable-replica",
}
DENIALS = by_rule(_RULES)
