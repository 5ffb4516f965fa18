"""The check of a DLedger group, whether it consists of brokers or of controllers."""

from attrs import evolve

from splitbrain.configuration.rules.quorum import voter_warnings
from splitbrain.configuration.schema import derived
from splitbrain.configuration.system import CheckSpec
from splitbrain.systems.rocketmq import wording
from splitbrain.systems.rocketmq.facts import Peers, ServerGroup, peer_lists, per_host
from splitbrain.systems.rocketmq.settings import CONTROLLER_PEERS, JRAFT_PEERS, PEERS


def dledger(group: ServerGroup) -> CheckSpec:
    """Return the check of a broker group in DLedger mode."""
    group.common("dLegerGroup")
    spec = _quorum(group, PEERS, "broker")
    version = group.version()
    choices = () if version else (wording.ANY_DLEDGER_RELEASE,)
    # The vote is kept below the root even if the log is elsewhere.
    storage = group.ephemeral("storePathDLedgerCommitLog", "storePathRootDir")
    parameters = {**spec.parameters, **version, **storage, **group.ephemeral("storePathRootDir")}
    assumptions = (wording.PRODUCER, *spec.assumptions)
    return evolve(spec, parameters=parameters, unspecified=choices, assumptions=assumptions)


def controllers(group: ServerGroup) -> CheckSpec:
    """Return the check of a controller quorum."""
    jraft = group.common("controllerType").value == "jRaft"
    spec = _quorum(group, JRAFT_PEERS if jraft else CONTROLLER_PEERS, "controller")
    return evolve(
        spec,
        parameters={**spec.parameters, **group.ephemeral("controllerStorePath")},
        assumptions=(*spec.assumptions, wording.JRAFT) if jraft else spec.assumptions,
        title="RocketMQ controllers",
        subject="controller quorum",
    )


def _quorum(group: ServerGroup, name: str, noun: str) -> CheckSpec:
    lists = peer_lists(group, name)
    members = {id: member for peers in lists.values() for id, member in peers.items()}
    place = next(iter(min(lists.values(), key=len).values())).location
    parameters = {"nodes": derived(len(members), f"entries of {name}", place)}
    spec = CheckSpec("rocketmq-dledger", group.place, parameters, hosts=tuple(members))
    if group.given.get("nodes", len(members)) == 1:
        return evolve(spec, single=wording.single_voter(noun))
    if absent := ", ".join(id for id in members if id not in lists):
        if group.deployed and (len(lists) > 1 or _is_internal(group, members)):
            raise wording.members_not_run(place, name, absent)
        spec = evolve(spec, assumptions=(wording.same_settings(absent),))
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
