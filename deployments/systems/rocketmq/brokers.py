"""The checks of a broker group in master-slave mode and in controller mode."""

from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import NO_KNOWN_EFFECT
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.schema import derived
from splitbrain.configuration.system import CheckSpec
from splitbrain.models.rocketmq.releases import CURRENT, QUORUM_ACK, before
from splitbrain.systems.rocketmq import wording
from splitbrain.systems.rocketmq.denials import SHRINKS_UNCONFIRMED
from splitbrain.systems.rocketmq.facts import ServerGroup, per_host
from splitbrain.systems.rocketmq.settings import ID, NAME, ROLE, RocketmqServer

#: From this release on, AutoSwitchHAService.removeConnection does not wait for the controller.
_SHRINKS_ALONE = "5.4.0"
_STORE = ("storePathCommitLog", "storePathRootDir")
_COPIES = ("in_sync_replicas", "min_in_sync_replicas")
_MASTER = (
    "broker_role",
    "flush_disk_type",
    "auto_in_sync_replicas",
    "slave_acting_master",
    "duplication",
    "transient_store_pool",
)


def master_slave(group: ServerGroup) -> CheckSpec:
    """Return the check of a group with fixed roles. Only the master's settings decide."""
    masters, slaves = _roles(group)
    master = evolve(group, servers=masters[:1])
    group = evolve(group, servers=[*masters, *slaves])
    waits = group.given.get("broker_role", masters[0][ROLE]) == "SYNC_MASTER"
    size = max(len(group.servers), 0 if group.deployed else masters[0]["totalReplicas"])
    needs_slave = waits and (
        not (masters[0].version and (group.deployed or "nodes" in group.given))
        or masters[0].predates(QUORUM_ACK)
        or group.given.get("in_sync_replicas", masters[0]["inSyncReplicas"]) > 1
    )
    if group.given.get("nodes", size) == 1 and not needs_slave:
        return _single(group)
    is_recent = any(map(masters[0].written, ("inSyncReplicas", "totalReplicas")))
    version = master.version()
    choices = (wording.ANY_MASTER_RELEASE,) if waits and not (is_recent or version) else ()
    if is_recent and not version:
        version = {"version": derived(CURRENT, "the file has settings of 5.x", master.place)}
    role = masters[-1].value(ROLE).place or masters[-1].node.place
    parameters = {
        "masters": derived(len(masters), f"brokers whose {ROLE} is not SLAVE", role),
        **master.parameters(*_MASTER, *_COPIES),
        **master.ephemeral(*_STORE),
        **per_host(group.hosts, group.place, first=True),
        **version,
    }
    spec = CheckSpec("rocketmq", group.place, parameters, choices, hosts=group.lanes)
    return _sized(spec, group, size)


def _roles(group: ServerGroup) -> tuple[list[RocketmqServer], list[RocketmqServer]]:
    """Return the masters and the slaves. A master's brokerId is always reset to 0."""
    masters = [server for server in group.servers if server[ROLE] != "SLAVE"]
    slaves = [server for server in group.servers if server[ROLE] == "SLAVE"]
    for slave in slaves:
        if slave[ID] <= 0:
            raise wording.slave_without_id(slave)
    if not masters:
        raise wording.no_master(group)
    return masters, slaves


@rule(NO_KNOWN_EFFECT)
def _only_broker_restarts_empty(group: ServerGroup) -> Iterator[Diagnostic]:
    """A restart loses all messages."""
    for storage in group.ephemeral(*_STORE).values():
        message = "the only copy of the commit log is ephemeral, so a restart loses all messages"
        place = storage.place or group.place
        fix = "Mount a persistent volume."
        yield Diagnostic("rocketmq/ephemeral-store", "warning", place, message, fix)


def _single(group: ServerGroup) -> CheckSpec:
    warnings = _only_broker_restarts_empty(group)
    return CheckSpec(
        "rocketmq", group.place, size=1, single=wording.SINGLE_BROKER, diagnostics=(*warnings,)
    )


def _sized(spec: CheckSpec, group: ServerGroup, size: int) -> CheckSpec:
    """Add the number of brokers. One settings file alone does not give it."""
    spec = evolve(spec, assumptions=(wording.PRODUCER, *spec.assumptions))
    if size > 1 or group.deployed:
        nodes = derived(size, f"brokers with this {NAME}", group.place)
        return evolve(spec, parameters={"nodes": nodes, **spec.parameters})
    return evolve(spec, unspecified=(*spec.unspecified, wording.ANY_SIZE))


def controlled(group: ServerGroup, controllers: Sequence[RocketmqServer]) -> CheckSpec:
    """Return the check of a group in controller mode, in which any broker may become the master."""
    for server in group.servers:
        _require_modelled(server)
    learners = [server for server in group.servers if server["asyncLearner"]]
    eligible = evolve(group, servers=[s for s in group.servers if s not in learners] or learners)
    copies = eligible.parameters("all_ack", *_COPIES)
    alone = group.given.get("nodes", len(group.servers) if group.deployed else 0) == 1
    counts = {**{name: value.value for name, value in copies.items()}, **group.given}
    if alone and all(counts[name] <= 1 for name in _COPIES):
        return evolve(_single(group), model="rocketmq-controller")
    version = group.version()
    choices: tuple[Choice, ...] = () if version else (wording.ANY_CONTROLLED_RELEASE,)
    parameters = {
        "learners": derived(len(learners), "brokers with asyncLearner"),
        **copies,
        **eligible.weakest("flush_disk_type", "ASYNC_FLUSH"),
        **eligible.weakest("transient_store_pool", True),
        **eligible.ephemeral(*_STORE),
        **per_host(group.hosts, group.place),
        **version,
    }
    if controllers:
        parameters |= evolve(group, servers=controllers).weakest("unclean_election", True)
    else:
        choices += (wording.ANY_UNCLEAN_ELECTION,)
    lanes = (*eligible.lanes, *evolve(group, servers=learners).lanes, "controller")
    spec = CheckSpec("rocketmq-controller", group.place, parameters, choices, hosts=lanes)
    # Unless a master counts on every broker, allAckInSyncStateSet is in use or is the fix.
    needs_set = counts["all_ack"] or counts["in_sync_replicas"] < max(2, len(eligible.servers))
    bugs = _master_drops_slave_alone(eligible) if needs_set else ()
    spec = evolve(spec, assumptions=(wording.CONTROLLERS_WORK,), diagnostics=(*bugs,))
    return _sized(spec, group, len(group.servers))


@rule(SHRINKS_UNCONFIRMED)
def _master_drops_slave_alone(group: ServerGroup) -> Iterator[Diagnostic]:
    """A master stops waiting for a slave that the controller can still elect. The model waits."""
    for server in group.servers:
        tag = server.node.workload.version
        version = group.given.get("version") or (tag.text if tag else "")
        if before(version, _SHRINKS_ALONE):
            continue
        message = (
            f"since {_SHRINKS_ALONE} a master that reaches neither its slave nor the controller"
            " acknowledges alone even with allAckInSyncStateSet, and a failover loses messages"
        )
        fix = "No setting prevents it."
        if not version:
            fix += " If you run an earlier release, pass --set version."
        yield Diagnostic("rocketmq/known-bugs", "warning", (tag or server.node).place, message, fix)
        return


def _require_modelled(server: RocketmqServer) -> None:
    if not server.written("controllerAddr"):
        raise wording.no_controller_address(server)
    for name in ("duplicationEnable", "syncFromLastFile"):
        if server[name] and not server["asyncLearner"]:
            raise wording.may_lack_messages(server, name)
