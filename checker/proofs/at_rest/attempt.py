"""Examines an @at_rest property: a check, real runs, the translation and the solver."""

from collections.abc import Iterator
from contextlib import suppress
from itertools import permutations
from pathlib import Path
from random import Random

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.errors import ModelError, UsageError
from splitbrain.proofs import files, scope
from splitbrain.proofs.at_rest.runs import RestingRuns
from splitbrain.proofs.at_rest.validation import RestValidator
from splitbrain.proofs.base_attempt import FIRST_STATES, BaseAttempt, FinishedError
from splitbrain.proofs.result import ProofReport, Verdict
from splitbrain.proofs.trusted.coverage import check_property
from splitbrain.proofs.trusted.quiescence import RestEncoding, encode_rest, verify_rest
from splitbrain.proofs.walks import InstanceWalker, check_deliveries
from splitbrain.runs.recording import trace_of
from splitbrain.search.monitor import Monitor
from splitbrain.search.shortening import Shortener, Symptom
from splitbrain.semantics.state import ClusterState
from splitbrain.traces.wording.scope import amount

#: The runs that supply the states with which the translation is compared.
_LEAST_RUNS = 4
#: The runs that look for a violation which the solver cannot exclude.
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
    "unsat": (
        "no quiescent state violates it, whether that state is reachable or not. The solver does not"
        " show that the cluster becomes quiescent, and the property may stay false in a run that never"
        " does: `splitbrain check` judges those runs"
    ),
}


class RestAttempt(BaseAttempt):
    """Examines the quiescent states for an @at_rest property and the model's number of nodes."""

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
        for _ in range(_LEAST_RUNS):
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
        name = self._property.name
        return ProofReport(
            Verdict.NOT_PROVED,
            name,
            _REASONS["unsat"],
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
        reason = f"a random run with {amount(self._model.nodes, 'nodes')} violates it"
        raise FinishedError(ProofReport(Verdict.VIOLATED, prop.name, reason, trace=trace))

    def _validate(self, encoding: RestEncoding, runs: RestingRuns, random: Random) -> None:
        """Raise RefusedError unless the translation agrees with some real states."""
        validator = RestValidator(encoding, runs.system)
        for state in _tested_states(runs, random):
            self._interrupt()
            idle = validator.idle_activities(state)
            self._validated_steps += len(idle)
            if not validator.allows_idle(state, idle):
                raise self._mismatch(self._model, "a state", is_open=validator.has_given_up)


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
