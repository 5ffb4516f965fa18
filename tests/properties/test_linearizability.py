"""The tester for linearizability, against a search for an order behind the whole history."""

from itertools import permutations
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain import Id
from splitbrain.properties.linearizability import (
    Append,
    CompareAndSet,
    Effect,
    Read,
    Write,
    answer,
    begin,
    call,
    linearizable_log,
    linearizable_register,
    log,
    log_seen,
    register,
    register_seen,
)
from splitbrain.properties.views.operations import OperationView

N1, N2, N3 = (Id("n", number) for number in (1, 2, 3))
#: (process, operation asked for), or (process, None, answer).
Event = tuple[Any, ...]


def is_linearizable(events: list[Event], state: Any, effect: Effect) -> bool:
    """Whether some order of all operations explains all answers, as the definition has it: no operation
    comes before one that was answered before it was asked."""
    calls: list[list[Any]] = []
    open_: dict[Id, int] = {}
    for at, (process, operation, *result) in enumerate(events):
        if operation is not None:
            open_[process] = len(calls)
            calls.append([operation, at, len(events), None])
        else:
            calls[open_[process]][2:] = [at, (result[0],)]
    answered = [call for call in calls if call[3]]
    others = [call for call in calls if not call[3]]
    for size in range(len(others) + 1):
        for taken in permutations(others, size):
            for order in permutations([*answered, *taken]):
                late = any(b[2] < a[1] for i, a in enumerate(order) for b in order[i + 1 :])
                if late:
                    continue
                now = state
                for operation, _, _, result in order:
                    now, told = effect(now, operation)
                    if result and result != (told,):
                        break
                else:
                    return True
    return False


def seen_of(events: list[Event], state: Any, effect: Effect) -> bool:
    seen = begin(state)
    for process, operation, *result in events:
        if operation is not None:
            seen = call(seen, process, operation, effect)
        elif seen.possible:
            seen = answer(seen, process, result[0])
    return seen.broken is None


@st.composite
def histories(draw: Any, operations: list[Any], answers: list[Any]) -> list[Event]:
    """Up to four operations of three processes, whose answers are anything."""
    events: list[Event] = []
    waiting: dict[Id, Any] = {}
    for _ in range(draw(st.integers(2, 7))):
        process = draw(st.sampled_from((N1, N2, N3)))
        if process in waiting:
            del waiting[process]
            events.append((process, None, draw(st.sampled_from(answers))))
        elif len([event for event in events if event[1] is not None]) < 4:
            waiting[process] = draw(st.sampled_from(operations))
            events.append((process, waiting[process]))
    return events


REGISTER = [Read(), Write(1), Write(2), CompareAndSet(0, 1), CompareAndSet(1, 2)]


@pytest.mark.ci
@settings(max_examples=150)
@given(histories(REGISTER, [0, 1, 2, True, False]))
def test_a_register_is_judged_as_the_definition_has_it(events: list[Event]) -> None:
    assert seen_of(events, 0, register) == is_linearizable(events, 0, register)


@pytest.mark.ci
@settings(max_examples=80)
@given(histories([Read(), Append("a"), Append("b")], [1, 2, (), ("a",), ("b",), ("a", "b")]))
def test_a_log_is_judged_as_the_definition_has_it(events: list[Event]) -> None:
    assert seen_of(events, (), log) == is_linearizable(events, (), log)


def view(id: Id, operation: Any = None, *answer: Any, number: int = 0) -> OperationView:
    return OperationView(id=id, operation=operation, answer=answer, number=number)


def judged(steps: list[tuple[OperationView, OperationView]]) -> bool | str:
    seen = register_seen.initial
    for before, after in steps:
        seen = register_seen.update(seen, before, after)
    return linearizable_register.function((), seen)


def test_operations_are_derived_from_views() -> None:
    written = (view(N1), view(N1, Write(1), True))
    asked, old, new = view(N2, Read()), view(N2, Read(), 0), view(N2, Read(), 1)
    # Asked before the write was answered, a read may miss it.
    assert judged([(view(N2), asked), written, (asked, old)]) is True
    assert judged([(view(N2), asked), written, (asked, new)]) is True
    assert judged([written, (view(N2), asked), (asked, new)]) is True
    stale = "n2 receives 0 from Read(), but only 1 is linearizable"
    assert judged([written, (view(N2), asked), (asked, old)]) == stale
    # One after the other, both answered at once.
    again = view(N2, Read(), 0, number=1)
    assert judged([(view(N2), old), written, (old, again)]) == stale


def test_a_write_that_nobody_waits_for_may_take_effect_later_or_never() -> None:
    asked = view(N1, Write(1))
    given_up = [(view(N1), asked), (asked, view(N1, Write(2), True, number=1))]
    for value in (1, 2):
        assert judged([*given_up, (view(N2), view(N2, Read(), value))]) is True
    assert judged([*given_up, (view(N2), view(N2, Read(), 0))]) is not True


def test_a_log_has_a_property_of_its_own() -> None:
    seen = log_seen.update(log_seen.initial, view(N1), view(N1, Append("a"), 2))
    said = linearizable_log.function((), seen)
    assert said == "n1 receives 2 from Append(entry='a'), but only 1 is linearizable"


def test_an_unsupported_operation_is_an_error() -> None:
    with pytest.raises(ValueError, match=r"not one of Read\(\), Append"):
        log((), Write(1))
