"""The check of a cluster's KRaft controller quorum."""

from collections import Counter
from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.health import facts_of
from splitbrain.configuration.rules.quorum import Member, is_local, voter_warnings
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.systems.kafka import wording
from splitbrain.systems.kafka.facts import (
    KafkaFacts,
    KraftFacts,
    VoterLists,
    ephemeral,
    read_quorum,
)
from splitbrain.systems.kafka.fragments import KRAFT_VERSION
from splitbrain.systems.kafka.scenarios import SEARCHED
from splitbrain.systems.kafka.settings import VOTERS, node_id
from splitbrain.systems.kafka.state import quorum_health
from splitbrain.traces.wording.scope import amount


def quorum_check(cluster: KafkaFacts, given: Values) -> CheckSpec:
    """Return the check of the model `kraft`."""
    quorum = read_quorum(cluster, given)
    size = {"nodes": derived(quorum.size, "the controllers that vote", quorum.place)}
    spec = CheckSpec("kraft", quorum.place, size)
    if quorum.size == 1:
        found = (wording.shared_controller(quorum.place),) if len(cluster.brokers) > 1 else ()
        return evolve(spec, single=wording.SINGLE_CONTROLLER, diagnostics=found)
    hosts = tuple(member.host for member in quorum.members)
    return evolve(
        spec,
        parameters=size | dict(_parameters(cluster, quorum, given)),
        subject=amount(quorum.size, "controllers"),
        diagnostics=tuple(voter_warnings(quorum.members, "controllers")),
        hosts=hosts if len(set(hosts)) == quorum.size else (),
        health=quorum_health(facts_of(cluster.cluster), quorum.size),
    )


def _parameters(
    cluster: KafkaFacts, quorum: KraftFacts, given: Values
) -> Iterator[tuple[str, Value]]:
    yield "version", cluster.releases.value(cluster.releases.rules(("4.0", "3.7", "2.8"))[0])
    per_host = _per_host(cluster, quorum.members)
    yield "per_host", derived(per_host, "the controllers' hosts", quorum.place)
    if quorum.status:
        feature = int(quorum.status.document.settings[KRAFT_VERSION].text)
        yield "kraft_version", derived(feature, "the voters' directory ids", quorum.status.place)
    if "ephemeral" not in given:
        yield "ephemeral", ephemeral(cluster.controllers, metadata=True)
    if short := next((own for own in quorum.lists.values() if set(own) != set(quorum.ids)), None):
        where = next(iter(short.values())).location
        yield "voter_lists", derived(_encode(quorum.lists, quorum.ids), VOTERS, where)


def _encode(lists: VoterLists, ids: Sequence[int]) -> str:
    """Return differing lists as the model's `voter_lists`."""
    by_id = {node_id(node): own for node, own in lists.items()}
    if len(ids) > SEARCHED or set(by_id) != set(ids) or len(by_id) != len(lists):
        raise wording.voters_differ(lists)
    return "/".join("+".join(str(ids.index(voter) + 1) for voter in by_id[id]) for id in ids)


def _per_host(cluster: KafkaFacts, members: Sequence[Member]) -> int:
    """Return the most voters on one host, or 0 unless the files place them on several."""
    pinned = Counter(node.workload.host for node in cluster.controllers)
    listed = Counter(member.host for member in members if not is_local(member.host))
    if len(pinned) > 1 and members:
        return max(count for host, count in pinned.items() if host)
    return max(listed.values()) if 1 < len(listed) < listed.total() else 0
