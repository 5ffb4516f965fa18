"""The fault-free runs that the algorithm pages draw."""

from pathlib import Path

from splitbrain import Simulation
from splitbrain.loading.registry import find
from splitbrain.models.bully.model import Bully
from splitbrain.models.paxos.model import Paxos
from splitbrain.models.raft.model import Raft
from splitbrain.models.two_phase_commit.model import TwoPhaseCommit, Yes

EXAMPLES = Path(__file__).parents[1] / "examples"


def bully() -> Simulation:
    """The original algorithm replaces a crashed leader."""
    sim = Simulation(Bully(confirm="off", quorum="off", votes="off"), partitions=0, crashes=1)
    sim.crash("n3")
    sim.step(process="n1", handler="suspect")
    sim.timeout("n1")
    sim.run_until_quiescent()
    return sim


def paxos() -> Simulation:
    """One ballot chooses a value, with two of three acceptors."""
    sim = Simulation(Paxos())
    sim.timeout("p1")
    for request, reply in (("Prepare", "Promise"), ("Accept", "Accepted")):
        for acceptor in ("a1", "a2"):
            sim.deliver(request, to=acceptor)
            sim.deliver(reply, to="p1", sender=acceptor)
    sim.deliver("Chosen", to="p2")
    return sim


def raft() -> Simulation:
    """A leader is elected and commits one entry."""
    sim = Simulation(Raft())
    sim.timeout("n1")
    sim.deliver("RequestVote", to="n2")
    sim.deliver("Vote", to="n1")
    sim.request("n1")
    sim.deliver("AppendEntries", to="n2")
    sim.deliver("AppendReply", to="n1")
    sim.deliver("AppendEntries", to="n2", prev_index=1)
    return sim


def zab() -> Simulation:
    """Two servers establish an epoch and commit one transaction."""
    sim = Simulation(find(str(EXAMPLES / "zab.py")).protocol(nodes=2))
    sim.step(process="n1", handler="look")
    sim.step(process="n2", handler="look")
    for handler in ("compare_votes", "lead", "synchronize"):
        sim.step(handler=handler)
    sim.request("n2")
    for message in ("Proposal", "Ack", "Commit"):
        sim.deliver(message)
    return sim


def two_phase_commit() -> Simulation:
    """Two participants commit."""
    sim = Simulation(TwoPhaseCommit(nodes=2), crashes=0, restarts=0)
    sim.step(handler="begin_commit")
    for participant in ("rm1", "rm2"):
        steps = sim.enabled(process=participant, message="Prepare")
        sim.step(next(step for step in steps if isinstance(step.sends[0].message, Yes)))
    sim.run_until_quiescent(timers=False)
    return sim
