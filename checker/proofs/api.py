"""`prove`: validates a request, and loads the solver only when it is needed."""

from collections.abc import Callable
from importlib.util import find_spec
from pathlib import Path
from typing import Any

from splitbrain.errors import UsageError, did_you_mean
from splitbrain.proofs.result import ProofReport
from splitbrain.spec.claims.default_properties import default_properties
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.shorthands import name_of


def prove(
    model: Protocol,
    property: str | Property | None = None,
    *,
    proof: str | Path | None = None,
    infer: bool = False,
    seed: int = 0,
    time_limit: float | None = None,
    progress: Callable[[str], None] | None = None,
    **world: Any,
) -> ProofReport:
    """Prove a property of a model, as `splitbrain prove` does.

    An `invariant` is proved for every number of nodes from 2. An `at_rest` property is never proved:
    it is undetermined, unless the short ordinary check that runs first finds a violation.

    Args:
        model: An instance of a model.
        property: The property or its name. It can be omitted if the model's default properties
            have only one invariant, or none and one `at_rest` property.
        proof: A proof file to check, instead of inferring lemmas.
        infer: Infer lemmas even if splitbrain ships a proof.
        seed: The seed of the random runs.
        time_limit: Stop after this many seconds.
        progress: A function that receives short status messages.
        **world: Changes to the fault model, as for `check`. `storage` is part of the proof's scope.
            The others apply to the ordinary check that runs first.

    Returns:
        The verdict, with the lemmas or the reason for the failure.

    Raises:
        RefusedError: A proof cannot cover the model or the request.
        UsageError: An argument is invalid, or Z3 is not installed.
        ModelError: The model is invalid.

    Example:
        ```python
        from splitbrain.models.bully_election.model import BullyElection
        from splitbrain.proofs import prove

        prove(BullyElection(), "election_safety").assert_proved()
        ```
    """
    if find_spec("z3") is None:
        raise UsageError('proofs need the Z3 solver: pip install "splitbrain[proofs]"')
    if not isinstance(model, Protocol):
        raise UsageError(f"{model!r} is not a model: write prove(Model(), ...)")
    if proof is not None and infer:
        raise UsageError("a proof file is checked without inference: omit one of the two options")
    prop = select_property(model, name_of(property))
    path = None if proof is None else Path(proof)
    from splitbrain.proofs.attempt import Attempt

    return Attempt(model, prop, world, time_limit, progress).run(path, infer, seed)


def select_property(model: Protocol, name: str | None) -> Property:
    """Return the property of this name, or the only one that can be meant. Raises UsageError."""
    promised = [each for each in default_properties(model) if isinstance(each, Property)]
    known = {
        each.name: each for each in (*model.properties, *promised) if isinstance(each, Property)
    }
    if name is None:
        invariants = [each for each in promised if each.kind == "invariant"]
        candidates = invariants or [each for each in promised if each.kind == "at_rest"]
        if len(candidates) == 1:
            return candidates[0]
        names = ", ".join(each.name for each in known.values() if each.kind == "invariant")
        raise UsageError(
            f"name the property to prove; the model's invariants are: {names or 'none'}"
        )
    if name not in known:
        raise UsageError(
            f"{type(model).__name__} has no property {name!r}{did_you_mean(str(name), known)};"
            f" it has {', '.join(known) or 'none'}"
        )
    return known[name]
