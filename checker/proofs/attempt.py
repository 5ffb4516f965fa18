"""One proof attempt: an ordinary check, translation, a test on real runs, lemmas and verification."""

from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from random import Random
from time import monotonic
from typing import Any

import attrs

import splitbrain
from splitbrain.checks.vacuity import why_infallible
from splitbrain.errors import UsageError
from splitbrain.proofs import counterexamples, evidence, files, scope
from splitbrain.proofs.inference.learner import Learner
from splitbrain.proofs.inference.sampling import ClusterSampler, WalkSample
from splitbrain.proofs.inference.search import InferenceFailure, InvariantSearch
from splitbrain.proofs.result import ProofReport, Verdict
from splitbrain.proofs.trusted.encoding import Encoding, encode
from splitbrain.proofs.trusted.goal import check_property
from splitbrain.proofs.trusted.lemmas import Lemma, LemmaError, formula_of
from splitbrain.proofs.trusted.obligations import Obligations, verify
from splitbrain.proofs.trusted.paths import Notes
from splitbrain.proofs.trusted.refusal import RefusedError
from splitbrain.proofs.trusted.source import location_of
from splitbrain.proofs.validation import Validator
from splitbrain.proofs.walks import InstanceWalker, Move
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol

#: The number of random steps for each number of nodes: to test the translation, and to infer lemmas.
TEST_STEPS = dict.fromkeys(range(2, 8), 120)
SAMPLE_STEPS = {2: 700, 3: 2500, 4: 1800, 5: 3000}
#: The number of real steps of each kind that are compared with the translation, for each size.
_TESTED_STEPS = 1
#: The state limit of the first ordinary check.
_FIRST_STATES = 2_000
#: The state limit of the check that looks for a trace after a proof has failed.
_TRACE_STATES = 20_000
_UNEXERCISED = "the property was never exercised in sampling, so it may hold vacuously"


class _OutOfTimeError(Exception):
    pass


class _FinishedError(Exception):
    """Ends an attempt early with a report."""

    def __init__(self, report: ProofReport) -> None:
        self.report = report


class Attempt:
    """An attempt to prove one property. The arguments are those of `prove`."""

    def __init__(
        self,
        model: Protocol,
        prop: Property,
        world: Mapping[str, Any],
        time_limit: float | None,
        progress: Callable[[str], None] | None,
    ) -> None:
        self._model = model
        self._property = prop
        self._world = world
        self._deadline = None if time_limit is None else monotonic() + time_limit
        self._progress = progress
        self._status = ""
        self._instances = scope.resized(model, TEST_STEPS) or [model]
        self._write_back = scope.uses_write_back([model, *self._instances], world)
        self._validated_steps = 0
        self._is_exercised = False
        self._notes = Notes()

    def run(self, proof: Path | None, infer: bool, seed: int) -> ProofReport:
        """Return the result. Raises RefusedError, UsageError and ModelError."""
        check_property(self._property)
        given = files.read_lemmas(proof) if proof else None
        try:
            self._check(self._model, _FIRST_STATES)
            self._report("translating the model")
            encoding = encode(self._model, self._property, self._write_back, self._interrupt)
            self._notes = encoding.notes
            self._report("comparing the translation with real runs")
            random = Random(seed)
            for sample in self._sample(encoding, TEST_STEPS, random):
                self._validate(encoding, sample, random)
            if proof and given is not None:
                _check_vocabulary(proof, given, encoding)
                return self._conclude(encoding, given, "file")
            return (not infer and self._reuse(encoding)) or self._infer(encoding, random)
        except _OutOfTimeError:
            return self._not_proved(f"the time limit was reached while {self._status}")
        except _FinishedError as finished:
            return finished.report

    def _check(self, model: Protocol, states: int) -> None:
        """Run a short ordinary check, and finish with its trace if it finds a violation."""
        self._report(f"running an ordinary check with {model.nodes} nodes")
        name = self._property.name
        left = None if self._deadline is None else max(self._deadline - monotonic(), 0.001)
        checked = splitbrain.check(
            model,
            properties=(name,),
            max_states=states,
            engine="reference",
            time_limit=left,
            **scope.ordinary_world(model, self._world),
        )
        for broken, trace in checked.traces.items():
            if checked.verdicts[broken] == "violated":
                reason = f"an ordinary check with {model.nodes} nodes found this run"
                raise _FinishedError(ProofReport(Verdict.VIOLATED, broken, reason, trace=trace))
        if checked.report.exploration.interrupted:
            # Ctrl-C has stopped only the check.
            raise KeyboardInterrupt
        if reason := why_infallible(checked.report.plan, self._property):
            raise _FinishedError(self._not_proved(reason))

    def _sample(
        self, encoding: Encoding, steps: dict[int, int], random: Random
    ) -> list[WalkSample]:
        """Take random walks, and finish if one violates the property."""
        samples = []
        models = [model for model in self._instances if model.nodes in steps]
        if not models:
            models = self._instances[:1]
        for model in models:
            walker = InstanceWalker(model, self._write_back, random)
            sampler = ClusterSampler(encoding, self._property, walker, random)
            sample = sampler.run(steps.get(model.nodes, min(steps.values())), self._interrupt)
            if sample.violation:
                self._check(model, _TRACE_STATES)
                reason = (
                    f"a random run with {model.nodes} nodes violates it, in the fault model of proofs:"
                    " a set network, any timing, crashes, restarts and suspicions, and no `limit`"
                )
                prop = self._property
                trace = evidence.violating_trace(sample, prop, self._write_back, self._interrupt)
                raise _FinishedError(ProofReport(Verdict.VIOLATED, prop.name, reason, trace=trace))
            self._is_exercised = self._is_exercised or evidence.is_exercised(sample, self._property)
            samples.append(sample)
        return samples

    def _validate(self, encoding: Encoding, sample: WalkSample, random: Random) -> None:
        """Raise RefusedError unless some real steps of each kind are steps of the translation."""
        model = sample.walker.model
        validator = Validator(encoding, sample.walker.processes)
        kinds: dict[Any, list[Move]] = defaultdict(list)
        for move in sample.moves:
            kinds[move.process.kind, move.label].append(move)
        wrong = "" if validator.allows_initial(sample.initial) else "the initial state"
        for moves in kinds.values():
            for move in random.sample(moves, min(len(moves), _TESTED_STEPS)):
                self._interrupt()
                self._validated_steps += 1
                if not validator.allows(move):
                    wrong = f"the step {move.label[1] or move.event} of {move.process}"
        if wrong:
            raise RefusedError(
                location_of(type(model)),
                f"with {model.nodes} nodes, {wrong} differs from its translation, so no proof would"
                " be valid: please report this model as a bug in splitbrain",
            )

    def _reuse(self, encoding: Encoding) -> ProofReport | None:
        """Return the report of a shipped proof that is valid for this model, if there is one."""
        for path in files.shipped_proofs(self._model, self._property.name, self._write_back):
            with suppress(LemmaError):
                report = self._conclude(encoding, files.read_lemmas(path), "shipped")
                if report.verdict is Verdict.PROVED:
                    return report
        return None

    def _infer(self, encoding: Encoding, random: Random) -> ProofReport:
        self._report("sampling reachable states")
        samples = self._sample(encoding, SAMPLE_STEPS, random)
        learner = Learner(encoding, [sample.structures for sample in samples])
        obligations = Obligations(encoding)
        found = InvariantSearch(obligations, learner, self._report).run()
        if isinstance(found, InferenceFailure):
            self._check(self._model, _TRACE_STATES)
            return self._failed(obligations, found, "no inductive invariant was found")
        return self._conclude(encoding, sorted(found, key=lambda each: len(str(each))), "inferred")

    def _conclude(self, encoding: Encoding, lemmas: Sequence[Lemma], source: str) -> ProofReport:
        """Verify lemmas. This is the only source of the verdict "proved"."""
        self._report("checking the proof obligations")
        verification = verify(encoding, lemmas, self._interrupt)
        name = self._property.name
        texts = tuple(map(str, lemmas))
        if verification.failed is not None:
            obligations = Obligations(encoding)
            violation = None
            if source != "shipped":
                claims = [obligations.claim(lemma) for lemma in (None, *lemmas)]
                violation = counterexamples.Finder(obligations).find(verification.failed, claims)
            is_false = violation is not None or verification.answer == "sat"
            reason = "the lemmas are not inductive" if is_false else "the solver gave up"
            report = self._failed(
                obligations, InferenceFailure(verification.failed, violation), reason
            )
            return attrs.evolve(report, lemmas=texts, source=source)
        if not self._is_exercised and source != "inferred":
            self._sample(encoding, SAMPLE_STEPS, Random(0))
        covered = scope.describe_scope(self._model, encoding, self._write_back)
        return ProofReport(
            Verdict.PROVED,
            name,
            scope=covered,
            lemmas=texts,
            source=source,
            obligations=len(verification.queries),
            validated_steps=self._validated_steps,
            proof=files.proof_text(self._model, name, covered, lemmas),
            smtlib=files.smtlib_text(verification, name),
            notes=() if self._is_exercised else (_UNEXERCISED,),
        )

    def _failed(
        self, obligations: Obligations, failure: InferenceFailure, reason: str
    ) -> ProofReport:
        claim = failure.obligation.claim
        step = failure.obligation.step
        violation = failure.violation
        return attrs.evolve(
            self._not_proved(reason),
            scope=scope.describe_scope(self._model, obligations.encoding, self._write_back),
            lemma=str(claim.lemma or self._property.name),
            handler=(step.handler.name if step.handler else step.event) if step else None,
            counterexample=counterexamples.describe(obligations, violation) if violation else None,
        )

    def _not_proved(self, reason: str) -> ProofReport:
        causes = {
            "a property does not hold if it or a view raises, which is possible": self._notes.raising,
            "a value has no translation": self._notes.untranslated,
        }
        notes = tuple(f"{cause} at {scope.lines(at)}" for cause, at in causes.items() if at)
        name = self._property.name
        steps = self._validated_steps
        return ProofReport(Verdict.NOT_PROVED, name, reason, validated_steps=steps, notes=notes)

    def _report(self, status: str) -> None:
        self._status = status
        self._interrupt()

    def _interrupt(self) -> None:
        """Show progress, and stop at the time limit."""
        if self._progress:
            self._progress(self._status)
        if self._deadline is not None and monotonic() >= self._deadline:
            raise _OutOfTimeError


def _check_vocabulary(path: Path, lemmas: Sequence[Lemma], encoding: Encoding) -> None:
    """Raise UsageError if a lemma of a file mentions something that the model lacks."""
    for number, lemma in enumerate(lemmas, 1):
        try:
            formula_of(lemma, encoding)
        except LemmaError as error:
            raise UsageError(f"{path}: lemma {number} does not fit this model: {error}") from error
