"""Consul's sessions and locks, with lock-delay.

Sources: Consul's "Sessions" documentation, agent/consul/session_ttl.go and state/delay.go.
`nodes` counts clients.

A client acquires a key with its session and then writes to an external resource. If the session is
invalidated, the key is released, but nobody can acquire it until `lock-delay` has passed. The delay
gives the holder time to notice. It is kept in the servers' memory, so a restart forgets it, and it does
not help a holder that pauses for longer. The key's LockIndex is a fencing token for both cases.

Abstractions: the servers are one linearizable store. A session is invalidated if its client is paused,
down or unreachable, or as often as --expiries allows. The delay is compared with the holder's reaction
time, not measured. Each client acquires the lock once.
"""

from typing import Literal

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Environment,
    Expire,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    durable,
    setting,
    shared,
    timeout,
    tolerates,
    upon,
)
from splitbrain.properties.fencing import fencing
from splitbrain.properties.views.stores import StoreView


@frozen
class Client:
    id: Id
    #: The LockIndex with which it acquired the key.
    index: int = durable(0)
    holds: bool = False


@frozen
class Key:
    id: Id
    session: Id | None = None
    lock_index: int = 0
    #: The former holder, while its lock-delay runs.
    delayed: Id | None = None


@frozen
class Resource:
    id: Id
    lock_index: int | None = None


@tolerates("partial_partitions", "one_way_partitions", "expiries")
@frozen
class ConsulSessions(Protocol[Client]):
    #: The number of clients.
    nodes: int = 2
    #: `long` outlasts the time that a holder needs to notice, pauses included; `short` may not.
    lock_delay: Literal["long", "short", "zero"] = setting("lock-delay", "long")
    #: A server that restarted from a snapshot may become the leader during the delay.
    server_restarts: bool = False
    #: The resource rejects a write with a lower LockIndex than the last.
    checks_lock_index: bool = False

    environment = Environment(budget=Budget(pauses=1, expiries=1))
    properties = (fencing,)

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return (self.processes(),)

    def initial(self, id: Id) -> Client:
        return Client(id)

    @shared()
    def key(self, id: Id) -> Key:
        """The lock's key in Consul."""
        return Key(id)

    @shared()
    def resource(self, id: Id) -> Resource:
        """The resource that the lock protects."""
        return Resource(id)

    @timeout(when=lambda s: not s.index)
    def acquire(self, s: Client, key: Key) -> Outcomes:
        """Acquire a key that has neither a session nor a running delay."""
        if key.session or key.delayed:
            return ()
        key = evolve(key, session=s.id, lock_index=key.lock_index + 1)
        return Outcome(evolve(s, index=key.lock_index, holds=True), key=key)

    @timeout(when=lambda s: s.holds)
    def write(self, s: Client, resource: Resource) -> Outcomes:
        """Write to the resource."""
        if self.checks_lock_index and s.index < (resource.lock_index or 0):
            return Outcome(evolve(s, holds=False), note="fenced")
        return Outcome(s, resource=evolve(resource, lock_index=s.index))

    @timeout(when=lambda s: s.index > 0)
    def release(self, s: Client, key: Key) -> Outcomes:
        """Stop writing. A release starts no delay, and a long delay can now end."""
        if s.id in (key.session, key.delayed):
            key = evolve(key, session=None, delayed=None)
        return Outcome(evolve(s, holds=False), key=key)

    @upon(Expire)
    def invalidate(self, s: Key, peer: Id) -> Outcomes:
        """The TTL passes or a health check fails."""
        delayed = None if self.lock_delay == "zero" else peer
        return Outcome(evolve(s, session=None, delayed=delayed)) if s.session == peer else ()

    @timeout(when=lambda s: s.delayed is not None)
    def end_delay(self, s: Key) -> Outcomes:
        """The delay ends before the former holder has stopped."""
        if self.lock_delay == "long" and not self.server_restarts:
            return ()
        note = "the new leader has forgotten it" if self.lock_delay == "long" else ""
        return Outcome(evolve(s, delayed=None), note=note)

    def view(self, s: Client | Resource) -> StoreView:
        return StoreView(id=s.id, wrote=s.lock_index if isinstance(s, Resource) else None)
