"""etcd's leases and locks, with clients that can pause.

Sources: etcd 3.6's client/v3/concurrency/mutex.go and server/lease/lessor.go. `nodes` counts clients.

A client creates a key that is attached to its lease, and holds the lock once no older key is left. Only
the leader times leases; renewals do not go through the log, and a new leader restarts every timer.
Revoking a lease deletes its key. A paused holder does not notice that, so the lock alone does not give
mutual exclusion: the protected resource must compare the key's revision, as a fencing token.

Abstractions: the cluster is one linearizable store with at most one leader change. A lease expires only
if its client is paused, down or unreachable, or as often as --expiries allows. The leader checks its
leadership and revokes in one step. Each client locks once and renews explicitly once.
"""

from collections.abc import Sequence
from typing import Any, Literal

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Environment,
    Expire,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    shared,
    timeout,
    tolerates,
    upon,
)
from splitbrain.spec.properties import invariant, reachable, step


@frozen
class Client:
    id: Id
    phase: Literal["idle", "waiting", "holding", "done"] = "idle"
    #: The create revision of its key.
    revision: int = 0
    renewal: Literal["none", "pending", "confirmed", "failed"] = "none"


@frozen
class Store:
    id: Id
    revision: int = 0
    #: The lock keys, as (client, create revision). Each has its own lease.
    keys: frozenset[tuple[Id, int]] = frozenset()
    #: The clients whose leases have expired on the current leader's clock.
    expired: frozenset[Id] = frozenset()
    #: The leases that a stalled former leader still times; None before the leader changes.
    stale: frozenset[Id] | None = None

    @property
    def leases(self) -> frozenset[Id]:
        """The clients that have a lease."""
        return frozenset(client for client, _ in self.keys)

    def without(self, client: Id) -> "Store":
        """Return the store after a lease is revoked."""
        keys = frozenset(key for key in self.keys if key[0] != client)
        stale = self.stale and self.stale - {client}
        return evolve(self, keys=keys, expired=self.expired - {client}, stale=stale)


@frozen
class Resource:
    id: Id
    #: The revision that came with the last write.
    token: int = 0


Views = Sequence[Any]


def _all(views: Views, kind: type) -> list[Any]:
    return [view for view in views if isinstance(view, kind)]


def _clients(before: Views, after: Views) -> list[tuple[Client, Client]]:
    return list(zip(_all(before, Client), _all(after, Client), strict=True))


@reachable(fields=["token"])
def a_second_holder_writes(views: Views) -> bool:
    """A client that was not the first to ask for the lock writes."""
    return bool(_all(views, Resource)[0].token > 1)


@step(about=a_second_holder_writes, fields=["token"])
def writes_follow_lock_order(before: Views, after: Views) -> bool | str:
    """No former holder writes to the resource after a later holder has."""
    old, new = (_all(views, Resource)[0].token for views in (before, after))
    return old <= new or f"resource accepts a write with revision {new} after one with {old}"


@step(about=a_second_holder_writes, fields=["phase", "renewal", "leases"])
def success_implies_a_lease(before: Views, after: Views) -> bool | str:
    """A lock is granted, and a renewal confirmed, only while the lease exists."""
    for old, new in _clients(before, after):
        succeeds = old.phase != new.phase == "holding" or old.renewal != new.renewal == "confirmed"
        if succeeds and new.id not in _all(after, Store)[0].leases:
            return f"the request of {new.id} succeeds although its lease is revoked"
    return True


@step(about=a_second_holder_writes, fields=["phase", "leases", "expired"])
def live_leases_are_kept(before: Views, after: Views) -> bool | str:
    """A lease ends only if it has expired or its client has unlocked."""
    old, new = (_all(views, Store)[0] for views in (before, after))
    for client in _all(after, Client):
        if client.id in old.leases - new.leases - old.expired and client.phase != "done":
            return f"the lease of {client.id} is revoked although it has not expired"
    return True


@invariant(about=a_second_holder_writes, fields=["phase"])
def one_lock_holder(views: Views) -> bool | str:
    """At most one client believes that it holds the lock. etcd does not guarantee this."""
    holders = [client.id for client in _all(views, Client) if client.phase == "holding"]
    return len(holders) < 2 or f"{holders[0]} and {holders[1]} both hold the lock"


@tolerates("partial_partitions", "one_way_partitions", "expiries")
@frozen
class EtcdLocks(Protocol[Client]):
    #: The number of clients.
    nodes: int = 2
    #: The resource rejects a write with a lower revision than the last.
    fencing: bool = True
    #: After waiting, Lock reads its own key again. Since 3.5.0.
    lock_checks_lease: bool = True
    #: A renewal looks the lease up again before it answers. Since 3.4.38, 3.5.23 and 3.6.5.
    renewal_checks_lease: bool = True
    #: A stalled leader confirms its leadership before it revokes. Since 3.4.31 and 3.5.13.
    revoke_checks_leadership: bool = True

    environment = Environment(budget=Budget(pauses=1))
    properties = (
        writes_follow_lock_order,
        success_implies_a_lease,
        live_leases_are_kept,
        one_lock_holder,
    )

    def promises(self) -> tuple[Any, ...]:
        """Mutual exclusion fails by design if a client pauses."""
        return (writes_follow_lock_order, success_implies_a_lease, live_leases_are_kept)

    def initial(self, id: Id) -> Client:
        return Client(id)

    @shared()
    def etcd(self, id: Id) -> Store:
        """The cluster."""
        return Store(id)

    @shared()
    def resource(self, id: Id) -> Resource:
        """The external resource that the lock protects."""
        return Resource(id)

    @timeout(when=lambda s: s.phase == "idle")
    def lock(self, s: Client, etcd: Store) -> Outcomes:
        """Obtain a lease and create a key. A restarted client waits until its old lease ends."""
        if s.id in etcd.leases:
            return ()
        s = evolve(s, phase="waiting", revision=etcd.revision + 1)
        return Outcome(
            s, etcd=evolve(etcd, revision=s.revision, keys=etcd.keys | {(s.id, s.revision)})
        )

    @timeout(when=lambda s: s.phase == "waiting")
    def acquire(self, s: Client, etcd: Store) -> Outcomes:
        """Lock returns once all older keys are deleted."""
        if any(revision < s.revision for _, revision in etcd.keys):
            return ()
        if self.lock_checks_lease and s.id not in etcd.leases:
            return Outcome(evolve(s, phase="done"), note="session expired")
        return Outcome(evolve(s, phase="holding"))

    @timeout(when=lambda s: s.phase == "holding")
    def write(self, s: Client, resource: Resource) -> Outcomes:
        """Write to the resource."""
        if self.fencing and s.revision < resource.token:
            return Outcome(evolve(s, phase="done"), note="fenced")
        return Outcome(evolve(s, phase="done"), resource=evolve(resource, token=s.revision))

    @timeout(when=lambda s: s.phase == "done")
    def unlock(self, s: Client, etcd: Store) -> Outcomes:
        """Close the session, which deletes the key."""
        return Outcome(s, etcd=etcd.without(s.id)) if s.id in etcd.leases else ()

    @timeout(when=lambda s: s.phase == "holding" and s.renewal in ("none", "pending"))
    def keep_alive(self, s: Client, etcd: Store) -> Outcomes:
        """The leader looks the lease up, and answers in a second step, after a checkpoint."""
        if s.renewal == "none":
            return Outcome(
                evolve(s, renewal="pending" if s.id in etcd.leases - etcd.expired else "failed")
            )
        revoked = self.renewal_checks_lease and s.id not in etcd.leases
        return Outcome(evolve(s, renewal="failed" if revoked else "confirmed"))

    @upon(Expire)
    def expire(self, s: Store, peer: Id) -> Outcomes:
        """No renewal reaches the leader within the TTL."""
        return (
            Outcome(evolve(s, expired=s.expired | {peer})) if peer in s.leases - s.expired else ()
        )

    @timeout(when=lambda s: s.stale is None)
    def change_leader(self, s: Store) -> Outcomes:
        """The leader's Raft loop stalls and another member takes over. Renewals go to the new one."""
        return Outcome(evolve(s, expired=frozenset(), stale=s.leases))

    @timeout()
    def revoke(self, s: Store) -> Outcomes:
        """A member that considers itself the leader revokes a lease that expired on its clock."""
        due = s.expired if self.revoke_checks_leadership else s.expired.union(s.stale or ())
        return tuple(Outcome(s.without(client), label=str(client)) for client in sorted(due))

    def view(self, s: Client | Store | Resource) -> Any:
        return s
