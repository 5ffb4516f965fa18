"""Following a stored trace on a system."""

from collections.abc import Iterable, Sequence

from attrs import evolve

from splitbrain.traces.replay import Replay, describe, differences
from splitbrain.traces.replay import replay as followed
from splitbrain.traces.trace import Action, Claim, Envelope, State, Step, Trace
from tests.support.traces_samples import Run, message, split_brain


class Played:
    """A system with exactly the steps of some traces; its states are (trace, step)."""

    def __init__(self, *traces: Trace) -> None:
        self.traces = traces

    def starts(self) -> Iterable[tuple[int, int]]:
        return [(number, 0) for number in range(len(self.traces))]

    def state(self, state: tuple[int, int]) -> State:
        number, index = state
        return self.traces[number].steps[index].state

    def moves(
        self, state: tuple[int, int], like: Action | None = None
    ) -> Iterable[tuple[Action, tuple[int, int]]]:
        number, index = state
        following = self.traces[number].steps[index + 1 : index + 2]
        return [(step.action, (number, index + 1)) for step in following if step.action is not None]


def nothing(claim: Claim, run: object) -> str:
    """No objection to any claim."""
    return ""


def replay(trace: Trace, system: Played) -> Replay:
    return followed(trace, system, nothing)


def changed(trace: Trace, index: int, **parts: object) -> Trace:
    steps = list(trace.steps)
    steps[index] = evolve(steps[index], **parts)
    return evolve(trace, steps=tuple(steps))


def test_a_trace_replays_on_its_own_system() -> None:
    result = replay(split_brain(), Played(split_brain()))
    assert result.ok
    assert (result.departs, result.why) == (None, "")


def test_every_state_with_the_same_picture_is_followed() -> None:
    # Two starts look the same; only the second can go on.
    stuck = evolve(split_brain(), steps=split_brain().steps[:1])
    assert replay(split_brain(), Played(stuck, split_brain(), stuck)).ok


def test_the_claim_is_judged_by_the_states_of_the_run() -> None:
    asked = []

    def never(claim: Claim, run: Sequence[tuple[int, int]]) -> str:
        asked.append((claim, *run))
        return f"not from {run[-2:][0]}"

    trace = split_brain()
    last = trace.length
    result = followed(trace, Played(trace, trace), never)
    assert (result.departs, result.why) == (last, f"not from (0, {last - 1})")
    states = [(0, step) for step in range(last + 1)]
    assert asked[0] == (Claim(trace.property, trace.reason, trace.culprits), *states)
    # Of two runs that are written alike, one that shows it is enough.
    assert followed(trace, Played(trace, trace), lambda _, run: "" if run[-1][0] else "no").ok
    start = evolve(trace, steps=trace.steps[:1])
    assert followed(start, Played(trace), never).why == "not from (0, 0)"


def test_a_different_initial_state_is_reported() -> None:
    state = split_brain().steps[0].state
    other = changed(
        split_brain(), 0, state=evolve(state, processes={**state.processes, "n1": {"role": "X"}})
    )
    result = replay(split_brain(), Played(other))
    assert result.departs == 0
    assert "no initial state matches: n1.role: stored FOLLOWER, now X" in result.why
    assert "n1.master" not in result.why
    assert "no initial state" in replay(split_brain(), Played()).why


def test_a_disabled_action_is_reported_with_the_enabled_ones() -> None:
    trace = changed(split_brain(), 3, action=Action("timeout", "wait", "n3"))
    result = replay(trace, Played(split_brain()))
    assert result.departs == 3
    assert result.why == (
        "no such action is enabled: n3 wait; enabled is n1 join (n2 -> n1 Join(round 1))"
    )


def test_an_action_at_the_end_finds_nothing_enabled() -> None:
    trace = split_brain()
    longer = evolve(
        trace, steps=(*trace.steps, Step(Action("heal", "heal"), trace.steps[-1].state))
    )
    result = replay(longer, Played(trace))
    assert (result.departs, result.why) == (
        11,
        "no such action is enabled: heal; enabled are none",
    )


def test_an_action_that_differs_in_part_is_reported() -> None:
    action = split_brain().steps[4].action
    assert action is not None
    trace = changed(split_brain(), 4, action=evolve(action, note="votes 9", sends=()))
    result = replay(trace, Played(split_brain()))
    assert result.departs == 4
    assert "votes 9" not in result.why
    assert "sends: stored [], now [n1 -> n2 Publish(" in result.why


def test_a_different_state_is_reported_field_by_field() -> None:
    state = split_brain().steps[4].state
    processes = {**state.processes, "n1": {**state.processes["n1"], "role": "FOLLOWER"}}
    trace = changed(split_brain(), 4, state=evolve(state, processes=processes))
    result = replay(trace, Played(split_brain()))
    assert (result.departs, result.why) == (
        4,
        "the action leads to another state: n1.role: stored FOLLOWER, now MASTER",
    )


def test_every_part_of_a_state_can_differ() -> None:
    envelope = Envelope("n1", "n2", message("Ping"))
    state = evolve(Run("n1", "n2", x=1).state, extra={"budget.crashes": 1})
    other = evolve(
        state,
        network=(envelope,),
        down=("n1",),
        paused=("n2",),
        blocked=(("n1", "n2"),),
        leads={"n1": "term 1"},
        extra={"budget.crashes": 0},
    )
    assert differences(state, state) == []
    assert differences(state, other) == [
        "leads.n1: stored nothing, now term 1",
        "budget.crashes: stored 1, now 0",
        "network: stored [], now [n1 -> n2 Ping]",
        "down: stored [], now [n1]",
        "paused: stored [], now [n2]",
        "blocked: stored [], now [n1 -> n2]",
    ]


def test_actions_in_words() -> None:
    assert describe(Action("suspect", "suspect", "n2", peer="n1")) == "n2 suspect n1"
    assert describe(Action("cut", "cut", pairs=(("n1", "n2"),))) == "cut (n1 -> n2)"
