"""One contender, whose threads run as greenlets until each waits for a store, a lock or the clock."""

import asyncio
import itertools
from collections.abc import Callable, Mapping
from traceback import walk_tb
from types import FrameType
from typing import Any, NamedTuple, NoReturn

from greenlet import GreenletExit, getcurrent

from splitbrain.errors import ModelError, UsageError
from splitbrain.host.undo import catch_warnings, restoring
from splitbrain.implementation.isolation import START_SECONDS, Isolation, set_current
from splitbrain.locks.rules import (
    FRACTIONAL_CLOCK,
    HARNESS_ERRORS,
    POOLED_LOCKS,
    WORK_OUTLASTS_MAIN,
)
from splitbrain.locks.runtime import missing_names
from splitbrain.locks.runtime.calls import Input, Observation, SessionId, Uncaught
from splitbrain.locks.runtime.claims import Claims
from splitbrain.locks.runtime.exceptions import DEFECTS, summary
from splitbrain.locks.runtime.modules import Modules
from splitbrain.locks.runtime.overrides import Overrides
from splitbrain.locks.runtime.packages import library_of
from splitbrain.locks.runtime.routes import Routes
from splitbrain.locks.runtime.sessions import Sessions
from splitbrain.locks.runtime.sites import Site, Sites, stable_hash
from splitbrain.locks.runtime.step_output import OpenCall, StepOutput
from splitbrain.locks.runtime.strands import Strand, never
from splitbrain.locks.runtime.unwinding import end_loops
from splitbrain.locks.units import NEVER, UNIX_START_SECONDS, to_ms

#: More switches between threads in one step count as an endless loop.
MAX_SWITCHES = 10_000


class RunEndedError(Exception):
    """A finaliser has used a store after its run. This is no OSError, so that no client retries."""


class Identity(NamedTuple):
    """The start conditions of a process."""

    name: str
    restarts: int = 0
    #: The error of its wall clock.
    skew_ms: int = 0


class Process(Isolation):
    """A running program. Its methods must be called inside `sandbox`."""

    def __init__(
        self, identity: Identity, stores: Mapping[str, Any], sites: Sites, rules: int, seed: int = 0
    ) -> None:
        number = stable_hash((identity.name, identity.restarts))
        super().__init__(number + seed, varies_draws=True)
        self.identity = identity
        self.stores = stores
        self._has_sessions = any(store.has_sessions for store in stores.values())
        #: See `Program.rules`.
        self.rules = rules
        self.pid = 1000 + number % 4_000_000
        self.now_ms = 0
        self.step_count = 0
        self.call_count = 0
        self._reply_count = 0
        self.hashes = itertools.count()
        self.claims = Claims()
        self.loops: list[Any] = []
        #: The unfinished jobs of thread pools, for which Python waits before it exits.
        self.pool_job_count = 0
        self.main_task: asyncio.Task[Any] | None = None
        #: The frame of `main` once it is cancelled. Its variables stand for those of a service.
        self.cancelled_frame: FrameType | None = None
        #: Data that the sessions of this process share, by store.
        self.session_data: dict[str, dict[Any, Any]] = {}
        self.sessions = Sessions(identity.name, identity.restarts)
        self.overrides = Overrides()
        #: None if it shares all modules, as a store does.
        self.modules: Modules | None = None
        #: None if it can connect to nothing, as a store.
        self.routes: Routes | None = None
        self.sites = sites
        self._strands: list[Strand] = []
        self._thread_count = 0
        self._open_calls: dict[int, OpenCall] = {}
        self._has_exited = False
        self.is_closed = False
        #: The error in which the current step will end.
        self.refusal: Exception | None = None
        self._failed_lookups: list[tuple[AttributeError, ModelError]] = []
        self._output = StepOutput()

    # The search calls the following methods.

    @restoring
    def step(self, given: Input) -> Observation:
        """Apply an input, and run until every thread waits. Raises ModelError."""
        self.now_ms = given.now_ms
        self.step_count += 1
        self.enter()
        if given.cancels and self.main_task:
            self._cancel(self.main_task)
        if given.reply is not None:
            self._reply_count += 1
            self._open_calls.pop(given.call_number).on_reply(given.reply)
        self._run_threads()
        return self._observe()

    def _cancel(self, main_task: asyncio.Task[Any]) -> None:
        if main_task.cancel() and WORK_OUTLASTS_MAIN.is_in(self.rules):
            self.cancelled_frame = main_task.get_stack()[0]

    @restoring
    def close(self) -> None:
        """Unwind all threads and tasks, so that their `finally` blocks run inside the sandbox."""
        self.is_closed = True
        # Discarded tasks leave coroutines that were never awaited.
        catch_warnings(action="ignore")
        self.enter()
        try:
            frames = [frame for each in self._strands for frame, _ in each.suspended_stack()]
            frames += [frame for loop in self.loops for frame in loop.suspended_frames()]
            end_loops(frames)
            for strand in list(self._strands):
                strand.unwind()
            for loop in self.loops:
                self.spawn(loop.discard_tasks, is_daemon=True).unwind(starts=True)
        finally:
            self.sessions.close_relays()

    def enter(self) -> None:
        """Let the following code run as this process, until the enclosing `UndoScope` ends."""
        self.overrides.apply()
        if self.modules:
            self.modules.apply()
        # Only now can `StepWatch` raise, which it does again at each tick.
        set_current(self)
        if self.modules:
            self.modules.separate_libraries()

    def _run_threads(self) -> None:
        for _ in range(MAX_SWITCHES):
            for strand in self._strands:
                if strand.deadline_ms <= self.now_ms or strand.condition():
                    break
            else:
                return
            strand.resume()
            self._check_lookups()
            if self.refusal:
                raise self.refusal
            # Threads take turns, so that sleep(0) lets the others run.
            self._strands.remove(strand)
            if not strand.dead:
                self._strands.append(strand)
            if not self.pool_job_count and all(each.is_daemon for each in self._strands):
                self._has_exited = True
            if self._has_exited:
                return
        raise ModelError(
            f"{self.sites.of_stack(strand.suspended_stack(), strand.origin).prefix}"
            f" {self.identity.name} is in an endless loop in which no time passes: let it sleep"
        )

    def _observe(self) -> Observation:
        sessions = self.sessions.open_ids()
        for loop in self.loops:
            loop.report_failed_tasks(self._has_exited)
        if self.refusal:
            raise self.refusal
        if self._has_exited:
            status = Observation(has_ended=True, sessions=sessions)
        else:
            status = Observation(
                next_timer_ms=min([strand.deadline_ms for strand in self._strands]),
                holds_until_ms=self.claims.holds_until_ms(),
                doubly_holds_until_ms=self.claims.doubly_holds_until_ms(),
                sessions=sessions,
            )
        return self._output.take(status)

    # The checked code calls the following methods, through the sandbox's substitutes.

    def wall_seconds(self) -> float:
        elapsed = (self.now_ms + self.identity.skew_ms) / 1000
        if FRACTIONAL_CLOCK.is_in(self.rules):
            # A real clock almost never shows a whole second, at which `isoformat` omits the decimals.
            elapsed += 1e-6
        return UNIX_START_SECONDS + elapsed

    def monotonic_seconds(self) -> float:
        # The monotonic clocks of different machines are unrelated.
        return START_SECONDS + self.pid + self.now_ms / 1000

    def sleep(self, seconds: float) -> None:
        if seconds < 0:
            raise ValueError("sleep length must be non-negative")
        self.mark_path()
        self.wait(never, seconds)

    @property
    def strand(self) -> Strand:
        """The running thread."""
        strand = getcurrent()
        if not isinstance(strand, Strand):
            self.refuse("waits or uses threads inside a store or a greenlet, which is unsupported")
        return strand

    def site(self) -> Site:
        """The place in the checked code that is running."""
        origin = getattr(getcurrent(), "origin", self.sites.start)
        loop = asyncio._get_running_loop()
        if loop is not None:
            origin = getattr(asyncio.current_task(loop), "origin", origin)
        return self.sites.current(origin)

    def mark_path(self) -> None:
        """Record the current site, to distinguish this step from those at other places."""
        self._output.path.append(self.site().number)

    def wait(self, condition: Callable[[], object], seconds: float | None = None) -> bool:
        """Suspend the thread until a condition is true or a time has passed. Returns the condition."""
        if self.is_closed and not isinstance(getcurrent(), Strand):
            # The garbage collector is running a finaliser of a discarded process.
            raise RunEndedError
        strand = self.strand
        strand.condition = condition
        strand.deadline_ms = min(NEVER, self.now_ms + to_ms(seconds))
        end_piece = self.begin_piece()
        strand.suspend()
        is_met = bool(condition())
        if end_piece and not is_met:
            end_piece()
        return is_met

    def begin_piece(self) -> Callable[[], None] | None:
        """Inside `holding`, a function to call if the timer that is now set fires."""
        if not (self._has_sessions and self.claims.is_inside()):
            return None
        start_ms = self.now_ms
        reply_count = self._reply_count

        def end_piece() -> None:
            if self._reply_count > reply_count:
                self._output.piece_ms = max(self._output.piece_ms, self.now_ms - start_ms)

        return end_piece

    def spawn(self, function: Callable[[], object], is_daemon: bool = False) -> Strand:
        """Start a thread."""

        def run() -> None:
            try:
                function()
            except SystemExit, asyncio.CancelledError:
                pass
            except GreenletExit, KeyboardInterrupt, MemoryError:
                raise
            except UsageError as error:
                self.refusal = error
            except BaseException as error:
                self.report(error, origin)

        origin = self.site() if isinstance(getcurrent(), Strand) else self.sites.start
        self._thread_count += 1
        strand = Strand(run, origin, self._thread_count, is_daemon)
        self._strands.append(strand)
        return strand

    def report(self, error: BaseException, origin: Site | None = None) -> None:
        """Record an exception that the code has not handled."""
        if isinstance(error, BaseExceptionGroup):
            for member in error.exceptions:
                self.report(member, origin)
            return
        stack = reversed(list(walk_tb(error.__traceback__)))
        site = self.sites.of_stack(stack, origin or self.sites.start)
        if self.lacks_name(error, has_called=self.call_count > 0):
            self.reject(f"raises {summary(error)}. {missing_names.ADVICE}", site)
            return
        text = f"{summary(error)} ({site})"
        self._output.uncaught.append(Uncaught(text, isinstance(error, DEFECTS), library_of(error)))

    def lacks_name(self, error: BaseException, *, has_called: bool) -> bool:
        """See `is_missing_name`."""
        if not HARNESS_ERRORS.is_in(self.rules):
            return False
        return missing_names.is_missing_name(error, self.sites.file, has_called=has_called)

    def note_pooled(self, session: SessionId) -> None:
        """Record that a pool has taken a connection back."""
        if POOLED_LOCKS.is_in(self.rules) and session in self.sessions.open_ids():
            self._output.pooled.append((session, self.site()))

    def log(self, text: str) -> None:
        """Record a warning or an error of the code's log."""
        self._output.logged.append(f"{text} ({self.site()})")

    def send(self, call: OpenCall) -> int:
        """Begin a call, and return its number."""
        self.call_count += 1
        self._open_calls[self.call_count] = call
        self._output.sent.append((self.call_count, call))
        self._output.path.append(call.site.number)
        return self.call_count

    def abandon(self, number: int) -> None:
        """Stop waiting for a reply. The request may still take effect."""
        if self._open_calls.pop(number, None):
            self._output.abandoned.append(number)

    def override(self, owner: object, name: str, value: Any) -> None:
        """Set an attribute of a shared object for this process only."""
        self.overrides.set(owner, name, value)

    def outlive_main(self) -> bool:
        """Decide whether the process continues after `main`, as a service does after a request."""
        # Otherwise nothing that is left of it could keep a session's lock, or go on working.
        matters = (self._has_sessions and self.sessions.open_ids()) or self.claims.holds_until_ms()
        self._output.outlives_main = bool(self.cancelled_frame and matters)
        return self._output.outlives_main

    def exit(self, status: int = 0) -> None:
        """End all threads at once."""
        self._has_exited = True
        self.wait(never)

    def reject(self, problem: str, site: Site | None = None) -> Exception:
        """Make the current step end in a ModelError.

        Args:
            problem: A verb phrase, with its fix.
        """
        if self.refusal is None:
            site = site or self.site()
            self.refusal = ModelError(f"{site.prefix} {self.identity.name} {problem}")
        return self.refusal

    def reject_unless_probe(self, error: AttributeError, problem: str) -> None:
        """Reject the step if an error of `__getattr__` reaches the code, unlike with `hasattr`."""
        refusal = ModelError(f"{self.site().prefix} {self.identity.name} {problem}")
        self._failed_lookups.append((error, refusal))

    def _check_lookups(self) -> None:
        for error, refusal in self._failed_lookups:
            frames = walk_tb(error.__traceback__)
            if any(frame.f_code.co_name != "__getattr__" for frame, _ in frames):
                raise refusal
        self._failed_lookups.clear()

    def refuse(self, problem: str) -> NoReturn:
        """Reject the step, and stop the thread in a way that the code cannot catch."""
        error = self.reject(problem)
        if isinstance(getcurrent(), Strand):
            self.wait(never)
        raise error
