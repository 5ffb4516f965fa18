"""Properties of membership changes."""

from collections.abc import Sequence

from splitbrain.properties.election import a_leader_is_elected
from splitbrain.properties.views.membership import MembershipView
from splitbrain.spec.properties import invariant

Views = Sequence[MembershipView]


@invariant(about=a_leader_is_elected, fields=["up", "leads", "log", "electors"])
def an_election_can_be_won(views: Views) -> bool | str:
    """While all servers are up, one is the leader or is an eligible candidate whose log can win a
    quorum. [Ongaro, Consensus: Bridging Theory and Practice, 2014, section 4.2.2]"""
    if not all(view.up for view in views) or any(view.leads for view in views):
        return True
    if any(_can_win(view, views) for view in views):
        return True
    whys = (
        f"{view.id} {'finds too few voters' if view.electors else 'does not stand'}"
        for view in views
    )
    return f"there is no leader, and {', '.join(whys)}"


def _can_win(candidate: MembershipView, views: Views) -> bool:
    """Whether enough servers have logs at most as up to date as the candidate's."""
    voters = {view.id for view in views if _up_to_date(view) <= _up_to_date(candidate)}
    sets = candidate.electors
    return bool(sets) and all(2 * len(voters & members) > len(members) for members in sets)


def _up_to_date(view: MembershipView) -> tuple[int, int]:
    """The term of the last entry, and the length of the log."""
    log = view.log or ()
    return (log[-1][0] if log else 0), len(log)
