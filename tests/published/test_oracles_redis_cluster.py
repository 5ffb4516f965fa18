"""The model of Redis Cluster has exactly the states of a second one, written apart from it."""

import pytest
from attrs import frozen

from splitbrain import Budget, Environment
from splitbrain.models.redis_cluster.model import RedisCluster as Model
from tests.published.oracle_redis_cluster import RedisCluster
from tests.published.oracles import counted, counted_by


@frozen
class OneCrash(Model):
    """The fault model that the second model has too."""

    environment = Environment(network="set", budget=Budget(crashes=1))


@pytest.mark.parametrize(
    ("masters", "replicas", "elections"),
    [(3, 1, 1), (3, 1, 2), (2, 1, 2), (4, 1, 1), pytest.param(3, 2, 1, marks=pytest.mark.release)],
)
def test_as_many_states(masters: int, replicas: int, elections: int) -> None:
    model = OneCrash(nodes=masters, replicas=replicas, elections=elections)
    second = counted(RedisCluster(masters, replicas, elections))
    assert counted_by("reference", model) == second
