"""Protocols drawn at random whose roles rest on ZooKeeper's store and on a lease."""

from random import Random
from typing import Any
from zlib import crc32

from attrs import evolve, frozen

from splitbrain import Outcome, timeout
from splitbrain.models.components.lease import Lease, Leased
from splitbrain.models.components.zookeeper import Coordinated, RefusedError, Session, ZooKeeper
from tests.support.table_samples import DrawnRoles, Keeper, Local


@frozen
class DrawnCoordinated(DrawnRoles, Coordinated, Leased):
    """The processes of `DrawnRoles`, with sessions, nodes and watches, and a lease to act alone."""

    def _random(self, *known: Any) -> Random:
        return Random(crc32(repr((self.seed, known)).encode()))

    @timeout(when=lambda s: s.fuel > 0)
    def visit(self, s: Local | Keeper, zk: ZooKeeper) -> Any:
        """Connect, then apply operations that the seed chooses to the store."""
        session = min(
            (one for one in zk.sessions if one.client == s.id),
            key=lambda one: one.number,
            default=None,
        )
        after = evolve(s, fuel=s.fuel - 1)
        if session is None:
            return Outcome(after, zk=zk.connect(s.id)[1])
        try:
            after, zk = self._operate(after, session, zk)
        except RefusedError:
            return Outcome(evolve(s, value=0), label="refused") if s.value else ()
        return Outcome(after, zk=zk)

    def _operate(
        self, s: Local | Keeper, session: Session, zk: ZooKeeper
    ) -> tuple[Local | Keeper, ZooKeeper]:
        random = self._random("visit", type(s).__name__, s.value, s.memory, s.fuel)
        path: Any = random.choice(("/a", "/a/b", ("/a", s.id)))
        match random.randrange(6):
            case 0:
                return s, zk.create(session, path, s.friend, ephemeral=random.random() < 0.7)
            case 1:
                return s, zk.set(session, path, s.id, random.choice((None, 0)))
            case 2:
                return s, zk.delete(session, path)
            case 3:
                return s, zk.watch(session, path, children=random.random() < 0.5)
            case 4:
                event, zk = zk.next_event(session)
                return evolve(s, value=0 if event is None else 2), zk
            case _:
                return evolve(s, value=len(zk.children(session, "/a"))), zk

    @timeout(when=lambda s: s.value != 1)
    def act_alone(self, s: Local, lease: Lease) -> Any:
        """Take the lease, or renew it."""
        if lease.granted in (None, s.id):
            return Outcome(evolve(s, value=1), lease=lease.grant(s.id))
        return ()

    @timeout(when=lambda s: s.value == 1)
    def stop_acting(self, s: Local, lease: Lease) -> Any:
        """Stop once the lease is over, or before that."""
        if self._random("stop").random() < 0.5:
            return Outcome(evolve(s, value=0), lease=lease.release(s.id))
        return () if lease.is_held_by(s.id) else Outcome(evolve(s, value=0))
