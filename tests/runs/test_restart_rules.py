"""A log that mentions `up` must report each restart."""

import json

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.runs.logs.validation import validate
from splitbrain.search.api import Limits


@frozen
class Node:
    id: sb.Id
    writes: int = sb.durable(0)
    up: bool = True


@frozen
class Counter(sb.Protocol):
    """A restart leaves the local state as it is."""

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: s.writes < 2)
    def write(self, s):
        return sb.Outcome(evolve(s, writes=s.writes + 1))


@frozen
class WritesOnRestart(Counter):
    @sb.upon(sb.Restart)
    def recover(self, s):
        return sb.Outcome(evolve(s, writes=9))


def view(**fields):
    return {"view": fields}


UP = view(up=True)
DOWN = view(up=False)
CRASH = {"event": "crash"}
RESTART = {"event": "restart"}
WRITE = {"event": "write"}


@pytest.fixture
def is_accepted(tmp_path):
    def run(lines, gaps=False, model=Counter):
        log = tmp_path / "log.jsonl"
        log.write_text("".join(f"{json.dumps({'node': 'n1'} | line)}\n" for line in lines))
        start = sb.Simulation(model(nodes=1), crashes=2, restarts=2)
        return not validate(start, [str(log)], Limits(), gaps).blocked

    return run


@pytest.mark.parametrize(
    "lines",
    [
        [UP, CRASH, CRASH],
        [UP, CRASH, WRITE],
        [DOWN, WRITE],
        [DOWN, WRITE | UP],
        [DOWN, view(writes=1)],
        [DOWN, view(writes=0), view(writes=1)],
        [DOWN, view(writes=0), view(writes=1), UP],
        [DOWN, view(writes=0), WRITE, UP],
        [UP, CRASH, view(writes=0), CRASH | DOWN],
    ],
)
def test_a_node_does_not_act_until_its_log_says_that_it_is_up(is_accepted, lines):
    assert not is_accepted(lines)
    assert is_accepted(lines, gaps=True)


@pytest.mark.parametrize(
    "lines",
    [
        [UP, CRASH, UP, CRASH],
        [DOWN, UP, WRITE],
        [DOWN, RESTART, WRITE],
        [DOWN, view(writes=0), UP, view(writes=1)],
        [DOWN, view(writes=0)],
        [UP, RESTART, WRITE],
    ],
)
def test_a_restart_is_reported_by_its_event_or_by_up(is_accepted, lines):
    assert is_accepted(lines)


@pytest.mark.parametrize("lines", [[CRASH, CRASH], [CRASH, WRITE], [CRASH, view(writes=1)]])
def test_a_log_that_mentions_neither_may_omit_a_restart(is_accepted, lines):
    assert is_accepted(lines)


def test_a_log_does_not_end_with_a_restart_that_leaves_the_node_down(is_accepted):
    lines = [DOWN, view(writes=9)]
    assert not is_accepted(lines, model=WritesOnRestart)
    assert is_accepted([*lines, UP], model=WritesOnRestart)
