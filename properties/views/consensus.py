"""The view of a process in consensus."""

from typing import Any

from attrs import frozen

from splitbrain.properties.views.commits import CommitView


@frozen(kw_only=True, cache_hash=True, slots=False)
class ConsensusView(CommitView):
    """A proposer, acceptor or learner, or all of them. Learned values are in `committed`.

    ballot: the highest that it has promised or begun. proposed: the values that it has proposed on
        behalf of a client. accepted: the (slot, ballot, value) triples that it has accepted and
        remembers.
    accepts: whether it is an acceptor.
    """

    ballot: int | None = None
    proposed: frozenset[Any] = frozenset()
    accepted: frozenset[Any] = frozenset()
    accepts: bool = True
