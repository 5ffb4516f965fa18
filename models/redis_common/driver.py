"""Runs the data nodes of Redis or Valkey, for the Sentinel and Cluster drivers."""

from collections.abc import Hashable, Iterable, Sequence
from typing import Any

from splitbrain.models.redis_common.data import persistence_mode
from splitbrain.models.redis_common.per_node import nth
from splitbrain.reproduce import symptoms
from splitbrain.reproduce.driver import Driver, Server
from splitbrain.reproduce.waiting import until

PORT = 6379
#: Seconds without a reply until a node counts as down.
TIMEOUT = 3
#: A hash tag in slot 3, which the first master of a cluster owns.
TAG = "{k10884}"
PARAMETERS = frozenset(
    {"replicas", "appendonly", "appendfsync", "save", "persistence", "power_loss"}
    | {"min_replicas", "min_replicas_to_write", "can_replicate"}
)
SYMPTOMS = {
    "acknowledged_writes_survive": symptoms.lost_write,
    "the_data_set_survives": symptoms.lost_data_set,
    "no_lasting_second_master": symptoms.two_writers,
    "one_master_after_healing": symptoms.two_writers,
    "writes_are_accepted": symptoms.no_writer,
    "writes_resume_unaided": symptoms.no_writer,
    "writes_resume_after_restart": symptoms.no_writer,
    "every_node_rejoins": symptoms.not_rejoined,
}


class RedisDriver(Driver[Any]):
    """The configuration file is in the data directory, because the server keeps its role there."""

    server = Server(
        programs=("redis-server", "valkey-server"),
        version_pattern=r"(?P<name>Redis|Valkey) server v=(?P<version>[\d.]+)",
        oldest=(7, 0),
        install="apt-get install redis-server, or conda-forge's redis-server or valkey-server",
        clients=("redis",),
    )
    gates = ("started", "rejoined")

    def own(self, values: str, node: str) -> str:
        """Return a node's value of a per-node parameter."""
        nodes = self.data_nodes()
        return nth(values, nodes.index(node) + 1 if node in nodes else 1)

    def persistence(self, node: str) -> str:
        """Return a node's value of the parameter `persistence`."""
        model = self.model
        common = persistence_mode(model.appendonly, model.appendfsync, model.save)
        return self.own(model.persistence, node) or common

    def settings(self, node: str) -> Iterable[str]:
        """Yield the directives that do not depend on the node's initial role."""
        mode, _, fsync = self.persistence(node).partition("-")
        yield "save 3600 1" if mode == "rdb" else 'save ""'
        if mode == "aof":
            yield from ("appendonly yes", f"appendfsync {fsync}")
        required = self.own(self.model.min_replicas, node) or self.model.min_replicas_to_write
        yield f"min-replicas-to-write {int(required)}"
        yield from ("min-replicas-max-lag 4", "repl-diskless-sync-delay 0")
        yield from ("repl-ping-replica-period 1", "repl-timeout 6")
        if mode == "none":
            yield "rdb-del-sync-files yes"
        if self.own(self.model.can_replicate, node) == "no":
            yield "masterauth wrong"

    def profile(self, node: str) -> Hashable:
        return tuple(self.settings(node))

    def replicas(self, leader: str) -> list[str]:
        nodes = (node for node in self.data_nodes() if node != leader)
        return [node for node in nodes if self.own(self.model.can_replicate, node) == "yes"]

    def loss_objection(self, node: str) -> str:
        if self.persistence(node).startswith("aof"):
            return "the append-only file loses a write only in a power loss or during a slow fsync"
        return ""

    def launch(self, node: str, directives: Iterable[str], *options: str) -> None:
        """Start a server. It keeps a configuration file that it has rewritten."""
        live = self.hosts.data(node) / "redis.conf"
        if not live.exists():
            lines = (f"port {PORT}", "protected-mode no", f"dir {live.parent}", *directives, "")
            for file in (live, self.hosts.folder(node) / live.name):
                file.write_text("\n".join(lines), encoding="utf-8")
        self.hosts.start(node, [self.program, str(live), *options])
        until(f"{node} starts", lambda: self.call(node, "PING"))

    def session(self, node: str, *commands: Sequence[object]) -> Any:
        """Send commands over one connection. Returns the last reply, or None after an error."""
        import redis

        connection: Any = redis.Connection(
            host=self.hosts.address[node], socket_timeout=10, decode_responses=True, protocol=2
        )
        try:
            for command in commands:
                connection.send_command(*command)
                reply = connection.read_response()
        except redis.RedisError:
            return None
        finally:
            connection.disconnect()
        return reply

    def call(self, node: str, *command: object) -> Any:
        """Send one command. Returns None after an error."""
        return self.session(node, command)

    def checkpoint(self) -> None:
        for node in self.data_nodes():
            if self.persistence(node) == "rdb":
                self.call(node, "SAVE")

    def leads(self, node: str) -> bool:
        return "role:master" in (self.call(node, "INFO", "replication") or "")

    def ready(self, node: str) -> bool:
        if node not in self.data_nodes() or self.own(self.model.can_replicate, node) == "no":
            return bool(self.call(node, "PING"))
        linked = "master_link_status:up" in str(self.call(node, "INFO", "replication"))
        return linked or self.leads(node)

    def online_replicas(self, node: str) -> int:
        """Return the number of replicas that the master streams to."""
        return str(self.call(node, "INFO", "replication")).count("state=online")

    def accepts(self, node: str, key: str) -> bool:
        return bool(self.call(node, "SET", TAG + key, 1))

    def write(self, node: str, key: str) -> bool:
        return self.accepts(node, key)

    def stores(self, node: str, key: str) -> bool | None:
        # Unlike GET, KEYS is never redirected.
        keys = self.call(node, "KEYS", TAG + key)
        return None if keys is None else bool(keys)
