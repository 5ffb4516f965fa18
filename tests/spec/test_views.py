"""A model whose views do not suit a property is refused before it runs, with a location."""

from collections.abc import Sequence
from typing import Any

import pytest
from attrs import frozen

from splitbrain import (
    Id,
    Outcome,
    Outcomes,
    Protocol,
    check,
    history,
    invariant,
    reachable,
    timeout,
)
from splitbrain.errors import ModelError
from splitbrain.properties.election import one_leader
from splitbrain.properties.reads import linearizable_reads
from splitbrain.properties.replication import log_matching
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.properties.views.logs import LogView
from splitbrain.properties.views.processes import ProcessView
from splitbrain.spec.properties import Property


@frozen
class Node:
    id: Id
    leads: bool = False


@frozen
class Lonely(Protocol[Node]):
    """Every process leads after a while; its views are its local states."""

    nodes: int = 1

    def initial(self, id: Id) -> Node:
        return Node(id)

    @timeout(when=lambda s: not s.leads)
    def lead(self, s: Node) -> Outcomes:
        return Outcome(Node(s.id, leads=True))


@frozen
class Shown(Lonely):
    def view(self, s: Node) -> LeaderView:
        return LeaderView(id=s.id, leads=s.leads)


@frozen
class Untold(Lonely):
    def view(self, s):  # type: ignore[no-untyped-def]
        return LeaderView(id=s.id, leads=s.leads)


def run(model: type[Protocol], *properties: Property) -> Any:
    listed = type(model.__name__, (model,), {"properties": properties})
    return check(frozen(listed)())


def refused(model: type[Protocol], *properties: Property) -> str:
    with pytest.raises(ModelError) as error:
        run(model, *properties)
    return str(error.value)


def test_a_model_without_the_required_view_is_refused() -> None:
    line = Shown.view.__code__.co_firstlineno
    assert refused(Shown, one_leader, log_matching) == (
        f"{__file__}:{line}: Shown lists the property log_matching, which needs a LogView, but its"
        " view is a LeaderView: return a LogView from view, or a subclass of both"
    )


def test_the_error_for_a_model_without_views_suggests_adding_them() -> None:
    assert refused(Lonely, one_leader).endswith(
        "which needs a LeaderView, but its view is a Node: add a method view(self, s) that"
        " returns a LeaderView"
    )


def test_the_dependencies_of_a_property_also_require_views() -> None:
    @reachable()
    def a_log(views: Sequence[LogView]) -> bool:
        """Some node has a log."""
        return False

    @invariant(about=a_log)
    def by_its_guard(views: Any) -> bool:
        """Speaks of nothing itself."""
        return True

    @history(0)
    def entries(seen: int, before: LogView | None, after: LogView) -> int:
        return seen

    @invariant(folds=[entries])
    def by_its_history(views: Any, seen: int) -> bool:
        """Speaks of nothing itself."""
        return True

    for prop in (by_its_guard, by_its_history):
        assert "needs a LogView" in refused(Shown, prop)
    assert "needs a ReadView" in refused(Shown, linearizable_reads)


@pytest.mark.ci
def test_a_property_can_take_local_states_a_base_view_or_any_type() -> None:
    @invariant()
    def of_nodes(views: Sequence[Node]) -> bool:
        """No node leads."""
        return not any(view.leads for view in views)

    @invariant()
    def of_any(views):  # type: ignore[no-untyped-def]
        """No node leads."""
        return not any(view.leads for view in views)

    @invariant()
    def of_processes(views: tuple[ProcessView, ...]) -> bool:
        """No node is up."""
        return not any(view.up for view in views)

    for model, prop in (
        (Lonely, of_nodes),
        (Lonely, of_any),
        (Shown, of_any),
        (Shown, of_processes),
    ):
        assert run(model, prop).verdict == "violated"
    assert "needs a Node" in refused(Shown, of_nodes)


def test_unannotated_views_are_checked_at_run_time() -> None:
    assert run(Untold, one_leader).verdict == "holds"
    with pytest.raises(AssertionError, match=r"LeaderView,\s+which\s+has\s+no\s+field\s+log"):
        run(Untold, log_matching).assert_holds()
