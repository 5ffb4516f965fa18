"""Shows how to exempt the nodes that miss a goal only because they are down or cut off.

A crashed client never gets its answer, and a minority never learns the decision. Withdrawing the whole
fault would also excuse the other nodes. A stale leader is cut off too, so the advice is given only if
the nodes merely lag behind, and the property judges each node by itself. A node that is cut off or
paused may still do harm. It is therefore exempt only while it looks as all nodes did at the start:
only the author knows whether a later view is a stage on the way to the goal, or a wrong decision.
"""

from collections.abc import Callable, Collection, Sequence
from inspect import signature
from typing import Any, NamedTuple

from splitbrain.checks.diagnosis.decorators import preparation
from splitbrain.checks.diagnosis.per_node_goals import is_per_node
from splitbrain.checks.diagnosis.view_conditions import are_alike, differs_from
from splitbrain.checks.report import Report, Result
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.semantics.conflicts import Views, with_id
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.majority import Quorum, asks_for_progress, lacks_voters
from splitbrain.spec.properties import Property, Situation
from splitbrain.spec.values import Id

_CAUTION = (
    "It then says nothing about those nodes, so keep a rule of safety, such as at most one leader, in a"
    " property of its own."
)
_SPLIT = (
    "{name} fails for nodes that are {words}, but exempting those could hide a conflict, such as a"
    " stale leader. Move each rule of safety, such as agreement, into a property for all nodes. State"
    " the remaining goal for one node at a time, with a last parameter `world`, as in"
    " all(... for each in {views} if {condition}){legend}."
)


class _Exemption(NamedTuple):
    #: Describes the nodes.
    words: str
    is_exempt: Callable[[Id, Situation], bool]
    #: The code that is true of each other view.
    condition: str
    #: The lines of code, with `{views}` for the property's parameter.
    lines: tuple[str, ...]
    #: Whether the nodes may be running. The lines then have `{differs}`, for those that do not lag.
    includes_running: bool = False
    #: Explains the names in `condition`.
    legend: str = ""


def node_exemption(report: Report, result: Result) -> list[str]:
    """The advice for one result, if it applies. Code is on indented lines of its own."""
    prop = result.property.declared
    plan = report.plan
    has_failed = result.verdict is Verdict.VIOLATED or result.property.tests_retries
    if not (has_failed and result.run and asks_for_progress(prop)) or prop.is_shipped or prop.blind:
        return []
    if plan.lacks_detector or not plan.subject.has_plain_states:
        return []
    system = result.system or report.system
    test = _LagTest(system, prop, result)
    exemption = next(filter(test.explains, _exemptions(system, prop)), None)
    if exemption is None:
        return []
    views = _parameter_of(prop)
    split = _SPLIT.format(
        name=prop.name,
        words=exemption.words,
        views=views,
        condition=exemption.condition,
        legend=exemption.legend,
    )
    if not is_per_node(prop):
        return [split]
    differs = ""
    if exemption.includes_running:
        differs = test.differs_from_lagging(exemption)
        if not differs:
            return [split]
    return [
        f"{prop.name} fails only for nodes that are {exemption.words}. If they need not meet it,"
        f" {preparation(prop)}begin it with:",
        *(f"    {line.format(views=views, differs=differs)}" for line in exemption.lines),
        _CAUTION,
    ]


def _parameter_of(prop: Property) -> str:
    return "nodes" if prop.is_local else next(iter(signature(prop.function).parameters))


def _exemptions(system: System, prop: Property) -> list[_Exemption]:
    """Those that exempt fewer nodes come first."""
    keeping = "{{views}} = [each for each in {{views}} if {}]".format
    is_up = "each.id not in world.down"
    down = _Exemption("down", lambda id, world: id in world.down, is_up, (keeping(is_up),))
    if prop.holds == "always":
        # The author has said that no outage of a running node excuses it.
        return [down]
    runs = "each.id not in world.down | world.paused"
    stopped = _Exemption(
        "down or paused",
        lambda id, world: id in world.down | world.paused,
        runs,
        (keeping(runs + " or {differs}"),),
        includes_running=True,
    )
    groups = Quorum.of_voters(system.protocol).groups
    if len(groups) != 1:
        return [down, stopped]
    voters = groups[0].members
    reaches = "world.reaches_majority(each.id, voters)"
    # A property is seldom written for a cluster without nodes.
    reaching = keeping(reaches + " or {differs}") + " or {views}"
    minority = _Exemption(
        "down, paused or cut off from the majority",
        lambda id, world: not world.reaches_majority(id, voters),
        reaches,
        (_voters_line(system, voters), reaching),
        includes_running=True,
        legend=", where voters lists the ids of the nodes that vote",
    )
    return [down, stopped, minority]


def _voters_line(system: System, voters: Sequence[Id]) -> str:
    line = "voters = [each.id for each in {views}"
    if len(voters) == len(system.ids):
        return f"{line}]"
    roles = [*dict.fromkeys(id.kind for id in voters)]
    condition = f"each.id.kind in {roles}"
    if any(id.kind in roles and id not in voters for id in system.ids):
        condition = f"str(each.id) in {[*map(str, voters)]}"
    comment = "  # if these are the voters" if lacks_voters(system.protocol) else ""
    return f"{line} if {condition}]{comment}".replace("'", '"')


class _LagTest:
    """Evaluates a property on the states of its counterexample, with other views."""

    def __init__(self, system: System, prop: Property, result: Result) -> None:
        self._system = system
        self._prop = prop
        self._monitor = Monitor(system, (), system.folds)
        self._states: list[ClusterState] = [state for _, state in result.run or ()]
        loop = result.lasso.loop if result.lasso else None
        self._ending = self._states[-1:] if loop is None else self._states[loop:]

    def explains(self, exemption: _Exemption) -> bool:
        """Whether the run ends well for all other nodes, and the exempt ones only lag behind."""
        last = self._states[-1]
        ids = self._system.model_cache.ids
        exempt = self._exempt_ids(exemption)
        has_ids = [getattr(view, "id", None) for view in self._system.views(last)] == [*ids]
        if not (has_ids and exempt and len(exempt) < len(ids)):
            return False
        if not all(self._holds_without(exempt, state) for state in self._ending):
            return False
        return self._have_not_begun(exempt) or self._are_waiting(exempt)

    def differs_from_lagging(self, exemption: _Exemption) -> str:
        """The code that keeps each view but those that lag in this run; "" if that is not enough."""
        exempt = self._exempt_ids(exemption)
        lagging = []
        for state in self._ending:
            # A view that meets the goal on its own may be one side of a conflict.
            own = self._views_of(exempt, state)
            failing = [view for view in own if self._value((view,), state) is False]
            if not self._holds_without({view.id for view in failing}, state):
                return ""
            lagging += failing
        if not all(map(self._looks_initial, lagging)):
            return ""
        return differs_from(self._prop, lagging, self._system.views(self._states[-1]))

    def _looks_initial(self, view: Any) -> bool:
        """Whether every node of its role began like this. An initial leader is not like the others."""
        starts = [
            each for each in self._system.views(self._states[0]) if each.id.kind == view.id.kind
        ]
        return are_alike(self._prop, [view, *starts])

    def _exempt_ids(self, exemption: _Exemption) -> set[Id]:
        world = self._system.situation(self._states[-1])
        return {id for id in self._system.model_cache.ids if exemption.is_exempt(id, world)}

    def _holds_without(self, exempt: Collection[Id], state: ClusterState) -> bool:
        views = tuple(view for view in self._system.views(state) if view.id not in exempt)
        # With `nodes[1]`, removing a node would only make the property speak of another.
        return all(self._value(each, state) for each in (views, views[::-1]))

    def _have_not_begun(self, exempt: Collection[Id]) -> bool:
        """Whether it would also fail had they done nothing, as "all nodes have the value" would."""
        first = self._states[0]
        last = self._states[-1]
        if self._value(self._views_of(exempt, last), last) and not self._value_in(first):
            # They have reached the goal on their own.
            return False
        # In the view of another node, an initial leader no longer conflicts with its successor.
        for start in self._system.views(first):
            views = tuple(_replaced(view, start, exempt) for view in self._system.views(last))
            has_role = any(id.kind == start.id.kind for id in exempt)
            if has_role and self._value(views, last) is not False:
                return False
        return True

    def _are_waiting(self, exempt: Collection[Id]) -> bool:
        """Whether their own states violate it, as that of a client without its answer does."""
        last = self._states[-1]
        own = self._views_of(exempt, last)
        if self._value(own, last) is not False:
            return False
        # A leader without a quorum was in the same state while it had one.
        alike = [state for state in self._states if self._views_of(exempt, state) == own]
        return not any(map(self._value_in, alike))

    def _views_of(self, ids: Collection[Id], state: ClusterState) -> Views:
        return tuple(view for view in self._system.views(state) if view.id in ids)

    def _value_in(self, state: ClusterState) -> bool | None:
        return self._value(self._system.views(state), state)

    def _value(self, views: Views, state: ClusterState) -> bool | None:
        """None if the property was not written for these views."""
        try:
            return self._monitor.value_in(self._prop, views, state) is True
        except Exception:
            return None


def _replaced(view: Any, template: Any, ids: Collection[Id]) -> Any:
    is_replaced = view.id in ids and view.id.kind == template.id.kind
    return with_id(template, view.id) if is_replaced else view
