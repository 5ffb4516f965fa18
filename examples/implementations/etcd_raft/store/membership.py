"""The store of `etcd_store.py` with membership changes.

All nodes begin as voters. A removed node keeps running, and may rejoin with its id and its disk.
Once the faults end, a joint configuration must end too.
Not explored: changes of several nodes at once, and explicit transitions out of a joint configuration.
"""

import attrs
from etcd_store import EtcdStore

from splitbrain import Id, bound, option, timeout
from splitbrain.properties.views.logs import LogView


@attrs.frozen(kw_only=True, cache_hash=True, slots=False)
class MemberView(LogView):
    """outgoing: the previous voters, while the configuration is joint."""

    voters: frozenset[Id] = frozenset()
    outgoing: frozenset[Id] = frozenset()
    learners: frozenset[Id] = frozenset()


def is_voter(self, target):
    return target in map(str, self.view.voters)


def is_dispensable(self, target):
    return is_voter(self, target) and len(self.view.voters) > self.least_voters


def joint_configuration_ends(views):
    """Only the members of the latest leader count: a removed node may never learn of its removal."""
    leader = max(views, key=lambda view: (view.leads, view.term))
    members = {leader.id, *leader.voters, *leader.learners}
    joint = [str(view.id) for view in views if view.id in members and view.outgoing]
    return not joint or f"the configuration is still joint at {', '.join(joint)}"


class EtcdMembership(EtcdStore):
    #: The additions, and the removals, that each node proposes.
    changes: int = bound(0)
    #: The demotions that each node proposes.
    demotions: int = bound(0)
    #: No change leaves fewer voters.
    least_voters: int = 1
    #: Whether each change passes through a joint configuration.
    joint: bool = option(False, True)
    #: `raft.Config.StepDownOnRemoval`. Releases before 3.6 need False.
    steps_down: bool = True

    view_class = MemberView
    recovery = attrs.evolve(
        EtcdStore.recovery,
        voters=lambda view: [view.voters, view.outgoing],
        learners=lambda view: view.learners,
        goal=joint_configuration_ends,
    )

    @timeout(times="changes", when=lambda self, target: not is_voter(self, target))
    def add(self, target):
        """The leader proposes a learner or a removed node as a voter."""

    @timeout(times="changes", when=is_dispensable)
    def remove(self, target):
        """The leader proposes to remove a voter."""

    @timeout(times="demotions", when=is_dispensable)
    def demote(self, target):
        """The leader proposes to make a voter a learner."""
