"""The parts of the standard library that a contender sees replaced.

`splitbrain.implementation.isolation` applies them, with its own substitutes for `time` and `random`.
"""

import _threading_local
import asyncio
import atexit
import importlib
import inspect
import io
import logging.config
import multiprocessing.process
import os
import platform
import queue
import random
import select
import signal
import socket
import ssl
import sys
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from datetime import UTC, date, datetime, tzinfo
from functools import partial
from typing import Any

from splitbrain.host.clients import NATIVE_CLIENTS, bar_libpq
from splitbrain.host.signals import Timer
from splitbrain.host.undo import (
    UndoScope,
    add_import_folder,
    hold,
    on_exit,
    pause_garbage_collection,
    set_attribute,
)
from splitbrain.implementation.isolation import Patches
from splitbrain.loading.offline import suspend_guard
from splitbrain.locks.rules import SEPARATE_MACHINES
from splitbrain.locks.runtime import (
    event_loop,
    guards,
    logs,
    machine,
    pools,
    psycopg_drivers,
    session_pools,
    sockets,
    threads,
)
from splitbrain.locks.runtime.garbage import garbage
from splitbrain.locks.runtime.hashing import with_repeatable_hash
from splitbrain.locks.runtime.process import Process

_real_import = importlib._bootstrap._find_and_load  # type: ignore[attr-defined]
_real_init_future = Future.__init__
_real_seed = random.Random.seed
_real_strftime = time.strftime


def _import(process: Process, name: str, *args: Any) -> Any:
    """Import a shared module without the substitutes, because it outlives the process."""
    if name in sys.modules:
        return _real_import(name, *args)
    modules = process.modules
    if modules is None:
        return _import_shared(process, name, *args)
    module = modules.load(name)
    if module is not None:
        return module
    # A library may use the modules of the process, but the patches must not search and keep them.
    try:
        with UndoScope():
            modules.suspend()
            _PATCHES.suspend()
            modules.apply()
            return _real_import(name, *args)
    finally:
        modules.separate_libraries()


def _import_shared(process: Process, name: str, *args: Any) -> Any:
    # As in a script, `main` can import the modules beside its file.
    folder = process.sites.folder
    with UndoScope():
        if folder not in sys.path:
            add_import_folder(len(sys.path), folder)
        _PATCHES.suspend()
        return _real_import(name, *args)


def _now(process: Process, cls: type[datetime], tz: tzinfo | None = None) -> datetime:
    return cls.fromtimestamp(process.wall_seconds(), tz)


def _calendar(real: Callable[[float], Any], process: Process, seconds: float | None = None) -> Any:
    return real(process.wall_seconds() if seconds is None else seconds)


def _strftime(process: Process, pattern: str, moment: Any = None) -> str:
    return _real_strftime(pattern, moment or time.localtime())


def _seed(process: Process, generator: random.Random, a: Any = None, version: int = 2) -> None:
    _real_seed(generator, process.generator().getrandbits(64) if a is None else a, version)


def _init_future(process: Process, future: Future[Any]) -> None:
    _real_init_future(future)
    future.__class__ = with_repeatable_hash(type(future))  # type: ignore[arg-type]


def _host_name(process: Process, name: str = "") -> str:
    return name or process.identity.name


def _ignore(process: Process, /, *args: Any, **options: Any) -> None:
    """The substitute of a function whose effect the simulation does not need."""


def _on_own_machine(
    real: Any, substitute: Any, process: Process, /, *args: Any, **options: Any
) -> Any:
    if not SEPARATE_MACHINES.is_in(process.rules):
        return real(*args, **options)
    return substitute(process, *args, **options)


def _refuse(problem: str, process: Process, /, *args: Any, **options: Any) -> None:
    process.refuse(problem)


_refuse_connection = partial(_refuse, guards.REAL_CONNECTION)


def _functions() -> dict[Any, Callable[..., Any]]:
    """The substitute of each function or class, for the modules that are imported by now."""
    functions: dict[Any, Callable[..., Any]] = {
        _real_import: _import,
        time.ctime: partial(_calendar, time.ctime),
        time.gmtime: partial(_calendar, time.gmtime),
        time.localtime: partial(_calendar, time.localtime),
        time.strftime: _strftime,
        os.urandom: lambda process, size: process.generator().randbytes(size),
        uuid.uuid1: lambda process, *args, **options: uuid.UUID(bytes=os.urandom(16), version=1),
        uuid.getnode: lambda process: process.pid,
        os.getpid: lambda process: process.pid,
        os._exit: Process.exit,
        platform.node: _host_name,
        socket.gethostname: _host_name,
        socket.getfqdn: _host_name,
        socket.getaddrinfo: sockets.getaddrinfo,
        socket.socket: sockets.Socket,
        select.select: sockets.select,
        threading.Lock: lambda process: threads.Lock(),
        vars(threading)["_allocate_lock"]: lambda process: threads.Lock(),
        vars(threading)["_CRLock"]: lambda process: vars(threading)["_PyRLock"](),
        threading.local: lambda process: _threading_local.local(),
        threading.get_ident: threads.get_ident,
        threading.get_native_id: threads.get_ident,
        threading.current_thread: threads.current_thread,
        queue.SimpleQueue: lambda process: queue.Queue(),
        asyncio.new_event_loop: event_loop.EventLoop,
        asyncio.get_event_loop: event_loop.get_event_loop,
        asyncio.set_event_loop: event_loop.set_event_loop,
        # These handlers would otherwise run in the checker.
        signal.signal: lambda process, number, handler: signal.SIG_DFL,
        atexit.register: lambda process, function, *args, **options: function,
    }
    newer = machine.functions()
    # Windows has none of these.
    if hasattr(os, "uname"):
        newer[os.uname] = lambda process: os.uname_result(machine.uname(process))
    if hasattr(select, "poll"):
        functions[select.poll] = sockets.Poll
    if hasattr(signal, "alarm"):
        refuse_alarm = partial(_refuse, "sets an alarm on the real clock: use threading.Timer")
        functions[signal.alarm] = refuse_alarm
    for module, names in NATIVE_CLIENTS.items():
        for name in names:
            if function := getattr(sys.modules.get(module), name, None):
                functions[function] = _refuse_connection
                # A module may have imported it before `client_hooks` wrapped it.
                functions[inspect.unwrap(function)] = _refuse_connection
    for real, substitute in newer.items():
        functions[real] = partial(_on_own_machine, real, substitute)
    return functions | psycopg_drivers.functions()


_METHODS: dict[tuple[type, str], Callable[..., Any]] = {
    (threading.Thread, "start"): threads.start,
    (ThreadPoolExecutor, "submit"): threads.submit,
    (datetime, "now"): _now,
    (datetime, "utcnow"): lambda process, cls: _now(process, cls, UTC).replace(tzinfo=None),
    (date, "today"): lambda process, cls: cls.fromtimestamp(process.wall_seconds()),
    (Future, "__init__"): _init_future,
    (random.Random, "seed"): _seed,
    (logging.Logger, "isEnabledFor"): logs.is_enabled_for,
    (logging.Logger, "_log"): logs.log,
    (logging.Logger, "addHandler"): logs.add_handler,
    (logging.Logger, "callHandlers"): _ignore,
    (logging.FileHandler, "_open"): lambda process, handler: _Discard(),
    (logging.config.DictConfigurator, "configure"): _ignore,
    (ssl.SSLContext, "wrap_socket"): sockets.wrap_socket,
    # Certificates are slow to load, and those of a deployment are not on this machine.
    (ssl.SSLContext, "load_cert_chain"): _ignore,
    (ssl.SSLContext, "load_default_certs"): _ignore,
    (ssl.SSLContext, "load_verify_locations"): _ignore,
    (multiprocessing.process.BaseProcess, "start"): partial(_refuse, guards.CHILD_PROCESS),
    # A connection may have been opened before the check.
    (socket.socket, "send"): _refuse_connection,
    (socket.socket, "sendall"): _refuse_connection,
    (ssl.SSLSocket, "send"): _refuse_connection,
    (ssl.SSLSocket, "write"): _refuse_connection,
}
_STANDARD_MODULES = (
    "_frozen_importlib", "_threading_local", "asyncio", "atexit", "builtins", "io", "os",
    "platform", "queue", "select", "signal", "socket", "threading", "timeit", "uuid",
)  # fmt: skip
_PATCHES = Patches(
    _functions,
    lambda: _METHODS | pools.methods() | session_pools.methods() | psycopg_drivers.methods(),
    _STANDARD_MODULES,
    covers_definitions=True,
)


#: The variables and the callback of libpq's drivers are global, like the patches.
_ONE_THREAD = threading.RLock()


class _Discard(io.TextIOBase):
    def write(self, text: str) -> int:
        return len(text)


@contextmanager
def sandbox() -> Iterator[None]:
    """The block in which processes and stores run. Their output is discarded."""
    guards.install_audit_hook()
    with UndoScope():
        hold(_ONE_THREAD)
        suspend_guard()
        # A collection would run the finalisers of one process in the middle of another's step.
        pause_garbage_collection()
        on_exit(garbage.hide)
        with Timer("wall", guards.StepWatch()) as timer, UndoScope():
            set_attribute(sys, "stdout", _Discard())
            set_attribute(sys, "stderr", _Discard())
            set_attribute(sys, "unraisablehook", lambda error: None)
            bar_libpq()
            psycopg_drivers.wait_in_python()
            _PATCHES.apply()
            timer.start(guards.TICK_SECONDS, guards.TICK_SECONDS)
            yield
