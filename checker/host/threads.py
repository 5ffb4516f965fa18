"""The audit events that precede the start of a real thread."""

import _thread
import sys
import threading
from typing import Any

#: The first argument of each is the function that the thread runs.
THREAD_EVENTS = ("_thread.start_new_thread", "_thread.start_joinable_thread")
_real_start = _thread.start_new_thread


def audit_thread_starts() -> None:
    """Supply the event, which Python 3.11 may lack. Like an audit hook, this stays in effect."""
    if sys.version_info < (3, 12):
        vars(_thread)["start_new_thread"] = _audited_start
        vars(threading)["_start_new_thread"] = _audited_start


def _audited_start(function: Any, args: Any, keywords: Any = None, /) -> int:
    sys.audit(THREAD_EVENTS[0], function, args, keywords)
    return _real_start(function, args, keywords or {})
