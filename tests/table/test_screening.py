"""Screening and the caches of local properties never hide a state or step from the monitor."""

import attrs
import pytest

from splitbrain import Environment, Id, Outcome, Protocol, invariant, step, timeout
from splitbrain.loading.registry import find
from splitbrain.search.api import Limits
from splitbrain.table.encoding.arena import Arena
from splitbrain.table.search import chunk_evaluation, expansion
from tests.support.table_samples import Question, assert_agreement


@attrs.frozen
class Counter:
    id: Id
    value: int = 0


@attrs.frozen
class Counting(Protocol):
    def initial(self, id):
        return Counter(id)

    @timeout(when=lambda s: s.value < 5)
    def count(self, s):
        return Outcome(Counter(s.id, s.value + 1))


def forbidden_state(values):
    @invariant(fields=["value"])
    def avoids_state(views):
        """One combination of values never occurs."""
        return tuple(view.value for view in views) != values

    return avoids_state


def forbidden_pair(values):
    @invariant(over="pair", fields=["value"])
    def avoids_pair(a, b):
        """The second and fourth process never have one combination of values."""
        return (a.id.number, a.value, b.id.number, b.value) != (2, values[1], 4, values[3])

    return avoids_pair


def forbidden_step(values):
    @step(fields=["value"])
    def avoids_step(before, after):
        """One combination of values is never left."""
        return tuple(view.value for view in before) != values

    return avoids_step


TARGETS = [(0, 0, 0, 5), (1, 4, 0, 2), (3, 3, 2, 1), (5, 0, 5, 4), (5, 5, 4, 5)]


@pytest.mark.release
@pytest.mark.parametrize("block", [1, 3, 16])
@pytest.mark.parametrize("forbidden", [forbidden_state, forbidden_pair, forbidden_step])
def test_workers_find_the_first_violation_in_any_block(forbidden, block, monkeypatch):
    monkeypatch.setattr(expansion, "LEAST", 2)
    monkeypatch.setattr(chunk_evaluation, "BLOCK", block)
    for values in TARGETS:
        prop = forbidden(values)
        found = assert_agreement(Question(Counting(nodes=4), Environment(), (prop,), workers=2))
        assert found["runs"].keys() == {prop.name}


@pytest.mark.release
@pytest.mark.parametrize("width", [pytest.param(1, marks=pytest.mark.ci), 2, 3])
def test_classes_that_outgrow_their_bits_are_not_taken_for_others(width, monkeypatch):
    update = Arena.update

    def narrow(arena, **fields):
        update(arena, **fields | ({"class_width": width} if "class_width" in fields else {}))

    monkeypatch.setattr(Arena, "update", narrow)
    for values in TARGETS:
        prop = forbidden_state(values)
        found = assert_agreement(Question(Counting(nodes=4), Environment(), (prop,)))
        assert found["runs"].keys() == {prop.name}


@pytest.mark.release
def test_deliveries_on_more_channels_than_one_mask_has_bits():
    model = find("raft").protocol(nodes=7)
    question = Question(model, model.environment, model.promises(), limits=Limits(states=1_500))
    assert assert_agreement(question)["distinct"] >= 1_500
