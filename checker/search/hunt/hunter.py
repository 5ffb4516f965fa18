"""Takes numbered walks and evaluates the properties on them.

A walk depends only on the seed and its number, so any process can take it again.
"""

import gc
from collections.abc import Callable, Collection, Sequence
from functools import cached_property, partial
from random import Random

from splitbrain.search.episodes.applicability import episodes_apply
from splitbrain.search.episodes.rounds import EpisodeSearch
from splitbrain.search.hunt.baseline import OUTAGE, Baseline, Signature
from splitbrain.search.hunt.causes import Sighting
from splitbrain.search.hunt.episode_trial import EpisodeTrial
from splitbrain.search.hunt.modes import HUNT_IN_MODEL, Mode
from splitbrain.search.hunt.recovery.progress import LEADER
from splitbrain.search.hunt.sampling import shares
from splitbrain.search.hunt.sampling.sampler import Sampler
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.settings import Options, Settings, draw_settings
from splitbrain.search.hunt.statistics import ACCEPTED, Statistics
from splitbrain.search.hunt.strategies.guided.restarts import Referee
from splitbrain.search.hunt.strategies.mix import StrategyMix, has_restarts
from splitbrain.search.hunt.testbeds import Testbed, Testbeds
from splitbrain.search.hunt.trial import Finding, RunTrial
from splitbrain.search.hunt.walk import Walk
from splitbrain.search.monitor import Monitor
from splitbrain.search.runs import Run, RunFilter
from splitbrain.semantics.system import System
from splitbrain.spec.clients import Linearizability, anomaly
from splitbrain.spec.properties import Property
from splitbrain.spec.real_code.panics import is_panic_group

#: After this many steps the memoised calls are discarded, so that memory does not grow with time.
RENEWAL_STEPS = 200_000
#: The same for the results that episodes have memoised, each of which takes about a kilobyte.
RENEWAL_RESULTS = 300_000
#: In this many walks, and in all sampled ones, a finding that differs from an accepted one only by
#: further faults is returned, so that shortening can show whether it needs them.
SCRUTINISED_WALKS = 300


class Hunter:
    """Takes the walks of one process."""

    def __init__(
        self,
        new_system: Callable[..., System],
        properties: Sequence[Property],
        seed: int,
        depth: int | None = None,
        mode: Mode = HUNT_IN_MODEL,
        options: Options | None = None,
    ) -> None:
        """new_system: builds a system with fresh nodes, given settings as keyword arguments."""
        self.new_system = new_system
        self.properties = properties
        self.mode = mode
        self.statistics = Statistics()
        #: The accepted findings, which walks do not return.
        self.baseline = Baseline()
        #: Whether the hunt ends after a given number of walks.
        self.has_walk_limit = False
        #: Called after each counted walk of the checker, with its testbed and its run.
        self.after_walk: Callable[[Testbed, Run], None] = lambda testbed, run: None
        #: Called before the memoised calls are discarded because there are too many.
        self.before_renewal: Callable[[], None] = lambda: None
        #: If it is set, a violation counts only in the runs that it accepts.
        self.is_claimed: RunFilter | None = None
        #: Given the work of a round or a walk with restarts, returns whether a limit ends it early.
        self.must_stop: Callable[[int], bool] = lambda work: False
        #: The findings of the walks with restarts, which would take long to repeat.
        self._restart_findings: dict[int, dict[str, Finding]] = {}
        #: The same for the rounds of episodes.
        self._round_findings: dict[int, dict[str, Finding]] = {}
        self._episodes: EpisodeSearch | None = None
        self._sightings: list[Sighting] = []
        self._seed = seed
        self._options = options or {}
        must_rest = any(prop.kind == "at_rest" for prop in properties)
        self._mix = StrategyMix(depth, mode, must_rest=must_rest)
        self._testbeds = Testbeds(new_system, properties)
        self.sampler = Sampler(self._testbeds, self._mix)
        self._steps_since_renewal = 0

    def renew(self) -> None:
        """Discard the memoised calls, and with them all live nodes."""
        self._testbeds.renew()
        self._episodes = None
        self._steps_since_renewal = 0

    def testbed(self, settings: Settings) -> Testbed:
        """The testbed for these settings."""
        return self._testbeds.get(settings)

    def testbeds_with_calls(self) -> list[Testbed]:
        """The kept testbeds. Episodes and drivers memoise nothing there, so a walk may be added."""
        if not any(testbed.watcher.monitor.values for testbed in self._testbeds.latest()):
            testbed = self.testbed({})
            names = {prop.name for prop in self.properties}
            trial = RunTrial(testbed, self.properties, names, Random(0), Statistics())
            trial.run(self._driving(testbed, Scale()), (), self.baseline)
        return self._testbeds.latest()

    def walk(
        self, number: int, names: Collection[str], known: Collection[str] = (), counts: bool = True
    ) -> dict[str, Finding]:
        """Take a walk, and its round if it has one.

        Returns the findings for the named properties, which may include NO_FAILURE.
        A panic or a stuck cluster is returned under the name of its group, unless that is `known`.
        counts: False if the walk is a repetition, which the statistics must not count again.
        """
        if self._steps_since_renewal > RENEWAL_STEPS:
            self.before_renewal()
            self.renew()
        elif self._episodes and self._episodes.size > RENEWAL_RESULTS:
            self.before_renewal()
            self.renew()
            # The tables are in reference cycles.
            gc.collect()
        random = Random(f"{self._seed} {number}")
        settings = draw_settings(random, self._options)
        statistics = self.statistics if counts else Statistics()
        steps_before = statistics.steps
        is_sampled = self._is_sampled(number, random)
        if self.mode.takes_only_rounds:
            found = {}
            statistics.walks += 1
        elif is_sampled:
            counted = statistics if counts else None
            found = self.sampler.walk(random, settings, names, known, self.baseline, counted)
        elif self._has_restarts(number):
            found = self._walk_with_restarts(number, names, random, counts=counts)
        else:
            testbed = self.testbed(settings)
            scale = Scale()
            if self.mode.varies_scope:
                scale = Scale.draw(random, testbed.table, number)
            trial = RunTrial(testbed, self.properties, names, random, statistics, self.is_claimed)
            found = trial.run(self._driving(testbed, scale), known, self.baseline)
            if counts:
                self.after_walk(testbed, tuple(trial.walk.run))
        self._steps_since_renewal += statistics.steps - steps_before
        if self._has_round(number) and (open_names := {*names} - found.keys()):
            found = found | self._take_round(number, open_names, counts=counts)
        new = {}
        for name, finding in found.items():
            if self.is_accepted(name, finding, strictly=is_sampled or number < SCRUTINISED_WALKS):
                statistics.tallies[ACCEPTED] += 1
                continue
            if finding.stall and counts:
                ingredients = self.signature(name, finding).ingredients
                self._sightings.append(Sighting(number, name, ingredients, is_sampled))
            if name not in known:
                new[name] = finding
        return new

    def is_long(self, number: int) -> bool:
        """Whether this walk may take seconds."""
        return self._has_restarts(number) or self._has_round(number)

    def _has_restarts(self, number: int) -> bool:
        return self.mode.restarts_walks and has_restarts(self._seed, number)

    def _has_round(self, number: int) -> bool:
        period = self.mode.round_period
        return bool(period) and (number + 1) % period == 0 and self._episodes_apply

    @cached_property
    def _episodes_apply(self) -> bool:
        return episodes_apply(self.testbed({}).system, self.properties)

    def _must_end(self, has_finding: bool, work: int, *, counts: bool) -> bool:
        """Whether the restarts or the round of a walk end early."""
        if has_finding and self.mode.ends_at_finding:
            return True
        # A repetition must reach its finding, even if the time has run out.
        return self.must_stop(work) if counts else has_finding

    def _take_round(self, number: int, names: set[str], *, counts: bool) -> dict[str, Finding]:
        earlier = self._round_findings.get(number, {})
        if not counts and earlier.keys() >= names:
            return earlier
        testbed = self.testbed({})
        if self._episodes is None:
            length = self._mix.length(len(testbed.system.ids))
            self._episodes = EpisodeSearch(testbed.system, testbed.starts, self.properties, length)

        def new_trial(wanted: set[str]) -> RunTrial:
            return RunTrial(
                testbed, self.properties, wanted, Random(0), Statistics(), self.is_claimed
            )

        trial = EpisodeTrial(
            self._episodes, new_trial, names, partial(self._must_end, counts=counts)
        )
        # A seed has the same rounds in every mode.
        random = Random(f"{self._seed} round {number // self.mode.round_period}")
        found = trial.run(random, self.mode.round_work, self.statistics if counts else Statistics())
        if found:
            self._round_findings[number] = found
        return found

    def _walk_with_restarts(
        self, number: int, names: Collection[str], random: Random, *, counts: bool
    ) -> dict[str, Finding]:
        earlier = self._restart_findings.get(number, {})
        if not counts and earlier.keys() >= {*names}:
            return earlier
        testbed = self.testbed({})
        statistics = self.statistics if counts else Statistics()
        trial = RunTrial(testbed, self.properties, names, random, statistics, self.is_claimed)

        def is_over() -> bool:
            return self._must_end(bool(trial.found), trial.work, counts=counts)

        referee = Referee(trial.test_progress, is_over)
        drive = partial(self._mix.drive_restarts, table=testbed.table, referee=referee)
        self._restart_findings[number] = trial.run(drive, (), self.baseline)
        return trial.found

    def take_sightings(self) -> list[Sighting]:
        """The stuck clusters since the last call, including those with known symptoms."""
        sightings = self._sightings
        self._sightings = []
        return sightings

    def replay(self, testbed: Testbed, run: Run, names: Collection[str]) -> dict[str, Finding]:
        """Like `walk`, for a given run of a testbed's system. Accepted findings are included."""
        return RunTrial(testbed, self.properties, names, Random(0), Statistics()).replay(run)

    def signature(self, name: str, finding: Finding) -> Signature:
        """The signature of a finding that is confirmed, or from the latest walk."""
        if is_panic_group(name):
            # The text of a panic identifies it.
            return Signature(name, "", frozenset(), frozenset())
        testbed = self.testbed(finding.settings)
        reason = finding.stall.goal_reason if finding.stall else finding.sampled_reason
        for prop in self.properties:
            if prop.name == name and not finding.objection:
                # The explanation of a history lists its operations, which differ in every run.
                reason = anomaly_in(testbed.system, prop, finding.run) or self.reason(prop, finding)
        group = finding.stall.group if finding.stall else name
        signature = Signature.of(group, reason, finding.run, finding.settings, testbed.table)
        stall = finding.stall
        if stall and len(stall.core) < len(testbed.system.ids):
            return signature.with_outage()
        return signature

    def accepted_signature(self, name: str, finding: Finding) -> Signature:
        """The signature with which a finding enters the baseline."""
        signature = self.signature(name, finding)
        stall = finding.stall
        # A failed failover needs no other ingredient, and would explain every stall with its symptom.
        if stall and (stall.is_in_failover or stall.stage == LEADER):
            return signature
        return signature._replace(faults=signature.faults - {OUTAGE})

    def reason(self, prop: Property, finding: Finding) -> str:
        """The explanation of a violation, as a trace stores it."""
        system = finding.system or finding.testbed.system
        action, state = finding.run[-1]
        before = finding.run[-2][1] if len(finding.run) > 1 else None
        value = Monitor(system, (), system.folds).value(prop, state, before, action)
        return value if isinstance(value, str) else ""

    def is_accepted(self, name: str, finding: Finding, strictly: bool = False) -> bool:
        """Whether the baseline has a finding.

        Args:
            strictly: Further kinds of faults make it another.
        """
        if not self.baseline.signatures or finding.failure:
            return False
        if finding.stall and self.baseline.has_panic_of(finding.stall.group):
            return True
        signature = self.signature(name, finding)
        # The symptom of a stall says more than that of a property, and is costly to shorten.
        if strictly and not (finding.stall or finding.objection):
            return self.baseline.explains(signature)
        return self.baseline.may_explain(signature)

    def extra_walk(
        self, random: Random, names: Collection[str], testbed: Testbed, scale: Scale
    ) -> dict[str, Finding]:
        """Take an uncounted walk with given settings and scale. Its stalls are unconfirmed."""
        trial = RunTrial(testbed, self.properties, names, random, Statistics())
        return trial.run(self._driving(testbed, scale), (), Baseline(), is_brief=True)

    def _is_sampled(self, number: int, random: Random) -> bool:
        if not self.mode.takes_samples or number < shares.FIRST_STEPWISE_WALKS:
            return False
        if not self.sampler.is_available:
            return False
        share = self._lasting_share
        if self.has_walk_limit:
            share = max(share, shares.early_share(number))
        return random.random() >= share

    @cached_property
    def _lasting_share(self) -> float:
        return shares.lasting_share(self._testbeds.roles({}), self.properties)

    def _driving(self, testbed: Testbed, scale: Scale) -> Callable[[Walk], None]:
        roles = None
        if self._mix.may_draw_plans(testbed.table):
            roles = self._testbeds.roles(testbed.settings)
        return partial(self._mix.drive, table=testbed.table, roles=roles, scale=scale)


def anomaly_in(system: System, prop: Property, run: Run) -> str:
    """If the property is linearizability, the kind of anomaly at the end of a run; otherwise ""."""
    if not isinstance(prop, Linearizability):
        return ""
    _, state = run[-1]
    return anomaly(prop.service, state.history[system.folds.index(prop.folds[0])])
