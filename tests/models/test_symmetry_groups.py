"""The symmetry groups of Consul, Kafka, Multi-Paxos and Sentinel are right for any parameters."""

import pytest

from splitbrain import check
from splitbrain.errors import UnsoundError
from splitbrain.models.consul.model import Consul
from splitbrain.models.consul_reads.model import ConsulReads
from splitbrain.models.consul_sessions.model import ConsulSessions
from splitbrain.models.kafka.model import Kafka
from splitbrain.models.kafka_controller.model import KafkaController
from splitbrain.models.kafka_failover.model import KafkaFailover
from splitbrain.models.multi_paxos.model import MultiPaxos
from splitbrain.models.redis_sentinel.model import RedisSentinel

NO_FAULTS = {"crashes": 0, "restarts": 0}
#: A model, changes to its default faults, and the numbers of the processes in each group.
CASES = [
    (Consul(), {}, "23"),
    (Consul(established=2), {}, "13"),
    (Consul(established=0, terms=2), NO_FAULTS, "123"),
    (Consul(established=0, terms=2, bootstrap_expect="1,0,0"), NO_FAULTS, "23"),
    (Consul(established=0, terms=2, bootstrap_expect="2,3,2"), NO_FAULTS, "13"),
    (Consul(read_replicas=2, terms=2), {"restarts": 0}, "23 45"),
    (Consul(nodes=4, leave_on_terminate=True, leaver=3, terms=2), NO_FAULTS, "24"),
    (Consul(leave_on_terminate=True, pre_vote=False, terms=3), {}, "23"),
    (ConsulReads(), {}, "23"),
    (ConsulSessions(), {}, "12"),
    (Kafka(), {}, "23"),
    (Kafka(nodes=4, epochs=1), {}, "234"),
    (Kafka(version="0.11", epochs=1, unclean_leader_election_enable=True), {}, "23"),
    (Kafka(eligible_leader_replicas_version=1, epochs=1), {"crashes": 1, "restarts": 1}, "23"),
    (KafkaFailover(epochs=1), {}, "23"),
    (KafkaFailover(version="2.0", epochs=1), {"partitions": 0, "crashes": "n=1"}, "23"),
    (KafkaController(), {}, "123"),
    (RedisSentinel(), {}, "123"),
    (RedisSentinel(nodes=4, replicas=1), {}, "12 34"),
    (RedisSentinel(candidates=1), {}, "23"),
    (RedisSentinel(same_master=False), {}, "12"),
    (RedisSentinel(quorums="2,1,2"), {}, "13"),
    (RedisSentinel(nodes=4, candidates=4, isolated=2, replicas=1), {}, "12 34"),
    (RedisSentinel(discovering=True, replicas=1), {"crashes": "redis=1"}, "123"),
]
#: These replicas own no ballot within the bound. Beyond it they do, and their ballots differ.
ALIKE_WITHIN_THE_BOUND = [
    (MultiPaxos(ballots=1), {}, "23"),
    (MultiPaxos(nodes=4), {"requests": 1}, "34"),
]


@pytest.mark.parametrize(("model", "faults", "expected"), CASES + ALIKE_WITHIN_THE_BOUND)
def test_groups(model, faults, expected):
    groups = (group for group in model.symmetric() if len(group) > 1)
    assert ["".join(str(id.number) for id in group) for group in groups] == expected.split()


@pytest.mark.release
@pytest.mark.parametrize(("model", "faults", "expected"), CASES)
def test_symmetry_is_verified_and_keeps_the_verdicts(model, faults, expected):
    plain = check(model, go_on=True, reduce=False, **faults)
    reduced = check(model, go_on=True, symmetry=True, reduce=False, **faults)
    assert reduced.verdicts == plain.verdicts
    assert reduced.distinct < plain.distinct


@pytest.mark.release
@pytest.mark.parametrize(("model", "faults", "expected"), ALIKE_WITHIN_THE_BOUND)
def test_a_symmetry_within_the_bound_serves_no_goal_beyond_it(model, faults, expected):
    plain = check(model, go_on=True, reduce=False, **faults)
    with pytest.raises(UnsoundError, match="begin_ballot tells them apart beyond its limit"):
        check(model, go_on=True, symmetry=True, reduce=False, **faults)
    assert check(model, go_on=True, reduce=["symmetry"], **faults).verdicts == plain.verdicts
    names = [prop.name for prop in model.promises() if prop.kind != "at_rest"]
    reduced = check(model, properties=names, go_on=True, symmetry=True, reduce=False, **faults)
    assert reduced.verdicts == {name: plain.verdicts[name] for name in names}
    assert reduced.distinct < plain.distinct
