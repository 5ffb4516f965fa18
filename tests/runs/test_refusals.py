"""A step that a fix refuses names the condition or the message that it lacks."""

from functools import wraps

import pytest
from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, check, invariant, timeout
from splitbrain.runs.comparisons.following import Follower
from splitbrain.runs.simulation import Simulation
from tests.runs.voting import VotesOnce, Voting


@frozen
class Node:
    id: Id
    votes: int = 1
    leads: bool = False


@invariant
def nobody_leads(nodes):
    return not nodes[0].leads


def wrapped(handler):
    @wraps(handler)
    def wrapper(self, s):
        return handler(self, s)

    return wrapper


@frozen
class Claiming(Protocol):
    nodes: int = 1
    fix: str = ""
    properties = (nobody_leads,)

    def initial(self, id):
        return Node(id)

    @timeout(
        when=lambda self, s: not s.leads and self.fix != "guard" and s.votes > 0,
        limit=lambda self, s: self.fix != "limit",
    )
    @wrapped
    def claim(self, s):
        if s.votes < 0 or (self.fix == "early" and not s.leads) or s.leads:
            return ()
        match self.fix:
            case "match":
                return ()
            case "append":
                return self.collect(s)
        return () if self.fix == "choice" else self.win(s)

    def collect(self, s):
        outcomes = []
        if s.votes > 1:
            outcomes.append(Outcome(s))
        if s.leads:
            print("unrelated")
        return outcomes

    def win(self, s):
        quorums = [] if self.fix == "loop" else [1]
        return [Outcome(evolve(s, leads=True)) for _ in quorums if self.fix != "filter"]


@pytest.mark.parametrize(
    ("fix", "reason"),
    [
        ("guard", "in its guard, `self.fix != 'guard'` is false"),
        ("limit", "in its limit, `self.fix != 'limit'` is false"),
        ("early", "`self.fix == 'early'` is true, and `s.leads` is false"),
        ("choice", "`self.fix == 'choice'` is true"),
        ("match", "`self.fix` selects `case 'match'`"),
        ("append", "`s.votes > 1` is false"),
        ("loop", "`quorums` is empty"),
        ("filter", "`self.fix != 'filter'` is false"),
    ],
)
def test_the_deciding_condition_is_quoted(fix, reason):
    trace = check(Claiming(), compare=Claiming(fix=fix)).traces["nobody_leads"]
    [difference] = trace.explanation.differences
    assert difference.fixed == f"this step is not possible: {reason}"


def test_a_missing_message_is_named_with_its_sender():
    report = check(Voting()).report
    follower = Follower(report.system, report.results[0].run, Simulation(VotesOnce()).system)
    followed = follower.follow(((None, follower.start),))
    assert follower.obstacle(followed[:-1]) == "no such Vote from n1 is ready for delivery"
