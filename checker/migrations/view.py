"""`properties.views.View`, the single view class that preceded the families of views."""

from functools import wraps
from operator import attrgetter
from typing import Any

from attrs import Factory, evolve, field, frozen

from splitbrain.properties import consensus
from splitbrain.properties.views.broadcast import BroadcastView
from splitbrain.properties.views.commits import UpdateView
from splitbrain.properties.views.consensus import ConsensusView
from splitbrain.properties.views.logs import ReplicaView
from splitbrain.properties.views.membership import MembershipView
from splitbrain.properties.views.reads import ReadView
from splitbrain.properties.views.stores import StoreView
from splitbrain.properties.views.transactions import TransactionView
from splitbrain.spec.properties import Property


@frozen(kw_only=True, cache_hash=True, slots=False)
class View(
    BroadcastView,
    ReplicaView,
    MembershipView,
    UpdateView,
    ConsensusView,
    ReadView,
    StoreView,
    TransactionView,
):
    """A view that belongs to every family of release 34e2fff, with that release's field names."""

    ballot: Any = None
    vote: Any = field(init=False, repr=False, default=Factory(attrgetter("ballot"), True))
    accepts: bool = field(init=False, repr=False, default=Factory(attrgetter("member"), True))


def _reading_terms(prop: Property) -> Property:
    """Adapt a property of ballots to `View`, which held the ballot number in `term`."""

    @wraps(prop.function)
    def adapted(*states: tuple[ConsensusView, ...]) -> bool | str:
        return prop.function(
            *(
                tuple(evolve(v, ballot=v.term) if isinstance(v, View) else v for v in s)
                for s in states
            )
        )

    return evolve(prop, function=adapted, over="cluster", fields=None)


ballots_never_fall = _reading_terms(consensus.ballots_never_fall)
no_needless_ballot = _reading_terms(consensus.no_needless_ballot)
