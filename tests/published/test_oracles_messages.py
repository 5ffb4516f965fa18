"""Specifications that begin with whole clusters, speak of messages or bound their states.

The counts are those that tlaplus/Examples names, or that TLC gave. TLC does not count states beyond a
bound.
"""

from typing import Any

import attrs
import pytest

from splitbrain import Outcome, Outcomes, to
from splitbrain.search.api import Limits
from splitbrain.spec.protocol import Protocol
from tests.published.oracle_broadcast import ReliableBroadcast, unforgeability
from tests.published.oracle_ewd840 import EWD840
from tests.published.oracle_ewd998 import EWD998, Node, Work, termination_detection
from tests.published.oracle_logless import Logless, Server
from tests.published.oracle_zen import Node as Master
from tests.published.oracle_zen import Zen
from tests.published.oracles import shown
from tests.support.cli_samples import Command
from tests.support.places import ROOT
from tests.support.table_samples import Question, assert_agreement, told


def question(model: Protocol, **more: Any) -> Question:
    return Question(model, model.environment, model.properties, until="explored", **more)


COUNTS = [
    (ReliableBroadcast(), 14_424, 7),
    (ReliableBroadcast(nodes=10, bearable=3, faults=2, heard=False), 45, 1),
    (Logless(terms=2, versions=2), 947, 10),
    (Logless(), 11_141, 14),
    (EWD998(nodes=2), 2_360, 24),
    (EWD998(), 321_370, 47),
    (Zen(terms=1, versions=1, any_config=True), 3_511, 16),
    (Zen(terms=1, any_config=True), 22_375, 22),
    (Zen(), 176_577, 27),
]


@pytest.mark.release
@pytest.mark.parametrize(("model", "distinct", "depth"), COUNTS, ids=shown)
def test_states_are_as_many_as_published(model: Protocol, distinct: int, depth: int) -> None:
    answer = told(question(model, symmetry=isinstance(model, Logless)).tables())
    assert answer["complete"]
    assert answer["distinct"] - answer["bounded"] == distinct
    assert answer["depth"] + 1 == depth
    assert set(map(str, answer["verdicts"].values())) <= {"holds"}


@pytest.mark.release
@pytest.mark.parametrize(
    "model",
    [
        ReliableBroadcast(nodes=3, bearable=0, faults=0),
        EWD998(nodes=2, most=1),
        Logless(terms=1),
        Zen(terms=1),
    ],
    ids=shown,
)
def test_both_engines_agree(model: Protocol) -> None:
    assert_agreement(question(model, limits=Limits(states=2_000)))


def test_too_many_faulty_processes_forge_a_message() -> None:
    """Two are one more than four processes bear."""
    model = ReliableBroadcast(faults=2, heard=False)
    answer = assert_agreement(Question(model, model.environment, (unforgeability,)))
    # Both faulty ones make one process send an echo, and with this one the other has three.
    assert len(answer["runs"]["unforgeability"]) - 1 == 2


class Hasty(Logless):
    """The next configuration does not wait until this one has reached a majority."""

    def is_committed(self, s: Server, members: list[Server]) -> bool:
        return True


class Generous(Zen):
    """A node gives its vote to all at once."""

    def start_join(self, s: Master) -> Outcomes:
        first = super().start_join(s)[:1]
        return tuple(Outcome(o.state, to(self.processes(), o.sends[0].message)) for o in first)


@pytest.mark.release
@pytest.mark.parametrize(
    ("model", "broken"),
    [
        (Hasty(terms=2), "one_leader_per_term"),
        (Generous(), "one_master_per_term"),
    ],
    ids=shown,
)
def test_a_broken_rule_is_found(model: Protocol, broken: str) -> None:
    properties = tuple(prop for prop in model.properties if prop.name == broken)
    answer = told(Question(model, model.environment, properties).tables())
    assert answer["runs"].keys() == {broken}


class ColourBlind(EWD998):
    """A node that gets work does not become black."""

    def work(self, s: Node, msg: Work) -> Outcomes:
        return Outcome(attrs.evolve(s, active=True, counter=s.counter - 1))


def test_an_end_that_is_none_is_found_where_nodes_have_no_colour() -> None:
    model = ColourBlind()
    asked = Question(model, model.environment, (termination_detection,))
    answer = told(asked.tables())
    assert set(map(str, answer["verdicts"].values())) == {"violated"}
    # The token has come back, and somebody works or is about to.
    state = answer["runs"]["termination_detection"][-1][1]
    assert len(state.flight) > 1 or any(node.active for node in state.locals)


def test_a_livelock_is_reported(command: Command) -> None:
    """Without its rule of whitening, EWD 840 still has runs that end well, and others that never do."""
    answer = assert_agreement(question(EWD840(), livelocks=True))
    assert (answer["distinct"], answer["livelock"]) == (302, None)
    command("check", ROOT / "tests/published/oracle_ewd840.py", "--set", "whitens=false")
    assert "no execution becomes quiescent" in command.out
