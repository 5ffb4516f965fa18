"""Pipelined Fast-HotStuff (Jalalzai, Niu and Feng, 2020), with four correct replicas.

A block is represented by the views of its chain, and a quorum certificate by its block.
Leaders rotate, and votes go to the leader of the next view.
"""

from attrs import evolve, frozen

from splitbrain import (
    Count,
    Id,
    Outcome,
    Protocol,
    Send,
    bound,
    invariant,
    timeout,
    to,
    upon,
)

Block = tuple[int, ...]


@frozen
class Proposal:
    block: Block


@frozen
class Vote:
    block: Block


@frozen
class NewView:
    view: int
    high: Block


@frozen
class Replica:
    id: Id
    view: int = 1
    high: Block = ()
    committed: Block = ()
    votes: frozenset[tuple[Id, Block]] = frozenset()
    new_views: frozenset[tuple[Id, NewView]] = frozenset()


def view_of(block):
    return block[-1] if block else 0


def enter(s, view):
    votes = frozenset((id, block) for id, block in s.votes if view_of(block) + 1 >= view)
    new_views = frozenset((id, msg) for id, msg in s.new_views if msg.view >= view)
    return evolve(s, view=view, votes=votes, new_views=new_views)


@invariant()
def agreement(replicas):
    """All committed blocks lie on one chain."""
    for a in replicas:
        for b in replicas:
            if a.committed[: len(b.committed)] != b.committed[: len(a.committed)]:
                return f"{a.id} and {b.id} have committed conflicting blocks"
    return True


@frozen
class Repaired(Protocol[Replica]):
    nodes: int = 4
    views: Count = bound(7)

    properties = (agreement,)

    def initial(self, id):
        return Replica(id)

    def leader(self, view):
        return self.processes()[(view - 1) % self.nodes]

    def is_quorum(self, count):
        return 3 * count > 2 * self.nodes

    def commits_parent(self, block):
        return view_of(block) == view_of(block[:-1]) + 1

    def certify(self, s, block):
        s = evolve(s, high=max(s.high, block, key=view_of))
        if self.commits_parent(block) and len(block) - 1 > len(s.committed):
            s = evolve(s, committed=block[:-1])
        return s

    def cast(self, s, block, sends=()):
        s = enter(self.certify(s, block[:-1]), view_of(block) + 1)
        if self.leader(s.view) != s.id:
            return Outcome(s, [*sends, Send(self.leader(s.view), Vote(block))])
        return self.count(s, Vote(block), s.id)

    def propose(self, s, view, parent):
        if view > self.views:
            return Outcome(self.certify(s, parent))
        block = (*parent, view)
        return self.cast(s, block, to(self.others(s), Proposal(block)))

    @timeout(when=lambda self, s: s.view == 1 and self.leader(1) == s.id)
    def begin(self, s):
        return self.propose(s, 1, ())

    @timeout(limit=lambda self, s: s.view < self.views)
    def give_up(self, s):
        s = enter(s, s.view + 1)
        if self.leader(s.view) == s.id:
            return self.collect(s, NewView(s.view, s.high), s.id)
        return Outcome(s, [Send(self.leader(s.view), NewView(s.view, s.high))])

    @upon(Proposal)
    def vote(self, s, msg, src):
        return self.cast(s, msg.block) if view_of(msg.block) >= s.view else Outcome(s)

    @upon(Vote)
    def count(self, s, msg, src):
        view = view_of(msg.block) + 1
        if view < s.view:
            return Outcome(s)
        s = evolve(s, votes=s.votes | {(src, msg.block)})
        if not self.is_quorum(sum(block == msg.block for _, block in s.votes)):
            return Outcome(s)
        return self.propose(s, view, msg.block)

    @upon(NewView)
    def collect(self, s, msg, src):
        if msg.view < s.view:
            return Outcome(s)
        s = evolve(s, new_views=s.new_views | {(src, msg)})
        highs = sorted(other.high for _, other in s.new_views if other.view == msg.view)
        if not self.is_quorum(len(highs)):
            return Outcome(s)
        return self.propose(s, msg.view, max(highs, key=view_of))


@frozen
class Faulty(Repaired):
    """The first version's commit rule, which does not ask for consecutive views.

    See Bano and others, "Twins".
    """

    def commits_parent(self, block):
        return True
