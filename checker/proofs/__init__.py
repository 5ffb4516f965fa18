"""Experimental proofs. They need the extra `proofs`.

`attempt.py` proves an invariant for any number of nodes, with lemmas from a file or from `inference/`.
`at_rest/` proves a property of quiescent states for one size. "Proved" rests on `trusted/`, on the
`_validate` of each attempt, and on `scope.py`.
"""

from splitbrain.proofs.api import prove
from splitbrain.proofs.result import Counterexample, ProofReport, Scope, Verdict
from splitbrain.proofs.trusted.refusal import RefusedError

__all__ = ["Counterexample", "ProofReport", "RefusedError", "Scope", "Verdict", "prove"]
