"""One attempt to prove an @at_rest property: a check, real runs, the translation and the solver."""

from collections.abc import Iterator
from contextlib import suppress
from itertools import permutations
from pathlib import Path
from random import Random
from typing import Any

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.errors import ModelError, UsageError
from splitbrain.proofs import files, scope
from splitbrain.proofs.at_rest.runs import RestingRuns
from splitbrain.proofs.at_rest.traps import Trap
from splitbrain.proofs.at_rest.validation import RestValidator
from splitbrain.proofs.base_attempt import FIRST_STATES, BaseAttempt, FinishedError
from splitbrain.proofs.result import ProofReport, Verdict
from splitbrain.proofs.trusted.coverage import check_property
from splitbrain.proofs.trusted.quiescence import RestEncoding, encode_rest, verify_rest
from splitbrain.proofs.walks import InstanceWalker, check_deliveries
from splitbrain.runs.recording import trace_of
from splitbrain.search.monitor import Monitor
from splitbrain.search.runs import Run
from splitbrain.search.shortening import Shortener, Symptom
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.traces.scope import counted

#: The fewest runs that are taken. They supply the states with which the translation is compared.
_LEAST_RUNS = 4
#: The most runs that look for a quiescent state, for a violation, or for a trap.
_MOST_RUNS = 60
#: The number and the length of the walks that look for a message without a handler.
_WALKS = 30
_WALK_STEPS = 40
#: The number of real states of each kind that are compared with the translation.
_TESTED_STATES = 4
_REASONS = {
    "sat": (
        "the solver cannot exclude a quiescent state that violates it. That state may be"
        " unreachable, so the property may still hold: search with `splitbrain check`"
    ),
    "unknown": "the solver gave up",
}


class RestAttempt(BaseAttempt):
    """An attempt to prove an @at_rest property for the model's number of nodes."""

    def run(self, proof: Path | None, seed: int) -> ProofReport:
        """Return the result. Raises RefusedError, UsageError and ModelError."""
        check_property(self._property, "at_rest")
        scope.check_faults([self._model], self._world)
        if proof and files.read_lemmas(proof) != []:
            raise UsageError(f"{proof}: the proof of an @at_rest property uses no lemmas")
        report = self._finished(lambda: self._prove(Random(seed)))
        return attrs.evolve(report, nodes=self._model.nodes)

    def _prove(self, random: Random) -> ProofReport:
        plan = self._check(self._model, FIRST_STATES)
        self._report("translating the model")
        encoding = encode_rest(self._model, self._property, plan.environment, self._interrupt)
        self._notes = encoding.notes
        if not encoding.receivers.take_every_message:
            self._check_deliveries(encoding, random)
        self._report("bringing real runs to rest")
        runs = RestingRuns(plan.system(), plan.properties[0], random, self._interrupt)
        for count in range(_MOST_RUNS):
            if count < _LEAST_RUNS or not runs.is_exercised:
                self._take_run(plan, runs)
        self._report("comparing the translation with real states")
        self._validate(encoding, runs, random)
        self._report("looking for a quiescent state that violates the property")
        verification = verify_rest(encoding, plan.environment, self._interrupt)
        covered = scope.describe_rest_scope(self._model, encoding, verification.cut_links)
        if verification.answer != "unsat":
            self._report("looking for a run that violates the property")
            for _ in range(_MOST_RUNS):
                self._take_run(plan, runs)
            return attrs.evolve(self._not_proved(_REASONS[verification.answer]), scope=covered)
        self._check_trap(plan, runs)
        if not runs.is_exercised:
            return self._not_proved(self._vacuity(plan, runs))
        self._look_for_trap(plan, random)
        name = self._property.name
        return ProofReport(
            Verdict.PROVED,
            name,
            scope=covered,
            obligations=1,
            validated_steps=self._validated_steps,
            proof=files.proof_text(self._model, name, covered, []),
            smtlib=files.smtlib_text([(f"a quiescent state violates {name}", verification.query)]),
        )

    def _check_deliveries(self, encoding: RestEncoding, random: Random) -> None:
        """Raise RefusedError if a walk, which no budget restricts, sends a message to a wrong role."""
        self._report("looking for a message without a handler")
        walker = InstanceWalker(self._model, write_back=False, random=random)
        for _ in range(_WALKS):
            self._interrupt()
            moves = walker.walk(walker.initial_state(), _WALK_STEPS, lambda move: True)
            check_deliveries(self._model, encoding.receivers, moves)

    def _look_for_trap(self, plan: Plan, random: Random) -> None:
        """Finish without a proof if the property stays false after one of many more runs."""
        self._report("looking for a run that never comes to rest")
        # A proof covers these faults whatever the budget.
        faults = ["partitions", "crashes", "restarts"]
        widest = _with_faults(plan, faults)
        for wider in (_with_faults(plan, ["partitions"]), widest):
            runs = RestingRuns(wider.system(), wider.properties[0], random, self._interrupt)
            for _ in range(_MOST_RUNS):
                self._take_run(wider, runs)
                self._check_trap(wider, runs)
        # Few runs have all three faults in the right order, but a small cluster has few states.
        budgets = {name: getattr(widest.environment.budget, name) for name in faults}
        self._check(self._model, FIRST_STATES, **budgets)

    def _check_trap(self, plan: Plan, runs: RestingRuns) -> None:
        """Finish without a proof if one of the runs has ended in a trap."""
        if runs.trap is None:
            return
        report = self._not_proved(_trap_reason(runs.trap))
        trace = trace_of(plan, runs.system, None, "", _shortened(runs.system, runs.trap.run))
        raise FinishedError(attrs.evolve(report, trace=trace))

    def _take_run(self, plan: Plan, runs: RestingRuns) -> None:
        """Finish with a trace if the run violates the property."""
        runs.take_run()
        if runs.violation is None:
            return
        (prop,) = plan.properties
        monitor = Monitor(runs.system, [prop])
        run = Shortener(runs.system, runs.violation, Symptom(monitor)).prune(lambda: False)
        monitor.on_state(run[-1][1])
        trace = trace_of(plan, runs.system, prop, monitor.decided[prop.name], run)
        reason = f"a random run with {self._model.nodes} nodes violates it"
        raise FinishedError(ProofReport(Verdict.VIOLATED, prop.name, reason, trace=trace))

    def _vacuity(self, plan: Plan, runs: RestingRuns) -> str:
        about = plan.properties[0].about
        if not runs.has_rested_whole:
            where = "with all nodes up"
        elif about:
            where = (
                f'where "{about.sentence}" is true, which may need a budget of faults or requests'
            )
        else:
            where = "in a state to which the property applies"
        return (
            f"no quiescent state violates it, but that may be vacuous: none of {_MOST_RUNS} random"
            f" runs came to rest {where}"
        )

    def _validate(self, encoding: RestEncoding, runs: RestingRuns, random: Random) -> None:
        """Raise RefusedError unless the translation agrees with some real states."""
        validator = RestValidator(encoding, runs.system)
        for state in _tested_states(runs, random):
            self._interrupt()
            idle = validator.idle_activities(state)
            self._validated_steps += len(idle)
            if not validator.allows_idle(state, idle):
                raise self._mismatch(self._model, "a state", is_open=validator.has_given_up)


def _with_faults(plan: Plan, names: list[str]) -> Plan:
    """Raise each of these budgets to at least 1, unless the model objects."""
    for name in names:
        budget = plan.environment.budget
        raised: dict[str, Any] = {name: getattr(budget, name) or 1}
        environment = attrs.evolve(plan.environment, budget=attrs.evolve(budget, **raised))
        if not plan.protocol.objection(environment):
            plan = attrs.evolve(plan, environment=environment)
    return plan


def _trap_reason(trap: Trap) -> str:
    states = counted(trap.states, "states")
    extent = f"it is false in the {states} that were searched, and the search did not end"
    if trap.is_closed:
        extent = f"it is false in every state that is still reachable ({trap.states:,} in all)"
    return (
        "no quiescent state violates it, but a random run never becomes quiescent, and the property"
        f" stays false after the steps below. Without a further fault, healing or request, {extent}"
    )


def _shortened(system: System, run: Run) -> Run:
    """Remove the steps without which a run still ends in the same state."""
    _, end = run[-1]
    symptom = Symptom(Monitor(system, []), check=lambda shorter: shorter[-1][1] == end)
    return Shortener(system, run, symptom).prune(lambda: False)


def _tested_states(runs: RestingRuns, random: Random) -> Iterator[ClusterState]:
    """Yield real states, and mixtures of them with other cuts, since a proof covers those too."""
    for states in (runs.settled, runs.states):
        unpaused = [state for state in states if not state.world.paused]
        yield from random.sample(unpaused, min(len(unpaused), _TESTED_STATES))
    ids = runs.system.ids
    start = runs.states[0]
    for _ in range(_TESTED_STATES):
        locals_ = [random.choice(runs.states).locals[at] for at in range(len(ids))]
        down = set()
        for at, id in enumerate(ids):
            # A model that cannot crash has no state for a node that is down.
            with suppress(ModelError):
                if random.random() < 0.1:
                    locals_[at] = runs.system.model_cache.crashed(locals_[at])
                    down.add(id)
        # Without one-way cuts in its fault model, a system ignores which link a detector needs.
        cut = [pair for pair in permutations(ids, 2) if random.random() < 0.1]
        if not runs.system.environment.has_one_way_cuts:
            cut += [(second, first) for first, second in cut]
        world = attrs.evolve(start.world, down=frozenset(down), blocked=frozenset(cut))
        yield ClusterState(tuple(locals_), (), world)
