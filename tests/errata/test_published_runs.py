"""A scripted run of each error in examples/errata violates the faulty version, but not the repair.

The runs are adapted from the sources to the models. Where a repair disables a step of the run, its
test shows that step, or lets the repair continue in its own way.
"""

import pytest

from splitbrain import Id, Simulation, ids
from splitbrain.errors import ModelError
from splitbrain.loading.registry import find
from splitbrain.traces.render import render
from tests.support.places import ROOT

n1, n2, n3, n4, n5, n6 = (Id("n", number) for number in range(1, 7))


def model(name, **parameters):
    return find(str(ROOT / "examples/errata" / name)).protocol(**parameters)


def take(run, kind, process, is_wanted):
    """Take the only timeout or request of a process whose first message passes a test."""
    (step,) = [step for step in run.enabled(kind, process) if is_wanted(step.sends[0])]
    run.step(step)


def exchange(run, message, reply, sender, *receivers, **fields):
    """Deliver a message to each receiver, and its reply."""
    for receiver in receivers:
        run.deliver(message, to=receiver, sender=sender, **fields)
        run.deliver(reply, to=sender, sender=receiver, **fields)


# -- EPaxos ---------------------------------------------------------------------------------------


def propose(run, replica, peer):
    take(run, "request", replica, lambda envelope: envelope.dst == peer)


def recover(run, replica, instance):
    take(run, "timeout", replica, lambda envelope: envelope.message.instance == instance)


def recover_one_instance_four_times(name):
    """After Sutra (2020). n2 commits an instance, and n3 commits it again."""
    run = Simulation(model(name))
    instance = (n1, 1)
    propose(run, n1, peer=n2)
    propose(run, n3, peer=n1)
    run.deliver("PreAccept", to=n2, instance=instance)
    recover(run, n1, instance)
    exchange(run, "Prepare", "PrepareOK", n1, n3)
    exchange(run, "PreAccept", "PreAcceptOK", n1, n3)
    recover(run, n2, instance)
    exchange(run, "Prepare", "PrepareOK", n2, n3)
    exchange(run, "Accept", "AcceptOK", n2, n3)
    # With one ballot, this promise makes n1's old vote look new.
    recover(run, n1, instance)
    recover(run, n3, instance)
    exchange(run, "Prepare", "PrepareOK", n3, n1)
    exchange(run, "Accept", "AcceptOK", n3, n1)
    return run


def test_one_ballot_commits_two_values():
    run = recover_one_instance_four_times("epaxos.py:OneBallot")
    assert list(run.violations) == ["same_commit"]


def test_two_ballots_commit_one_value():
    run = recover_one_instance_four_times("epaxos.py:EPaxos")
    run.assert_holds()
    assert run.local(n2).committed()[n1, 1] == run.local(n3).committed()[n1, 1]


def replace_a_dependency_by_a_noop(name):
    """After Whittaker (2021), with three replicas. n3's second instance becomes a no-op."""
    run = Simulation(model(name, ballots=1), requests=3)
    propose(run, n3, peer=n2)
    exchange(run, "PreAccept", "PreAcceptOK", n3, n2)
    propose(run, n3, peer=n2)
    propose(run, n1, peer=n3)
    exchange(run, "PreAccept", "PreAcceptOK", n1, n3)
    recover(run, n1, (n3, 2))
    exchange(run, "Prepare", "PrepareOK", n1, n2)
    exchange(run, "PreAccept", "PreAcceptOK", n1, n2)
    exchange(run, "Accept", "AcceptOK", n1, n2)
    return run


def test_compacted_dependencies_lose_an_order():
    run = replace_a_dependency_by_a_noop("epaxos.py:Compacted")
    assert list(run.violations) == ["ordered"]


def test_full_dependencies_keep_the_order():
    run = replace_a_dependency_by_a_noop("epaxos.py:EPaxos")
    run.assert_holds()
    assert (n3, 1) in run.local(n1).committed()[n1, 1].deps


# -- Paxos Made Live ------------------------------------------------------------------------------


def forget_a_promise(name):
    """After Michael et al. (2017). n3 promises, loses its disk, and sees a whole instance of n1."""
    run = Simulation(model(name, nodes=5))
    run.timeout(n2, "campaign")
    exchange(run, "Prepare", "Promise", n2, n3)
    run.crash(n3)
    run.restart(n3)
    exchange(run, "Rebuild", "Rebuilding", n3, n1)
    run.timeout(n1, "propose")
    exchange(run, "Accept", "Ack", n1, n4, n5)
    run.deliver("Commit", to=n3)
    return run


def test_a_forgotten_promise_lets_two_masters_choose():
    run = forget_a_promise("made_live.py:MadeLive")
    exchange(run, "Prepare", "Promise", n2, n4)
    run.timeout(n1, "propose")
    exchange(run, "Accept", "Ack", n1, n3, n5, slot=1)
    run.timeout(n2, "propose")
    exchange(run, "Accept", "Ack", n2, n3, n4, slot=1)
    assert list(run.violations) == ["agreement"]


def test_with_crash_vectors_one_instance_does_not_end_a_rebuild():
    run = forget_a_promise("made_live.py:CrashVectors")
    exchange(run, "Prepare", "Promise", n2, n4)
    run.timeout(n1, "propose")
    vote = run.deliver("Accept", to=n3, sender=n1, slot=1)
    assert vote.sends == ()
    run.assert_holds()


def test_crash_vectors_discard_a_forgotten_promise():
    run = forget_a_promise("made_live.py:CrashVectors")
    exchange(run, "Rebuild", "Rebuilding", n3, n4, n5)
    assert run.local(n3).role == "follower"
    exchange(run, "Prepare", "Promise", n2, n4)
    assert run.local(n2).role == "candidate"
    assert n3 not in run.local(n2).replies
    run.assert_holds()


# -- Paxos Made Simple ----------------------------------------------------------------------------


def deliver_a_late_accept(name):
    """a3 accepts proposal 2 without a promise, and then receives proposal 1."""
    run = Simulation(model(name, numbers=3))
    run.timeout("p1")
    exchange(run, "Prepare", "Promise", "p1", "a1", "a2")
    run.timeout("p2")
    exchange(run, "Prepare", "Promise", "p2", "a1", "a2")
    exchange(run, "Accept", "Accepted", "p2", "a2", "a3")
    run.deliver("Accept", to="a3", number=1)
    run.timeout("p1")
    exchange(run, "Prepare", "Promise", "p1", "a1", "a3", number=3)
    exchange(run, "Accept", "Accepted", "p1", "a1", "a3", number=3)
    return run


def test_a_late_accept_replaces_a_chosen_value():
    run = deliver_a_late_accept("made_simple.py:Literal")
    assert list(run.violations) == ["agreement"]


def test_a_raised_promise_rejects_the_late_accept():
    run = deliver_a_late_accept("made_simple.py:Paxos")
    run.assert_holds()
    assert run.local("p1").learned == run.local("p2").learned == {"v2"}


# -- CRAQ -----------------------------------------------------------------------------------------


def commit_during_a_read(name):
    """After Whittaker (2020). The tail names version 0, and the head then deletes that version."""
    run = Simulation(model(name))
    run.request("client1", "write")
    run.deliver("Put", to="r1")
    take(run, "request", "client2", is_get_at_the_head)
    run.deliver("Get", to="r1")
    run.deliver("VersionQuery", to="r3")
    run.deliver("Propagate", to="r2")
    run.deliver("Propagate", to="r3")
    run.deliver("Ack", to="r2")
    run.deliver("Ack", to="r1")
    run.deliver("VersionReply", to="r1")
    return run


def is_get_at_the_head(envelope):
    return envelope.dst == Id("r", 1) and type(envelope.message).__name__ == "Get"


def test_a_read_needs_a_deleted_version():
    with pytest.raises(ModelError, match="version_reply raised KeyError: 0"):
        commit_during_a_read("craq.py:Craq")


def test_a_read_returns_the_later_clean_version():
    run = commit_during_a_read("craq.py:AtLeastClean")
    run.run_until_quiescent()
    run.assert_holds()
    assert run.local("client2").answer == (run.local("client1").operation.value,)


# -- Chord ----------------------------------------------------------------------------------------


def stabilize_after_a_crash(name, nodes, successor):
    """After Zave (2012). n2 and n3 join, and their successor names n3 after n3 has crashed."""
    run = Simulation(model(name, nodes=nodes), crashes=1)
    run.step(process=n2, handler="join", peer=n1)
    run.step(process=n3, handler="join", peer=n1)
    run.step(process=n3, handler="stabilize")
    run.deliver("Notify", to=successor)
    run.crash(n3)
    run.step(process=n2, handler="stabilize")
    return run


def test_a_dead_successor_cuts_a_member_off(command, tmp_path):
    run = stabilize_after_a_crash("chord.py:Chord", nodes=3, successor=n1)
    assert run.local(n2).successors == (n3,)
    # Only a search of the continuations can decide that the ring cannot recover.
    trace = tmp_path / "run.trace"
    render(run.trace(), trace)
    chord = ROOT / "examples/errata/chord.py:Chord"
    assert command("check", chord, "--from", trace, "--workers", 1) == 13
    assert "ideal_ring is unreachable after step 6; steps 7 to 8 repeat forever" in command.out
    assert "never happened in the continuations: join, crash" in command.out


def test_a_dead_candidate_does_not_replace_the_successor():
    # The base is n1, n4 and n6.
    run = stabilize_after_a_crash("chord.py:Corrected", nodes=6, successor=n4)
    assert run.local(n2).candidate == n3
    run.step(process=n2, handler="stabilize")
    assert run.local(n2).successors == (n4, n6)
    # The ring then takes n2 in.
    run.deliver("Notify", to=n4, sender=n2)
    run.step(process=n4, handler="rectify")
    run.step(process=n1, handler="stabilize")
    run.step(process=n1, handler="stabilize")
    assert run.local(n1).successors == (n2, n4)
    assert run.local(n4).predecessor == n2


# -- Raft's membership changes --------------------------------------------------------------------


def elect(run, candidate, *voters):
    run.timeout(candidate)
    exchange(run, "RequestVote", "Vote", candidate, *voters, term=run.local(candidate).term)


def remove(run, leader, server):
    take(run, "request", leader, lambda sent: server not in sent.message.entries[-1].members)


def test_two_removals_lose_a_committed_entry():
    """After Ongaro (2015). n1 removes n4, and n4 removes n1."""
    run = Simulation(model("membership.py:Membership", nodes=4, terms=3))
    elect(run, n1, n2, n3)
    remove(run, n1, server=n4)
    run.deliver("RequestVote", to=n4)
    elect(run, n4, n2, n3)
    remove(run, n4, server=n1)
    appends = run.enabled("deliver", n3, message="Append", sender=n4)
    run.step(max(appends, key=lambda step: len(step.message.entries)))
    run.deliver("Appended", to=n4)
    run.deliver("RequestVote", to=n1)
    elect(run, n1, n2)
    assert list(run.violations) == ["leader_completeness"]


def test_the_barrier_delays_a_removal_until_the_first_commit():
    run = Simulation(model("membership.py:Barrier", nodes=4, terms=3))
    elect(run, n1, n2, n3)
    assert run.enabled("request", n1) == ()
    exchange(run, "Append", "Appended", n1, n2, n3)
    remove(run, n1, server=n4)
    # n2 and n3 now have n1's entry, so they refuse to elect n4.
    run.deliver("RequestVote", to=n4)
    elect(run, n4, n2, n3)
    assert run.local(n4).role == "candidate"
    run.assert_holds()


# -- Raft's figure 8 ------------------------------------------------------------------------------


def copy_an_entry_of_an_earlier_term(name):
    """After figure 8, with three servers. n1 leads term 3, and copies its entry of term 1 to n2."""
    run = Simulation(model(name))
    elect(run, n1, n2)
    run.request(n1)
    run.deliver("RequestVote", to=n3)
    elect(run, n3, n2)
    run.request(n3)
    run.deliver("RequestVote", to=n1)
    elect(run, n1, n2)
    # n2 refuses the first message, because it lacks the entry.
    exchange(run, "Append", "Appended", n1, n2, n2, term=3)
    assert run.local(n2).log == (1,)
    # n3 has an entry of term 2, so it can still win.
    run.deliver("RequestVote", to=n3, term=3)
    elect(run, n3, n2)
    assert (run.local(n3).role, run.local(n3).log) == ("leader", (2,))
    return run


def test_counted_copies_commit_an_entry_that_the_next_leader_lacks():
    run = copy_an_entry_of_an_earlier_term("figure8.py:CountsEarlierTerms")
    assert list(run.violations) == ["leader_completeness"]


def test_raft_does_not_commit_an_entry_of_an_earlier_term_alone():
    run = copy_an_entry_of_an_earlier_term("figure8.py:Raft")
    assert run.local(n1).commit == 0
    run.assert_holds()


# -- Neon's safekeepers ---------------------------------------------------------------------------

compute1, compute2 = ids("compute", 2)
keeper1, keeper2, keeper3 = ids("keeper", 3)


def drain(run, sender, receiver):
    """Deliver all messages on a FIFO link."""
    while steps := run.enabled("deliver", receiver, sender=sender):
        run.step(steps[0])


def win(run, compute, term, *voters):
    while run.local(compute).term < term:
        run.timeout(compute, "start")
    for voter in voters:
        drain(run, compute, voter)
    for voter in voters:
        drain(run, voter, compute)
    assert run.local(compute).leads


def vote_before_catching_up(name):
    """keeper2 learns the term history of term 2, and votes in term 3 without its first record."""
    run = Simulation(model(name))
    win(run, compute1, 1, keeper1, keeper3)
    run.timeout(compute1, "write")
    for keeper in keeper1, keeper3:
        drain(run, compute1, keeper)
        drain(run, keeper, compute1)
    assert run.local(compute1).commit == 1
    win(run, compute2, 2, keeper1, keeper2)
    run.deliver("Elected", to=keeper2)
    win(run, compute1, 3, keeper2, keeper3)
    return run


@pytest.mark.release
def test_an_unreached_term_makes_an_empty_log_the_most_advanced():
    run = vote_before_catching_up("safekeepers.py:ReportsUnreachedTerms")
    assert list(run.violations) == ["commits_survive"]


def test_a_vote_without_unreached_terms_keeps_the_record():
    run = vote_before_catching_up("safekeepers.py:Safekeepers")
    assert run.local(compute1).log == (1,)
    run.assert_holds()


def copy_one_of_two_inherited_records(name):
    """After figure 8. compute1 inherits two records in term 3, and keeper2 stores the first."""
    run = Simulation(model(name, terms=4, records=2))
    win(run, compute1, 1, keeper1, keeper2)
    run.timeout(compute1, "write")
    run.timeout(compute1, "write")
    drain(run, compute1, keeper1)
    win(run, compute2, 2, keeper2, keeper3)
    run.deliver("Elected", to=keeper3)
    win(run, compute1, 3, keeper1, keeper2)
    drain(run, compute1, keeper1)
    drain(run, keeper1, compute1)
    run.deliver("Elected", to=keeper2, sender=compute1)
    run.deliver("Append", to=keeper2, sender=compute1)
    drain(run, keeper2, compute1)
    # keeper3 has reached term 2 and keeper2 only term 1, so the empty log wins.
    win(run, compute2, 4, keeper2, keeper3)
    assert run.local(compute2).log == ()
    return run


def test_an_inherited_record_is_committed_and_then_lost():
    run = copy_one_of_two_inherited_records("safekeepers.py:CommitsInherited")
    assert list(run.violations) == ["commits_survive"]


def test_no_record_is_committed_before_a_majority_reaches_the_term():
    run = copy_one_of_two_inherited_records("safekeepers.py:Safekeepers")
    assert run.local(compute1).commit == 0
    run.assert_holds()
