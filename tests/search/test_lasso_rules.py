"""The cycle of a liveness counterexample ends in the state in which it begins."""

from itertools import count
from types import SimpleNamespace

from attrs import evolve

import splitbrain as sb
from splitbrain.search.lasso import Lasso
from splitbrain.search.progress.fair_lassos import Demand, _fair_cycle
from splitbrain.search.reductions.lifting import lift_lasso
from splitbrain.semantics.fair_steps import FairnessLabel
from splitbrain.semantics.system import System
from tests.support.counting import variant


def test_a_fair_cycle_returns_to_its_start_once_every_condition_is_met():
    expansions = count()

    def edges(state):
        assert next(expansions) < 100, "the cycle never closes"
        return [((state + 1) % 3, FairnessLabel("tick"))]

    # A ring of three states, whose first step already meets the only fairness condition.
    ring = SimpleNamespace(
        system=System(variant()(), sb.Environment()),
        state=lambda at: SimpleNamespace(world=None),
        fairness=SimpleNamespace(is_strong=[False], conditions=lambda label: (0,)),
        edges=edges,
        demand=lambda state: Demand(enabled={0}, persisting={0}),
        are_connected=lambda first, second: True,
    )
    assert [state for state, _ in _fair_cycle(ring, start=0)] == [1, 2, 0]


def test_a_cycle_without_dead_messages_is_lifted_unchanged():
    @sb.timeout()
    def tick(self, s):
        return sb.Outcome(evolve(s, term=1 - s.term))

    system = System(variant(tick=tick)(nodes=1), sb.Environment())
    (start,) = system.initial_states()
    ((action, toggled),) = system.successors(start)
    lasso = Lasso(((None, start), (action, toggled), (action, start)), trapped=0, loop=0)
    assert lift_lasso(system, lasso) == lasso
