"""One attempt to prove an invariant: a check, translation, real runs, lemmas and verification."""

from collections import defaultdict
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from random import Random
from time import monotonic
from typing import Any

import attrs

import splitbrain
from splitbrain.checks.vacuity import why_infallible
from splitbrain.errors import UsageError
from splitbrain.proofs import counterexamples, evidence, files, scope
from splitbrain.proofs.files import Lemmas
from splitbrain.proofs.inference.learner import Learner
from splitbrain.proofs.inference.sampling import ClusterSampler, WalkSample
from splitbrain.proofs.inference.search import InferenceFailure, InvariantSearch
from splitbrain.proofs.result import ProofReport, Verdict
from splitbrain.proofs.trusted.coverage import check_property
from splitbrain.proofs.trusted.encoding import Encoding, encode
from splitbrain.proofs.trusted.formulas import WrittenProof
from splitbrain.proofs.trusted.lemmas import LemmaError
from splitbrain.proofs.trusted.meaning import formula_of
from splitbrain.proofs.trusted.obligations import Obligation, Obligations, Verification, verify
from splitbrain.proofs.trusted.paths import Notes
from splitbrain.proofs.trusted.refusal import RefusedError
from splitbrain.proofs.trusted.source import location_of
from splitbrain.proofs.trusted.written import verify_written, written_formulas
from splitbrain.proofs.validation import Validator
from splitbrain.proofs.walks import InstanceWalker, Move, check_deliveries
from splitbrain.spec.properties import Property, assumptions_of
from splitbrain.spec.protocol import Protocol
from splitbrain.traces.wording.scope import amount, counted

#: The number of random steps for each number of nodes: to test the translation, and to infer lemmas.
TEST_STEPS = dict.fromkeys(range(2, 8), 120)
SAMPLE_STEPS = {2: 700, 3: 2500, 4: 1800, 5: 3000}
#: The number of real steps of each kind that are compared with the translation, for each size.
_TESTED_STEPS = 1
#: The state limit of the first ordinary check.
FIRST_STATES = 2_000
#: The state limit of the check that looks for a trace after a proof has failed.
_TRACE_STATES = 20_000
_WITHOUT_ASSUMPTIONS = (
    "a proof does not use @assumes, and without that a random run violates it: search with"
    " `splitbrain check`"
)
_NEEDS_RESTART = (
    "a proof always covers restarts, and a random run with a restart violates it. The model declares"
    " crash-stop, and no run without a restart was found: search with `splitbrain check --deep`"
)
_AT_REST = "a proof cannot show an @at_rest property, so search with `splitbrain check`"
_UNEXERCISED = "the property was never exercised in sampling, so it may hold vacuously"
_VACUOUS = (
    "neither an ordinary check nor a random run has reached its precondition, so a proof may show"
    " nothing: correct `about=` or the model, or choose parameters with which a check reaches it"
)


class _OutOfTimeError(Exception):
    pass


class _FinishedError(Exception):
    """Ends an attempt early with a report."""

    def __init__(self, report: ProofReport) -> None:
        self.report = report


class Attempt:
    """An attempt to prove an invariant for any number of nodes. The arguments are those of `prove`."""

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
        self._validated_steps = 0
        self._notes = Notes()
        self._is_vacuous_in_check = False
        self._is_exercised = False

    @cached_property
    def _instances(self) -> list[Protocol]:
        return scope.resized(self._model, TEST_STEPS) or [self._model]

    @cached_property
    def _write_back(self) -> bool:
        return scope.uses_write_back([self._model, *self._instances], self._world)

    def run(self, proof: Path | None, infer: bool, seed: int) -> ProofReport:
        """Return the result. Raises RefusedError, UsageError and ModelError."""
        if self._property.kind == "at_rest":
            return attrs.evolve(
                self._finished(lambda: self._decline(proof)), nodes=self._model.nodes
            )
        scope.check_faults([self._model, *self._instances], self._world)
        name = self._property.name
        shipped = [] if infer else files.shipped_proofs(self._model, name, self._write_back)
        known = [files.read_lemmas(path) for path in ([proof] if proof else shipped)]
        is_written = bool(known) and isinstance(known[0], WrittenProof)
        check_property(self._property, allows_histories=is_written)

        def prove() -> ProofReport:
            random = Random(seed)
            encoding = self._translate(random, is_extended=is_written)
            if proof:
                self._check_vocabulary(proof, known[0], encoding)
                return self._conclude(encoding, known[0], "file")
            if is_written:
                return self._reuse_written(encoding, known[0])
            return self._reuse(encoding, known) or self._infer(encoding, random)

        return self._finished(prove)

    def _decline(self, proof: Path | None) -> ProofReport:
        """Leave an @at_rest property undetermined, unless the ordinary check finds a violation."""
        if proof and files.read_lemmas(proof) != []:
            raise UsageError(f"{proof} has the lemmas of an invariant, and {_AT_REST}")
        self._check(self._model, FIRST_STATES)
        return self._not_proved(_AT_REST)

    def _translate(self, random: Random, *, is_extended: bool) -> Encoding:
        """Run the ordinary check, translate the model, and compare the result with real runs."""
        model = self._model
        self._check(model, FIRST_STATES)
        self._report("translating the model")
        encoding = encode(
            model, self._property, self._write_back, self._interrupt, is_extended=is_extended
        )
        self._notes = encoding.notes
        self._report("comparing the translation with real runs")
        for sample in self._sample(encoding, TEST_STEPS, random):
            self._validate(encoding, sample, random)
        return encoding

    def _sample(
        self, encoding: Encoding, steps: dict[int, int], random: Random, *, restarts: bool = True
    ) -> list[WalkSample]:
        """Take random walks, and finish if one violates the property."""
        samples = []
        models = [model for model in self._instances if model.nodes in steps]
        if not models:
            models = self._instances[:1]
        for model in models:
            folds = self._property.folds
            walker = InstanceWalker(model, self._write_back, random, folds, restarts=restarts)
            sampler = ClusterSampler(encoding, self._property, walker, random)
            sample = sampler.run(steps.get(model.nodes, min(steps.values())), self._interrupt)
            if sample.violation:
                raise _FinishedError(self._violated(encoding, sample, random))
            check_deliveries(model, encoding.receivers, sample.moves)
            self._is_exercised = self._is_exercised or evidence.is_exercised(sample, self._property)
            samples.append(sample)
        return samples

    def _violated(self, encoding: Encoding, sample: WalkSample, random: Random) -> ProofReport:
        """Return the report on a walk that violates the property, unless a better run is found."""
        model = sample.walker.model
        self._check(model, _TRACE_STATES)
        if assumptions_of(model):
            return self._not_proved(_WITHOUT_ASSUMPTIONS)
        prop = self._property
        trace = evidence.violating_trace(sample, prop, self._write_back, self._interrupt)
        is_crash_stop = scope.rules_out_restarts(model, self._world)
        if is_crash_stop and trace.scope["restarts"]:
            self._report("looking for a run without a restart")
            self._sample(encoding, SAMPLE_STEPS, random, restarts=False)
            return self._not_proved(_NEEDS_RESTART)
        faults = "crashes" if is_crash_stop else "crashes, restarts"
        reason = (
            f"a random run with {counted(model.nodes, 'nodes')} violates it, in the fault model of"
            f" proofs: a set network, any timing, {faults} and suspicions, and no `limit`"
        )
        return ProofReport(Verdict.VIOLATED, prop.name, reason, trace=trace)

    def _validate(self, encoding: Encoding, sample: WalkSample, random: Random) -> None:
        """Raise RefusedError unless some real steps of each kind are steps of the translation."""
        model = sample.walker.model
        validator = Validator(encoding, sample.walker.processes)
        kinds: dict[Any, list[Move]] = defaultdict(list)
        for move in sample.moves:
            kinds[move.process.kind, move.label].append(move)
        if not validator.allows_initial(sample.initial):
            raise self._mismatch(model, "the initial state", is_open=validator.has_given_up)
        for moves in kinds.values():
            for move in random.sample(moves, min(len(moves), _TESTED_STEPS)):
                self._interrupt()
                self._validated_steps += 1
                if not validator.allows(move):
                    step = f"the step {move.label[1] or move.event} of {move.process}"
                    raise self._mismatch(model, step, is_open=validator.has_given_up)

    def _check_vocabulary(self, path: Path, lemmas: Lemmas, encoding: Encoding) -> None:
        """Raise UsageError if a lemma of a file mentions something that the model lacks."""
        if isinstance(lemmas, WrittenProof):
            try:
                written_formulas(encoding, self._model, lemmas)
            except LemmaError as error:
                raise UsageError(f"{path} does not fit this model: {error}") from error
            return
        for number, lemma in enumerate(lemmas, 1):
            try:
                formula_of(lemma, encoding)
            except LemmaError as error:
                problem = f"lemma {number} does not fit this model: {error}"
                raise UsageError(f"{path}: {problem}") from error

    def _reuse(self, encoding: Encoding, shipped: list[Lemmas]) -> ProofReport | None:
        """Return the report of a shipped proof that is valid for this model, if there is one."""
        for lemmas in shipped:
            with suppress(LemmaError):
                report = self._conclude(encoding, lemmas, "shipped")
                if report.verdict is Verdict.PROVED:
                    return report
        return None

    def _reuse_written(self, encoding: Encoding, shipped: Lemmas) -> ProofReport:
        """Check a shipped proof that inference cannot replace."""
        try:
            report = self._conclude(encoding, shipped, "shipped")
        except LemmaError as error:
            report = self._not_proved(f"the shipped proof does not fit this model: {error}")
        if report.verdict is not Verdict.PROVED:
            self._check(self._model, _TRACE_STATES)
        return report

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

    def _conclude(self, encoding: Encoding, lemmas: Lemmas, source: str) -> ProofReport:
        """Verify lemmas. This is the only source of the verdict "proved"."""
        self._report("checking the proof obligations")
        name = self._property.name
        origin: dict[str, Any] = {"source": source}
        if isinstance(lemmas, WrittenProof):
            verification = verify_written(encoding, self._model, lemmas, self._interrupt)
            origin["lemmas"] = tuple(map(str, lemmas.lemmas))
            origin["definitions"] = tuple(definition.text for definition in lemmas.definitions)
            origin["written"] = True
        else:
            verification = verify(encoding, lemmas, self._interrupt)
            origin["lemmas"] = tuple(map(str, lemmas))
        if verification.failed is not None:
            return attrs.evolve(self._rejected(encoding, lemmas, source, verification), **origin)
        if not self._is_exercised and source != "inferred":
            self._sample(encoding, SAMPLE_STEPS, Random(0))
        if self._property.about and self._is_vacuous_in_check and not self._is_exercised:
            return self._not_proved(_VACUOUS)
        covered = scope.describe_scope(self._model, encoding, self._write_back)
        problems = [(_title(each, name), query) for each, query in verification.queries]
        report = ProofReport(
            Verdict.PROVED,
            name,
            scope=covered,
            obligations=len(verification.queries),
            validated_steps=self._validated_steps,
            proof=files.proof_text(self._model, name, covered, lemmas),
            smtlib=files.smtlib_text(problems),
            notes=() if self._is_exercised else (_UNEXERCISED,),
        )
        return attrs.evolve(report, **origin)

    def _rejected(
        self, encoding: Encoding, lemmas: Lemmas, source: str, verification: Verification
    ) -> ProofReport:
        """Explain why the solver has not accepted the lemmas."""
        failed = verification.failed
        assert failed is not None
        if failed.is_conclusion:
            return self._not_proved("the lemmas were not shown to imply the property")
        obligations = Obligations(encoding)
        violation = None
        if source != "shipped" and not isinstance(lemmas, WrittenProof):
            claims = [obligations.claim(lemma) for lemma in (None, *lemmas)]
            violation = counterexamples.Finder(obligations).find(failed, claims)
        is_false = violation is not None or verification.answer == "sat"
        reason = "the lemmas are not inductive" if is_false else "the solver gave up"
        return self._failed(obligations, InferenceFailure(failed, violation), reason)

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

    def _finished(self, prove: Callable[[], ProofReport]) -> ProofReport:
        """Return the report of a function, or of whatever ends it early."""
        try:
            return prove()
        except _OutOfTimeError:
            return self._not_proved(f"the time limit was reached while {self._status}")
        except _FinishedError as finished:
            return finished.report

    def _check(self, model: Protocol, states: int) -> None:
        """Run a short ordinary check, and finish with its trace if it finds a violation."""
        self._report(f"running an ordinary check with {amount(model.nodes, 'nodes')}")
        name = self._property.name
        left = None if self._deadline is None else max(self._deadline - monotonic(), 0.001)
        checked = splitbrain.check(
            model,
            properties=(name,),
            max_states=states,
            engine="reference",
            time_limit=left,
            reduce=False,
            **scope.ordinary_world(model, self._world),
        )
        for broken, trace in checked.traces.items():
            if checked.verdicts[broken] == "violated":
                reason = f"an ordinary check with {amount(model.nodes, 'nodes')} found this run"
                raise _FinishedError(ProofReport(Verdict.VIOLATED, broken, reason, trace=trace))
        if checked.report.exploration.interrupted:
            # Ctrl-C has stopped only the check.
            raise KeyboardInterrupt
        self._is_vacuous_in_check |= checked.verdicts[name] == "vacuous"
        if reason := why_infallible(checked.report.system, self._property):
            raise _FinishedError(self._not_proved(reason))
        result = checked.report.results[0]
        if result.is_doubtful and self._property.kind == "invariant":
            raise _FinishedError(self._not_proved(result.reason))

    def _mismatch(self, model: Protocol, what: str, *, is_open: bool) -> RefusedError:
        """Build the error for something real that the solver has not found in the translation."""
        problem = (
            f"{what} differs from its translation, so no proof would be valid: please report this"
            " model as a bug in splitbrain"
        )
        if is_open:
            problem = f"the solver could not compare {what} with its translation: try another seed"
        return RefusedError(
            location_of(type(model)), f"with {amount(model.nodes, 'nodes')}, {problem}"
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


def _title(obligation: Obligation, name: str) -> str:
    """Name the step and the claim of an obligation."""
    step = obligation.step.name if obligation.step else "initial state"
    if obligation.is_conclusion:
        return f"the lemmas imply {name}"
    return f"{step}: {obligation.claim.lemma or name}"
