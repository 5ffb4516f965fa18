"""Refuses the connections of a lock's top-level code and constructor, which run outside the simulation.

The guard covers the loading thread while the file loads, and the threads that its code starts for as
long as they live. It prevents accidents, and is no defence against hostile code.
"""

import gc
import signal
import socket
import sys
import threading
from _thread import get_ident
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache, partial
from os.path import abspath
from pathlib import Path
from time import monotonic
from traceback import walk_stack
from types import FrameType
from typing import Any, NamedTuple, NoReturn

from splitbrain.errors import ConnectionAtLoadError
from splitbrain.host.clients import bar_libpq
from splitbrain.host.signals import Timer
from splitbrain.host.threads import THREAD_EVENTS
from splitbrain.host.undo import UndoScope, on_exit, set_attribute
from splitbrain.loading.client_hooks import NATIVE_CONNECT, install_client_hooks
from splitbrain.spec.ownership import is_library_file
from splitbrain.traces.characters import printable

#: How long loading waits for the first attempts of new threads, such as those of a pool.
SETTLE_SECONDS = 0.5
#: How often code is interrupted if it goes on after a refusal, or waits for a refused thread.
_TICK_SECONDS = 0.25
_ADDRESS_EVENTS = ("socket.connect", "socket.sendmsg", "socket.sendto")
_EVENTS = frozenset([*THREAD_EVENTS, *_ADDRESS_EVENTS, "socket.getaddrinfo", NATIVE_CONNECT])
_ADVICE = (
    "A check must not reach a real server, so this was refused. Move the import or the statement"
    " into main, where connections lead to the simulated stores"
)


class Refused(SystemExit):
    """Stops the loading thread. No client retries after a SystemExit."""


class _Guard:
    """The loading of one file."""

    def __init__(self, path: Path, code: str) -> None:
        self._path = path
        self.code = code
        self._loading_thread = get_ident()
        self.threads: list[threading.Thread] = []
        self.is_loading = True
        #: The message of the first refusal.
        self.refusal = ""

    def location(self) -> str:
        """The running line of the file, and the innermost one of the user's that it has called."""
        inner = ""
        for frame, line in walk_stack(sys._getframe()):
            file = frame.f_code.co_filename
            if abspath(file) == abspath(self._path):
                return f"{self._path}:{line}:{inner}"
            is_ours = frame.f_globals.get("__name__", "").startswith("splitbrain.")
            if not (inner or is_ours or is_library_file(file)) and file.endswith(".py"):
                inner = f" in {file}:{line},"
        return f"{self._path}:1:{inner}"

    def refuse(self, problem: str) -> NoReturn:
        """Record a refusal, and stop the code."""
        if not self.refusal:
            self.refusal = f"{problem}. {_ADVICE}"
            if not self.is_loading:
                # During a step of the check, `sys.stderr` discards its text.
                print(printable(f"warning: {self.refusal}"), file=sys.__stderr__)
        if get_ident() == self._loading_thread:
            raise Refused
        # Only this very class ends a thread without a traceback.
        raise SystemExit

    def interrupt(self, frame: FrameType | None) -> None:
        """A timer's handler."""
        if self.refusal:
            raise Refused

    def settle(self) -> None:
        """Let the finalisers and threads that the code has left make their attempts."""
        gc.collect()
        deadline = monotonic() + SETTLE_SECONDS
        for thread in self.threads:
            if thread.is_alive() and not self.refusal:
                thread.join(max(0, deadline - monotonic()))


class _Origin(NamedTuple):
    """The guard of a thread. location: the line that has started it; "" for the loading thread."""

    guard: _Guard
    location: str = ""


class _Current(threading.local):
    def __init__(self) -> None:
        # This runs once in each thread. `current_thread` may be the sandbox's substitute.
        thread = vars(threading)["_active"].get(get_ident())
        self.origin: _Origin | None = getattr(thread, "_splitbrain_origin", None)


_current = _Current()


@contextmanager
def offline(path: Path, code: str) -> Iterator[None]:
    """The block in which a lock's file runs. Raises ConnectionAtLoadError after any attempt.

    code: what messages call the part of the file that runs.
    """
    _install_audit_hook()
    install_client_hooks()
    guard = _Guard(path, code)
    try:
        with UndoScope():
            set_attribute(_current, "origin", _Origin(guard))
            # This stops the users of libpq that have no hook.
            bar_libpq()
            _keep_signal_handlers()
            with Timer("wall", guard.interrupt) as timer:
                timer.start(_TICK_SECONDS, _TICK_SECONDS)
                yield
            guard.settle()
    except Exception, SystemExit, BaseExceptionGroup:
        # After a refusal, any error is only its consequence.
        if not guard.refusal:
            raise
    finally:
        guard.is_loading = False
    if guard.refusal:
        raise ConnectionAtLoadError(guard.refusal)


def suspend_guard() -> None:
    """Until the scope ends, let a check that top-level code runs use its private server."""
    set_attribute(_current, "origin", None)


def _keep_signal_handlers() -> None:
    # An application's handler often releases its lock, which Ctrl-C would then do on the real server.
    if threading.current_thread() is threading.main_thread():
        for number in signal.valid_signals():
            on_exit(_restore_handler, number, signal.getsignal(number))


def _restore_handler(number: int, handler: Any) -> None:
    if handler is not None and signal.getsignal(number) != handler:
        signal.signal(number, handler)


@cache
def _install_audit_hook() -> None:
    # The hook outlives the globals of this module when Python exits.
    sys.addaudithook(partial(_audit, _EVENTS, _current))


def _audit(
    events: frozenset[str], current: _Current, event: str, arguments: tuple[Any, ...]
) -> None:
    if event not in events or current.origin is None:
        return
    guard, start = current.origin
    location = start or guard.location()
    actor = f"a thread that {guard.code} has started" if start else guard.code
    if event in THREAD_EVENTS:
        thread = getattr(arguments[0], "__self__", None)
        if not isinstance(thread, threading.Thread):
            guard.refuse(f"{location} {actor} starts a thread with _thread, which has no guard")
        vars(thread)["_splitbrain_origin"] = _Origin(guard, location)
        if guard.is_loading:
            guard.threads.append(thread)
    elif server := _server(event, arguments, sys._getframe(1)):
        guard.refuse(f"{location} {actor} connects to {server}")


def _server(event: str, arguments: tuple[Any, ...], caller: FrameType) -> str:
    """The server that an event is about to reach, or "" if it is harmless."""
    if event == NATIVE_CONNECT:
        # The arguments of the client may contain a password.
        return f"a server with {arguments[0]}"
    if event == "socket.getaddrinfo":
        # A client's look-up counts, so that the result does not depend on this machine's network.
        # Settings often look up their own address, but without a port.
        host, port, _, kind, *_ = arguments
        return f"{host}:{port}" if host and port and kind == socket.SOCK_STREAM else ""
    address = arguments[1]
    # On Windows, each event loop connects two sockets of its own.
    is_pair = caller.f_globals is vars(socket) and caller.f_code.co_name.endswith("socketpair")
    if address is None or is_pair:
        return ""
    return ":".join(map(str, address[:2])) if isinstance(address, tuple) else str(address)
