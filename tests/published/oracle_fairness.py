"""Fairness conditions and liveness properties for five of the safety-only ports.

A handler is weakly fair by default, and a TLA+ action is not. So each class declares again, with
`fairness="none"`, the handlers that its specification leaves without a condition.
"""

from collections.abc import Iterator
from functools import cache
from typing import Literal

from attrs import frozen

from splitbrain import (
    Cluster,
    eventually,
    infinitely_often,
    leads_to,
    meet,
    poll,
    timeout,
    upon,
    weak,
)
from splitbrain.semantics.system import System
from tests.published.families import named
from tests.published.oracle_acp import COMMIT, UNDECIDED, Committing
from tests.published.oracle_broadcast import ReliableBroadcast
from tests.published.oracle_chang_roberts import WON, Candidacy, ChangRoberts
from tests.published.oracle_ewd840 import EWD840, is_detected
from tests.published.oracle_nbac import Commitment

# -- ChangRoberts ------------------------------------------------------------------------------------


@eventually()
def a_candidate_wins(views):
    """Some node wins, unless none was a candidate at the start. [Liveness]"""
    return not any(view.initiator for view in views) or any(view.state == WON for view in views)


@frozen
class FairChangRoberts(ChangRoberts):
    first_is_fair: bool = True

    @timeout(when=lambda s: not s.begun, fairness="none")
    def begin(self, s):
        return super().begin(s)

    @upon(Candidacy, fairness="none")
    def candidacy(self, s, msg, src):
        return super().candidacy(s, msg, src)

    def fairness(self):
        fair = self.processes() if self.first_is_fair else self.processes()[1:]
        return tuple(weak("begin", "candidacy", processes=[id]) for id in fair)


# -- EWD840 ------------------------------------------------------------------------------------------


def terminated(views):
    """No node is active."""
    return not any(view.active for view in views)


@leads_to(terminated)
def termination_is_detected(views):
    """The first node detects termination. [Liveness]"""
    return is_detected(views[0])


@infinitely_often()
def detects_again_and_again(views):
    """The first node detects termination. [FalseLiveness, whose premise is in OftenIdleEWD840]"""
    return is_detected(views[0])


#: AllNodesTerminateIfNoMessages, whose premise is in SilencedEWD840.
all_terminate = eventually()(terminated)


@frozen
class FairEWD840(EWD840):
    #: The steps of the one weak condition: the token's (Spec), or all (SpecWFNext).
    fair: Literal["token", "all"] = "token"

    @meet(when=lambda s: s.active, fairness="none")
    def send_work(self, s, to):
        return super().send_work(s, to)

    @timeout(when=lambda s: s.active, fairness="none")
    def deactivate(self, s):
        return super().deactivate(s)

    def fairness(self):
        others = ("send_work", "deactivate") if self.fair == "all" else ()
        return (weak("pass_token", *others),)


@frozen
class OftenIdleEWD840(FairEWD840):
    """The runs in which every node is inactive infinitely often.

    That is weak fairness of each node's `deactivate`, which is enabled exactly while it is active.
    The premise holds for all suffixes of a run or for none, so `premise ~> P` becomes `[]<>P`.
    """

    def fairness(self):
        idle = (weak("deactivate", processes=[id]) for id in self.processes())
        return (*super().fairness(), *idle)


@frozen
class SilencedEWD840(FairEWD840):
    """The suffixes of runs after their last message: any reachable state is initial, and nobody sends.

    Termination is stable, so a run terminates if and only if its suffix does. A node that could send
    can also deactivate, so each fairness condition is enabled in the same states as before.
    """

    def clusters(self) -> Iterator[Cluster]:
        return map(Cluster, reachable_states(EWD840(self.nodes)))

    @meet(fairness="none")
    def send_work(self, s, to):
        return ()


@cache
def reachable_states(model):
    """The local states of every reachable state of a model without messages."""
    system = System.checking(model, model.environment, ())
    queue = list(system.initial_states())
    seen = set(queue)
    for state in queue:
        for _, after in system.successors(state):
            if after not in seen:
                seen.add(after)
                queue.append(after)
    return tuple(state.locals for state in queue)


# -- ACP_SB and ACP_NB: the first view is the coordinator's ----------------------------------------


@eventually()
def all_decide_or_one_fails(views):
    """All participants decide, or some process fails. [AC3_2]"""
    return all(p.decision != UNDECIDED for p in views[1:]) or not all(v.alive for v in views)


@eventually()
def each_decides_or_fails(views):
    """Every participant has decided or failed. [AC5]"""
    return all(p.decision != UNDECIDED or not p.alive for p in views[1:])


def will_commit(participant):
    def commits_or_fails(views):
        """This participant commits or fails. [AllCommit]"""
        return views[participant].decision == COMMIT or not views[participant].alive

    return eventually()(named(commits_or_fails, participant))


@frozen
class FairCommitting(Committing):
    @timeout(when=lambda s: s.alive, fairness="none")
    def die(self, s):
        return super().die(s)

    def view(self, s):
        return s

    def fairness(self):
        return tuple(weak(processes=[id]) for id in self.processes())


# -- nbacg_guer01 ------------------------------------------------------------------------------------


@eventually()
def all_decide_without_failures(views):
    """All decide, or one crashes or suspects. [TerminationLtl: []P => <>Q is <>(~P or Q)]"""
    failure = any(view.at == "crashed" or view.suspects for view in views)
    return failure or all(view.at in ("commit", "abort") for view in views)


@frozen
class FairCommitment(Commitment):
    @timeout(when=lambda s: s.at != "crashed", fairness="none")
    def crash(self, s, sent):
        return super().crash(s, sent)

    def fairness(self):
        return (weak("vote", "receive", "abort", "commit"),)


# -- bcastByz ----------------------------------------------------------------------------------------


def correct_phases(views):
    return {view.phase for view in views if view.id not in view.faulty}


@leads_to(lambda views: correct_phases(views) == {"heard"})
def all_accept_if_all_heard(views):
    """All correct processes accept. [CorrLtl: only initial states have this cause]"""
    return correct_phases(views) == {"accepted"}


@leads_to(lambda views: "accepted" in correct_phases(views))
def all_accept_if_one_does(views):
    """All correct processes accept. [RelayLtl]"""
    return correct_phases(views) == {"accepted"}


def is_running(s):
    return s.id not in s.faulty and s.phase != "accepted"


@frozen
class FairBroadcast(ReliableBroadcast):
    @poll(reply=ReliableBroadcast.echo, when=is_running, fairness="none")
    def receive(self, s, replies):
        return super().receive(s, replies)

    @poll(reply=ReliableBroadcast.echo, when=is_running)
    def receive_from_correct(self, s, replies):
        """The steps of `receive` that need no faulty sender."""
        return super().receive(s, {id: echo for id, echo in replies.items() if id not in s.faulty})

    def fairness(self):
        return (weak("receive_from_correct"),)
