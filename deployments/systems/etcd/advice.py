"""Explanations, fixes and warnings for etcd."""

from collections.abc import Iterator, Sequence

from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.rules.assumptions import (
    APART,
    NO_KNOWN_EFFECT,
    NO_RECOVERY,
    NOT_A_SCENARIO,
    SEARCHED,
)
from splitbrain.configuration.rules.inputs import require_address
from splitbrain.configuration.rules.quorum import Member, voter_warnings
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.scenarios import PARTIAL_PARTITION, STABLE_LEADER, Violation
from splitbrain.configuration.system import CheckSpec, Fix, Values
from splitbrain.systems.etcd.members import EtcdServer
from splitbrain.systems.etcd.operators import REPLACED
from splitbrain.systems.etcd.rollouts import stop_hook_removes_member
from splitbrain.systems.etcd.roster import Seat
from splitbrain.systems.etcd.scenarios import EtcdRow
from splitbrain.systems.etcd.settings import SCHEMA
from splitbrain.traces.wording.scope import amount

RULES = {
    "etcd/separate-clusters": "Members with different initial-cluster lists form separate"
    " clusters, each of which acknowledges writes.",
    "etcd/cluster-id-mismatch": "Members whose initial-cluster or token differs reject each other,"
    " which leaves too few for a quorum.",
    "etcd/missing-members": "Some listed members never start, which leaves too few for a quorum.",
    "etcd/nothing-to-join": "Every member starts empty with initial-cluster-state=existing, so no"
    " cluster forms.",
    "etcd/force-new-cluster": "With force-new-cluster a member restarts as a cluster of its own,"
    " without the latest writes; the others keep serving until they reach it, and then exit.",
    "etcd/ephemeral-storage": "A member restarts without its data: either it fails until an"
    " operator replaces it, or it votes again without its log, which can lose acknowledged writes.",
    "etcd/unsafe-no-fsync": "With unsafe-no-fsync a power loss erases votes and acknowledged writes.",
    "etcd/inconsistent-index": "In etcd 3.5.0 to 3.5.2 a member that crashes while it applies a"
    " write can skip that write permanently.",
    "etcd/pre-vote": "Without pre-vote a member that loses contact with the leader forces an"
    " election when it reconnects.",
    "etcd/member-removed-on-stop": "A preStop hook runs `etcdctl member remove`; if the container stops"
    " before the hook has recorded that, the member restarts with its old data and is rejected.",
    "etcd/constrained-election": "If all members reach only one, and that one has an old log, none can"
    " win an election while the partition lasts.",
    "etcd/strict-reconfig-check": "Without strict-reconfig-check etcd accepts membership changes"
    " that leave no quorum.",
    "etcd/shadowed-variable": "A setting is both a variable and a flag, so etcd 3.4 and later do"
    " not start.",
    "etcd/lists-only-itself": "A member with the state new lists only itself, so if it loses its data"
    " after others have joined, it starts a second cluster.",
    "etcd/never-restarted": "The operator replaces failed members only while a quorum remains, so"
    " after a majority has stopped the cluster must be restored from a backup.",
    "etcd/known-bug": "The release has catalogued bugs that the failure table does not cover.",
}
_NO_HOOK = "remove the hook (in Bitnami's chart, set removeMemberOnContainerTermination=false)"
#: Parameter -> its safe value and the edit.
_EDITS: dict[str, tuple[object, str]] = {
    "force_new_cluster": ("false", "remove force-new-cluster from every member"),
    "unsafe_no_fsync": ("false", "remove unsafe-no-fsync from every member"),
    "ephemeral": ("false", "put every member's data directory on a persistent volume"),
    "remove_on_stop": (False, _NO_HOOK),
    "atomic_apply": (True, "upgrade to the latest patch of etcd 3.5"),
    "initial_cluster": ("", "run all members, each listing all in initial-cluster"),
    "tokens": ("", "give all members the same token and peer URLs"),
}


def _message(rule: str) -> str:
    return RULES[rule][0].lower() + RULES[rule][1:-1]


def _finding(rule: str, place: Place, fix: str = "") -> Diagnostic:
    return Diagnostic(rule, "error", place, _message(rule), fix)


def _cause(violation: Violation) -> tuple[str, str] | None:
    """Return the rule and the parameter behind a violation."""
    row = EtcdRow(violation.scenario, violation.values)
    actions = violation.actions
    layout = row.layout
    viable = row.layout.viable()
    if len(viable) > 1:
        return "etcd/separate-clusters", "initial_cluster"
    if viable and not row.forms:
        return "etcd/nothing-to-join", "existing"
    row = row.canonical() if violation.scenario else row
    if "disk-lost" in actions and row.having("ephemeral"):
        return "etcd/ephemeral-storage", "ephemeral"
    if violation.property == "acknowledged_writes_survive" and "apply" in actions:
        return "etcd/inconsistent-index", "atomic_apply"
    if viable:
        for switch in ("force_new_cluster", "unsafe_no_fsync"):
            if row.having(switch):
                return f"etcd/{switch.replace('_', '-')}", switch
    if len(layout.founded) > 1:
        return "etcd/cluster-id-mismatch", "tokens" if row.values["tokens"] else "initial_cluster"
    if len(layout.running) < row.values["nodes"]:
        return "etcd/missing-members", "initial_cluster"
    return None


def explain(spec: CheckSpec, violation: Violation) -> Diagnostic | None:
    """Name the setting that causes a violation."""
    if violation.property == STABLE_LEADER:
        fix = "Set pre-vote=true, which needs etcd 3.4 or later."
        return _finding("etcd/pre-vote", spec.location("pre_vote"), fix)
    if "serve_script" in violation.actions:
        fix = f"Remove members only to scale down: {_NO_HOOK}."
        return _finding("etcd/member-removed-on-stop", spec.location("remove_on_stop"), fix)
    nodes = violation.values["nodes"]
    if violation.scenario == PARTIAL_PARTITION and nodes > 3:
        fix = "No setting prevents it: repair the links."
        return _finding("etcd/constrained-election", spec.location("nodes"), fix)
    if cause := _cause(violation):
        fix = "Use persistent volumes." if cause[1] == "ephemeral" else ""
        return _finding(cause[0], spec.location(cause[1]), fix)
    if not violation.property.startswith("writes_"):
        return None
    if violation.scenario == "host-down":
        message = "the loss of one host leaves no majority, so writes stop"
        return Diagnostic("quorum/shared-host", "error", spec.place, message, "Use separate hosts.")
    if nodes % 2:
        return None
    rule_id = "quorum/two-voters" if nodes == 2 else "quorum/even-voters"
    message = (
        f"writes stop unless {nodes // 2 + 1} of the {amount(nodes, 'members')} reach each other"
    )
    return Diagnostic(rule_id, "error", spec.place, message, f"Run {nodes + 1}.")


def fixes(spec: CheckSpec, values: Values) -> Iterator[Fix]:
    """Yield an edit for each setting that differs from the recommended deployment."""
    row = EtcdRow("startup", values)
    for name, (safe, text) in _EDITS.items():
        if name == "ephemeral" and not row.forms and not row.layout.founded:
            # A new volume is empty too, so the members must bootstrap.
            edit = f"set initial-cluster-state=new and {text}"
            yield Fix({name: safe, "existing": "false"}, edit, spec.location("existing"))
        elif values[name] != safe:
            yield Fix({name: safe}, text, spec.location(name))
    if values["shared_hosts"]:
        yield Fix({"shared_hosts": ""}, "run each member on its own host", spec.place)
    if values["nodes"] % 2 == 0 and not (values["initial_cluster"] or values["tokens"]):
        yield Fix({"nodes": values["nodes"] + 1}, f"run {values['nodes'] + 1} members", spec.place)


def warnings(seats: Sequence[Seat], size: int, given: Values) -> Iterator[Diagnostic]:
    """Warn about risks that the default scenarios may not show, once for each rule."""
    if size == len(seats):
        members = [Member(seat.host, "", seat.server.place()) for seat in seats]
        yield from voter_warnings(members, "members")
        yield from _founder_gets_another_cluster_id(seats)
    if size <= 1:
        yield from _only_member_restarts_empty(seats[0].server)
        yield from _restart_removes_added_members(seats[0].server)
    found = {}
    for seat in reversed(seats):
        for warning in _of_member(seat.server, size, given):
            found[warning.message] = warning
    yield from found.values()


def _of_member(server: EtcdServer, size: int, given: Values) -> Iterator[Diagnostic]:
    if "unsafe_no_fsync" not in given:
        yield from _member_does_not_fsync(server)
    if size > 1 and "strict_reconfig_check" not in given:
        yield from _reconfiguration_can_lose_quorum(server)
    if size > 1 and "remove_on_stop" not in given:
        yield from stop_hook_removes_member(server.node)
    yield from _flag_shadows_variable(server)
    yield from _member_lists_only_itself(server, size)
    yield from _member_is_never_restarted(server)


def _warning(rule_id: str, place: Place, fix: str) -> Diagnostic:
    return Diagnostic(rule_id, "warning", place, _message(rule_id), fix)


@rule(NO_KNOWN_EFFECT)
def _member_does_not_fsync(server: EtcdServer) -> Iterator[Diagnostic]:
    """A power loss takes acknowledged writes."""
    name = "unsafe-no-fsync"
    if SCHEMA.value(server.node, name, server.release).value:
        yield _warning("etcd/unsafe-no-fsync", server.place(name), f"Set {name}=false.")


@rule(NOT_A_SCENARIO)
def _reconfiguration_can_lose_quorum(server: EtcdServer) -> Iterator[Diagnostic]:
    """The cluster accepts a change of its members that leaves it without a quorum."""
    name = "strict-reconfig-check"
    if not SCHEMA.value(server.node, name, server.release).value:
        yield _warning("etcd/strict-reconfig-check", server.place(name), f"Set {name}=true.")


@rule(APART)
def _flag_shadows_variable(server: EtcdServer) -> Iterator[Diagnostic]:
    """Since 3.4, a member exits if a setting is both a flag and a variable."""
    if (variable := server.shadowed()) and server.release >= (3, 4):
        require_address(server.node, variable)
        yield _warning("etcd/shadowed-variable", variable.place, "Remove one of them.")


@rule(NOT_A_SCENARIO)
def _member_lists_only_itself(server: EtcdServer, size: int) -> Iterator[Diagnostic]:
    """A member that has lost its data founds a second cluster."""
    # kubeadm leaves the first static pod like this, however many members join.
    grows = size > 1 or server.node.workload.kind == "Pod"
    if grows and len(server.peers) == 1 and server.text("initial-cluster-state") == "new":
        fix = "Once others have joined, list all members and set initial-cluster-state=existing."
        yield _warning("etcd/lists-only-itself", server.place(), fix)


@rule(NO_RECOVERY)
def _member_is_never_restarted(server: EtcdServer) -> Iterator[Diagnostic]:
    """An operator that only replaces pods cannot recover a lost quorum."""
    if server.node.document.format == REPLACED:
        yield _warning("etcd/never-restarted", server.node.place, "Use a StatefulSet with volumes.")


@rule(SEARCHED)
def _founder_gets_another_cluster_id(seats: Sequence[Seat]) -> Iterator[Diagnostic]:
    """A member that starts empty is rejected.

    The others may keep a quorum without this member, and then no cell is violated.
    """
    founders = [
        seat
        for seat in seats
        if len(seat.listed) > 1 and seat.server.text("initial-cluster-state") == "new"
    ]
    identities = [seat.identity for seat in founders]
    if len({*identities}) > 1:
        odd = min(reversed(founders), key=lambda seat: identities.count(seat.identity))
        message = (
            f"{odd.name} has the state new and another initial-cluster or token, so if it starts"
            " empty, it gets another cluster ID and is rejected"
        )
        fix = "Give all members one list and token, or set initial-cluster-state=existing."
        yield Diagnostic("etcd/cluster-id-mismatch", "warning", odd.server.place(), message, fix)


@rule(NO_KNOWN_EFFECT)
def _only_member_restarts_empty(server: EtcdServer) -> Iterator[Diagnostic]:
    """A restart loses all keys. A single member is not searched, so its verdict stands."""
    if storage := server.ephemeral():
        message = f"the only member has its data on {storage.description}, and restarts empty"
        fix = "Use a persistent volume."
        yield Diagnostic("etcd/ephemeral-storage", "warning", storage.place, message, fix)


@rule(SEARCHED)
def _restart_removes_added_members(server: EtcdServer) -> Iterator[Diagnostic]:
    """With force-new-cluster, a member forgets all that have joined it."""
    forced = SCHEMA.value(server.node, "force-new-cluster")
    if forced.value and forced.place:
        message = "force-new-cluster removes any added member at the next restart"
        yield Diagnostic("etcd/force-new-cluster", "warning", forced.place, message, "Remove it.")
