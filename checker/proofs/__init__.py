"""Experimental proofs of invariants for any number of nodes. They need the extra `proofs`."""

from splitbrain.proofs.api import prove
from splitbrain.proofs.result import Counterexample, ProofReport, Scope, Verdict
from splitbrain.proofs.trusted.refusal import RefusedError

__all__ = ["Counterexample", "ProofReport", "RefusedError", "Scope", "Verdict", "prove"]
