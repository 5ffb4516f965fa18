"""The rules of Redis Sentinel, each by one handler: value in, value out."""

from typing import Any

import pytest
from attrs import evolve

from splitbrain.errors import UsageError
from splitbrain.models.redis_sentinel.model import RedisSentinel
from splitbrain.models.redis_sentinel.node import (
    NONE,
    RECONF_SLAVES,
    SELECT_SLAVE,
    WAIT_PROMOTION,
    WAIT_START,
    Command,
    Hello,
    Info,
    Instance,
    Opinion,
    Request,
    Sentinel,
)
from splitbrain.spec.values import Id

S1, S2, S3 = (Id("sentinel", number) for number in (1, 2, 3))
R1, R2, R3 = (Id("redis", number) for number in (1, 2, 3))
MODEL = RedisSentinel()


def sentinel(id: Id = S1, master: Id = R1, **fields: Any) -> Sentinel:
    return Sentinel(id, master, frozenset({S1, S2, S3}) - {id}, **fields)


def states(outcomes: Any) -> list[Any]:
    """The possible next states of a process."""
    return [one.state for one in (outcomes if isinstance(outcomes, tuple) else (outcomes,))]


def test_a_master_that_does_not_answer_or_says_that_it_is_a_replica_is_down() -> None:
    up, replica = Info(None, 0, True), Info(R2, 0, True)
    assert MODEL.ping(sentinel(), {R1: up}) == ()
    assert states(MODEL.ping(sentinel(), {R2: up})) == [sentinel(down=True)]
    assert states(MODEL.ping(sentinel(), {R1: replica})) == [sentinel(down=True)]
    assert states(MODEL.ping(sentinel(down=True), {R1: up})) == [sentinel()]


def test_a_failover_needs_the_quorum_and_begins_with_an_own_vote() -> None:
    s = sentinel(down=True)
    agrees, not_yet = Opinion(R1, True, None, 0), Opinion(R1, False, None, 0)
    assert MODEL.start_failover(s, {S2: not_yet, S3: not_yet}) == ()
    (begun,) = states(MODEL.start_failover(s, {S2: agrees, S3: not_yet}))
    assert (begun.failover, begun.failover_epoch, begun.leader) == (WAIT_START, 1, S1)
    # A reply about another address says nothing about this master.
    assert MODEL.start_failover(s, {S2: evolve(agrees, address=R2), S3: not_yet}) == ()
    # Another one may have heard of a vote in this epoch before it votes itself.
    voted = Opinion(R1, True, S2, 1)
    assert [one.leader for one in states(MODEL.start_failover(s, {S2: voted, S3: agrees}))] == [
        S1,
        S2,
    ]


def test_a_vote_is_given_once_in_an_epoch() -> None:
    ask = Request(R1, 1, frozenset({S1, S2, S3}))
    (voted,) = states(MODEL.is_master_down_by_addr(sentinel(), {S2: ask}))
    assert (voted.leader, voted.leader_epoch, voted.current_epoch) == (S2, 1, 1)
    assert MODEL.is_master_down_by_addr(voted, {S2: ask, S3: ask}) == ()
    assert MODEL.is_master_down_by_addr(sentinel(), {S2: evolve(ask, address=R2)}) == ()
    (again,) = states(MODEL.is_master_down_by_addr(voted, {S3: evolve(ask, epoch=2)}))
    assert (again.leader, again.leader_epoch) == (S3, 2)


@pytest.mark.parametrize(("quorum", "elected"), [(1, True), (2, True), (3, False)])
def test_a_leader_has_a_majority_and_the_quorum(quorum: int, elected: bool) -> None:
    s = sentinel(current_epoch=1, leader_epoch=1, leader=S1, failover=WAIT_START, failover_epoch=1)
    (after,) = states(RedisSentinel(quorum=quorum).hear_vote(s, {S2: Opinion(R1, True, S1, 1)}))
    assert (after.failover is SELECT_SLAVE) == elected


def test_the_replica_with_the_best_priority_and_then_most_data_is_promoted() -> None:
    s = sentinel(failover=SELECT_SLAVE)
    replies = {R2: Info(R1, 1, True), R3: Info(R1, 2, True)}
    assert states(MODEL.select_replica(s, replies))[0].other == R3
    first = RedisSentinel(replica_priority="100,10,100").select_replica(s, replies)
    assert states(first)[0].other == R2
    never = RedisSentinel(replica_priority="0").select_replica(s, replies)
    assert states(never) == [sentinel()]


def test_a_promotion_is_a_new_configuration() -> None:
    s = sentinel(failover=WAIT_PROMOTION, failover_epoch=3, other=R2)
    assert MODEL.wait_promotion(s, {R2: Info(R1, 0, True)}) == ()
    (seen,) = states(MODEL.wait_promotion(s, {R2: Info(None, 0, True)}))
    assert (seen.failover, seen.master, seen.address, seen.config_epoch) == (
        RECONF_SLAVES,
        R2,
        R1,
        3,
    )
    assert MODEL.failover_end(seen, {R3: Info(R1, 0, True)}) == ()
    (ended,) = states(MODEL.failover_end(seen, {R2: Info(None, 0, True)}))
    assert (ended.failover, ended.master) == (NONE, R2)


def test_only_a_newer_configuration_is_taken_over() -> None:
    s = sentinel(config_epoch=1)
    assert MODEL.hello(s, {S2: Hello(0, R2, 1)}) == ()
    assert states(MODEL.hello(s, {S2: Hello(0, R2, 2)})) == [sentinel(master=R2, config_epoch=2)]


def test_an_instance_obeys_and_discards_writes_that_its_master_lacks() -> None:
    idle = Command(NONE, R2, None, False, 1)
    old = Instance(R1, writes=((R1, 1),))
    replies = {S1: idle, R2: Info(None, 0, True)}
    (demoted,) = states(MODEL.replicaof(old, replies))
    assert demoted.replica_of == R2
    assert states(MODEL.replicate(demoted, {R2: ()})) == [Instance(R1, R2)]
    # An instance that another sentinel promotes is left alone until that sentinel announces it.
    promoting = Command(WAIT_PROMOTION, R2, R1, False, 0)
    assert MODEL.replicaof(old, {**replies, S2: promoting}) == ()
    assert states(MODEL.replicaof(Instance(R1, R2), {S2: promoting})) == [Instance(R1)]


def test_min_replicas_to_write_makes_a_lone_master_refuse_writes() -> None:
    needy = RedisSentinel(min_replicas_to_write=1)
    master = needy.initial(R1)
    assert isinstance(master, Instance)
    assert states(needy.write(master))[0].writes == ((R1, 1),)
    (alone,) = states(needy.count_replicas(master, {}))
    assert needy.write(alone) == ()
    assert states(MODEL.write(alone))[0].writes == ((R1, 1),)


@pytest.mark.parametrize(
    ("parameters", "kept"),
    [({"appendonly": True}, [2]), ({}, [0, 1, 2]), ({"save": False}, [0])],
)
def test_a_restart_keeps_the_persisted_writes(parameters: dict[str, bool], kept: list[int]) -> None:
    master = Instance(R1, writes=((R1, 1), (R1, 2)))
    after = states(RedisSentinel(**parameters).load(master))
    assert [len(one.writes) for one in after] == kept


def test_a_priority_is_a_number() -> None:
    with pytest.raises(UsageError, match="replica_priority: 'high' should be"):
        RedisSentinel(replica_priority="high")


def test_an_event_without_an_effect_is_not_a_step() -> None:
    assert MODEL.hello(sentinel(), {S2: Hello(0, R1, 0)}) == ()
    assert MODEL.count_replicas(Instance(R1), {R2: Info(R1, 0, True)}) == ()


def test_a_voter_starts_no_failover_while_that_election_runs() -> None:
    s = sentinel(down=True, current_epoch=1, leader_epoch=1, leader=S2)
    idle = evolve(s, id=S2)
    electing = evolve(idle, failover=WAIT_START, failover_epoch=1)
    model = RedisSentinel(epochs=2)
    assert model.start_failover(s, {S2: model.opinion(electing)}) == ()
    assert model.start_failover(s, {S2: model.opinion(evolve(idle, config_epoch=1))}) == ()
    assert states(model.start_failover(s, {S2: model.opinion(idle)}))[0].failover_epoch == 2


def test_a_replica_that_was_cut_off_long_before_the_failure_is_skipped() -> None:
    model, replica = RedisSentinel(replicas=1, replica_validity=True), Info(R1, 0, True)
    (apart,) = states(model.ping(sentinel(), {R1: Info(None, 0, True)}))
    assert model.hopeless(*states(model.ping(apart, {R2: replica})))
    assert not model.hopeless(*states(model.ping(sentinel(), {R2: replica})))
    restarted = {R2: evolve(replica, synced=False)}
    assert not model.hopeless(*states(model.ping(apart, restarted)))
    assert model.hopeless(*states(evolve(model, promotes_unsynced=False).ping(apart, restarted)))


def test_everysec_can_lose_a_write_but_not_the_data_set() -> None:
    model = RedisSentinel(appendonly=True, appendfsync="everysec", data_set=True)
    (written,) = states(model.write(model.initial_instance(R1)))
    assert [len(s.writes) for s in states(model.load(written))] == [1, 2]
