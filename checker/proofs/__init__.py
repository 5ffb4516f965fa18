"""Experimental proofs. They need the extra `proofs`.

    model -> audit -> symbolic interpreter -> Encoding -> lemmas -> verify -> ProofReport

For example, a check shows that an election has at most one leader among three nodes. A proof shows it
for any number of nodes, from lemmas such as "a node votes only once". `attempt.py` takes these steps:

1. It runs an ordinary check, which may already find a violation.
2. It translates the model to logic, and compares the translation with real steps of the model.
3. It takes the lemmas from a file, or from `inference/`.
4. `trusted/` verifies that the lemmas are an inductive invariant which implies the property.

Only `trusted/` decides whether the solver has shown a property, and it imports nothing from the rest of
this package. "Proved" also rests on `Attempt._validate`, which makes the comparison of step 2,
and on `scope.py`, which states what the proof covers.
"""

from splitbrain.proofs.api import prove
from splitbrain.proofs.result import Counterexample, ProofReport, Scope, Verdict
from splitbrain.proofs.trusted.refusal import RefusedError

__all__ = ["Counterexample", "ProofReport", "RefusedError", "Scope", "Verdict", "prove"]
