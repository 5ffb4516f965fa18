"""Servers in every role, for the tests of ZAB."""

from typing import Any

from attrs import asdict, evolve

from splitbrain.models.zab.discovery import Leadership, Summary
from splitbrain.models.zab.model import Zab
from splitbrain.models.zab.server import Heard, Log, Phase, Role, Server, Vote
from splitbrain.spec.protocol import Outcome, Send
from splitbrain.spec.values import Id

N1, N2, N3, O1 = Id("n", 1), Id("n", 2), Id("n", 3), Id("o", 1)
LEADING, FOLLOWING, LOOKING = Role.LEADING, Role.FOLLOWING, Role.LOOKING
DISCOVERY, SYNC, BROADCAST = Phase.DISCOVERY, Phase.SYNCHRONIZATION, Phase.BROADCAST
A, B, C = (1, (1, N3)), (1, (2, N3)), (2, (1, N2))


def server(id: Id, log: Log = (), epoch: int = 1, **fields: Any) -> Server:
    return evolve(Server(id, epoch, epoch, log, data=log), **fields)


def leader(id: Id = N3, log: Log = (), epoch: int = 1, **fields: Any) -> Server:
    links = frozenset({(N1, 0), (N2, 0)}) - {(id, 0)}
    given = {"phase": BROADCAST, "links": links, "epoch_": epoch, **fields}
    told = given.pop("epoch_")
    return evolve(server(id, log, epoch), role=LEADING, leader=id, epoch=told, **given)


def follower(id: Id = N1, log: Log = (), epoch: int = 1, **fields: Any) -> Server:
    given = {"phase": BROADCAST, "pending": (), "acked": True, "leader": N3, **fields}
    return evolve(server(id, log, epoch), role=FOLLOWING, epoch=epoch, **given)


def same(outcome: Any, state: Server, *sends: Send) -> None:
    assert outcome == Outcome(state, sends)


def waiting(id: Id, log: Log = (), current: int = 1, **fields: Any) -> Server:
    """A follower that has accepted epoch 2."""
    given = {"phase": SYNC, "pending": None, "acked": False, "consents": True, **fields}
    return evolve(follower(id, log, 2, **given), current=current)


def sent(current: int = 1, **fields: Any) -> Server:
    """A follower that has A, has accepted epoch 2, and was sent B."""
    given = {"phase": SYNC, "pending": (B,), "acked": False, "data": (A, B), **fields}
    return evolve(follower(N1, (A,), 2, **given), current=current)


def summaries(*servers: Server) -> dict[Id, Summary]:
    return {s.id: said for s in servers if (said := Zab().summary(s)) is not None}


def leadership(s: Server) -> dict[Id, Leadership]:
    said = Zab().leadership(s)
    return {} if said is None else {s.id: said}


def heard(sender: Id, for_: Vote, round: int = 1, role: Role = LOOKING) -> Heard:
    return Heard(sender, for_, round, role)


def looking(id: Id, for_: Vote, *others: Heard, round: int = 1) -> Server:
    """A server in an election, that has voted and heard the votes of others."""
    own = heard(id, for_, round)
    return Server(id, round=round, vote=for_, votes=frozenset({own, *others}))


def with_more[ServerT: Server](kind: type[ServerT], s: Server, **more: Any) -> ServerT:
    """The server as one of a historical bug, which remembers more."""
    return kind(**asdict(s, recurse=False), **more)
