"""The stores on which `Contenders` build a lock. They need the extra `locks`."""

from typing import TYPE_CHECKING, Any

from splitbrain.locks.stores.kubernetes import Kubernetes
from splitbrain.locks.stores.plain import Plain
from splitbrain.locks.stores.redis import Redis
from splitbrain.locks.stores.sqlite import SQLite

if TYPE_CHECKING:
    from splitbrain.locks.stores.postgres.store import Postgres

__all__ = ["Kubernetes", "Plain", "Postgres", "Redis", "SQLite"]


def __getattr__(name: str) -> Any:
    if name != "Postgres":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    # Checks on other stores start faster without it.
    from splitbrain.locks.stores.postgres.store import Postgres

    return Postgres
