"""Zen2 and Redis Cluster are symmetric, although their names and epochs are derived from ids."""

import pytest
from attrs import frozen

from splitbrain import Send, check, ids
from splitbrain.errors import UnsoundError
from splitbrain.models.elasticsearch_zen2.bugs import CountsDemotedVoter
from splitbrain.models.elasticsearch_zen2.model import ElasticsearchZen2
from splitbrain.models.elasticsearch_zen2.state import Join, Name, StartJoin
from splitbrain.models.redis_cluster.bugs import JustStarted
from splitbrain.models.redis_cluster.model import RedisCluster
from splitbrain.spec.values import rename
from splitbrain.traces.plain import plain

LOST_DISK = {"partitions": 0, "requests": 0, "crashes": 1, "restarts": 1, "lost_disks": 1}


def slow(*values):
    return pytest.param(*values, marks=pytest.mark.release)


@pytest.mark.parametrize(
    ("model", "expected"),
    [
        (ElasticsearchZen2(), "123"),
        (ElasticsearchZen2(established=2), "13"),
        (ElasticsearchZen2(nodes=5, voting_only="4,5", retired="1"), "23 45"),
        (ElasticsearchZen2(nodes=4, initial_master_nodes="1,2"), "12 34"),
        (ElasticsearchZen2(initial_master_nodes="none/all/all"), "23"),
        (ElasticsearchZen2(initial_master_nodes="1,2/all/all"), ""),
        (CountsDemotedVoter(), ""),
        (RedisCluster(nodes=5), "2345"),
        (RedisCluster(nodes=2), ""),
        (RedisCluster(command="bumpepoch"), ""),
        (JustStarted(), ""),
    ],
)
def test_groups(model, expected):
    groups = ["".join(str(id.number) for id in group) for group in model.symmetric()]
    assert groups == expected.split()


@pytest.mark.parametrize(
    ("model", "faults"),
    [
        (ElasticsearchZen2(initial_master_nodes="1,2"), {"partitions": 0}),
        (RedisCluster(replicas=1), {"partitions": 0}),
        slow(ElasticsearchZen2(), {"partitions": 0}),
        slow(ElasticsearchZen2(established=1), LOST_DISK),
        slow(ElasticsearchZen2(established=1), {"partitions": 0, "failed_disks": 1}),
        slow(ElasticsearchZen2(established=1, voting_only="2,3"), {}),
        slow(ElasticsearchZen2(established=1, retired="2,3"), {"partitions": 0}),
        slow(
            ElasticsearchZen2(nodes=2, initial_master_nodes="auto", terms=2, rounds=1),
            {"partitions": 0, "requests": 0},
        ),
        slow(RedisCluster(elections=1), LOST_DISK),
        slow(RedisCluster(command="takeover"), {"partitions": 0, "crashes": 0, "requests": 2}),
        slow(
            RedisCluster(replicas=1, command="force"),
            {"partitions": 0, "crashes": 0, "requests": 1},
        ),
    ],
)
def test_symmetry_is_verified_and_keeps_the_verdicts(model, faults):
    options = {"go_on": True, "workers": 1, "max_states": 100_000, "reduce": False, **faults}
    whole = check(model, **options)
    reduced = check(model, symmetry=True, **options)
    assert whole.complete
    assert reduced.verdicts == whole.verdicts
    assert reduced.distinct < whole.distinct


@frozen
class AlwaysSymmetric(RedisCluster):
    def symmetric(self):
        return (self.masters()[1:],)


def test_a_rule_that_reads_an_initial_epoch_is_refused():
    model = AlwaysSymmetric(replicas=0, command="bumpepoch")
    with pytest.raises(UnsoundError, match="cluster_bumpepoch"):
        check(model, symmetry=True, partitions=0, crashes=0, requests=1)


def test_a_renamed_master_has_its_own_epoch():
    model = RedisCluster()
    _, m2, m3 = model.masters()
    renamed = rename(model.boot(m2), {m2: m3})
    assert plain(renamed)["config_epoch"] == 3


def test_a_renamed_name_keeps_its_generation():
    model = ElasticsearchZen2(nodes=10)
    first, *_, last = model.processes()
    empty = model.lose_data_path(model.boot(last)).state
    assert plain(rename(empty, {last: first}))["name"] == "n1'"
    assert rename(Name("n10''.2.1"), {last: first}) == "n1''.2.1"


def test_an_expected_message_may_have_a_plain_name():
    model = ElasticsearchZen2()
    n1, n2 = ids("n", 2)
    [sent] = model.vote(model.boot(n2), StartJoin(1), n1).sends
    assert sent == Send(n1, Join("n2", 1, (0, 0)))
    assert sent != Send(n1, Join("n3", 1, (0, 0)))


def test_a_subclass_keeps_plain_values():
    """Its own literals would otherwise add states."""
    zen2 = CountsDemotedVoter()
    redis = JustStarted()
    assert type(zen2.boot(zen2.processes()[1]).name) is str
    assert type(redis.boot(redis.masters()[1]).config_epoch) is int
