"""A lock does not exclude a client that pauses for too long. A fencing token does.

A client takes the lock and pauses, and its session expires. Another client takes the lock and
writes. Then the first resumes and writes too. [Kleppmann, "How to do distributed locking", 2016]
Try

    splitbrain check examples/fencing_token.py
    splitbrain check examples/fencing_token.py --set fencing=false --out paused.svg
"""

from typing import Any

from attrs import evolve, frozen

from splitbrain import Budget, Environment, Id, Outcome, Outcomes, invariant, shared, timeout
from splitbrain.models.components.zookeeper import Coordinated, ZooKeeper


@frozen
class Client:
    id: Id
    token: int | None = None
    done: bool = False


@frozen
class Storage:
    id: Id
    tokens: tuple[int, ...] = ()


@invariant()
def writes_in_order(views: Any) -> bool | str:
    """No client writes after a later holder of the lock has written."""
    tokens = views[-1].tokens
    return tokens == tuple(sorted(tokens)) or f"token {tokens[-1]} came after token {tokens[-2]}"


@frozen
class Locking(Coordinated):
    #: The storage rejects a write with a token smaller than one that it has seen.
    fencing: bool = True

    environment = Environment(budget=Budget(pauses=1))
    properties = (writes_in_order,)

    def initial(self, id: Id) -> Client:
        return Client(id)

    @shared()
    def storage(self, id: Id) -> Storage:
        return Storage(id)

    @timeout(when=lambda s: s.token is None)
    def lock(self, s: Client, zk: ZooKeeper) -> Outcomes:
        """Take the lock if it has no znode. The new znode's sequence number is the token."""
        if zk.nodes:
            return ()
        session, zk = zk.connect(s.id)
        name, zk = zk.create_sequential(session, "/lock", ephemeral=True)
        return Outcome(evolve(s, token=int(name.removeprefix("/lock"))), zk=zk)

    @timeout(when=lambda s: s.token is not None and not s.done)
    def write(self, s: Client, storage: Storage) -> Outcomes:
        assert s.token is not None
        late = self.fencing and any(token > s.token for token in storage.tokens)
        tokens = storage.tokens if late else (*storage.tokens, s.token)
        return Outcome(evolve(s, done=True), storage=evolve(storage, tokens=tokens))

    def view(self, s: Client | Storage) -> Any:
        return s
