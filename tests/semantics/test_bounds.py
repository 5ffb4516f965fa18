"""State bounds: which states beyond them are checked or omitted, and how that is reported."""

from random import random
from typing import Any

import pytest
from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes, Protocol, bound, invariant, timeout, to, upon
from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.errors import ModelError, UnsoundError
from splitbrain.loading.registry import Model
from splitbrain.search.api import Limits
from splitbrain.search.request import Engine
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property, reachable, recoverable
from tests.support.table_samples import Question, assert_agreement
from tests.support.toys import Note, world

pytestmark = pytest.mark.smoke


@frozen
class Counter:
    id: Id
    count: int = 0


@frozen
class Counting(Protocol):
    """Each process counts, for ever."""

    nodes: int = 2
    most: int = bound(3)

    def initial(self, id: Id) -> Counter:
        return Counter(id)

    @bound()
    def few(self, views: Any) -> bool:
        """All together have not counted further than `most`."""
        return sum(view.count for view in views) <= self.most

    @timeout()
    def go_on(self, s: Counter) -> Outcomes:
        return Outcome(evolve(s, count=s.count + 1))


@invariant()
def below_four(views: Any) -> bool:
    """Nobody counts to four."""
    return all(view.count < 4 for view in views)


@reachable()
def four(views: Any) -> bool:
    """Somebody counts to four."""
    return any(view.count == 4 for view in views)


@reachable()
def five(views: Any) -> bool:
    """Somebody counts to five."""
    return any(view.count == 5 for view in views)


@recoverable()
def two_and_five(views: Any) -> bool:
    """They can always come to two and five."""
    return {view.count for view in views} == {2, 5}


def answer(*properties: Property, **parameters: Any) -> dict[str, Any]:
    return assert_agreement(Question(Counting(**parameters), world(), properties, until="explored"))


@pytest.mark.ci
@pytest.mark.parametrize("most", [0, 1, 3, 6])
def test_states_beyond_are_counted_and_not_gone_on_from(most: int) -> None:
    """The sum of two counters is at most one more: so many pairs have it, and none of these goes on."""
    found = answer(most=most)
    within, beyond = (most + 1) * (most + 2) // 2, most + 2
    assert (found["distinct"], found["bounded"]) == (within + beyond, beyond)
    assert (found["transitions"], found["depth"]) == (2 * within, most + 1)
    assert found["complete"]


def test_states_beyond_a_bound_are_checked_but_their_successors_are_unknown() -> None:
    found = answer(below_four, four, five, two_and_five)
    assert {name: str(verdict) for name, verdict in found["verdicts"].items()} == {
        "below_four": "violated",
        "four": "holds",
        "five": "vacuous",
        "two_and_five": "undetermined",
    }


class Telling(Counting):
    """A node that counts sends its count to another one."""

    @timeout()
    def go_on(self, s: Counter) -> Outcomes:
        after = evolve(s, count=s.count + 1)
        return tuple(Outcome(after, to([other], Note(s.count))) for other in self.others(s))

    @upon(Note)
    def note(self, s: Counter, msg: Note, src: Id) -> Outcomes:
        return Outcome(evolve(s, count=max(s.count, msg.number)))

    @bound()
    def quiet(self, messages: Any) -> bool:
        return len(messages) < 2


@pytest.mark.ci
def test_states_may_be_as_large_as_any() -> None:
    """With twelve processes there are 132 channels, for which no four words of a row are enough."""
    question = Question(Telling(nodes=12), world(), (), until="explored", limits=Limits(states=600))
    assert_agreement(question)


class OneMore(Counting):
    """Another bound, and another rule for the one that is there."""

    def few(self, views: Any) -> bool:
        return True

    @bound()
    def none_far(self, views: Any, world: Any) -> bool:
        return max(view.count for view in views) < 2 and not world.down


@pytest.mark.ci
def test_an_override_decides_whether_it_is_still_a_bound() -> None:
    found = assert_agreement(Question(OneMore(), world(), (), until="explored"))
    assert (found["distinct"], found["bounded"]) == (8, 4)


class Singled(Counting):
    """The first process is bound in another way than the second, though they are said to be alike."""

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return (self.processes(),)

    @bound()
    def first(self, views: Any) -> bool:
        return bool(views[0].count < 2)


class Tossed(Counting):
    @bound()
    def lucky(self, views: Any) -> bool:
        return random() < 0.5


@pytest.mark.ci
@pytest.mark.parametrize("engine", ["reference", "table"])
@pytest.mark.parametrize(
    ("model", "error", "message"),
    [
        (Singled, UnsoundError, "bound first, on .* does not commute"),
        (Tossed, ModelError, "Tossed.lucky is not deterministic"),
    ],
)
def test_an_asymmetric_or_nondeterministic_bound_is_detected(
    engine: Engine, model: Any, error: type[Exception], message: str
) -> None:
    plan = Plan(Model("counting", model), model(), world(), (below_four,))
    with pytest.raises(error, match=message):
        check(plan.searched(engine=engine, symmetry=model is Singled))


class Torn(Counting):
    @bound()
    def half(self, views: Any) -> bool:
        return bool(1 / (3 - views[0].count))


def test_a_bound_that_fails_is_a_failure_of_the_model() -> None:
    found = assert_agreement(Question(Torn(most=9), world(), ()))
    assert "Torn.half raised ZeroDivisionError" in found["failure"].what
    assert len(found["failure"].run) - 1 == 4


class Timed(Counting):
    @bound()
    def early(self, views: Any, action: Any) -> bool:
        return True


class Wide(Counting):
    @bound()
    def wide(self, views: Any, more: Any) -> bool:
        return True


@pytest.mark.parametrize(
    ("model", "message"),
    [(Timed, "Timed.early asks for an action"), (Wide, "Wide.wide takes")],
)
def test_a_bound_that_cannot_be_called_is_refused(model: Any, message: str) -> None:
    with pytest.raises(ModelError, match=message):
        System(model(), world())


class Round(Counting):
    """Counts to two, and then begins again, so that no bound is ever passed."""

    @timeout()
    def go_on(self, s: Counter) -> Outcomes:
        return Outcome(evolve(s, count=(s.count + 1) % 3))


@recoverable()
def both_at_zero(views: Any) -> bool:
    """They can always come back to zero."""
    return all(view.count == 0 for view in views)


@recoverable()
def both_at_one(views: Any) -> bool:
    """All counts can always reach one, which is false once a count has passed it."""
    return all(view.count == 1 for view in views)


class Once(Round):
    """Counts to two, and stays there."""

    @timeout(when=lambda s: s.count < 2)
    def go_on(self, s: Counter) -> Outcomes:
        return Outcome(evolve(s, count=s.count + 1))


@pytest.mark.ci
@pytest.mark.parametrize(
    ("model", "most", "verdict"),
    [
        (Round, 4, "holds"),
        (Round, 3, "undetermined"),
        (Once, 4, "violated"),
        (Once, 3, "undetermined"),
    ],
)
def test_recoverability_is_decided_only_if_no_state_exceeds_a_bound(
    model: Any, most: int, verdict: str
) -> None:
    prop = both_at_zero if model is Round else both_at_one
    found = assert_agreement(Question(model(most=most), world(), (prop,), until="explored"))
    assert str(found["verdicts"][prop.name]) == verdict
