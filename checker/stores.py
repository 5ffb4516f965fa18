"""The stores on which `Contenders` build a lock. They need the extra `locks`."""

from splitbrain.locks.stores.kubernetes import Kubernetes
from splitbrain.locks.stores.plain import Plain
from splitbrain.locks.stores.postgres.store import Postgres
from splitbrain.locks.stores.redis import Redis
from splitbrain.locks.stores.sqlite import SQLite

__all__ = ["Kubernetes", "Plain", "Postgres", "Redis", "SQLite"]
