"""The state of a contender is the list of its inputs, so no object or stack frame is ever compared.

Each list runs once. A running process cannot be copied, so a branch repeats its prefix on a new
process, which also tests that the code is deterministic.
"""

import inspect
import threading
from collections.abc import Callable, Mapping
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.host.undo import set_attribute
from splitbrain.locks.rules import SEPARATE_MACHINES
from splitbrain.locks.runtime.calls import Input, Observation, SessionId
from splitbrain.locks.runtime.event_loop import run_main
from splitbrain.locks.runtime.garbage import garbage
from splitbrain.locks.runtime.guards import detecting_real_clocks
from splitbrain.locks.runtime.machine import boot
from splitbrain.locks.runtime.modules import Application, Modules
from splitbrain.locks.runtime.node import Node
from splitbrain.locks.runtime.process import Identity, Process
from splitbrain.locks.runtime.routes import Routes
from splitbrain.locks.runtime.sites import Site, Sites, stable_hash
from splitbrain.locks.units import seconds_text

#: The most processes that stay suspended, to be continued without repeating their inputs.
MAX_SUSPENDED = 1000
#: The processes after which their garbage is collected. Database drivers keep real descriptors.
MAX_UNCOLLECTED = 2000
MAX_UNCOLLECTED_WITH_SESSIONS = 500


class History:
    """A list of inputs, as a node of a tree, and the observation after the last one."""

    __slots__ = (
        "children",
        "digest",
        "identity",
        "last_input",
        "observation",
        "parent",
        "start_ms",
    )

    def __init__(
        self, identity: Identity, parent: History | None, last: Input, observation: Observation
    ) -> None:
        self.identity = identity
        self.parent = parent
        self.last_input = last
        self.observation = observation
        self.digest: int = stable_hash((parent.digest if parent else identity, *last))
        self.children: dict[Input, History] = {}
        #: The time of the first input.
        self.start_ms: int = parent.start_ms if parent and parent.parent else last.now_ms

    def __repr__(self) -> str:
        return f"History({self.digest:x})"


class _Suspended(threading.local):
    """The live processes, the oldest first. A greenlet can continue only in its own thread."""

    def __init__(self) -> None:
        self.processes: dict[History, Process] = {}
        #: Those that have no history, and whether they outlive the current search.
        self.unrecorded: list[Process] = []
        self.keeps_unrecorded = False


_suspended = _Suspended()


def close_processes(keep: int = 0) -> None:
    """Discard the oldest suspended processes. Call this inside `sandbox`."""
    processes = _suspended.processes
    while len(processes) > keep:
        processes.pop(next(iter(processes))).close()
    if keep:
        return
    while _suspended.unrecorded and not _suspended.keeps_unrecorded:
        _suspended.unrecorded.pop().close()
    garbage.finish()


def keep_unrecorded() -> None:
    """Let `close_processes` spare the processes without a history, until the enclosing scope ends."""
    set_attribute(_suspended, "keeps_unrecorded", True)


class InputTree:
    """The histories of one program. Use it inside `sandbox`."""

    def __init__(self, main: Callable[[Node], Any], stores: Mapping[str, Any], rules: int) -> None:
        self._rules = rules
        self.sites = Sites(inspect.unwrap(main).__code__, rules)
        self._main = main
        self._stores = stores
        #: The processes that have been started, and the inputs that they have got.
        self.start_count = 0
        self.input_count = 0
        self._application = Application(inspect.unwrap(main))
        self._routes = Routes(stores)
        self._roots: dict[Identity, History] = {}
        self._audited: set[tuple[str, int, int]] = set()
        self._has_sessions = any(store.has_sessions for store in stores.values())
        #: The open sessions that a garbage collection would end, after the steps that were audited.
        self.unreachable: dict[History, set[SessionId]] = {}

    def root(self, identity: Identity) -> History:
        """The history of a process that is about to start."""
        if identity not in self._roots:
            self._roots[identity] = History(identity, None, Input(0), Observation(next_timer_ms=0))
        return self._roots[identity]

    def after(self, history: History, given: Input) -> History:
        """The history with one more input. Raises ModelError if the code cannot be checked."""
        child = history.children.get(given)
        if child is None:
            child = self._extend(history, given)
            history.children[given] = child
        return child

    def start_unrecorded(self, identity: Identity) -> Process:
        """A process for a run that is too long to keep. `close_processes` ends it."""
        process = self._start(identity)
        _suspended.unrecorded.append(process)
        return process

    def confirm(self, history: History) -> None:
        """Repeat a history. Raises ModelError if the code acts differently or uses a real clock."""
        process = self._start(history.identity)
        try:
            with detecting_real_clocks():
                self._repeat(process, history)
        finally:
            process.close()

    def notes(self) -> list[str]:
        """The ways in which the runs so far may differ from a deployment. This needs no sandbox."""
        notes = []
        if shared := self._application.shared_modules():
            notes.append(
                f"All contenders share the global variables of {', '.join(shared)}, imported before"
                " the check, so an identity or a mutex there can make the verdict wrong. To give"
                " each contender its own copy of a module, import it only inside main."
            )
        for store, addresses in self._routes.addresses.items():
            if len(addresses) > 1:
                notes.append(
                    f"The addresses {', '.join(sorted(addresses))} lead to the one store {store}."
                    " If they are different servers, declare a store for each."
                )
        return notes

    def _extend(self, history: History, given: Input) -> History:
        process = _suspended.processes.pop(history, None)
        try:
            if process is None:
                process = self._start(history.identity)
                self._repeat(process, history)
            child = History(history.identity, history, given, process.step(given))
            self.input_count += 1
            self._audit(history, child)
            if not child.observation.has_ended:
                _suspended.processes[child] = process
                process = None
        finally:
            if process is not None:
                process.close()
        self._discard_processes()
        return child

    def _discard_processes(self) -> None:
        if self._has_sessions and garbage.count >= MAX_UNCOLLECTED_WITH_SESSIONS:
            # A collection could close a connection of a suspended process.
            close_processes()
            return
        close_processes(keep=MAX_SUSPENDED)
        if garbage.count >= MAX_UNCOLLECTED:
            garbage.collect_all()

    def _audit(self, parent: History, child: History) -> None:
        """Repeat the first step between each two sites, and watch it for real clocks."""
        kind = (child.identity.name, parent.observation.path, child.observation.path)
        if kind in self._audited:
            return
        garbage.hide()
        process = self._start(child.identity)
        try:
            self._repeat(process, parent)
            with detecting_real_clocks():
                self._repeat_step(process, child)
            if child.observation.holds_until_ms and child.observation.sessions:
                garbage.collect_new()
                remaining = process.sessions.open_ids()
                self.unreachable[child] = set(child.observation.sessions).difference(remaining)
        finally:
            process.close()
        self._audited.add(kind)

    def _start(self, identity: Identity) -> Process:
        process = Process(identity, self._stores, self.sites, self._rules)
        process.routes = self._routes
        garbage.add(process)
        if SEPARATE_MACHINES.is_in(self._rules):
            process.modules = Modules(self._application, process.overrides)

        def run() -> None:
            if SEPARATE_MACHINES.is_in(self._rules):
                boot(process)
            result = self._main(Node(process))
            if inspect.iscoroutine(result):
                run_main(process, result)

        process.spawn(run)
        self.start_count += 1
        return process

    def _repeat(self, process: Process, history: History) -> None:
        path = []
        while history.parent is not None:
            path.append(history)
            history = history.parent
        for step in reversed(path):
            self._repeat_step(process, step)

    def _repeat_step(self, process: Process, history: History) -> None:
        self.input_count += 1
        first = history.observation
        second = process.step(history.last_input)
        if first == second or _behaviour(first) == _behaviour(second):
            return
        calls = (*second.sent, *first.sent)
        site = calls[0].site if calls else self.sites.start
        raise ModelError(
            f"{site.prefix} {history.identity.name} is not deterministic: after the same inputs it"
            f" {self._describe(first)} in one run, and {self._describe(second)} in another. All runs"
            " share files, libraries and the modules that were imported before the check: import"
            " the application and create locks and tokens inside main, mock a call that can run"
            " only once, such as a registration with a library, and iterate over no set of objects"
        )

    def _describe(self, observation: Observation) -> str:
        if observation.uncaught:
            return f"raises {observation.uncaught[0].text}"
        if observation.sent:
            call = observation.sent[0]
            return f"sends {self._stores[call.store].request_text(call.request)} to {call.store}"
        if observation.has_ended:
            return "ends"
        return f"waits until {seconds_text(observation.next_timer_ms)}"


def _behaviour(observation: Observation) -> Observation:
    """An observation without its sites and log, which a cache in a library may change."""
    sent = tuple(call._replace(site=Site(0, "")) for call in observation.sent)
    pooled = tuple((session, Site(0, "")) for session, _ in observation.pooled)
    return observation._replace(sent=sent, path=0, logged=(), pooled=pooled)
