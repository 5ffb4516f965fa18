"""Stages ZooKeeper's stale reads for `splitbrain reproduce`."""

from collections.abc import Hashable, Mapping, Sequence
from itertools import permutations
from typing import Any, ClassVar

from splitbrain.models.zab.driver import TIMEOUT, ZooKeeperDriver
from splitbrain.models.zab.model import Zab
from splitbrain.models.zab_reads.model import ZabReads
from splitbrain.models.zab_reads.state import Server
from splitbrain.reproduce.client import Client
from splitbrain.reproduce.driver import Expected
from splitbrain.reproduce.hosts import Link
from splitbrain.reproduce.symptoms import Evidence, stale_read
from splitbrain.reproduce.waiting import until
from splitbrain.semantics.state import Action
from splitbrain.spec.values import Id

#: With equal limits, an isolated leader stops at about the time at which its followers leave it.
_FIRST_LEADER_SYNC_LIMIT_TICKS = 240
_SYNC_LIMIT_TICKS = 20


def stale_response(client: Client) -> Evidence:
    """A read of the trace missed a write that had been acknowledged."""
    assert isinstance(client.driver, ReadsDriver)
    return stale_read(client.driver.client)


class ReadsDriver(ZooKeeperDriver):
    """Each request runs in a new session, at the step in which the model's client receives it."""

    parameters = frozenset({"nodes", "before_read", "sessions", "epochs"})
    symptoms: ClassVar = {"linearizable_operations": stale_response}
    requests: ClassVar = dict.fromkeys(("write", "read", "receive"), "command")
    silence_purpose = "so that the reader's server falls behind"

    def __init__(self, model: ZabReads) -> None:
        super().__init__(Zab(nodes=model.nodes))
        self.before_read = model.before_read
        self.client = Client(self)
        self._operations: dict[str, str] = {}

    def expected(self, local: Any) -> Expected:
        return Expected(local.serving and local.leader == local.id)

    def profile(self, node: str) -> Hashable:
        return node

    def objection(self, actions: Sequence[Action]) -> str:
        if any(action.kind not in ("request", "meet", "timeout") for action in actions):
            return "the driver adds the partition that a stale read needs; check without faults"
        return ""

    def silences(
        self, actions: Sequence[Action], states: Sequence[Mapping[Id, Any]]
    ) -> Sequence[frozenset[Link]]:
        """Isolate the server of the last response, together with its leader if that is deposed."""
        servers = [local for local in states[-1].values() if isinstance(local, Server)]
        reader = next(server for server in servers if server.id == actions[-1].peer)
        isolated = {str(reader.id)}
        if any(server.current_epoch > reader.current_epoch for server in servers):
            isolated.add(str(reader.leader))
        links = permutations(self.nodes(), 2)
        cut = frozenset(link for link in links if len(isolated.intersection(link)) == 1)
        return [cut] * len(actions)

    def membership(self, node: str) -> dict[str, object]:
        settings = super().membership(node)
        leads_first = node == self.nodes()[0]
        settings["syncLimit"] = _FIRST_LEADER_SYNC_LIMIT_TICKS if leads_first else _SYNC_LIMIT_TICKS
        return settings

    def read(self, node: str, key: str) -> bool | None:
        def request(session: Any) -> Any:
            if self.before_read == "sync":
                session.sync_async("/").get(timeout=TIMEOUT)
            elif self.before_read == "write":
                session.set_async("/", b"").get(timeout=TIMEOUT)
            return session.exists_async(f"/{key}")

        return self._call(node, request)

    def command(self, node: str, action: Action) -> str:
        session = str(action.process)
        if action.name != "receive":
            self._operations[session] = action.name
            return "sent at the step that receives the response"
        server = str(action.peer)
        if self._operations.get(session) == "write":
            key = f"znode{len(self.client.acknowledged) + 1}"
            until(f"{server} acknowledges {key}", lambda: self.client.write(server, key))
            return f"{server} acknowledges {key}"
        missed = self.client.read(server)
        if missed is None:
            return f"the read from {server} fails"
        return f"the read from {server} misses {', '.join(missed) or 'nothing'}"


DRIVER = ReadsDriver
