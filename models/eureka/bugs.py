"""Rules of Eureka that were wrong, and one that it never had, each in place of that of the model.

Numbers are issues of Netflix/eureka. `bugs.toml` gives the consequence of each.
"""

from typing import cast

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes, meet
from splitbrain.models.eureka.model import Eureka
from splitbrain.models.eureka.state import (
    CANCEL,
    REGISTER,
    Entry,
    Instance,
    Life,
    Queue,
    Server,
    Task,
)


@frozen
class MixesData(Eureka):
    """An older registration replaces the data but not the timestamp (issue 802, before 1.4.11)."""

    def enter(self, server: Server, new: Entry) -> Server:
        old = server.entry
        latest = max(old.timestamp, new.timestamp) if old else new.timestamp
        return evolve(server, entry=evolve(new, timestamp=latest))


@frozen
class DropsNewerData(Eureka):
    """A heartbeat in a batch is answered 409 without the newer data (issue 933, before 1.7.0)."""

    def conflict(self, s: Server, newer: Entry, note: str) -> Outcome:
        return Outcome(s, note=f"{note}, without the data")


@frozen
class KeepsNewerRegistration(Eureka):
    """A heartbeat's copy does not replace a newer pending registration. No release does this; the
    variant removes an effect that would mask other rules."""

    def register_copy(self, s: Server, peer: Id, copy: Entry) -> Server:
        waiting = [task.entry for task in dict(s.queues).get(peer, ()) if task.kind is REGISTER]
        newer = any(entry and entry.timestamp > copy.timestamp for entry in waiting)
        return s if newer else super().register_copy(s, peer, copy)


@frozen
class QueuesAnew(KeepsNewerRegistration):
    """A task that replaces an older one goes to the end of the queue."""

    def queued(self, queue: Queue, task: Task) -> Queue:
        return (*(one for one in queue if one.kind is not task.kind), task)


@frozen
class Retired(Instance):
    """An instance, and whether it has registered once more after its end."""

    late: bool = False


@frozen
class RegistersAtItsEnd(Eureka):
    """A client thread re-registers the instance after it has cancelled (issue 973)."""

    def initial(self, id: Id) -> Instance | Server:
        return Retired(id) if id.kind == "instance" else Server(id)

    @meet(when=lambda s: s.life is Life.GONE and not s.late)
    def register_late(self, s: Retired, server: Server) -> Outcomes:
        """InstanceInfoReplicator, which was not stopped."""
        entry = Entry(s.timestamp, s.timestamp)
        return Outcome(evolve(s, late=True), server=self.registered(server, entry))


@frozen
class Remembering(Server):
    """A server that remembers when the data were taken of the latest instance that has cancelled."""

    gone: int = 0


@frozen
class RemembersCancels(KeepsNewerRegistration):
    """Cancellations carry a timestamp, leave a tombstone and are always replicated, even by a
    server that does not list the instance. No release does this."""

    def initial(self, id: Id) -> Instance | Server:
        return Instance(id) if id.kind == "instance" else Remembering(id)

    def enter(self, server: Server, new: Entry) -> Server:
        known = new.timestamp <= cast("Remembering", server).gone
        return server if known else super().enter(server, new)

    def cancelled(self, server: Server, timestamp: int) -> Server:
        task = Task(CANCEL, Entry(timestamp, timestamp))
        return self.tell(self.remove(server, task), task)

    def remove(self, server: Server, task: Task) -> Server:
        assert task.entry is not None
        remembering = cast("Remembering", server)
        last = max(remembering.gone, task.entry.timestamp)
        newer = server.entry is not None and server.entry.timestamp > last
        return evolve(remembering, entry=server.entry if newer else None, gone=last)

    def register_copy(self, s: Server, peer: Id, copy: Entry) -> Server:
        """A copy of an instance that has since been cancelled is not registered."""
        known = copy.timestamp <= cast("Remembering", s).gone
        return s if known else super().register_copy(s, peer, copy)
