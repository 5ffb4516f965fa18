"""The sentences for a Redis deployment to which neither model applies."""

from splitbrain.configuration.diagnostics import (
    InputError,
    Place,
    UnknownValueError,
)
from splitbrain.configuration.settings import Setting

PLAIN_REPLICATION = "replication without sentinels: it has no failover"
_NOT_A_CLUSTER = {
    "redis-sentinel": (
        "there is no sentinel monitor, so no sentinel replaces this master",
        "Also give sentinel.conf, or the output of SENTINEL masters.",
    ),
    "redis-cluster": (
        "cluster-enabled is not yes, so this is not a node of a Redis Cluster",
        "Give a node's settings and the output of CLUSTER NODES; for Sentinel, check redis-sentinel.",
    ),
}


def not_a_cluster(place: Place, model: str) -> InputError:
    return InputError(place, *_NOT_A_CLUSTER[model])


def unsupported_version(version: Setting) -> UnknownValueError:
    return UnknownValueError(
        version.place,
        f"Redis {version.text} predates the modelled rules, and releases before 3.0.4 have failover"
        " bugs such as redis-sentinel/replica-of-itself",
        "Upgrade it.",
    )
