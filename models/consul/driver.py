"""Runs Consul servers for `splitbrain reproduce`."""

import json
from collections.abc import Callable
from functools import partial
from typing import Any, ClassVar
from uuid import UUID

from splitbrain.models.consul.model import Consul, writes
from splitbrain.models.consul.server import Agent
from splitbrain.reproduce.driver import Driver, Expected, Server
from splitbrain.reproduce.symptoms import lost_write, no_writer, not_rejoined, two_writers
from splitbrain.reproduce.waiting import until

PORT, TIMEOUT = 8500, 3
_PRE_VOTE_SINCE = (1, 20)
_UPDATES_ADDRESS_SINCE = (1, 9)
_SETTINGS = {
    "server": True,
    "disable_update_check": True,
    "disable_coordinates": True,
    "ports": {"dns": -1, "serf_wan": -1},
    "retry_interval": "1s",
    "performance": {"raft_multiplier": 1, "rpc_hold_timeout": "1s"},
}


class ConsulDriver(Driver[Consul]):
    """Keys are in the KV store. As in the model, a server keeps its identity if it loses its data."""

    server = Server(
        programs=("consul",),
        version_pattern=r"(?P<name>Consul) v(?P<version>\d+(\.\d+)+)",
        oldest=(1, 7),
        install="micromamba install -c conda-forge consul",
        clients=("consul",),
    )
    parameters = frozenset(
        {"nodes", "bootstrap_expect", "joined", "cleanup_dead_servers", "min_quorum", "pre_vote"}
        | {"established", "terms", "leave_on_terminate", "new_address"}
    )
    symptoms: ClassVar = {
        "acknowledged_writes_survive": lost_write,
        "one_leader_can_commit": two_writers,
        "no_lasting_split_brain": two_writers,
        "writes_can_resume": no_writer,
        "writes_resume_after_restart": no_writer,
        "cluster_forms": no_writer,
        "every_member_can_vote": not_rejoined,
    }
    requests: ClassVar = {"write": "write"}
    gates = ("started", "rejoined")
    #: Whether the initial state has been reached.
    formed = False

    def quiescence(self, kind: str) -> float:
        """Autopilot runs every 10 s, and gossip retries a failed server only every 30 to 40 s."""
        if kind == "ready":
            return 5
        return 65 if kind in ("heal", "resume") else 25

    def expected(self, local: Agent) -> Expected:
        voters = frozenset(map(str, local.peers.voters))
        return Expected(local.leads, writes(local.log), voters=voters)

    def version_objection(self) -> str:
        if self.model.new_address and self.version >= _UPDATES_ADDRESS_SINCE:
            return "new_address needs a release before 1.9"
        return ""

    def profile(self, node: str) -> int:
        """Return the server's `bootstrap_expect`."""
        return self.model.expects(self.model.processes()[self.nodes().index(node)])

    def settings(self, node: str) -> dict[str, Any]:
        """Return a server's configuration."""
        model, address = self.model, self.hosts.address
        settings = {
            **_SETTINGS,
            "node_name": node,
            "node_id": self._node_id(node),
            "data_dir": str(self.hosts.data(node)),
            "bind_addr": address[node],
            "client_addr": address[node],
            "bootstrap_expect": self.profile(node),
            "retry_join": [address[peer] for peer in address if peer != node and model.joined],
            "leave_on_terminate": model.leave_on_terminate,
            "autopilot": {
                "cleanup_dead_servers": model.cleanup_dead_servers,
                "min_quorum": model.min_quorum,
                "server_stabilization_time": "10s" if model.new_address else "1s",
            },
        }
        if self.version >= _PRE_VOTE_SINCE:
            settings["raft_prevote_disabled"] = not model.pre_vote
        return settings

    def _node_id(self, node: str) -> str:
        return str(UUID(int=self.nodes().index(node) + 1))

    def start(self, node: str) -> None:
        moves = self.model.new_address and self.formed
        if moves:
            self.hosts.move(node)
        self._launch(node)
        if moves:
            # Gossip rejects a new address until the old one has been dead for 30 s.
            until(f"gossip accepts the address of {node}", partial(self._is_known, node), 120)

    def _is_known(self, node: str) -> bool:
        def addresses(peer: str) -> set[str]:
            members = self._call(peer, lambda client: client.agent.members()) or ()
            return {member["Addr"] for member in members}

        peers = filter(self.hosts.running, self.nodes())
        return all(self.hosts.address[node] in addresses(peer) for peer in peers)

    def _launch(self, node: str, **overrides: Any) -> None:
        hosts, config = self.hosts, self.hosts.folder(node) / "consul.json"
        config.write_text(json.dumps(self.settings(node) | overrides, indent=2), encoding="utf-8")
        hosts.start(node, [self.program, "agent", f"-config-file={config}"])
        until(f"{node} starts", lambda: not hosts.alive(node) or hosts.listens(node, PORT))

    def form(self, leader: str | None) -> None:
        if leader:
            self._establish(leader)
        for node in () if leader else self.nodes():
            self._launch(node)
        self.formed = True

    def _establish(self, leader: str) -> None:
        """The model starts with one cluster, even if the bootstrap settings would not form it."""
        nodes = self.nodes()
        for node in nodes:
            self._launch(node, bootstrap_expect=len(nodes))
        until("the cluster forms", self._common_leader)
        for node in nodes:
            if self.profile(node) != len(nodes):
                self._restart(node)
        until(f"a server configured like {leader} leads", lambda: self._depose_unless_like(leader))

    def _restart(self, node: str) -> None:
        self.hosts.crash(node)
        self.start(node)

    def _common_leader(self) -> str | None:
        named = {*map(self.follows, self.nodes())}
        return named.pop() if len(named) == 1 else None

    def _depose_unless_like(self, wanted: str) -> bool:
        """Whether the leader has the wanted settings. If not, force another election."""
        leader = until("the servers agree on a leader", self._common_leader)
        if self.profile(leader) == self.profile(wanted):
            return True
        self._restart(leader)
        return False

    def _call(self, node: str, request: Callable[[Any], Any]) -> Any:
        """Return the result of a request, or None if it fails."""
        import consul

        client = consul.Consul(self.hosts.address[node], PORT, connections_timeout=TIMEOUT)
        try:
            with client.http.session:
                return request(client)
        except consul.ConsulException, OSError:
            return None

    def follows(self, node: str) -> str | None:
        address = self._call(node, lambda client: client.status.leader()) or ""
        return self.hosts.node_at(address.partition(":")[0])

    def leads(self, node: str) -> bool:
        return self.follows(node) == node

    def _voter_addresses(self, node: str) -> dict[str, str]:
        """Return the address of each voter in a server's own configuration, by node ID."""

        def request(client: Any) -> Any:
            url = client.http.uri("/v1/operator/raft/configuration", [("stale", "")])
            return client.http.session.get(url, timeout=TIMEOUT).json()["Servers"]

        servers = self._call(node, request) or ()
        return {s["ID"]: s["Address"].partition(":")[0] for s in servers if s["Voter"]}

    def listed_voters(self, node: str) -> frozenset[str] | None:
        voters = self._voter_addresses(node)
        return frozenset(n for n in self.nodes() if self._node_id(n) in voters) or None

    def ready(self, node: str) -> bool:
        """It has a leader, and every running server lists it as a voter at its present address."""
        lists = map(self._voter_addresses, filter(self.hosts.running, self.nodes()))
        own = self._node_id(node), self.hosts.address[node]
        return bool(self.follows(node)) and all(own in voters.items() for voters in lists)

    def write(self, node: str, key: str) -> bool:
        return bool(self._call(node, lambda client: client.kv.put(key, "1")))

    def get(self, node: str, key: str, consistency: str) -> bool | None:
        """Whether a read in this consistency mode finds the key; None if it fails."""
        reply = self._call(node, lambda client: client.kv.get(key, consistency=consistency))
        return None if reply is None else reply[1] is not None

    def stores(self, node: str, key: str) -> bool | None:
        return self.get(node, key, "stale")


DRIVER = ConsulDriver
