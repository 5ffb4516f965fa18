"""Takes sampled walks, and has their suspicions examined."""

from collections import Counter
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from functools import cached_property
from itertools import pairwise
from random import Random

from splitbrain.errors import ModelError
from splitbrain.search.hunt.baseline import Baseline
from splitbrain.search.hunt.plans import ops
from splitbrain.search.hunt.plans.builder import PlanBuilder
from splitbrain.search.hunt.plans.ops import DELIVER, DUPLICATE, REBOOT, SEED_BITS, WIPE, Step
from splitbrain.search.hunt.plans.roles import EventRoles
from splitbrain.search.hunt.sampling.examination import (
    Evidence,
    Examination,
    SampledCase,
    interpreted,
)
from splitbrain.search.hunt.sampling.quick_recovery import QuickRecovery, draw_ending
from splitbrain.search.hunt.sampling.sampled_walk import (
    begin_walk,
    can_sample,
    rebooted_nodes,
    without_looks,
)
from splitbrain.search.hunt.sampling.suspicions import Screening, Suspicion
from splitbrain.search.hunt.sampling.triage import Triage
from splitbrain.search.hunt.settings import Settings
from splitbrain.search.hunt.statistics import (
    DISMISSED,
    RECOVERY_STEPS,
    SAMPLED,
    UNCHECKED,
    UNEXAMINED,
    Statistics,
)
from splitbrain.search.hunt.strategies.mix import StrategyMix
from splitbrain.search.hunt.testbeds import Testbeds
from splitbrain.search.hunt.trial import Finding
from splitbrain.search.hunt.view_fields import leads
from splitbrain.search.hunt.walk import WalkEndedError
from splitbrain.search.repeating import FRESH_NODE_TRIES
from splitbrain.spec.real_code.recovery import RECOVERS

#: A walk draws one of these as the steps between two samples, besides those that its strategy takes.
LOOK_PERIODS = (1, 30, 200)
LOOK_PERIOD_WEIGHTS = (1, 5, 94)
#: The length of the walk on which the driver's interpreter is compared with the checker's.
COMPARED_STEPS = 60
#: The faults for which a step of a trail stands.
_FAULT_KINDS = {
    DUPLICATE: ("duplicate",),
    REBOOT: ("crash", "restart"),
    WIPE: ("crash", "disk-lost", "restart"),
}


class Sampler:
    """Serves one `Hunter`."""

    def __init__(self, testbeds: Testbeds, mix: StrategyMix) -> None:
        self._testbeds = testbeds
        self._mix = mix
        self._triage = Triage()
        #: The examinations of the latest counted walk, by its seed. It is repeated if it has findings.
        self._latest: dict[tuple[int, Suspicion], Examination] = {}
        self._recovery_names = [p.name for p in testbeds.properties if p.kind == RECOVERS.kind]
        #: Returns a true value once the hunt must end.
        self.must_stop: Callable[[], object] = lambda: False
        #: Called with a warning if the driver's plans cannot be used.
        self.warn: Callable[[str], None] = lambda text: None

    @cached_property
    def is_available(self) -> bool:
        """Whether the driver has plans, and runs them as the checker does."""
        if not can_sample(self._testbeds.get({}).system):
            return False
        # Threaded code may diverge now and then.
        if any(self._agrees_with_interpreter() for _ in range(FRESH_NODE_TRIES)):
            return True
        self.warn(
            "the nodes behave differently when the driver runs a whole walk, so the hunt takes each"
            " step itself, which is slower: reading a view or the enabled events must not change a"
            " node, and nodes must share no state"
        )
        return False

    def walk(
        self,
        random: Random,
        settings: Settings,
        names: Collection[str],
        known: Collection[str],
        baseline: Baseline,
        statistics: Statistics | None,
    ) -> dict[str, Finding]:
        """See `Hunter.walk`.

        Args:
            statistics: None for a repetition, which examines every suspicion.
        """
        case, stage = self._sample(random, settings)
        all_names = [prop.name for prop in self._testbeds.properties]
        if statistics is None and set(names).isdisjoint(all_names):
            # A panic or a failure may have appeared in the examination of any property.
            names = all_names
        wanted = [prop for prop in self._testbeds.properties if prop.name in names]
        screening = Screening(case.walk, wanted, case.length, case.history_length)
        suspicions = [each for each in screening.suspicions if each.name not in known]
        if statistics:
            self._latest.clear()
            self._count(case, screening, statistics)
        found: dict[str, Finding] = {}
        for suspicion in suspicions:
            found |= self._examine(case, suspicion, known, baseline, statistics)
        has_ended_early = bool(case.walk.panic or case.walk.failure)
        if case.ending and has_ended_early and suspicions and not found:
            # The steps of this phase may lie beyond the bounds, which the checker's phase lifts too.
            stage = "survive"
        for name in self._recovery_names:
            if stage and name in names:
                suspicion = Suspicion(name, stage, case.length)
                found |= self._examine(case, suspicion, known, baseline, statistics)
        return found

    def _sample(self, random: Random, settings: Settings) -> tuple[SampledCase, str]:
        """A walk, and the stage that its recovery phase has missed, if any."""
        roles = self._testbeds.roles(settings)
        strategy, max_steps = self._mix.draw_for_driver(roles.table, random)
        seed = random.getrandbits(SEED_BITS)
        (look_period,) = random.choices(LOOK_PERIODS, LOOK_PERIOD_WEIGHTS)
        walk = begin_walk(roles, settings, seed, max_steps, look_period)
        with suppress(WalkEndedError):
            strategy.drive(PlanBuilder(walk, roles, random))
        case = SampledCase(
            walk, roles, settings, seed, max_steps, None, len(walk.trail), len(walk.history)
        )
        if walk.panic or walk.failure or not self._recovery_names:
            return case, ""
        if random.random() >= strategy.recovery_probability:
            return case, ""
        ending = draw_ending(walk, roles, random)
        try:
            stage = QuickRecovery(walk, roles, ending).missing_stage()
        except WalkEndedError:
            stage = ""
        except ModelError:
            # The checker's phase reports the mistake in the adapter.
            stage = "error"
        return case._replace(ending=ending), stage

    def _examine(
        self,
        case: SampledCase,
        suspicion: Suspicion,
        known: Collection[str],
        baseline: Baseline,
        statistics: Statistics | None,
    ) -> dict[str, Finding]:
        examination = Examination(self._testbeds, case, suspicion, self._mix.depth, self.must_stop)
        if statistics is None:
            return self._latest.get((case.seed, suspicion), examination).run(known, baseline)
        self._latest[case.seed, suspicion] = examination
        triage = self._triage
        is_new = triage.is_new(suspicion, _ingredients(case.roles, examination.evidence))
        if not (is_new or triage.has_credit):
            statistics.tallies[UNEXAMINED] += 1
            statistics.unexamined.add(suspicion.name)
            return {}
        found = examination.run(known, baseline)
        if is_new:
            needed = _ingredients(case.roles, examination.evidence) if found else None
            triage.record_new(suspicion, needed)
        else:
            triage.record_familiar(examination.cost)
        if not found:
            statistics.tallies[DISMISSED] += 1
        return found

    def _agrees_with_interpreter(self) -> bool:
        roles = self._testbeds.roles({})
        nodes = roles.table.servers
        events = roles.indexes(event for event in roles.table.events if event.handler)
        round = [ops.fire(events, nodes), ops.deliver(nodes, nodes, count=4 * len(nodes))]
        walk = begin_walk(roles, {}, 0, COMPARED_STEPS)
        with suppress(WalkEndedError):
            walk.run([ops.repeat(round, COMPARED_STEPS), ops.look()])
        self._testbeds.renew()
        case = SampledCase(walk, roles, {}, 0, COMPARED_STEPS, ending=None, length=len(walk.trail))
        repetition = interpreted(self._testbeds, case)
        if walk.panic or walk.failure:
            return bool(repetition.trial.found)
        return walk.trail == repetition.interpreter.trail and repetition.agrees_with(walk)

    def _count(self, case: SampledCase, screening: Screening, statistics: Statistics) -> None:
        walk = case.walk
        system = case.roles.system
        steps = without_looks(walk.trail[: case.length])
        self._triage.count_walk(len(walk.trail))
        statistics.walks += 1
        statistics.tallies[SAMPLED] += 1
        statistics.steps += len(walk.trail) - len(walk.samples)
        if case.ending:
            statistics.tallies[RECOVERY_STEPS] += len(without_looks(walk.trail[case.length :]))
        statistics.longest_run = max(statistics.longest_run, len(steps))
        statistics.varied.update(case.settings)
        statistics.coverage.update(_coverage(case.roles, steps))
        statistics.evaluated.update([*screening.applicable(statistics.evaluated)])
        statistics.count_operations(system.subject.clients, walk.history[: case.history_length])
        if screening.has_unchecked_history:
            statistics.tallies[UNCHECKED] += 1
        if not (walk.panic or walk.failure):
            _record_activity(case, statistics)


def _record_activity(case: SampledCase, statistics: Statistics) -> None:
    """Record the signs that the hunt has exercised the code."""
    if statistics.has_seen_leader and statistics.has_seen_change and statistics.has_seen_delivery:
        return
    steps = without_looks(case.walk.trail[: case.length])
    samples = [sample for sample in case.walk.samples if sample.length <= case.length]
    statistics.has_seen_leader |= any(leads(view) for sample in samples for view in sample.views)
    for before, after in pairwise(samples):
        rebooted = rebooted_nodes(case.walk.trail[before.length : after.length])
        for node, view in enumerate(after.views):
            if node not in rebooted and view != before.views[node]:
                statistics.has_seen_change = True
    actors = {number: node for _, node, _, _, number in steps}
    for code, node, origin, _, _ in steps:
        if code == DELIVER and actors.get(origin, origin) != node:
            statistics.has_seen_delivery = True


def _coverage(roles: EventRoles, steps: Sequence[Step]) -> Counter[str]:
    names = roles.system.event_names
    coverage = Counter[str]()
    for code, count in Counter([step[0] for step in steps]).items():
        if code >= 0:
            event = roles.table.events[code]
            coverage[names.key(event.kind, event.name)] += count
        elif code == DELIVER:
            (message_type,) = roles.table.message_types
            assert message_type
            coverage[names.key("deliver", message_type.__name__)] += count
        else:
            for fault in roles.table.faults(*_FAULT_KINDS[code]):
                coverage[names.key(fault.kind, fault.name)] += count
    return coverage


def _ingredients(roles: EventRoles, evidence: Evidence) -> frozenset[str]:
    """The settings, admin events and faults of a trail."""
    codes = {step[0] for step in evidence.trail}
    families = [roles.table.events[code].family for code in codes.intersection(roles.admin_events)]
    faults = [kind for code in codes for kind in _FAULT_KINDS.get(code, ())]
    # Shortening in the driver cannot show whether the number of nodes matters.
    return frozenset((*evidence.settings, *families, *faults)) - {"nodes"}
