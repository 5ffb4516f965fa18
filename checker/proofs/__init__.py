"""Experimental proofs of invariants for any number of nodes. They need the extra `proofs`.

`attempt.py` runs a proof, with lemmas from a file or from `inference/`. "Proved" rests on
`trusted/`, `attempt.py:_validate` and `scope.py`.
"""

from splitbrain.proofs.api import prove
from splitbrain.proofs.result import Counterexample, ProofReport, Scope, Verdict
from splitbrain.proofs.trusted.refusal import RefusedError

__all__ = ["Counterexample", "ProofReport", "RefusedError", "Scope", "Verdict", "prove"]
