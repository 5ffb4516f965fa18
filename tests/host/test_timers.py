"""Limits on time, with the system's timers and with the thread that replaces them."""

import signal
import threading
from time import monotonic

import pytest

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.limits import LimitExceeded, ReadLimits, reading
from splitbrain.host.signals import Timer
from splitbrain.semantics.watchdog import Stopped, Watchdog
from tests.support.processes import HUNG

pytestmark = pytest.mark.smoke


@pytest.fixture(autouse=True, params=["interval timers", "a thread"])
def timers(request, monkeypatch):
    if request.param == "a thread":
        monkeypatch.delattr(signal, "setitimer", raising=False)
    before = [*map(signal.getsignal, signal.valid_signals())], threading.active_count()
    yield
    assert [*map(signal.getsignal, signal.valid_signals())] == before[0]
    assert threading.active_count() <= before[1]


def spin():
    deadline = monotonic() + HUNG
    while monotonic() < deadline:
        pass


@pytest.mark.release
def test_an_endless_loop_is_stopped(monkeypatch):
    monkeypatch.setattr("splitbrain.semantics.watchdog.GRACE", 0)
    with pytest.raises(Stopped, match="time"), Watchdog(seconds=0):
        spin()


def test_an_endless_reader_is_stopped_inside_a_search():
    stopped = pytest.raises(LimitExceeded, match=r"a\.yml:1")
    with stopped, Watchdog(), ReadLimits(0.1).enforced(), reading(Place("a.yml", 1)):
        spin()


def test_ctrl_c_stops_a_search_at_a_safe_point():
    with Watchdog() as watchdog:
        signal.raise_signal(signal.SIGTERM)
        assert watchdog.stop_reason().kind == "interrupted"


def test_a_timer_without_a_thread_does_not_fail(monkeypatch):
    def refuse(thread):
        raise RuntimeError("can't start new thread")

    monkeypatch.setattr(threading.Thread, "start", refuse)
    with Timer("wall", pytest.fail) as timer:
        timer.start(HUNG, HUNG)
    with Watchdog(seconds=0, begun=0) as watchdog:
        assert watchdog.stop_reason().kind == "time"
