"""The election of Redis Sentinel comes to the same states with messages in flight and without."""

import pytest
from attrs import frozen

from splitbrain import Budget, Environment
from splitbrain.models.redis_sentinel.model import RedisSentinel
from splitbrain.models.redis_sentinel.node import NONE, SELECT_SLAVE, WAIT_START
from splitbrain.models.redis_sentinel.node import Sentinel as Modelled
from splitbrain.semantics.system import System
from tests.published.oracle_sentinel import ELECTED, IDLE, NOBODY, WAITING, Sentinel, reachable

STATES = {NONE: IDLE, WAIT_START: WAITING, SELECT_SLAVE: ELECTED}


@frozen
class Election(RedisSentinel):
    """Sentinels try also where there is no replica, and without a delay between attempts."""

    def hopeless(self, s: Modelled) -> bool:
        return False

    def backs_off(self, s, peers):
        return False


def number(id: object) -> int:
    return id.number - 1 if id else NOBODY  # type: ignore[attr-defined]


def told(s: Modelled) -> Sentinel:
    """A sentinel of the model in the words of the other one."""
    votes = frozenset(map(number, s.votes))
    vote = (number(s.leader), s.leader_epoch)
    return Sentinel(s.current_epoch, vote, s.down, STATES[s.failover], s.failover_epoch, votes)


def modelled(sentinels: int, quorum: int, epochs: int) -> set[tuple[Sentinel, ...]]:
    """The reachable states of the sentinels after a master without replicas has died."""
    model = Election(nodes=sentinels, quorum=quorum, epochs=epochs, replicas=0)
    system = System(model, Environment(budget=Budget(crashes={"redis": 1})))
    (start,) = system.initial_states()
    (dead,) = (state for action, state in system.successors(start) if action.kind == "crash")
    seen, waiting = {dead}, [dead]
    while waiting:
        for _, state in system.successors(waiting.pop()):
            if state not in seen:
                seen.add(state)
                waiting.append(state)
    found = {tuple(map(told, state.locals[:sentinels])) for state in seen}
    assert len(found) == len(seen)
    return found


@pytest.mark.release
@pytest.mark.parametrize(
    ("sentinels", "quorum", "epochs", "count"),
    [
        pytest.param(3, 2, 1, 532, marks=pytest.mark.ci),
        (3, 1, 1, 589),
        (3, 3, 1, 268),
        (2, 2, 2, 72),
    ],
)
def test_sentinels_reach_the_same_states(
    sentinels: int, quorum: int, epochs: int, count: int
) -> None:
    """A step that reads another process loses nothing to requests, votes and opinions that are late,
    repeated or lost."""
    published = {world.sentinels for world in reachable(sentinels, quorum, epochs)}
    assert modelled(sentinels, quorum, epochs) == published
    assert len(published) == count
