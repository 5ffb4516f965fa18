"""When a search with deferred replies must stop."""

from types import SimpleNamespace

import pytest

from splitbrain import Environment
from splitbrain.search.deferred.explorer import DeferringExplorer
from splitbrain.search.monitor import Monitor
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from tests.support.counting import Counting, low


@pytest.mark.parametrize("reason", [None, StopReason("time", 1), StopReason("interrupted")])
def test_the_search_stops_at_a_resource_limit_or_an_interrupt(reason):
    system = System.checking(Counting(nodes=2), Environment(), [low])
    monitor = Monitor(system, [low])
    explorer = DeferringExplorer(system, monitor, SearchRequest(), symmetry=None)
    watchdog = SimpleNamespace(stop_reason=lambda: reason)
    assert explorer.explore(watchdog, progress=None, enough=None).stopped == reason
