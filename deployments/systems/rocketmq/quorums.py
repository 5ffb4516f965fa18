"""The check of a DLedger group, whether it consists of brokers or of controllers."""

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.rules.quorum import Member, parse_address, voter_warnings
from splitbrain.configuration.schema import derived
from splitbrain.configuration.system import CheckSpec
from splitbrain.models.rocketmq.releases import CURRENT
from splitbrain.models.systems.rocketmq.brokers import PRODUCER
from splitbrain.models.systems.rocketmq.facts import ServerGroup, per_host
from splitbrain.models.systems.rocketmq.settings import (
    CONTROLLER_PEERS,
    JRAFT_PEERS,
    PEERS,
    RocketmqServer,
)

_OWN_ID = {
    PEERS: "dLegerSelfId",
    CONTROLLER_PEERS: "controllerDLegerSelfId",
    JRAFT_PEERS: "jRaftServerId",
}
Peers = dict[str, Member]


def dledger(group: ServerGroup) -> CheckSpec:
    """Return the check of a broker group in DLedger mode."""
    group.common("dLegerGroup")
    spec = _quorum(group, PEERS, "broker")
    version, choices = group.version({CURRENT: "4.8.0 or later", "4.7.1": "4.5.0 to 4.7.1"})
    # The vote is kept below the root even if the log is elsewhere.
    storage = group.ephemeral("storePathDLedgerCommitLog", "storePathRootDir")
    parameters = {**spec.parameters, **version, **storage, **group.ephemeral("storePathRootDir")}
    assumptions = (PRODUCER, *spec.assumptions)
    return evolve(spec, parameters=parameters, unspecified=choices, assumptions=assumptions)


def controllers(group: ServerGroup) -> CheckSpec:
    """Return the check of a controller quorum."""
    jraft = group.common("controllerType").value == "jRaft"
    spec = _quorum(group, JRAFT_PEERS if jraft else CONTROLLER_PEERS, "controller")
    weaker = ("jRaft controllers are at least as safe as DLedger, whose rules are checked",)
    return evolve(
        spec,
        parameters={**spec.parameters, **group.ephemeral("controllerStorePath")},
        assumptions=(*spec.assumptions, *(weaker if jraft else ())),
        title="RocketMQ controllers",
        subject="controller quorum",
    )


def _peers(server: RocketmqServer, name: str) -> Peers:
    """Parse `id-host:port;...`, or jRaft's `host:port,...`."""
    place = server.value(name).place or server.node.place
    peers = {}
    separator = "," if name == JRAFT_PEERS else ";"
    for entry in server[name].rstrip(";").split(separator):
        id, _, address = (entry, "", entry) if name == JRAFT_PEERS else entry.partition("-")
        host, port = parse_address(address)
        if not (host and port.isdigit()) or id in peers:
            message = f"{name} needs distinct entries such as n0-host:40911, but has {entry!r}"
            raise InputError(place, message)
        peers[id] = Member(host, port, place)
    return peers


def _lists(group: ServerGroup, name: str) -> dict[str, Peers]:
    """Return each server's peers by its own id."""
    lists: dict[str, Peers] = {}
    for server in group.servers:
        own = server.value(_OWN_ID[name])
        peers = _peers(server, name)
        if own.value not in peers or own.value in lists:
            problem = "is used twice" if own.value in lists else f"is not in {name}"
            message = f"{_OWN_ID[name]} {own.value!r} {problem}, so this server cannot join"
            raise InputError(own.place or server.node.place, message)
        lists[own.value] = peers
    return lists


def _quorum(group: ServerGroup, name: str, noun: str) -> CheckSpec:
    lists = _lists(group, name)
    members = {id: member for peers in lists.values() for id, member in peers.items()}
    place = next(iter(min(lists.values(), key=len).values())).location
    parameters = {"nodes": derived(len(members), f"entries of {name}", place)}
    spec = CheckSpec("rocketmq-dledger", group.place, parameters, hosts=tuple(members))
    if group.given.get("nodes", len(members)) == 1:
        return evolve(spec, single=f"a single {noun}: there is no failover while it is down")
    if absent := ", ".join(id for id in members if id not in lists):
        if group.deployed and (len(lists) > 1 or _is_internal(group, members)):
            message = f"{name} lists {absent}, which this deployment does not run"
            raise UnknownValueError(place, message, "Check the files of all members together.")
        spec = evolve(spec, assumptions=(f"the other members ({absent}) have the same settings",))
    if any(peers.keys() != members.keys() for peers in lists.values()):
        numbers = {id: str(number) for number, id in enumerate(members, 1)}
        text = "/".join(
            ",".join(numbers[peer] for peer in lists.get(id, members)) for id in members
        )
        parameters["peer_lists"] = derived(text, f"{name} differs between servers", place)
    pinned = {
        id: server.node.workload.host for id, server in zip(lists, group.servers, strict=True)
    }
    voters = [evolve(member, host=pinned.get(id) or member.host) for id, member in members.items()]
    parameters |= per_host([voter.host for voter in voters], place)
    return evolve(spec, parameters=parameters, diagnostics=(*voter_warnings(voters, f"{noun}s"),))


def _is_internal(group: ServerGroup, members: Peers) -> bool:
    """Whether the peers are addressed by names that only this deployment resolves."""
    workload = group.servers[0].node.workload
    return any(member.host in (workload.name, *workload.aliases) for member in members.values())
