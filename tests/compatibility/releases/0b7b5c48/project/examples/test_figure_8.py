"""Figure 8 of the Raft paper as a scenario test. Run it with `pytest examples/test_figure_8.py`.

A leader must not commit an entry of an earlier term by counting its replicas.
"""

from splitbrain import Simulation
from splitbrain.models.raft.bugs import CountsEarlierTerms
from splitbrain.models.raft.model import AppendEntries, Entry, Raft, RequestVote, Vote


def elect(sim: Simulation, candidate: str, term: int, voters: list[str]) -> None:
    while sim.local(candidate).term < term:
        sim.timeout(candidate)
    for voter in voters:
        sim.deliver(RequestVote, to=voter, sender=candidate, term=term)
        sim.deliver(Vote, to=candidate, sender=voter, term=term)
    assert sim.views[candidate].leads


def replicate(sim: Simulation, leader: str, follower: str) -> None:
    server = sim.local(leader)
    sent = sim.deliver(AppendEntries, to=follower, term=server.term, entries=server.log, commit=0)
    for reply in sent.sends:
        sim.deliver(reply.message, to=leader, sender=follower)


def figure_8(model: Raft) -> Simulation:
    sim = Simulation(model, crashes=3, restarts=2, requests=2)

    # (a) n1 leads, and replicates an entry to n2 only.
    elect(sim, "n1", term=1, voters=["n2", "n3"])
    sim.request("n1")
    replicate(sim, "n1", "n2")

    # (b) n1 crashes. n5 is elected, and accepts another entry at the same index.
    sim.crash("n1")
    elect(sim, "n5", term=2, voters=["n3", "n4"])
    sim.request("n5")

    # (c) n5 crashes. n1 is elected again, and its entry reaches a majority.
    sim.crash("n5")
    sim.restart("n1")
    elect(sim, "n1", term=3, voters=["n2", "n3"])
    replicate(sim, "n1", "n2")
    replicate(sim, "n1", "n3")

    # (d) n1 crashes. n5 is elected again, and overwrites the entry.
    sim.crash("n1")
    sim.restart("n5")
    elect(sim, "n5", term=4, voters=["n2", "n3"])
    replicate(sim, "n5", "n3")
    assert sim.local("n3").log == (Entry(term=2),)
    return sim


def test_raft_overwrites_only_an_uncommitted_entry() -> None:
    figure_8(Raft(nodes=5, terms=4)).assert_holds()


def test_counting_replicas_loses_a_committed_entry() -> None:
    sim = figure_8(CountsEarlierTerms(nodes=5, terms=4))
    assert "leader_completeness" in sim.violations
