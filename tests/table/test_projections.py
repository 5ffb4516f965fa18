"""Views that differ only in fields that no property reads count as one, and no verdict changes."""

from functools import cache
from typing import Any

import pytest
from attrs import evolve, frozen

from splitbrain import Environment, Id, Outcome, Outcomes, Protocol, bound, invariant, timeout
from splitbrain.search.monitor import Monitor
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.system import System
from splitbrain.table.explorer import TableExplorer
from tests.support.table_samples import Question, assert_agreement

Views = Any


@frozen(cache_hash=True)
class Counter:
    id: Id
    steps: int = 0
    marked: bool = False
    noise: int = 0

    @property
    def odd(self) -> bool:
        return bool(self.steps % 2)


@frozen
class Counting(Protocol[Counter]):
    """Nodes that count, make noise, and mark themselves late."""

    environment = Environment()

    def initial(self, id: Id) -> Counter:
        return Counter(id)

    @bound()
    def few(self, views: Views) -> bool:
        return sum(view.steps for view in views) < 6

    @timeout(limit=lambda self, s: s.noise < 9)
    def shout(self, s: Counter) -> Outcomes:
        return Outcome(evolve(s, noise=s.noise + 1))

    @timeout()
    def count(self, s: Counter) -> Outcomes:
        return Outcome(evolve(s, steps=s.steps + 1, marked=s.steps > 1))


@invariant()
def few_are_marked(views: Views) -> bool:
    """No two nodes are marked."""
    return sum(view.marked for view in views) < 2


@invariant()
def reads_more_later(views: Views) -> bool:
    """Once the first node is marked, the second never makes noise just once."""
    return not (views[0].marked and views[1].noise == 1)


@invariant()
def by_a_property_of_the_class(views: Views) -> bool:
    """No two nodes have an odd count."""
    return sum(view.odd for view in views) < 2


@invariant()
def as_members_of_a_set(views: Views) -> bool:
    """The first node never has this state."""
    return len(set(views)) == len(views) and Counter(Id("n", 1), 2, False, 1) not in set(views)


@invariant()
def compares_whole_views(views: Views) -> bool:
    """The first node never has this state."""
    return views[0] != Counter(Id("n", 1), 1, False, 3)


@invariant()
def by_what_is_printed(views: Views) -> bool:
    """No node has made noise four times."""
    return "noise=4" not in str(views)


@cache
def _loud(view: Counter) -> bool:
    return view.noise > 4


@invariant()
def by_a_function_that_remembers(views: Views) -> bool:
    """No node has made noise five times."""
    return not any(map(_loud, views))


PROPERTIES = [
    few_are_marked,
    reads_more_later,
    by_a_property_of_the_class,
    as_members_of_a_set,
    compares_whole_views,
    by_what_is_printed,
    by_a_function_that_remembers,
]


@pytest.mark.release
@pytest.mark.parametrize("search", ["bfs", "dfs"])
@pytest.mark.parametrize("prop", PROPERTIES, ids=lambda prop: prop.name)
def test_whatever_a_property_reads_is_seen(prop: Any, search: Any) -> None:
    model = Counting(nodes=2)
    answer = assert_agreement(Question(model, model.environment, (prop,), search, until="explored"))
    assert set(map(str, answer["verdicts"].values())) == {"violated"}
    assert answer["bounded"]


def asked(model: Protocol, properties: tuple[Any, ...]) -> int:
    """For how many different views of all processes one property was asked."""
    system = System(model, model.environment)
    monitor = Monitor(system, properties)
    TableExplorer(system, monitor, SearchRequest(until="explored")).explore()
    return len(monitor.values[properties[0]])


def test_a_property_is_asked_once_about_all_that_it_reads() -> None:
    # Each of two nodes has counted up to five times, and is marked from the third time on.
    assert asked(Counting(nodes=2), (few_are_marked,)) <= 2 * 6 * 6


@frozen
class Nameless:
    shown: int


@frozen
class Alike(Counting):
    """Properties see no ids, so that two nodes may look the same."""

    def view(self, s: Counter) -> Nameless:
        return Nameless(s.noise)

    @bound()
    def few(self, views: Views) -> bool:
        return sum(view.shown for view in views) < 5


@invariant()
def never_the_same_noise(views: Views) -> bool:
    """No two nodes look the same, unless they are silent."""
    return views[0].shown == 0 or views[1] not in views[:1]


def test_views_without_ids_are_told_apart() -> None:
    model = Alike(nodes=2)
    answer = assert_agreement(Question(model, model.environment, (never_the_same_noise,)))
    assert set(map(str, answer["verdicts"].values())) == {"violated"}


@frozen(cache_hash=True, slots=False)
class Shown:
    """Its hash is kept in the instance, as that of the views that splitbrain comes with."""

    id: Id
    noise: int


@frozen
class Showing(Counting):
    def view(self, s: Counter) -> Shown:
        return Shown(s.id, s.noise)

    @bound()
    def few(self, views: Views) -> bool:
        return True

    def count(self, s: Counter) -> Outcomes:
        return ()


def test_a_hash_that_was_kept_stands_for_all_fields() -> None:
    forbidden = {Shown(Id("n", 1), 3)}

    @invariant()
    def not_forbidden(views: Views) -> bool:
        """The first node never has a forbidden view."""
        return views[0] not in forbidden

    answer = assert_agreement(Question(Showing(nodes=2), Environment(), (not_forbidden,)))
    assert set(map(str, answer["verdicts"].values())) == {"violated"}
