"""Hosts as Ray actors. Ray places them, moves their values and reports their death."""

import copyreg
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from hashlib import sha256
from importlib.util import find_spec
from pathlib import Path
from typing import Any

import attrs
import ray
from ray import exceptions
from ray.util.scheduling_strategies import NodeAffinitySchedulingStrategy

from splitbrain.errors import UsageError
from splitbrain.host.memory import obtainable, resident
from splitbrain.host.pages import LARGE_PAGE
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.workers import split
from splitbrain.table.shards.expander import TablesSnapshot
from splitbrain.table.shards.fleet import HostLostError
from splitbrain.table.shards.host import Host, Settings
from splitbrain.table.shards.recycling import start_recycling
from splitbrain.table.shards.storage import Handle, Held
from splitbrain.table.shards.transfer import Replica, pickled_size, reduce_block

#: The share of a node's free memory that its shards may take. Ray's object store takes 30 %.
MEMORY_SHARE = 0.6
#: The maximum number of hosts of an embedded Ray.
EMBEDDED_HOSTS = 2
#: Values of up to one byte per this many successors of a task (64 KiB by default) are sent within
#: calls. A stored object costs several messages, whatever its size.
INLINE_RATIO = 16
#: How many shared values a call can return for each thread: four pages and their sleep sets.
RETURNS_PER_THREAD = 8

copyreg.pickle(Block, reduce_block)


@contextmanager
def _translated() -> Iterator[None]:
    """Raise a host's own exception, or the equivalent of one of Ray's."""
    try:
        yield
    except exceptions.RayTaskError as error:
        with _translated():
            raise error.cause from error
    except (
        exceptions.ObjectStoreFullError,
        exceptions.OutOfDiskError,
        exceptions.OutOfMemoryError,
    ) as error:
        raise MemoryError(str(error)) from error
    except exceptions.RayError as error:
        raise HostLostError(f"a Ray worker or node was lost ({type(error).__name__})") from error


@attrs.define
class Shared:
    """A value in Ray's object store."""

    #: None until the call that has made it returns.
    reference: Any = None

    def read(self) -> Any:
        """Return the value, whose arrays are read-only. Raises HostLostError."""
        with _translated():
            return ray.get(self.reference)


def share(settings: Settings, store: Callable[[Any], Handle], value: Any) -> Handle:
    """Store a value, unless it is small enough to travel with its handle."""
    is_small = pickled_size(value) <= settings.task_size // INLINE_RATIO
    return Held(value) if is_small else store(value)


def _put(value: Any) -> Shared:
    """Put a value into the object store. It is lost with this process."""
    with _translated():
        return Shared(ray.put(value))


class HostActor:
    """A `Host` with its own copy of the tables, and one shard per thread."""

    def start(self, settings: Settings, threads: list[int], index: int, neighbours: int) -> None:
        """Create the host.

        Args:
            threads: Of each host.
            neighbours: The number of hosts on this node.
        """
        Block.granule = LARGE_PAGE
        start_recycling()
        memory = resident() + int(obtainable() * MEMORY_SHARE / neighbours)
        settings = attrs.evolve(settings, memory=min(memory, settings.memory or memory))
        post = partial(share, settings, self._post)
        self._host = Host(settings, threads, index, threads[index], post)
        self._replica = Replica()
        self._outbox: list[tuple[Shared, Any]] = []

    def _post(self, value: Any) -> Handle:
        self._outbox.append((handle := Shared(), value))
        return handle

    def call(
        self, method: str, changes: list[Handle], arguments: Sequence[Any], room: int
    ) -> tuple[Any, ...]:
        """Apply changes to the tables, and call a method of the host.

        Returns `room` values that the method has shared, then its result with their handles. Ray
        tracks a return value with far fewer messages than a reference within one.
        """
        if snapshots := [self._replica.apply(change.read()) for change in changes]:
            self._host.update(snapshots[-1])
        result = getattr(self._host, method)(*arguments)
        outbox = self._outbox
        self._outbox = []
        for handle, value in outbox[room:]:
            handle.reference = ray.put(value)
        values = [value for _, value in outbox[:room]] + [None] * (room - len(outbox))
        return *values, (result, [handle for handle, _ in outbox[:room]])


class RayFleet:
    """A `Fleet` with a host on each node that has CPUs. Requires a `ray_session`."""

    def __init__(self, settings: Settings, poll: Callable[[], object], *, embedded: bool) -> None:
        """poll: is called while waiting for hosts, and may raise."""
        self._settings = settings
        self._poll = poll
        self._embedded = embedded
        self._actors: list[Any] = []

    def share(self, value: Any) -> Handle:
        return share(self._settings, _put, value)

    def start(self) -> list[int]:
        self.close()
        self._replica = Replica()
        with _translated():
            nodes = [n for n in ray.nodes() if n["Alive"] and n["Resources"].get("CPU", 0) >= 1]
        if not nodes:
            raise HostLostError("no Ray node has a CPU")
        if not self._embedded:
            self._verify(nodes)
        per_node = EMBEDDED_HOSTS if self._embedded else 1
        actor = ray.remote(HostActor)
        threads = []
        for node in nodes:
            for begin, end in split(0, int(node["Resources"]["CPU"]), per_node):
                if cpus := end - begin:
                    threads.append(cpus)
                    self._actors.append(_on(node, actor, cpus).remote())
        self._gather(
            [
                a.start.remote(self._settings, threads, i, per_node)
                for i, a in enumerate(self._actors)
            ]
        )
        self._room = max(len(threads), RETURNS_PER_THREAD * max(threads))
        #: The changes to the tables that each host has yet to receive.
        self._unsent: list[list[Handle]] = [[] for _ in threads]
        return threads

    def _verify(self, nodes: list[dict[str, Any]]) -> None:
        """Raise UsageError unless every node has this engine and sees the checkpoint."""
        directory = self._settings.durable

        # A nested function is sent by value, so it runs on a node without splitbrain too.
        def inspect() -> tuple[str, bool]:
            spec = find_spec("splitbrain")
            files = Path(spec.origin).parent.glob("table/*/*.py") if spec and spec.origin else ()
            digest = sha256(b"".join(file.read_bytes() for file in sorted(files))).hexdigest()
            return digest, directory is None or any(directory.glob("states.*"))

        task = ray.remote(inspect)
        expected, _ = inspect()
        replies = self._gather([_on(node, task, 0).remote() for node in nodes])
        for node, (digest, is_shared) in zip(nodes, replies, strict=True):
            where = f"Ray node {node['NodeManagerAddress']}"
            if digest != expected:
                raise UsageError(
                    f"{where}: splitbrain is missing or has another version. Install the same"
                    " version on every node"
                )
            if not is_shared:
                raise UsageError(
                    f"{where}: cannot see the checkpoint in {directory}. Use storage that every node"
                    " mounts at the same path"
                )

    def call(self, method: str, snapshot: TablesSnapshot, arguments: Sequence[Any]) -> list[Any]:
        """Update and call the hosts in parallel. Raises HostLostError."""
        if changes := self._replica.changes(snapshot):
            shared = self.share(changes)
            self._replica.apply(changes)
            for unsent in self._unsent:
                unsent.append(shared)
        calls = {}
        for host, own in enumerate(arguments):
            if own is not None:
                call = self._actors[host].call.options(num_returns=self._room + 1)
                calls[host] = call.remote(method, self._unsent[host], own, self._room)
                self._unsent[host] = []
        results: list[Any] = [None] * len(arguments)
        replies = self._gather([references[-1] for references in calls.values()])
        for (host, references), reply in zip(calls.items(), replies, strict=True):
            results[host], handles = reply
            for handle, reference in zip(handles, references, strict=False):
                handle.reference = reference
        return results

    def _gather(self, references: list[Any]) -> list[Any]:
        with _translated():
            while True:
                try:
                    return list(ray.get(references, timeout=0.1))
                except exceptions.GetTimeoutError:
                    self._poll()

    def close(self) -> None:
        while self._actors:
            ray.kill(self._actors.pop())


def _on(node: dict[str, Any], remote: Any, cpus: int) -> Any:
    """An actor class or a task, bound to a node."""
    strategy = NodeAffinitySchedulingStrategy(node["NodeID"], soft=False)
    return remote.options(num_cpus=cpus, scheduling_strategy=strategy)
