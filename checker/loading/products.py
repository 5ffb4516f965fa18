"""The models that the usual name of a system stands for."""

from collections.abc import Collection

#: The systems whose models do not begin with their name, and the beginnings of those models' names.
_MODELS = {
    "zookeeper": ("zab",),
    "zk": ("zab",),
    "kafka": ("kafka", "kraft"),
    "opensearch": ("elasticsearch-zen2", "elasticsearch-shards"),
    "valkey": ("redis",),
    "sentinel": ("redis-sentinel",),
    "mongo": ("mongodb",),
    "postgres": ("patroni",),
    "postgresql": ("patroni",),
    "k8s": ("kubernetes",),
    "es": ("elasticsearch",),
    "elastic": ("elasticsearch",),
    "2pc": ("two-phase-commit", "two-phase-backup"),
}
#: These begin the names of models, but name no system.
_PLAIN_WORDS = ("two", "non", "multi")


def is_model_of(model: str, system: str) -> bool:
    """Whether a model belongs to a system, or to the family of another model."""
    starts = tuple(f"{name}-" for name in _MODELS.get(system, (system,)))
    return system not in _PLAIN_WORDS and f"{model}-".startswith(starts)


def models_meant(name: str, models: Collection[str]) -> list[str]:
    """Return the models of the system `name`, or else those whose names end with it."""
    name = name.lower()
    if name in models:
        return [name]
    own = [model for model in models if is_model_of(model, name)]
    return own or [model for model in models if model.endswith(f"-{name}")]
