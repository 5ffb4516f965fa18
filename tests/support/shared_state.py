"""Observes the state of the process that splitbrain patches."""

import asyncio
import builtins
import ctypes
import gc
import importlib
import logging
import os
import random
import signal
import socket
import sys
import threading
import time
from datetime import datetime

from splitbrain.host import undo
from splitbrain.implementation.isolation import current

ATTRIBUTES = {
    builtins: ("hash", "open"),
    time: ("time", "sleep"),
    random: ("random",),
    os: ("getpid", "putenv"),
    socket: ("socket",),
    socket.socket: ("send",),
    datetime: ("now",),
    threading: ("Lock",),
    threading.Thread: ("start",),
    logging.Logger: ("callHandlers",),
    asyncio.BaseEventLoop: ("__init__",),
    importlib._bootstrap: ("_find_and_load",),
}
VARIABLES = ("HOSTNAME", "POD_NAME", "PGHOST", "PGSERVICE", "PGSERVICEFILE")

if sys.platform != "win32":
    getenv = ctypes.CDLL(None).getenv
    getenv.restype = ctypes.c_char_p


def shared_state():
    state = {
        "undo log": list(undo._log.entries),
        "isolation": current(),
        "collects garbage": gc.isenabled(),
        "profile function": sys.getprofile(),
        "trace function": sys.gettrace(),
        "variables": [os.environ.get(name) for name in VARIABLES],
    }
    for owner, names in ATTRIBUTES.items():
        for name in names:
            state[f"{owner.__name__}.{name}"] = vars(owner).get(name)
    if sys.platform != "win32":
        state["variables of C"] = [getenv(name.encode()) for name in VARIABLES]
        for number in (signal.SIGALRM, signal.SIGPROF, signal.SIGTERM, signal.SIGHUP):
            state[number.name] = signal.getsignal(number)
        for timer in (signal.ITIMER_REAL, signal.ITIMER_PROF):
            state[f"interval of timer {timer}"] = signal.getitimer(timer)[1]
    return state
