"""Settings outside the models that stop a broker group."""

from collections.abc import Iterator

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.pitfalls import Pitfall, by_name, harmful, one_of, plain
from splitbrain.systems.rocketmq.settings import ROLE

_PITFALLS = (
    # The permission to write is the bit with the value 2.
    Pitfall(
        "brokerPermission", one_of("0", "1", "4", "5"), "producers get no route to this broker"
    ),
)


def findings(cluster: Cluster) -> Iterator[Diagnostic]:
    """Yield the findings about the brokers that may be masters."""
    for node in cluster.servers:
        if plain(by_name(node, ROLE)) != "slave":
            yield from harmful([node], _PITFALLS)
