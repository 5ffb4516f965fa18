"""A breadth-first search that starts in memory and continues on disk or on a Ray cluster."""

import re
import sys
from collections.abc import Iterator
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from shlex import quote
from tempfile import mkdtemp

import attrs

from splitbrain.errors import CallError
from splitbrain.host.memory import obtainable, resident
from splitbrain.search.api import Counts, Exploration
from splitbrain.search.lasso import ProgressResult
from splitbrain.search.livelock import Unsought
from splitbrain.search.runs import Run
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Stopped
from splitbrain.table.search.base import MOST_STATES, SearchContext
from splitbrain.table.search.bfs import PLACE
from splitbrain.table.search.rest import find_rest
from splitbrain.table.search.state_store import NoRoomError
from splitbrain.table.shards.budget import (
    BYTES_PER_CHUNK_SLOT,
    CLUSTER_TASK,
    DISK_TASK,
    MemoryBudget,
)
from splitbrain.table.shards.checkpoint import PagedCheckpoint
from splitbrain.table.shards.coordinator import Coordinator, Place
from splitbrain.table.shards.fleet import Fleet, HostLostError, LocalFleet
from splitbrain.table.shards.host import Settings
from splitbrain.table.shards.pages import Page, write_pages
from splitbrain.table.shards.storage import DamagedError, File, separately, together
from splitbrain.table.shards.window import WindowedSearch
from splitbrain.traces.wording.scope import counted

#: The number of states at which a search moves to a cluster. Most table entries are known by then.
CLUSTER_THRESHOLD = 1 << 18
#: How often the hosts are replaced without any progress in between.
RESTARTS = 5
_OWN_FILE = re.compile(r"states\.[0-9a-f]{16}|checkpoint\.[0-9]+")


class _HandoverError(Exception):
    """The search must leave memory before its next chunk."""


class ShardedSearch(WindowedSearch):
    """The search of `--spill` and `--cluster`."""

    _checkpoint: PagedCheckpoint | None

    def __init__(self, context: SearchContext, counts: Counts) -> None:
        request = self._request = context.request
        assert request.sharding is not None
        self._sharding = request.sharding
        limit = request.limits.memory or resident() + obtainable() * 4 // 5
        chunk = min(context.capacities.most_in_chunk, 1 + limit // BYTES_PER_CHUNK_SLOT)
        context = attrs.evolve(
            context,
            capacities=attrs.evolve(context.capacities, most_in_chunk=chunk),
            request=attrs.evolve(
                request,
                limits=attrs.evolve(request.limits, memory=limit),
                checkpoints=request.checkpoints or self._sharding.fallback,
            ),
        )
        super().__init__(context, counts)
        self._budget = MemoryBudget(limit, request.workers)
        self._sleep_sets = self.workspace.steps_may_sleep
        self._place = Place(0, 0, 0)
        self._coordinator: Coordinator | None = None
        #: The path to a failure of the model, which must be read before the pages are released.
        self._trail: Run = ()
        #: The directory that this search has created and will remove.
        self._temporary: Path | None = None

    def conclude(self, exploration: Exploration) -> Exploration:
        """Add the size of pages and shards, and the analyses that a detached search omits."""
        monitor = self.workspace.monitor
        reason = StopReason("sharded")
        if exploration.complete:
            monitor.recoveries |= {
                p.name: ProgressResult(stopped=reason) for p in monitor.recoverable
            }
        states = sum(page.size for page in self.pages.between(0, self.pages.size))
        return attrs.evolve(
            exploration,
            stored=states + (self._coordinator.used if self._coordinator else 0),
            livelock=Unsought(reason) if exploration.complete and self._request.livelocks else None,
        )

    def update_counts(self) -> None:
        if not self.is_detached:
            super().update_counts()
            return
        counts = self._counts
        place = self._place
        counts.distinct = self.pages.size
        counts.frontier = max(counts.distinct - place.head - place.pending - 1, 0)

    def trail(self) -> Run:
        """The path to the state on which the model has failed."""
        return self._trail if self.is_detached else super().trail()

    def exhaust(self) -> StopReason | None:
        """Run the search. Returns the reason for stopping, or None if it is complete."""
        with ExitStack() as stack:
            stack.callback(self._clean_up)
            if policy := self._request.checkpoints:
                self._checkpoint = PagedCheckpoint(self, policy)
            checkpoint = self._checkpoint
            is_large = checkpoint and checkpoint.resumes and not checkpoint.fits(self._budget.free)
            if not is_large:
                with suppress(_HandoverError):
                    return self._begin_and_go_on()
            try:
                return self._run(self._leave_memory(stack, resume=bool(is_large)))
            except OSError as error:
                where = error.filename or (checkpoint.directory if checkpoint else self._temporary)
                return StopReason("disk", during=f"{where}: {error.strerror}{self._keep()}")
            except DamagedError as error:
                raise DamagedError(f"{error}{self._keep(verify=True)}") from error
            except HostLostError as error:
                advice = "" if checkpoint else ". Add --checkpoint DIR to survive this"
                return StopReason("cluster", during=f"{error}{advice}")

    def _expand_chunk(self, count: int) -> None:
        store = self._store
        sharding = self._sharding
        threshold = sharding.threshold or (
            MOST_STATES // 2 if sharding.spill else CLUSTER_THRESHOLD
        )
        if store.size >= threshold or self._budget.is_exhausted(store.used):
            raise _HandoverError
        try:
            super()._expand_chunk(count)
        except NoRoomError as error:
            raise _HandoverError from error

    def _leave_memory(self, stack: ExitStack, *, resume: bool) -> Coordinator:
        sharding = self._sharding
        store = self._store
        if sharding.spill and not self._checkpoint:
            self._temporary = Path(mkdtemp(prefix="splitbrain-", dir=sharding.spill))
            if sharding.fallback:
                policy = attrs.evolve(sharding.fallback, directory=self._temporary)
                self._checkpoint = PagedCheckpoint(self, policy)
        if resume:
            self._resume()
        settings = self._settings()
        where = f"on disk in {sharding.spill}" if sharding.spill else f"on Ray ({sharding.cluster})"
        print(
            f"continuing {where} after {counted(self.pages.size or store.size, 'states')}",
            file=sys.stderr,
        )
        fleet = stack.enter_context(closing(self._open_fleet(stack, settings)))
        if not resume:
            durable = settings.durable
            write = separately(File.create(durable).append) if durable else together(fleet.share)
            rows = store.rows.part(0, store.size)
            self.pages.extend(
                write_pages(write, rows, store.parents, self.bits, settings.page_size)
            )
            self._place = Place(self.head, self.level, self.level_end)
            self.detach()
        self._counts.state_at = self._paged_state_at
        self._counts.count_parts = None

        def round_size() -> int:
            words = store.layout.words
            return self._budget.round_size(words, settings.task_size) if sharding.spill else 0

        self._coordinator = Coordinator(
            self, self._request, fleet, self._place, settings.task_size, round_size, self._note_place,
            self._enough,
        )  # fmt: skip
        return self._coordinator

    def _paged_state_at(self, fraction: float) -> ClusterState:
        """See `Counts.state_at`."""
        at = int(fraction * self.pages.size)
        with self.window(self.pages.between(at, at + 1)):
            return self.workspace.state_at(0)

    def _resume(self) -> None:
        assert self._checkpoint is not None
        self.detach()
        self._place = Place(**self._checkpoint.load())
        if self._needs_all_evaluations:
            for page in self._windows():
                expanded = min(max(self._place.head - page.first, 0), page.count)
                self._repeat_evaluations(expanded)

    def _settings(self) -> Settings:
        workspace = self.workspace
        sharding = self._sharding
        durable = self._checkpoint.directory if self._checkpoint else self._temporary
        most = DISK_TASK if sharding.spill else CLUSTER_TASK
        return Settings(
            members=len(workspace.system.ids) if workspace.symmetry else 0,
            bounded=bool(workspace.system.constraints),
            sleep_sets=self._sleep_sets,
            capacities=workspace.capacities,
            memory=self._budget.limit,
            task_size=sharding.task_size or self._budget.task_size(self._store.layout.words, most),
            scratch=sharding.spill,
            durable=durable and durable.absolute(),
        )

    def _open_fleet(self, stack: ExitStack, settings: Settings) -> Fleet:
        sharding = self._sharding
        workers = self._request.workers
        if sharding.cluster:
            from splitbrain.table.shards.ray_session import ray_session

            stack.enter_context(ray_session(sharding.cluster, workers))
            # Ray is optional, and the session configures it before its import.
            from splitbrain.table.shards.ray_fleet import RayFleet

            return RayFleet(settings, self.poll, embedded=sharding.cluster == "local")
        return LocalFleet(settings, [sharding.shards or self._budget.shards], workers, self.poll)

    def _run(self, coordinator: Coordinator) -> StopReason | None:
        try:
            stopped = self._survive(coordinator)
        except (NoRoomError, MemoryError, Stopped, HostLostError) as error:
            if not self._temporary:
                self._save()
            elif not isinstance(error, Stopped) or error.reason.kind == "memory":
                print(f"out of memory{self._keep()}", file=sys.stderr)
            raise
        except CallError:
            self._trail = super().trail()
            raise
        if stopped is None:
            return self._finish()
        if not self._temporary and stopped.kind not in ("depth", "decided"):
            self._save()
        return stopped

    def _survive(self, coordinator: Coordinator) -> StopReason | None:
        """Run the coordinator, with new hosts after each loss if the pages are in files."""
        losses: list[int] = []
        while True:
            try:
                return coordinator.run()
            except HostLostError as error:
                losses.append(self._place.head)
                if not self._checkpoint or losses.count(self._place.head) > RESTARTS:
                    raise
                print(
                    f"{error}; restarting at {counted(self.pages.size, 'states')}", file=sys.stderr
                )

    def _note_place(self) -> None:
        if checkpoint := self._checkpoint:
            place = self._place
            checkpoint.note({name: getattr(place, name) for name in PLACE})
            if place.head == place.level_end or checkpoint.is_due():
                checkpoint.save()

    def _windows(self) -> Iterator[Page]:
        """Load each page into the store in turn, from the last to the first."""
        for page in reversed(self.pages.between(0, self.pages.size)):
            self.poll()
            with self.window([page]):
                yield page

    def _finish(self) -> StopReason | None:
        """After a complete search, find a quiescent state and count the states beyond the bounds."""
        workspace = self.workspace
        bounded = 0
        for _ in self._windows():
            if not (
                workspace.system.bounds or any(workspace.evaluation.tables.open_bits_of_rest())
            ):
                break
            if stopped := find_rest(workspace):
                return stopped
            bounded += workspace.count_bounded()
        self._counts.bounded = bounded
        return None

    def _keep(self, *, verify: bool = False) -> str:
        """Keep the checkpoint after an error. Returns the advice that ends the message."""
        checkpoint = self._checkpoint
        if not (checkpoint and checkpoint.exists()):
            return ""
        temporary = self._temporary
        self._temporary = None
        resume = f"continue with --resume {quote(str(checkpoint.directory))}"
        damaged = checkpoint.first_damaged_part() if verify else None
        if damaged is None:
            return f". The last complete level is kept: {resume}"
        if damaged:
            return (
                f". Earlier levels are intact: remove checkpoint.{damaged} and the checkpoint files"
                f" with higher numbers, and {resume}"
            )
        self._temporary = temporary
        return ". No level is intact: start the search again"

    def _clean_up(self) -> None:
        if self._checkpoint:
            self._checkpoint.close()
        if self._temporary:
            # Anything else that was put there stays, and so does the directory.
            with suppress(OSError):
                for file in self._temporary.iterdir():
                    if _OWN_FILE.fullmatch(file.name):
                        file.unlink()
                self._temporary.rmdir()
