"""Runs Patroni, PostgreSQL and one etcd server for `splitbrain reproduce`. The client is psql."""

import json
import os
import shutil
import signal
import subprocess
from collections.abc import Hashable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any, ClassVar

from splitbrain.models.patroni.model import DCS, Node, Patroni
from splitbrain.reproduce.client import Client
from splitbrain.reproduce.driver import Driver, Expected, Server
from splitbrain.reproduce.hosts import unprivileged
from splitbrain.reproduce.symptoms import Evidence, diverging_writes, lost_write
from splitbrain.reproduce.waiting import until, within
from splitbrain.semantics.state import Action

_DCS = str(DCS)
_ETCD_PORT, _REST_PORT, _POSTGRES_PORT = 2379, 8008, 5432
_STARTUP_SECONDS, _QUERY_SECONDS, _CANCEL_SECONDS = 180, 5, 2
_DEBIAN_VERSIONS = Path("/usr/lib/postgresql")
_POSTGRES_PROGRAMS = ("postgres", "initdb", "psql")
#: The model's parameters that have the same name in Patroni's dynamic configuration.
_DYNAMIC = (
    *("ttl", "loop_wait", "retry_timeout", "maximum_lag_on_failover", "primary_start_timeout"),
    *("synchronous_mode", "synchronous_mode_strict", "failsafe_mode"),
)


def two_primaries(client: Client) -> Evidence:
    """Two servers commit at the same time. One of them is about to stop, so this need not last."""
    return within(_QUERY_SECONDS, partial(diverging_writes, client))


def postgres_folder() -> Path | None:
    """Return the folder of PostgreSQL's programs: one on PATH, or else Debian's newest."""
    debian = sorted(_DEBIAN_VERSIONS.glob("[1-9][0-9]/bin"), reverse=True)
    for folder in (*map(Path, os.get_exec_path()), *debian):
        if all(shutil.which(folder / program) for program in _POSTGRES_PROGRAMS):
            return folder
    return None


class PatroniDriver(Driver[Patroni]):
    """Keys are the rows of one table. `stop_time` is a `before_stop` script that sleeps."""

    server = Server(
        programs=("patroni",),
        version_pattern=r"patroni (?P<version>\d+(\.\d+)+)",
        oldest=(4, 0),
        install="pip install 'patroni[etcd3,psycopg2-binary]'; apt-get install postgresql etcd-server",
        clients=("urllib3",),
        name="Patroni",
    )
    parameters = frozenset({*_DYNAMIC, "watchdog_mode", "stop_time", "cancel_commits"})
    symptoms: ClassVar = {
        "one_primary": two_primaries,
        "acknowledged_writes_are_kept": lost_write,
        "only_the_leader_acknowledges": lost_write,
    }
    requests: ClassVar = {"write": "write"}

    def __init__(self, model: Patroni) -> None:
        super().__init__(model)
        self.patience = model.ttl + model.loop_wait + model.stop_time + 20

    # -- the model -------------------------------------------------------------------------

    def nodes(self) -> list[str]:
        return [*self.data_nodes(), _DCS]

    def data_nodes(self) -> list[str]:
        return [*map(str, self.model.processes())]

    def expected(self, local: Node) -> Expected:
        return Expected(local.role != "replica", frozenset(local.wal))

    def writable(self, local: Node, reachable: Sequence[Node]) -> bool:
        names = local.synchronous_standby_names
        return not names or any(s.upstream == local.id and names in (s.id, "*") for s in reachable)

    def quiescence(self, kind: str) -> float:
        """A failover waits for the leader key to expire, and a repair for a few cycles."""
        seconds = 3 * self.model.loop_wait + self.settle
        return seconds + self.model.ttl * (kind in ("crash", "cut", "pause", "stop"))

    def profile(self, node: str) -> Hashable:
        return node == str(self.model.first_standby)

    def objection(self, actions: Sequence[Action]) -> str:
        if self.model.watchdog_mode != "off":
            return "a watchdog would reset this machine; use --set watchdog.mode=off in check"
        return ""

    def version_objection(self) -> str:
        if not shutil.which("etcd"):
            return "it needs etcd on PATH; install it: apt-get install etcd-server"
        if not postgres_folder():
            return (
                f"it needs {', '.join(_POSTGRES_PROGRAMS)} in one folder on PATH; install them:"
                " apt-get install postgresql"
            )
        return ""

    # -- the servers -----------------------------------------------------------------------

    def settings(self, node: str) -> Mapping[str, Any]:
        """Return a node's patroni.yml."""
        hosts, model = self.hosts, self.model
        rest, postgres = (f"{hosts.address[node]}:{port}" for port in (_REST_PORT, _POSTGRES_PORT))
        dynamic = {name: getattr(model, name) for name in _DYNAMIC}
        return {
            "scope": "splitbrain",
            "name": node,
            "restapi": {"listen": rest, "connect_address": rest},
            "etcd3": {"host": f"{hosts.address[_DCS]}:{_ETCD_PORT}"},
            # Any other mode would open the machine's real watchdog.
            "watchdog": {"mode": "off"},
            "bootstrap": {
                "dcs": {**dynamic, "postgresql": {"use_pg_rewind": True}},
                "initdb": ["no-sync", "data-checksums", {"wal-segsize": "1"}],
            },
            "postgresql": {
                "listen": postgres,
                "connect_address": postgres,
                "bin_dir": str(postgres_folder()),
                "data_dir": str(hosts.data(node) / "postgres"),
                "pgpass": str(hosts.data(node) / "pgpass"),
                "authentication": {
                    "superuser": {"username": "postgres"},
                    "replication": {"username": "replicator"},
                },
                "pg_hba": ["host all all all trust", "host replication all all trust"],
                "parameters": {"unix_socket_directories": "", "shared_buffers": "16MB"},
                "basebackup": {"checkpoint": "fast"},
                "before_stop": f"sleep {model.stop_time}",
            },
        }

    def start(self, node: str) -> None:
        file = self.hosts.folder(node) / "patroni.yml"
        file.write_text(json.dumps(self.settings(node), indent=2), encoding="utf-8")
        # As process 1 of a namespace, Patroni reaps PostgreSQL, as it does in a container.
        prefix = unprivileged("--pid", "--fork", "--mount-proc")
        self.hosts.start(node, [*prefix, self.program, str(file)])
        if self.hosts.connected(node, _DCS):
            self.hosts.await_port(node, _REST_PORT, _STARTUP_SECONDS)

    def form(self, leader: str | None) -> None:
        url = f"http://{self.hosts.address[_DCS]}:{_ETCD_PORT}"
        urls = f"--listen-client-urls={url}", f"--advertise-client-urls={url}"
        self.hosts.start(_DCS, ["etcd", f"--data-dir={self.hosts.data(_DCS)}", *urls])
        self.hosts.await_port(_DCS, _ETCD_PORT, _STARTUP_SECONDS)
        first, *others = self.data_nodes()
        self.start(first)
        until(f"{first} is the primary", partial(self.leads, first), _STARTUP_SECONDS)
        table = "SET synchronous_commit = local; CREATE TABLE IF NOT EXISTS keys (key text)"
        until("the table is created", partial(self.query, first, table))
        for node in others:
            self.start(node)
            if node == str(self.model.first_standby):
                until(f"{node} is the synchronous standby", partial(self.is_standby, node))
        for node in others:
            until(f"{node} streams", partial(self.streams, first, node), _STARTUP_SECONDS)

    def streams(self, primary: str, node: str) -> bool:
        """Whether a node replicates from the primary."""
        states = f"SELECT state FROM pg_stat_replication WHERE application_name = '{node}'"
        return self.query(primary, states) == "streaming"

    def is_standby(self, node: str) -> bool:
        """Whether the /sync key names the node, so that it can be promoted."""
        import urllib3

        url = f"http://{self.hosts.address[node]}:{_REST_PORT}/synchronous"
        try:
            response = urllib3.request("GET", url, retries=False, timeout=_QUERY_SECONDS)
        except urllib3.exceptions.HTTPError:
            return False
        return bool(response.status == 200)

    def query(self, node: str, statement: str, cancel: bool = False) -> str | None:
        """Return psql's output, or None without a reply. cancel: as a client's query timeout does."""
        if not self.hosts.running(node):
            return None
        target = f"host={self.hosts.address[node]} user=postgres sslmode=disable gssencmode=disable"
        command = [f"{postgres_folder()}/psql", "-XAtw", "-c", statement, target]
        with subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
        ) as psql:
            if cancel:
                with suppress(subprocess.TimeoutExpired):
                    psql.wait(_CANCEL_SECONDS)
                psql.send_signal(signal.SIGINT)
            try:
                return psql.communicate(timeout=_QUERY_SECONDS)[0].decode().strip() or None
            except subprocess.TimeoutExpired:
                psql.kill()
                return None

    def leads(self, node: str) -> bool:
        return self.query(node, "SELECT pg_is_in_recovery()") == "f"

    def write(self, node: str, key: str) -> bool:
        insert = f"INSERT INTO keys VALUES ('{key}')"
        return self.query(node, insert, self.model.cancel_commits) == "INSERT 0 1"

    def stores(self, node: str, key: str) -> bool | None:
        found = self.query(node, f"SELECT EXISTS (SELECT FROM keys WHERE key = '{key}')")
        return None if found is None else found == "t"


DRIVER = PatroniDriver
