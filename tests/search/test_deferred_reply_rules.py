"""When a search with deferred replies must stop, and which steps it must not skip."""

from types import SimpleNamespace

import pytest

import splitbrain as sb
from splitbrain import Environment
from splitbrain.search.deferred.explorer import DeferringExplorer
from splitbrain.search.monitor import Monitor
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from tests.support.counting import Counting, low
from tests.support.late_listeners import (
    AnnouncesAtOnce,
    AnnouncesDuringAnOutage,
    ListensAlone,
    first_moves_first,
)


@pytest.mark.parametrize("reason", [None, StopReason("time", 1), StopReason("interrupted")])
def test_the_search_stops_at_a_resource_limit_or_an_interrupt(reason):
    system = System.checking(Counting(nodes=2), Environment(), [low])
    monitor = Monitor(system, [low])
    explorer = DeferringExplorer(system, monitor, SearchRequest(), symmetry=None)
    watchdog = SimpleNamespace(stop_reason=lambda: reason)
    assert explorer.explore(watchdog, progress=None, enough=None).stopped == reason


def deferring_check(model, *properties):
    report = sb.check(model, properties=properties, reduce=True)
    assert "deferred-replies" in report.reductions
    return report


@pytest.mark.parametrize("model", [ListensAlone, AnnouncesAtOnce, AnnouncesDuringAnOutage])
@pytest.mark.parametrize("prop", ["never_gets_1", "never_gets_2"])
def test_a_message_that_will_have_an_effect_is_not_stale(model, prop):
    assert deferring_check(model(), prop).verdict == "violated"


def test_a_step_is_judged_under_each_history():
    assert deferring_check(ListensAlone(), first_moves_first).verdict == "violated"
