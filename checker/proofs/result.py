"""The result of a proof attempt. This module does not need the solver."""

from enum import StrEnum

import attrs

from splitbrain.traces.trace import Trace


class Verdict(StrEnum):
    """The outcome of `prove`. The members are strings."""

    #: The property holds within the `Scope`.
    PROVED = "proved"
    #: No proof was found. The property may still hold.
    NOT_PROVED = "not proved"
    #: A run violates the property.
    VIOLATED = "violated"


@attrs.frozen
class Counterexample:
    """A counterexample to induction. Its state may be unreachable.

    Attributes:
        event: The event that breaks the lemma.
        processes: The relevant fields of each process before the event. An empty set is omitted.
        relations: The relevant messages that were sent, and the majorities that were counted.
    """

    event: str
    processes: dict[str, dict[str, str]]
    relations: tuple[str, ...]


@attrs.frozen
class Scope:
    """The coverage of a proof.

    Attributes:
        covers: The cases that the proof covers, in words.
        excludes: The cases that it does not cover.
        untracked: The fields that hold arbitrary values, each with the location that caused it.
    """

    covers: tuple[str, ...]
    excludes: tuple[str, ...]
    untracked: dict[str, str]


@attrs.frozen
class ProofReport:
    """The result of `prove`.

    Attributes:
        verdict: Whether the property is proved.
        property: The name of the property.
        reason: Why the property is not proved, or how it is violated.
        scope: The coverage of the proof.
        lemmas: The lemmas that form an inductive invariant together with the property.
        source: The origin of the lemmas: `"inferred"`, `"shipped"` or `"file"`.
        obligations: The number of queries that the solver refuted.
        validated_steps: The number of real steps that were compared with the translation.
        lemma: The lemma of the obligation that failed.
        handler: The handler of that obligation, or `None` for the initial state.
        counterexample: The state and event for which it failed.
        trace: The run that violates the property.
        proof: The text of the proof file.
        smtlib: The obligations in SMT-LIB.
        notes: The lines that may have prevented a proof, or a warning that it may be vacuous.
        nodes: The size with which an `at_rest` property was checked, or `None` for an invariant.
        written: Whether the lemmas are a written proof, in version 2 of proof files.
        definitions: The abbreviations that such lemmas use.
    """

    verdict: Verdict
    property: str
    reason: str = ""
    scope: Scope | None = None
    lemmas: tuple[str, ...] = ()
    source: str | None = None
    obligations: int = 0
    validated_steps: int = 0
    lemma: str | None = None
    handler: str | None = None
    counterexample: Counterexample | None = None
    trace: Trace | None = attrs.field(default=None, repr=False)
    proof: str | None = attrs.field(default=None, repr=False)
    smtlib: str | None = attrs.field(default=None, repr=False)
    notes: tuple[str, ...] = ()
    nodes: int | None = None
    written: bool = False
    definitions: tuple[str, ...] = ()

    def assert_proved(self) -> None:
        """Assert that the property is proved.

        Raises:
            AssertionError: It is violated or not proved. The message has the reason.
        """
        if self.verdict is not Verdict.PROVED:
            summary = f"{self.property} is {self.verdict}: {self.reason}"
            raise AssertionError("\n".join([summary, *self.notes]))
