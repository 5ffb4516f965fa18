"""Explanations of Consul's violations, and candidate fixes."""

from collections.abc import Iterator

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.scenarios import (
    DISK_STALL,
    PARTIAL_PARTITION,
    ROLLING_RESTART,
    STABLE_LEADER,
    Violation,
)
from splitbrain.configuration.system import CheckSpec, Fix, Values
from splitbrain.systems.consul.scenarios import (
    LOSS,
    SPLIT,
    bootstrapping,
    can_split,
    ephemeral,
)
from splitbrain.systems.consul.settings import EXPECT

SEVERAL = "consul/several-bootstraps"
NEVER = "consul/no-bootstrap"
EPHEMERAL = "consul/ephemeral-storage"
QUORUM = "consul/quorum-lost"
LEAVES = "consul/servers-leave"
LEFT_ON = "consul/bootstrap-left-on"
PRE_VOTE = "consul/pre-vote"
ROLLOUT = "consul/rollout-outruns-autopilot"
STALLED = "consul/stalled-leader"
STAR = "consul/constrained-election"
PROMOTED = "consul/read-replica-votes"
RULES = {
    PRE_VOTE: "Without pre-vote a server that restarts or reconnects can force an election.",
    ROLLOUT: "A rollout stops a server before the previous one votes again, so writes stop.",
    STALLED: "A leader whose disk hangs still sends heartbeats, so it stays in office and writes stop.",
    STAR: "If all servers reach only one, and that one has an old log, none can win an election.",
    PROMOTED: "Only Consul Enterprise has non-voting servers; the community edition promotes them.",
    LEAVES: "A server that stops gracefully leaves the voters, so stopping several can need recovery.",
    LEFT_ON: "A server in bootstrap mode starts a second cluster if it loses its data.",
    SEVERAL: "The bootstrap settings let the servers of one datacenter form separate clusters.",
    NEVER: "No server is certain to bootstrap, so the datacenter may never have a leader.",
    EPHEMERAL: "A server loses its Raft log and its votes when it restarts.",
    QUORUM: "A failure leaves no majority of the voters, so writes stop.",
}


def explain(spec: CheckSpec, violation: Violation) -> Diagnostic | None:
    """Name the setting behind a violation in the failure table."""
    values = violation.values
    unsafe = violation.property in (SPLIT, LOSS)
    expects = bootstrapping(values)
    if cause := None if unsafe else _outage(violation):
        rule, parameter, fix = cause
        message = RULES[rule][0].lower() + RULES[rule][1:-1]
        return Diagnostic(rule, "error", spec.location(parameter), message, fix)
    if violation.scenario == "startup" and unsafe == can_split(expects, values["joined"]):
        rule = SEVERAL if unsafe else NEVER
        parameter = EXPECT
        message = _several(expects) if unsafe else _never(expects, values["joined"])
    elif ephemeral(values) and "disk-lost" in violation.actions:
        rule = EPHEMERAL
        parameter = "ephemeral"
        message = f"a server restarts with an empty data_dir, and then {violation.reason}"
    elif violation.scenario and not unsafe:
        rule = QUORUM
        parameter = "voters_per_host" if violation.scenario == "host-down" else "nodes"
        message = "the servers that can reach each other are no majority of the voters: writes stop"
        if "autopilot" in violation.actions:
            message = f"after autopilot has removed a server, {message}"
            fix = _min_quorum(values["nodes"]) if values["nodes"] > 2 else ""
            return Diagnostic(
                rule, "error", spec.location(parameter), message, fix and f"Run {fix}."
            )
    else:
        return None
    return Diagnostic(rule, "error", spec.location(parameter), message)


def _min_quorum(voters: int) -> str:
    """The files set autopilot only at the first bootstrap."""
    return f"`consul operator autopilot set-config -min-quorum={voters}`"


def _outage(violation: Violation) -> tuple[str, str, str] | None:
    """Return the rule, the parameter and the fix of a violation that a majority does not prevent."""
    values = violation.values
    scenario = violation.scenario
    if violation.property == STABLE_LEADER:
        return (
            PRE_VOTE,
            "pre_vote",
            "Run the latest patch of Consul 1.20 or later, without raft_prevote_disabled.",
        )
    if values["nodes"] < 3:
        return None
    if scenario == DISK_STALL:
        return STALLED, "nodes", "Alert on consul.raft.commitTime, and stop such a leader."
    if scenario == PARTIAL_PARTITION and values["nodes"] > 3:
        return STAR, "nodes", "No setting prevents it: repair the links."
    if (
        scenario != ROLLING_RESTART
        or values["gate"] == "rejoined"
        or "disk-lost" in violation.actions
    ):
        return None
    fix = "Stop the next server only when `consul operator raft list-peers` shows all as voters"
    if not (values["new_address"] or values["leave_on_terminate"]):
        fix += f", or run {_min_quorum(3)}"
    return ROLLOUT, "gate", f"{fix}."


def _several(expects: tuple[int, ...]) -> str:
    if expects.count(1) > 1:
        cause = f"{expects.count(1)} servers are in bootstrap mode, so each elects itself"
    else:
        cause = (
            f"{len(expects)} servers start, but bootstrap needs only {min(filter(None, expects))},"
            " so two groups can bootstrap before gossip shows them each other"
        )
    return f"{cause}: separate clusters acknowledge different writes"


def _never(expects: tuple[int, ...], joined: bool) -> str:
    if not any(expects):
        cause = f"no server sets {EXPECT}"
    elif not joined:
        cause = "the servers do not join each other"
    elif len({*expects} - {0}) > 1:
        cause = f"the servers disagree on {EXPECT}"
    else:
        cause = f"{EXPECT} is {max(expects)}, but the number of servers is {len(expects)}"
    return f"{cause}, so none bootstraps and no leader is elected"


def fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Yield the edits that lead towards the recommended deployment."""
    size = values["nodes"]
    place = spec.location(EXPECT)
    if ephemeral(values):
        text = "put data_dir on a persistent volume"
        if "(-dev)" in spec.parameters["ephemeral"].origin.text:
            text = f"replace -dev with -server, {text}"
        yield Fix({"ephemeral": "none"}, text, spec.location("ephemeral"))
    if size == 1:
        yield Fix({"nodes": 3, EXPECT: "3"}, f"run 3 servers with {EXPECT} = 3", place)
    elif {*(expects := bootstrapping(values))} != {len(expects)}:
        text = f"make {EXPECT} = {len(expects)} the only bootstrap setting of every server"
        yield Fix({EXPECT: str(len(expects))}, text, place)
    if not values["joined"]:
        yield Fix({"joined": True}, "list all servers in retry_join", spec.place)
