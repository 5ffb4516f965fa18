"""Random plans, and a stand-in for a driver with plans that needs no compiler."""

from contextlib import suppress
from random import Random

import attrs

from splitbrain.implementation.subject import RealCode
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.hunt import testbeds
from splitbrain.search.hunt.baseline import Baseline
from splitbrain.search.hunt.plans import ops
from splitbrain.search.hunt.plans.interpreter import PlanInterpreter
from splitbrain.search.hunt.sampling import examination, sampler
from splitbrain.search.hunt.sampling.examination import SampledCase, interpreted
from splitbrain.search.hunt.sampling.sampled_walk import NO_LIMIT, SampledWalk, begin_walk
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.statistics import Statistics
from splitbrain.search.hunt.trial import RunTrial
from splitbrain.search.hunt.walk import WalkEndedError
from splitbrain.search.repeating import panic_in
from splitbrain.semantics.system import System
from splitbrain.spec.clients import Linearizability
from tests.support.small_raft import hunt_plan

#: Fault models that a driver must follow. Their small budgets run out within a walk.
SCOPES = (
    {},
    {"network": "fifo", "drops": 3, "duplicates": 2, "requests": 5},
    {"network": "set", "crashes": 2, "lost_disks": 1},
)
CONDITIONS = ("leads", "follows", "commits", "answered", "stepped")


def beds_of(plan):
    def new_system(**settings):
        return attrs.evolve(plan, protocol=plan.subject.with_parameters(settings)).system()

    return testbeds.Testbeds(new_system, plan.properties)


def random_op(random, nodes, events, depth=0):
    choice = random.choice

    def some(items):
        return choice((items, random.sample(items, random.randint(1, len(items)))))

    until = choice((None, ops.Until(choice(CONDITIONS), some(nodes))))
    if depth < 2 and random.random() < 0.2:
        parts = [random_op(random, nodes, events, depth + 1) for _ in range(3)]
        mixed = ops.mix([(part, random.randint(1, 5)) for part in parts], 6)
        return choice((mixed, ops.repeat(parts, 2, until)))
    options = {name: choice((0, 0, 30)) for name in ("reorder", "delay", "duplicate")}
    age = choice((0, 0, 0, 1, 2, ops.SLOW_AGE))
    weighted = [
        (ops.fire(some(events), some(nodes)), 12),
        (ops.fire_all(some(events), [choice(nodes)]), 1),
        (ops.deliver(nodes, nodes, 30, until), 10),
        (ops.deliver(some(nodes), some(nodes), choice((1, 9)), until, age=age, **options), 8),
        (ops.hold(some(nodes), some(nodes)), 2),
        (ops.release(some(nodes), some(nodes), choice((0, 2))), 2),
        (ops.slow_types(choice((0, 30))), 1),
        (ops.prompt([choice(events)], [choice(nodes)]), 0.5),
        (ops.reboot(some(nodes), wipes=choice((True, False))), 1),
        (ops.look(), 3),
        (ops.lift_limits(), 0.1),
    ]
    return random.choices(*zip(*weighted, strict=True))[0]


def compare_interpreters(model, walks):
    """Run random plans, and their thinned trails, in a driver and in Python. Returns the walks."""
    taken = []
    for scope in SCOPES:
        plan = hunt_plan(model, **scope if model.__adapter__.clients else scope | {"requests": 0})
        beds = beds_of(plan)
        roles = beds.roles({})
        events = roles.indexes(event for event in roles.table.events if event.handler)
        for _ in range(walks):
            random = Random(len(taken))
            random_plan = [random_op(random, roles.table.servers, events) for _ in range(40)]
            taken.append(_compare(beds, random_plan, random))
            thinned = [step for step in taken[-1].trail if random.random() < 0.95]
            taken.append(_compare(beds, [ops.replay(thinned)], random))
        plan.subject.close()
    return taken


def _compare(beds, plan, random):
    roles = beds.roles({})
    seed = random.getrandbits(ops.SEED_BITS)
    walk = begin_walk(roles, {}, seed, max_steps=120)
    with suppress(WalkEndedError):
        walk.run(plan[:10])
        walk.run([*plan[10:], ops.look()])
    assert walk.failure is None
    repetition = interpreted(beds, SampledCase(walk, roles, {}, seed, 120, None, 0))
    assert walk.trail == repetition.interpreter.trail
    assert repetition.agrees_with(walk)
    assert bool(walk.panic) == bool(repetition.trial.found)
    return walk


class InterpretedWalk(SampledWalk):
    """Runs plans on nodes of its own, and shows only what a driver would."""

    #: An adapter can read this to behave differently inside the "driver".
    is_running = False

    def __init__(self, roles, settings, seed, max_steps, look_period=0):
        super().__init__()
        model = roles.system.subject.with_parameters(settings)
        properties = [prop for prop in model.properties if isinstance(prop, Linearizability)]
        system = System.checking(model, roles.system.environment, properties)
        testbed = testbeds.Testbeds(lambda: system, ()).get({})
        self._trial = RunTrial(testbed, (), [NO_FAILURE.name], Random(0), Statistics())
        self._trial.walk.max_steps = NO_LIMIT
        self._interpreter = PlanInterpreter(
            self._trial.walk, testbed.table, Scale(), seed, max_steps
        )

    def run(self, plan):
        self.plan += plan
        InterpretedWalk.is_running = True
        found = self._trial.run(lambda walk: self._interpreter.run(plan), (), Baseline())
        InterpretedWalk.is_running = False
        walk = self._trial.walk
        self.trail = self._interpreter.trail
        self.samples = self._interpreter.samples
        self.history = [event for history in walk.state.history for event in history]
        self.panic = panic_in(walk.system, walk.state)
        if found:
            raise WalkEndedError


def sample_python_adapters(monkeypatch):
    """Make every walk of a hunt a sampled one."""
    monkeypatch.setattr(RealCode, "has_plans", lambda self: True)
    monkeypatch.setattr(sampler, "begin_walk", InterpretedWalk)
    monkeypatch.setattr(examination, "begin_walk", InterpretedWalk)
    # The stand-in is no faster than the checker.
    monkeypatch.setattr(examination, "MAX_SHORTENING_STEPS", 400)
    monkeypatch.setattr(examination, "SHORTENING_FACTOR", 0)
    monkeypatch.setattr("splitbrain.search.hunt.findings.EXTRA_WALKS", 0)
    take_no_stepwise_walks(monkeypatch)


def take_no_stepwise_walks(monkeypatch):
    for name in ("FIRST_STEPWISE_WALKS", "STEPWISE_SHARE", "HIGH_STEPWISE_SHARE", "HALVING_WALKS"):
        monkeypatch.setattr(f"splitbrain.search.hunt.sampling.shares.{name}", 0)
