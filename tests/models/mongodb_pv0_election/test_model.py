"""Votes, vetoes and leases in MongoDB's old election."""

import pytest
from attrs import evolve

from splitbrain import Outcome, ids
from splitbrain.errors import ParameterError
from splitbrain.models.mongodb_pv0_election.model import MongodbPv0Election
from splitbrain.models.mongodb_pv0_election.state import (
    VETO,
    Elect,
    ElectReply,
    Fresh,
    FreshReply,
    Role,
)

N1, N2, N3 = ids("n", 3)
MODEL = MongodbPv0Election()


def candidate():
    member = MODEL.stand(MODEL.initial(N1)).state
    for peer in (N2, N3):
        member = MODEL.on_fresh_reply(member, FreshReply(1, fresher=False, veto=False), peer).state
    return member


@pytest.mark.parametrize(
    ("parameters", "lease", "vote"),
    [
        ({}, None, 1),
        ({}, N1, 1),
        ({}, N3, 0),
        ({"lagging": 1}, None, 1),
        ({"primary": 2}, None, VETO),
        ({"primary": 3}, None, VETO),
        ({"priorities": "1,1,2"}, None, VETO),
        ({"priorities": "1,2,1"}, None, VETO),
        # A member that has voted for another is not electable, so its priority does not count.
        ({"priorities": "1,2,1"}, N1, 1),
    ],
)
def test_the_vote_of_n2_for_n1(parameters, lease, vote):
    model = MongodbPv0Election(**parameters)
    outcome = model.on_elect(evolve(model.initial(N2), lease=lease), Elect(1), N1)
    assert outcome.sends[0].message == ElectReply(1, vote)
    assert outcome.state.lease == (N1 if vote == 1 else lease)


def test_a_lagging_member_reports_the_later_optime_of_a_peer():
    model = MongodbPv0Election(lagging=2)
    assert model.on_fresh(model.initial(N2), Fresh(1, 0), N1).sends[0].message.fresher


@pytest.mark.parametrize(
    ("votes", "role", "lease"),
    [
        ((1, VETO), Role.PRIMARY, N1),
        ((VETO, 1), Role.SECONDARY, None),
        ((0, 1), Role.PRIMARY, N1),
        ((0, 0), Role.SECONDARY, None),
    ],
)
def test_the_first_majority_or_veto_decides(votes, role, lease):
    member = candidate()
    for peer, vote in zip((N2, N3), votes, strict=True):
        member = MODEL.on_elect_reply(member, ElectReply(1, vote), peer).state
    assert (member.role, member.lease) == (role, lease)


def test_a_vote_of_an_earlier_round_is_ignored():
    member = evolve(candidate(), round=2)
    assert MODEL.on_elect_reply(member, ElectReply(1, 1), N2) == Outcome(member)


@pytest.mark.parametrize(
    ("name", "value"),
    [("priorities", "1,2"), ("priorities", "1,x,1"), ("lagging", 3), ("primary", 4)],
)
def test_invalid_parameters_are_named(name, value):
    with pytest.raises(ParameterError, match=name):
        MongodbPv0Election(**{name: value})
