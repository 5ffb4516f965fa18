"""Mapping between a model's states and the servers, for conformance tests."""

from functools import partial
from types import SimpleNamespace

import pytest

from splitbrain.checks.plan import requested_environment
from splitbrain.models.etcd.driver import EtcdDriver
from splitbrain.models.etcd.model import Etcd
from splitbrain.models.redis_cluster.driver import ClusterDriver
from splitbrain.models.redis_cluster.model import RedisCluster
from splitbrain.models.redis_sentinel.driver import SentinelDriver
from splitbrain.models.redis_sentinel.model import RedisSentinel
from splitbrain.reproduce.cluster import Cluster
from splitbrain.semantics.system import System
from tests.reproduce.prediction import Input, Prediction


def test_a_write_that_reuses_the_id_of_a_lost_one_is_not_tracked():
    model = RedisSentinel(nodes=1, replicas=0, save=False)
    world = requested_environment(model, {"restarts": 1, "requests": 2})
    prediction, write = (
        Prediction(System(model, world), SentinelDriver(model)),
        Input("write", "redis1"),
    )
    prediction.apply(write, "key")
    assert prediction.allowed(["key"]) == [{"redis1": ["key"]}] and prediction.can_track(write)
    prediction.apply(Input("crash", "redis1"))
    prediction.apply(Input("restart", "redis1"))
    assert prediction.allowed(["key"]) == [{"redis1": []}] and not prediction.can_track(write)


@pytest.mark.parametrize(("late", "leaders"), [(False, ["n1"]), (True, ["n1", "n2"])])
def test_a_late_append_lets_the_member_that_was_cut_off_win(late, leaders):
    """etcd 3.6.17 elects either."""
    model = Etcd(timers="detector", first_leader=1, terms=3, late_appends=late)
    world = requested_environment(model, {"partitions": 1})
    prediction = Prediction(System(model, world), EtcdDriver(model))
    prediction.narrow({"n1": []}, [])
    prediction.apply(Input("cut", links=(("n1", "n2"), ("n2", "n1"), ("n2", "n3"), ("n3", "n2"))))
    prediction.apply(Input("write", "n1"), "key")
    prediction.apply(Input("crash", "n3"))
    prediction.apply(Input("heal"))
    assert prediction.allowed(["key"]) == [{leader: ["key"]} for leader in leaders]


@pytest.mark.parametrize(("role", "voter"), [("slave", "m2"), ("master", "x2")])
def test_a_partition_follows_the_current_master_of_another_shard(role, voter):
    driver = ClusterDriver(RedisCluster(nodes=2, replicas=1))
    driver.call = lambda *command: f"role:{role}"
    links = driver.links(frozenset({("m1", "m2"), ("m2", "m1"), ("r1", "m2"), ("m2", "r1")}))
    assert {b for a, b in links if a == "m1"} == {voter}


def test_a_healed_link_from_a_paused_server_waits_for_it_to_resume():
    hosts, blocked = SimpleNamespace(address=("a", "b"), paused={"a"}), []
    hosts.block, hosts.pause = blocked.append, partial(setattr, hosts, "paused")
    cluster = Cluster(SimpleNamespace(hosts=hosts, links=frozenset))
    for kind in ("cut", "heal", "resume"):
        cluster.inject(kind, "a", frozenset({("a", "b"), ("b", "a")}))
    assert blocked[1:] == [{("a", "b")}, set()]
