"""Self-preservation of a Eureka server: does it still evict failed instances?

A server counts the renewals in each minute. While there are too few, it assumes a network fault and
evicts nothing ("Emergency! Eureka may be incorrectly claiming instances are up when they're not"). The
threshold follows from the expected number of instances, which changes as they register, cancel and are
evicted.

Sources: Netflix Eureka 1.10 (AbstractInstanceRegistry.evict, updateRenewalThreshold of
PeerAwareInstanceRegistryImpl), as Spring Cloud runs it: it initially expects one instance.

Abstractions: all instances use one server. A minute is one step, in which all healthy instances renew.
Expired leases are evicted one at a time, in any order. Cancellation is omitted, because a cancelled
instance is no longer expected and leaves no state.
"""

from collections.abc import Mapping
from typing import Annotated

from attrs import evolve, frozen

from splitbrain import (
    AtLeast,
    Budget,
    Count,
    DiskFailed,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    bound,
    ids,
    meet,
    poll,
    setting,
    timeout,
    tolerates,
    upon,
)
from splitbrain.properties.registration import an_instance_is_lost, lost_instances_can_go
from splitbrain.properties.views.registries import RegistrarView

SERVER = Id("server", 0)
Seconds = Annotated[int, AtLeast(1)]


@frozen
class Server:
    id: Id
    #: The registered instances.
    listed: frozenset[Id] = frozenset()
    #: How many are expected to renew (expectedNumberOfClientsSendingRenews).
    expected: int = 1


@frozen
class Instance:
    id: Id
    registered: bool = False


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "drops",
    "failed_disks",
)
@frozen
class EurekaPreservation(Protocol[Server | Instance]):
    """`nodes` instances, and one server."""

    #: Number of instances. With fewer than 13, at the defaults, one failure triggers
    #: self-preservation.
    nodes: int = bound(13)
    #: Eviction stops at or below this percentage of the expected renewals. A file writes 85 as
    #: 0.85.
    renewal_percent_threshold: Count = setting("eureka.server.renewal-percent-threshold", 85)
    #: How often the server expects each instance to renew.
    expected_client_renewal_interval_seconds: Seconds = setting(
        "eureka.server.expected-client-renewal-interval-seconds", 30
    )
    #: How often instances renew.
    lease_renewal_interval_in_seconds: Seconds = setting(
        "eureka.instance.lease-renewal-interval-in-seconds", 30
    )
    #: Whether the server is also a client, which recounts the expected instances every 15 minutes.
    fetch_registry: bool = setting("eureka.client.fetch-registry", True)

    environment = Environment(budget=Budget(crashes={"n": 2}, restarts={"n": 1}))
    properties = (lost_instances_can_go, an_instance_is_lost)

    def instances(self) -> tuple[Id, ...]:
        return ids("n", self.nodes)

    def processes(self) -> tuple[Id, ...]:
        return (SERVER, *self.instances())

    def initial(self, id: Id) -> Server | Instance:
        """All are listed."""
        if id == SERVER:
            return Server(id, frozenset(self.instances()), self.nodes + 1)
        return Instance(id, registered=True)

    def boot(self, id: Id) -> Server | Instance:
        return Server(id) if id == SERVER else Instance(id)

    def enough(self, expected: int) -> int:
        """With more renewals in a minute the network counts as sound (updateRenewsPerMinThreshold)."""
        minute = 60 / self.expected_client_renewal_interval_seconds
        return int(expected * minute * self.renewal_percent_threshold / 100)

    def renewals(self, instances: int) -> int:
        """How often so many instances renew in a minute."""
        return instances * 60 // self.lease_renewal_interval_in_seconds

    @meet(when=lambda s: not s.registered)
    def register(self, s: Instance, server: Server) -> Outcomes:
        """Register or re-register an instance. Only a new one raises the expected count."""
        new = s.id not in server.listed
        after = evolve(server, listed=server.listed | {s.id}, expected=server.expected + new)
        return Outcome(evolve(s, registered=True), server=after)

    def renew(self, s: Instance) -> bool:
        return s.registered

    @poll(reply=renew, link="incoming")
    def evict(self, s: Server, replies: Mapping[Id, bool]) -> Outcomes:
        """Once a minute, evict expired instances unless renewals are below the threshold."""
        renewed = {id for id, registered in replies.items() if registered}
        if self.renewals(len(renewed)) <= self.enough(s.expected):
            return ()
        return tuple(
            Outcome(self.evicted(evolve(s, listed=s.listed - {id})), note=str(id))
            for id in sorted(s.listed - renewed)
        )

    def evicted(self, s: Server) -> Server:
        """Stop expecting renewals from an evicted instance."""
        return evolve(s, expected=s.expected - 1)

    @timeout(when=lambda s: bool(s.listed))
    def update_renewal_threshold(self, s: Server) -> Outcomes:
        """Every 15 minutes, reset the expected count to the number listed, unless that is far lower."""
        many = 100 * len(s.listed) > self.renewal_percent_threshold * s.expected
        if not self.fetch_registry or not many or s.expected == len(s.listed):
            return ()
        return Outcome(evolve(s, expected=len(s.listed)))

    @upon(DiskFailed)
    def disk_fails(self, s: Server | Instance) -> Outcomes:
        """The registry is in memory, so the process runs on."""
        return Outcome(s)

    # -- views -----------------------------------------------------------------------------

    def view(self, s: Server | Instance) -> RegistrarView:
        if isinstance(s, Instance):
            return RegistrarView(id=s.id, renews=s.registered)
        return RegistrarView(id=s.id, lists=s.listed, bears=self.bears(len(s.listed)))

    def bears(self, listed: int) -> int:
        """How many of those that are listed may fail at once and still be removed."""
        per_instance = 60 / self.expected_client_renewal_interval_seconds
        least = self.enough(listed + 1)
        return sum((listed - lost) * per_instance > least for lost in range(1, listed + 1))
