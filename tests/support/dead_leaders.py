"""A model on a set network that keeps the heartbeat of a dead leader."""

from attrs import evolve, frozen

import splitbrain as sb

N1, N2 = sb.ids("n", 2)


@frozen
class Heartbeat:
    pass


@frozen
class Node:
    id: sb.Id
    leads: bool = False
    follows: bool = False
    suspicions: int = 0


@sb.eventually_always()
def the_backup_takes_over(nodes, world):
    return N1 not in world.down or nodes[1].leads


@frozen
class Failover(sb.Protocol):
    nodes: int = 2
    #: The backup takes over after this many suspicions, but not after one more.
    patience: int = 3
    needs_heartbeat: bool = False

    environment = sb.Environment(
        "synchronous", "perfect", "set", budget=sb.Budget(crashes={"n1": 1})
    )
    properties = (the_backup_takes_over,)

    def initial(self, id):
        return Node(id)

    def clusters(self):
        return (sb.Cluster([Node(N1), Node(N2)], [sb.Envelope(N1, N2, Heartbeat())]),)

    @sb.upon(Heartbeat)
    def heartbeat(self, s, msg):
        return sb.Outcome(evolve(s, follows=True, leads=False))

    @sb.upon(sb.Suspect)
    def suspect(self, s, peer):
        if not s.follows:
            return ()
        return sb.Outcome(evolve(s, follows=False, suspicions=min(s.suspicions + 1, 3)))

    @sb.timeout(when=lambda s: s.id == N2 and not s.follows)
    def take_over(self, s):
        is_willing = self.needs_heartbeat <= s.suspicions <= self.patience
        return sb.Outcome(evolve(s, leads=is_willing))
