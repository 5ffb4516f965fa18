"""The sentences of a Redis Cluster check: its open values, assumptions and refusals."""

from collections.abc import Sequence

from attrs import evolve

from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import Place, UnknownValueError
from splitbrain.configuration.schema import Value
from splitbrain.configuration.settings import Guess
from splitbrain.systems.redis.cluster.topology import (
    ClusterShape,
)

SINGLE_NODE = "one node in cluster mode: no replica and no failover"
ANY_MASTERS = Choice(
    "nodes",
    {3: "3", 4: "4"},
    "only nodes.conf or the output of CLUSTER NODES gives the number of masters",
    "--nodes",
    "master",
)
ONE_REPLICA = Guess("each master has one replica", "members/one-replica")


def nodes_differ(name: str, values: Sequence[Value], cluster_place: Place) -> Choice:
    place = next((value.place for value in values if value.place), cluster_place)
    why = f"the nodes differ ({place}), and the files do not show which value applies"
    distinct = {value.value: str(value.value) for value in values}
    return Choice(name, distinct, why, f"--set {name}=...")


def assuming_defaults(shape: ClusterShape) -> ClusterShape:
    note = "settings that are not given have their defaults"
    return evolve(shape, assumptions=(*shape.assumptions, note))


def more_nodes(started: int) -> Guess:
    return Guess(
        f"the cluster has more nodes than the {started} that are started here", "members/more-nodes"
    )


def members_without_settings(place: Place) -> UnknownValueError:
    message = "this lists the members of a cluster, but not their settings"
    fix = "Also give a redis.conf or the output of CONFIG GET '*', or use --set appendonly=..."
    return UnknownValueError(place, message, fix)
