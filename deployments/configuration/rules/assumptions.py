"""The assumption of the models that each warning denies, and the cells that then cannot hold."""

from collections.abc import Mapping

from attrs import evolve

from splitbrain.configuration.diagnostics import Denial, Diagnostic
from splitbrain.configuration.rules.causes import UNREACHABLE
from splitbrain.configuration.scenarios import DEEP_ROWS, QUESTIONS, ROLLING_RESTART, Question

#: A rule needs a value that is unknown.
UNCHECKED = "input/unchecked-rule"

_AVAILABILITY: tuple[Question, ...] = ("availability",)
_DATA: tuple[Question, ...] = ("data-loss", "availability")
_SAFETY: tuple[Question, ...] = ("split-brain", "data-loss")
_FAULTS = tuple(row for row in DEEP_ROWS if row != "startup")
_REPEATED = ("partition-restart", "two-failovers", "power-loss", "restart-all")
_RESTARTS = ("restart", ROLLING_RESTART, *_REPEATED)

APART = Denial("the nodes start, and reach and accept each other", _AVAILABILITY)
UNAVAILABLE = Denial("nothing outside the model stops the nodes or their writes", _AVAILABILITY)
UNSTABLE = Denial("healthy nodes stay in contact", _AVAILABILITY)
FALSE_FAILOVER = Denial("only a fault starts a failover", _DATA)
NO_FAILOVER = Denial("the remaining nodes can take over", _AVAILABILITY, _FAULTS)
NO_REJOIN = Denial("a restarted node can rejoin", _AVAILABILITY, _RESTARTS)
NO_RECOVERY = Denial("the nodes can rejoin after several faults", _AVAILABILITY, _REPEATED)
LOSES_DATA = Denial("the nodes keep what they acknowledge", ("data-loss",))
NO_COPY = Denial("every replica can copy the leader's data", _DATA)
NO_COPY_BACK = Denial("a former leader can copy its successor's data", _DATA, _RESTARTS)
FORGETS = Denial("a restarted node keeps its data, its id and its role", QUESTIONS, _RESTARTS)
SHARES_FILES = Denial("every node has its own files", QUESTIONS)
SEVERAL_FIRST_LEADERS = Denial("only one node starts as the leader", QUESTIONS)
SECOND_WRITER = Denial("a failover leaves one node that accepts writes", _SAFETY, _FAULTS)
UNSETTLED = Denial("no change is under way when a fault occurs", QUESTIONS, _FAULTS)
BUGGY = Denial("the release follows its protocol through repeated faults", _SAFETY, _REPEATED)
UNDECLARED = Denial("the model covers this deployment", QUESTIONS)

SEARCHED = Denial("the result already takes it into account")
SEARCHED_LOSS = Denial("`audit --deep` searches the faults in which it loses data")
NOT_A_SCENARIO = Denial("no scenario deletes containers or data, or reconfigures the cluster")
NOT_A_QUESTION = Denial("it concerns reads, expiry, some clients, or topics outside the table")
ONLY_DELAYS = Denial("it only delays the nodes, and the table sets no deadline")
NO_KNOWN_EFFECT = Denial("it describes the input, and shows no fault in it")


def by_rule(groups: Mapping[Denial, str]) -> dict[str, Denial]:
    """Invert a table that lists rule ids. A cause with another effect sets `Diagnostic.denies`."""
    return {rule: denial for denial, rules in groups.items() for rule in rules.split()}


#: The shared rules. A system has its own in `SystemSpec.denials`.
_RULES = {
    APART: f"""
        {UNREACHABLE} network/unknown-peer network/missing-member network/pod-name
        network/default-bridge network/separate-networks network/wrong-port
        network/unpublished-port network/loopback-peer network/loopback-listener
        network/loopback-advertised network/duplicate-address network/virtual-ip
        network/idle-connections network/container-address network/ambiguous-address
        network/wrong-advertised network/generated-name network/wildcard-peer
        network/source-address network/no-seeds network/lists-differ network/wrong-path
        network/name-not-resolved network/wrong-role network/no-client-port
        identity/duplicate-name identity/wrong-id identity/cluster-differs security/tls-mismatch
        security/no-certificate security/untrusted-certificate security/key-mismatch
        security/no-key security/protected-mode probe/readiness-deadlock startup/foreign-address
        startup/container-name startup/invalid-key startup/invalid-address startup/invalid-id
        startup/unexpanded-variable startup/port-conflict startup/listeners-disagree
        startup/no-password startup/no-coordinator""",
    UNAVAILABLE: "settings/harmful settings/nodes-differ writes/too-few-replicas",
    UNSTABLE: "settings/short-timeout",
    NO_FAILOVER: "probe/liveness-quorum health/replica-behind",
    NO_COPY: "version/master-newer-than-replica",
    BUGGY: "version/unknown-release",
    FORGETS: "storage/hidden-volume storage/temporary-directory",
    SHARES_FILES: "storage/shared-directory",
    UNDECLARED: UNCHECKED,
    UNSETTLED: "health/terms-differ",
    SEARCHED: "quorum/two-voters quorum/even-voters quorum/shared-host health/member-down",
    NOT_A_SCENARIO: "storage/no-volume",
    NO_KNOWN_EFFECT: "input/unknown-setting cluster/warning",
}
DENIALS = by_rule(_RULES)


def denial_of(finding: Diagnostic, denials: Mapping[str, Denial] = DENIALS) -> Denial:
    """Return what a finding denies. A warning that declares nothing denies every cell."""
    if isinstance(finding.denies, Denial):
        return finding.denies
    if finding.denies is not None:
        return evolve(UNDECLARED, questions=finding.denies)
    if finding.severity == "warning":
        return denials.get(finding.rule, UNDECLARED)
    if finding.severity == "error":
        denial = denials.get(finding.rule, UNAVAILABLE)
        return denial if denial.covers("startup", "availability") else UNAVAILABLE
    return NO_KNOWN_EFFECT


def with_denial(finding: Diagnostic, denials: Mapping[str, Denial]) -> Diagnostic:
    """Record in a finding what its system declares for its rule."""
    if finding.rule not in denials:
        return finding
    return evolve(finding, denies=denial_of(finding, denials))


def denied_questions(finding: Diagnostic) -> tuple[Question, ...]:
    """Return the columns of the failure table in which a finding denies some cells."""
    return denial_of(finding).questions


def risks_data(finding: Diagnostic) -> bool:
    """Whether acknowledged writes can be lost by it, if only in a row that was not searched."""
    return denial_of(finding) == SEARCHED_LOSS or "data-loss" in denied_questions(finding)


def denial_reason(finding: Diagnostic) -> str:
    """Return the reason that a finding gives to the cells that it leaves undetermined."""
    return f"{finding.rule} ({finding.location}) puts in doubt that {denial_of(finding).text}"
