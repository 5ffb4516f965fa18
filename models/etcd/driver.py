"""Runs etcd for `splitbrain reproduce`. The client uses the JSON gateway of the v3 API."""

from base64 import b64encode
from collections.abc import Hashable, Iterable, Sequence
from functools import partial
from typing import Any, ClassVar

from splitbrain.models.etcd.layout import selected
from splitbrain.models.etcd.member import Member, Put
from splitbrain.models.etcd.model import Etcd
from splitbrain.reproduce.driver import BASE_KEY, Driver, Expected, Server
from splitbrain.reproduce.symptoms import lost_write, no_writer, not_rejoined, two_writers
from splitbrain.reproduce.waiting import until
from splitbrain.semantics.state import Action

CLIENT_PORT, PEER_PORT = 2379, 2380


def _encoded(key: str) -> str:
    return b64encode(key.encode()).decode()


class EtcdDriver(Driver[Etcd]):
    """A cluster that the model starts with data is first bootstrapped with the state `new`."""

    server = Server(
        programs=("etcd",),
        version_pattern=r"(?P<name>etcd) Version: (?P<version>[\d.]+)",
        oldest=(3, 4),
        install="apt-get install etcd-server",
        clients=("urllib3",),
    )
    parameters = frozenset(
        {"start", "first_leader", "terms", "timers", "initial_cluster", "tokens", "existing"}
        | {"force_new_cluster", "unsafe_no_fsync", "pre_vote", "atomic_apply", "late_appends"}
    )
    symptoms: ClassVar = {
        "one_leader_can_commit": two_writers,
        "acknowledged_writes_survive": lost_write,
        "writes_can_resume": no_writer,
        "writes_resume_after_restart": no_writer,
        "cluster_forms": no_writer,
        "every_member_can_vote": not_rejoined,
    }
    requests: ClassVar = {"put": "write"}
    timely: ClassVar = {"timers": "detector"}
    gates = ("started", "rejoined")
    settle = 8

    def expected(self, local: Member) -> Expected:
        return Expected(local.leads, frozenset(e for e in local.log if isinstance(e.content, Put)))

    def switched(self, switch: str, node: str) -> bool:
        """Whether a per-member switch is on."""
        return int(node[1:]) in selected(switch, self.model.nodes)

    def profile(self, node: str) -> Hashable:
        model = self.model
        switches = (self.switched(s, node) for s in (model.existing, model.force_new_cluster))
        return model.layout.bootstrap_id(int(node[1:])), *switches

    def replicas(self, leader: str) -> list[str]:
        clusters = (members for members, _ in self.model.layout.viable())
        return [f"n{n}" for members in clusters if int(leader[1:]) in members for n in members]

    def objection(self, actions: Sequence[Action]) -> str:
        for number, action in enumerate(actions, 1):
            if action.label == "peers answer too late":
                return (
                    f"step {number} needs a premature timeout; use --set timers=detector in check"
                )
            if action.name == "late_append":
                return (
                    f"step {number} needs a delayed message; use --set late_appends=false in check"
                )
            if action.name == "apply" and not self.model.atomic_apply:
                return f"step {number} needs a crash between two writes of etcd 3.5.0 to 3.5.2"
        return ""

    def url(self, node: str, port: int = PEER_PORT) -> str:
        """Return a member's peer or client URL."""
        return f"http://{self.hosts.address[node]}:{port}"

    def flags(self, node: str) -> dict[str, object]:
        """Return the flags that do not concern bootstrapping."""
        peer, client = self.url(node), self.url(node, CLIENT_PORT)
        flags = {"name": node, "data-dir": self.hosts.data(node), "pre-vote": self.model.pre_vote}
        flags |= {"listen-peer-urls": peer, "initial-advertise-peer-urls": peer}
        flags |= {"listen-client-urls": client, "advertise-client-urls": client}
        if self.switched(self.model.unsafe_no_fsync, node):
            flags["unsafe-no-fsync"] = True
        return flags | {"heartbeat-interval": 200, "election-timeout": 2000}

    def launch(self, node: str, cluster: int, members: Iterable[int], *options: str) -> None:
        """Start a member. The token is derived from the model's cluster ID."""
        flags = self.flags(node) | {
            "initial-cluster": ",".join(f"n{n}={self.url(f'n{n}')}" for n in sorted(members)),
            "initial-cluster-token": f"cluster{cluster}",
        }
        self.hosts.start(node, [self.program, *(f"--{k}={v}" for k, v in flags.items()), *options])

    def start(self, node: str) -> None:
        number, layout, options = int(node[1:]), self.model.layout, []
        if number in layout.existing:
            options.append("--initial-cluster-state=existing")
        if self.switched(self.model.force_new_cluster, node):
            options.append("--force-new-cluster")
        if number in layout.running:
            self.launch(node, layout.bootstrap_id(number), layout.lists[number - 1], *options)

    def form(self, leader: str | None) -> None:
        model = self.model
        formed = [f"n{number}" for number in model.eligible() if model.start != "empty"]
        for node in formed:
            self.launch(node, *model.layout.formed(int(node[1:])))
        self.elect(leader, formed)
        for node in formed if model.start == "stopped" else ():
            self.hosts.crash(node)
        fresh = [node for node in self.nodes() if not self.hosts.alive(node)]
        for node in fresh:
            self.start(node)
        # A server that rejects its flags must not pass for an outage.
        for node in (f"n{number}" for number in model.layout.running - model.layout.existing):
            until(f"{node} starts", partial(self.hosts.listens, node, PEER_PORT))

    def elect(self, leader: str | None, members: Sequence[str]) -> None:
        """Wait until the members serve clients, and transfer the leadership."""
        for node in members:
            until(f"{node} serves clients", partial(self.member_id, node))

        def transferred(target: str) -> bool:
            for node in filter(self.leads, members):
                self.call(node, "maintenance/transfer-leadership", targetID=self.member_id(target))
            return self.leads(target)

        if leader:
            until(f"{leader} takes over", partial(transferred, leader))

    def call(self, node: str, method: str, seconds: float = 3, **body: object) -> Any:
        """Return the reply to a request, or None after an error."""
        import urllib3

        url = f"{self.url(node, CLIENT_PORT)}/v3/{method}"
        try:
            with urllib3.PoolManager(retries=False, timeout=seconds) as pool:
                response = pool.request("POST", url, json=body)
        except urllib3.exceptions.HTTPError:
            return None
        return response.json() if response.status == 200 else None

    def member_id(self, node: str) -> str | None:
        """Return a running member's ID."""
        status = self.call(node, "maintenance/status")
        return status["header"]["member_id"] if status else None

    def leads(self, node: str) -> bool:
        status = self.call(node, "maintenance/status", 1)
        return bool(status) and status.get("leader") == status["header"]["member_id"]

    def write(self, node: str, key: str) -> bool:
        return self.call(node, "kv/put", 5, key=_encoded(key)) is not None

    def get(self, node: str, key: str, serializable: bool) -> bool | None:
        """Whether a read finds the key; None if it fails."""
        reply = self.call(node, "kv/range", 5, key=_encoded(key), serializable=serializable)
        return None if reply is None else "kvs" in reply

    def ready(self, node: str) -> bool:
        """A linearizable read succeeds, as in `etcdctl endpoint health`."""
        return self.get(node, BASE_KEY, serializable=False) is not None

    def stores(self, node: str, key: str) -> bool | None:
        return self.get(node, key, serializable=True)


DRIVER = EtcdDriver
