"""Two-phase commit with the liveness property of the TLA+ module TwoPC."""

from collections.abc import Sequence

from attrs import frozen

from benchmarks.models.two_phase import TM, TwoPhase
from splitbrain import eventually
from splitbrain.properties.atomic_commit import consistent
from splitbrain.properties.views.transactions import TransactionView
from splitbrain.spec.properties import Property


@eventually()
def everybody_decides(views: Sequence[TransactionView]) -> bool:
    """In every fair run, all resource managers decide."""
    return all(view.decision for view in views if view.id != TM)


@frozen
class FairTwoPhase(TwoPhase):
    def promises(self) -> tuple[Property, ...]:
        return consistent, everybody_decides
