"""Variants of the correct Raft."""

import random

from correct_raft import Raft, WithoutTimers

from splitbrain import Recovery, invariant, request, timeout


class Ticking(WithoutTimers):
    """Correct. It has one timer, and each election timeout is a new random number of ticks."""

    #: The control: draw from a generator that differs in each term.
    reseeds: bool = False

    recovery = Recovery(periodic="tick", write="put")

    def enter(self, *arguments):
        super().enter(*arguments)
        source = random.Random(f"{self.id} {self.term}") if self.reseeds else random
        self.left = source.randint(3, 6)

    @timeout(times=30)
    def tick(self):
        self.left -= 1
        if self.leads():
            self.beat()
        elif not self.left:
            self.time_out()


class OneCandidate(Raft):
    """Correct while n1 runs. The other nodes have priority 0."""

    @timeout(when=lambda self: self.id == "n1" and not self.leads(), times=3)
    def campaign(self):
        self.time_out()


class NeverVotes(Raft):
    def on_ask(self, src, role, last):
        pass


class NeverAccepts(Raft):
    @request(when=lambda self: False)
    def put(self, operation):
        pass


class NeverCommits(Raft):
    def advance(self):
        pass


class OnlyLeaderApplies(Raft):
    def apply(self, commit):
        if self.leads():
            super().apply(commit)


class MissesGoal(Raft):
    recovery = Recovery(
        periodic="heartbeat", election="campaign", write="put", goal=lambda views: False, rounds=20
    )


class PanicsLate(NeverVotes):
    def time_out(self):
        assert self.term < 30, "the term overflows"
        super().time_out()


class ReadsLocally(Raft):
    @request()
    def get(self, operation):
        self.answer(operation["id"], self.data.get(operation["key"]))


@invariant(over="process")
def nobody_leads(view):
    """Violated after as many ticks as the random timeout has."""
    return not view.leads


class TicksUntilElected(Ticking):
    properties = (nobody_leads,)
