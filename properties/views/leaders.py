"""The view of a process in a leader election."""

from attrs import frozen

from splitbrain.properties.views.processes import ProcessView
from splitbrain.spec.values import Id


@frozen(kw_only=True, cache_hash=True, slots=False)
class LeaderView(ProcessView):
    """A process that may lead or follow.

    leads: whether it considers itself leader.
    term: its current term, epoch or generation.
    follows: its known leader (itself when it leads).
    voted: its vote in `term`, or in `voted_in` if votes have their own terms.
    member: False if it takes no part in elections.
    """

    leads: bool = False
    term: int | None = None
    follows: Id | None = None
    voted: Id | None = None
    voted_in: int | None = None
    member: bool = True
