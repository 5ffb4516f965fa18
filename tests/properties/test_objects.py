"""The linearizability tester, against trying every order and against `linearizable_register`."""

import json
from itertools import combinations, permutations
from math import inf
from pathlib import Path
from random import Random

import pytest
from attrs import frozen

from splitbrain import check
from splitbrain.implementation.view_data.views import make_value
from splitbrain.loading.registry import find
from splitbrain.properties.linearizability import linearizable_register
from splitbrain.properties.objects import Log, Register, linearizable
from splitbrain.spec.linearizability.answers import has_type
from splitbrain.spec.linearizability.linearization import (
    WORK_PER_EXPLANATION,
    Operation,
    TooManyOrdersError,
    conflict,
    is_linearizable,
)


class ClearableLog(Log):
    def clear(self, state):
        return (), True


class SummingLog(Log):
    def total(self, state):
        return state, sum(state) + 10


def by_every_order(service, history):
    def explains(order):
        state = service.initial
        for op in order:
            state, result = getattr(service, op.name)(state, *op.arguments)
            if op.end < inf and result != op.result:
                return False
        return all(a.begin < b.end for a, b in combinations(order, 2))

    known = [op for op in history if op.end < inf and not op.is_refused]
    unknown = [op for op in history if op.end == inf]
    parts = (part for n in range(len(unknown) + 1) for part in combinations(unknown, n))
    return any(explains(order) for part in parts for order in permutations([*known, *part]))


def random_history(service, arities, random):
    """The results are those of one order, and the times are random."""
    times = random.sample(range(10), 10)
    state = service.initial
    for begin, end in map(sorted, zip(times[:5], times[5:], strict=True)):
        name = random.choice([*arities])
        arguments = tuple(random.randrange(4) for _ in range(arities[name]))
        state, result = getattr(service, name)(state, *arguments)
        answer = (end, result, random.random() < 0.1) if random.random() < 0.7 else ()
        yield Operation(name, arguments, begin, *answer)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("service", "arities"),
    [
        (Register(), {"read": 0, "write": 1, "compare_and_set": 2}),
        (Log(), {"read": 0, "append": 1}),
        (ClearableLog(), {"read": 0, "append": 1, "clear": 0}),
        (SummingLog(), {"append": 1, "total": 0}),
    ],
)
def test_the_verdict_is_that_of_trying_every_order(service, arities):
    verdicts = []
    for seed in range(600):
        history = [*random_history(service, arities, Random(seed))]
        verdicts.append(by_every_order(service, history))
        assert is_linearizable(service, history) == verdicts[-1], history
        if not verdicts[-1]:
            kept = conflict(service, history)
            assert not by_every_order(
                service, [o if o in kept else Operation(*o[:3]) for o in history]
            )
    assert 60 < sum(verdicts) < 540


def test_a_conflict_omits_the_operations_that_do_not_matter():
    history = [Operation("write", (n,), 2 * n, 2 * n + 1, True) for n in range(1, 7)]
    history.append(Operation("read", (), 20, 21, 5))
    assert conflict(Register(), history) == history[-3:]


def test_unanswered_appends_do_not_multiply_the_orders():
    history = [
        *(Operation("append", (-n,), n) for n in range(30)),
        Operation("append", (1,), 40, 41, 32),
    ]
    assert not is_linearizable(Log(), history, limit=100)
    with pytest.raises(TooManyOrdersError):
        is_linearizable(Log(), history, limit=10)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("write_back", "verdict"),
    [(False, "violated"), (True, "holds")],
)
def test_a_model_uses_the_same_objects(write_back, verdict):
    @frozen
    class Both(find(str(Path(__file__).parents[2] / "examples/replicated_register.py")).protocol):
        properties = (linearizable_register, linearizable(Register()))

    report = check(Both(write_back=write_back), go_on=True)
    assert [*report.verdicts.values()] == [verdict] * 2
    assert len({trace.length for trace in report.traces.values()}) == (not write_back)


RESULTS = [[1, 2], [2, 1, 1], [[1], 2], {1: [2]}, {1: [3]}, [{4, 5}], {6, 7}, {6}, 0.5]


@pytest.mark.parametrize("through_json", [False, True])
def test_ordinary_data_matches_only_its_own_answer(through_json):
    class Results(Register):
        def read(self, state):
            return state, RESULTS[state]

    for index, result in enumerate(RESULTS):
        sent = json.loads(json.dumps(result, default=list)) if through_json else result
        answer = make_value(sent)
        history = [Operation("read", (), 0, 1, answer)]
        assert [n for n in range(len(RESULTS)) if is_linearizable(Results(n), history)] == [index]
        assert has_type(answer, [type(result)])


@pytest.mark.parametrize(
    "result", [70, pytest.param(80, marks=pytest.mark.ci)], ids=["stale", "future"]
)
def test_a_long_history_is_explained_with_limited_work(result):
    class Counting(Register):
        calls = 0

        def write(self, state, value):
            self.calls += 1
            assert self.calls <= WORK_PER_EXPLANATION
            return value, True

    history = []
    for value in range(1, 81):
        history.append(Operation("write", (value,), 4 * value, 4 * value + 1, True))
        history.append(Operation("read", (), 4 * value + 2, 4 * value + 3, value))
    history[151] = history[151]._replace(result=result)
    found = conflict(Counting(), history)
    assert history[151] in found and len(found) <= 3
