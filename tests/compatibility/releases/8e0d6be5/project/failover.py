"""Real code whose periodic timer must replace a leader, with two bugs that only a failover shows."""

from splitbrain import Implementation, Recovery, timeout
from splitbrain.properties.views.leaders import LeaderView


class Highest(Implementation):
    """The highest node that was heard from recently leads."""

    recovery = Recovery(periodic="tick", rounds=10)

    def __init__(self, id, peers, disk, send):
        self.send = send
        self.silence = dict.fromkeys(peers, 0)
        self.heard = dict.fromkeys(peers, 0)

    @timeout(times=3)
    def tick(self):
        for peer in self.silence:
            self.silence[peer] += 1
            self.send(peer, "alive")

    def receive(self, src, message):
        self.silence[src] = 0
        self.heard[src] += 1

    def trusts(self, peer):
        return self.silence[peer] < 2

    def view(self):
        leader = max([self.id, *filter(self.trusts, self.silence)])
        return LeaderView(id=self.id, leads=leader == self.id, follows=leader)


class Loyal(Highest):
    """It never gives up on a node that it has heard twice."""

    def trusts(self, peer):
        return self.heard[peer] >= 2 or super().trusts(peer)


class NeverSuspects(Highest):
    """It follows a node that has never run."""

    def trusts(self, peer):
        return True


class PromisesNoFailover(Loyal):
    recovery = Recovery(periodic="tick", rounds=10, needs_all=True)
