"""The table of a model's events agrees with its handlers."""

from collections import deque
from itertools import islice

import pytest
from attrs import evolve

from splitbrain.loading.events import EventRow, describe_events
from splitbrain.loading.registry import Model, find, installed
from splitbrain.semantics.environment import Budget
from splitbrain.semantics.system import System

BACK = "Restart with the durable state"


def test_the_table_of_a_small_model() -> None:
    assert describe_events(find("examples/majority_vote.py").protocol) == (
        EventRow(
            name="campaign",
            kind="timeout",
            cause="a timer",
            guard="s.voted is None and not s.asking",
            limit="",
            sends=("AskVote",),
            about="Vote for itself and request the other votes",
        ),
        EventRow(
            "ask_vote",
            "deliver",
            "AskVote",
            "",
            "",
            ("Vote",),
            "Grant the vote to the first candidate",
        ),
        EventRow("vote", "deliver", "Vote", "", "", (), "Lead with the votes of a majority"),
        EventRow(
            "restart",
            "restart",
            "a restart",
            "",
            "",
            (),
            "Restart with the durable state",
        ),
    )


def test_two_conditions_on_one_line_are_distinguished() -> None:
    (event,) = (e for e in describe_events(find("paxos").protocol) if e.kind == "timeout")
    assert event.guard == "not s.learned"
    assert event.limit == "self.next_ballot(s) <= self.ballots"


def test_roles_are_listed_if_there_are_several() -> None:
    roles = {
        event.name: event.roles for event in describe_events(find("two-phase-commit").protocol)
    }
    assert roles["answer"] == ("Coordinator",)
    assert roles["answer_peer"] == ("Participant",)
    assert not any(event.roles for event in describe_events(find("raft").protocol))


@pytest.mark.release
@pytest.mark.parametrize("model", installed(), ids=lambda model: str(model.name))
def test_handlers_send_only_the_listed_messages(model: Model) -> None:
    """Compare the table with the messages sent in the first states of a search with many faults."""
    protocol = model.build({})
    budget = Budget(crashes=1, restarts=1, partitions=1, requests=2)
    system = System(protocol, evolve(protocol.environment or protocol.world(), budget=budget))
    told: dict[str, set[str]] = {}
    for event in describe_events(model.protocol):
        own = event.name if event.kind in ("timeout", "poll", "request") else event.kind
        told.setdefault(event.cause if event.kind == "deliver" else own, set()).update(event.sends)
    waiting = deque(islice(system.initial_states(), 20))
    met = set(waiting)
    while waiting and len(met) < 800:
        for action, state in system.successors(waiting.popleft()):
            sent = {type(envelope.message).__name__ for envelope in action.sends}
            assert sent <= told.get(action.name, set()), action
            if state not in met:
                met.add(state)
                waiting.append(state)
