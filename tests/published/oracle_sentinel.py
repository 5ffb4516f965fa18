"""The election of Redis Sentinel with its messages: a second model, written from src/sentinel.c.

All that a sentinel says stays in the network for ever and may arrive at any time, again and again:
requests for votes, answers to them, opinions about the master, and Hellos. The master is dead, no
replica is there to be promoted, and no sentinel crashes. Sentinels are numbers.
"""

from collections.abc import Iterator
from itertools import product
from typing import NamedTuple

NOBODY = -1
IDLE, WAITING, ELECTED = range(3)


class Sentinel(NamedTuple):
    """down: sees that the master does not answer. vote: (candidate, epoch). votes: the sentinels that
    voted for it."""

    epoch: int = 0
    vote: tuple[int, int] = (NOBODY, 0)
    down: bool = False
    state: int = IDLE
    failover_epoch: int = 0
    votes: frozenset[int] = frozenset()


class World(NamedTuple):
    """requests: (from, epoch). answers: (from, candidate, epoch). said: every opinion so far, as
    (sentinel, down, candidate, epoch of that vote, current epoch)."""

    sentinels: tuple[Sentinel, ...]
    requests: frozenset[tuple[int, int]] = frozenset()
    answers: frozenset[tuple[int, int, int]] = frozenset()
    said: frozenset[tuple[int, bool, int, int, int]] = frozenset()


def reachable(count: int, quorum: int, epochs: int) -> set[World]:
    """Every world that so many sentinels can come to."""
    start = World((Sentinel(),) * count)
    seen, waiting = {start}, [start]
    while waiting:
        for after in _steps(waiting.pop(), quorum, epochs):
            if after not in seen:
                seen.add(after)
                waiting.append(after)
    return seen


def _steps(world: World, quorum: int, epochs: int) -> Iterator[World]:
    for me, s in enumerate(world.sentinels):
        if not s.down:
            yield _after(world, me, s._replace(down=True))
        if s.down and s.state == IDLE and s.epoch < epochs:
            yield from _starts(world, me, s, quorum)
        for src, epoch in world.requests:
            if src != me:
                yield _voted(world, me, _vote(s, epoch, src))
        for src, candidate, epoch in world.answers:
            if s.state == WAITING and candidate == me and epoch == s.epoch and src != me:
                yield _after(
                    world, me, _counted(s._replace(votes=s.votes | {src}), me, world, quorum)
                )
        for who, _, _, _, epoch in world.said:
            if who != me and epoch > s.epoch:
                yield _asked(world, me, _adopted(s, epoch))
        if s.state == WAITING and not _may_win(world, me, s):
            yield _after(world, me, _ended(s))
        if s.state == ELECTED:  # there is no replica to promote
            yield _after(world, me, _ended(s))


def _starts(world: World, me: int, s: Sentinel, quorum: int) -> Iterator[World]:
    """With any answers of the others, however old."""
    heard = [
        [o for o in world.said if o[0] == who] for who in range(len(world.sentinels)) if who != me
    ]
    for answers in product(*([*some, None] for some in heard)):
        if 1 + sum(one is not None and one[1] for one in answers) < quorum:
            continue
        epoch = s.epoch + 1
        votes = [
            one[2] for one in answers if one is not None and one[2] != NOBODY and one[3] == epoch
        ]
        most = [one for one in set(votes) if votes.count(one) == max(map(votes.count, votes))]
        begun = s._replace(epoch=epoch, state=WAITING, failover_epoch=epoch, votes=frozenset())
        for leader in most or [me]:
            yield _asked(world, me, _counted(_vote(begun, epoch, leader), me, world, quorum))


def _vote(s: Sentinel, epoch: int, candidate: int) -> Sentinel:
    s = _adopted(s, epoch)
    return s._replace(vote=(candidate, epoch)) if s.vote[1] < epoch == s.epoch else s


def _adopted(s: Sentinel, epoch: int) -> Sentinel:
    return s._replace(epoch=epoch, votes=frozenset()) if epoch > s.epoch else s


def _counted(s: Sentinel, me: int, world: World, quorum: int) -> Sentinel:
    votes = len(s.votes) + (s.vote == (me, s.failover_epoch))
    enough = votes >= max(len(world.sentinels) // 2 + 1, quorum)
    return s._replace(state=ELECTED, votes=frozenset()) if enough else s


def _ended(s: Sentinel) -> Sentinel:
    return s._replace(state=IDLE, failover_epoch=0, votes=frozenset())


def _may_win(world: World, me: int, s: Sentinel) -> bool:
    """Whether a vote for the sentinel may still come: it waits for 10 seconds."""
    return any(
        other != me and other not in s.votes and (o.vote[1] < s.epoch or o.vote[0] == me)
        for other, o in enumerate(world.sentinels)
    )


def _after(world: World, me: int, s: Sentinel) -> World:
    """The world with the sentinel as it is now, and with what it may have said meanwhile."""
    sentinels = (*world.sentinels[:me], s, *world.sentinels[me + 1 :])
    said = world.said | {(me, s.down, *s.vote, s.epoch)}
    return world._replace(sentinels=sentinels, said=said)


def _asked(world: World, me: int, s: Sentinel) -> World:
    """A sentinel that fails over asks in every epoch that it comes to."""
    after = _after(world, me, s)
    if s.state == IDLE:
        return after
    return after._replace(requests=after.requests | {(me, s.epoch)})


def _voted(world: World, me: int, s: Sentinel) -> World:
    after = _asked(world, me, s)
    return after._replace(answers=after.answers | {(me, *s.vote)})
