"""The monitor: evaluates properties on the states and transitions that a search visits."""

from collections.abc import Callable, Iterable, Iterator
from enum import StrEnum
from functools import partial
from itertools import chain, compress
from operator import is_not
from typing import Any, Protocol

from splitbrain.errors import CallError
from splitbrain.search.lasso import ProgressResult
from splitbrain.semantics.calls.invoke import FAULTS, misused, raised
from splitbrain.semantics.calls.merged_views import IncompleteFieldsError, MergedViews
from splitbrain.semantics.state import Action
from splitbrain.semantics.storage import stuck
from splitbrain.semantics.watchdog import calls_model
from splitbrain.spec.locality import combined, instances
from splitbrain.spec.properties import Event, Fold, Observation, Property, Situation
from splitbrain.spec.refinement import Refinement
from splitbrain.spec.values import Exact, same_items


class Verdict(StrEnum):
    """The result for one property. The members are strings, in increasing order of severity."""

    #: The property is true within the scope of the check.
    HOLDS = "holds"
    #: The check shows nothing, because the situation that the property is about never occurs.
    VACUOUS = "vacuous"
    #: The search did not decide the property, for example because time ran out.
    UNDETERMINED = "undetermined"
    #: The property is false within the scope of the check.
    VIOLATED = "violated"


class Observed(Protocol):
    """The part of a transition system that a monitor uses."""

    merged_views: MergedViews

    def at_rest(self, state: Any) -> bool:
        """Whether the state is quiescent."""

    def undisturbed(self, state: Any) -> bool:
        """Whether no partition is in place."""

    def views(self, state: Any) -> tuple[Any, ...]:
        """The views, which properties read."""

    def situation(self, state: Any) -> Situation:
        """The fault state, as properties read it."""


class Monitor:
    """Evaluates properties as a search visits states and transitions.

    `decided` maps a property's name to the reason for its violation, or to "" for a reachability
    property that was reached. `recoveries` has the results that are known only after the search: those
    of recoverable and liveness properties, and of `@at_rest` properties that a run without
    quiescence leaves false. `judged` has the `@at_rest` properties that no such run leaves false.
    """

    def __init__(
        self, system: Observed, properties: Iterable[Property], folds: tuple[Fold, ...] = ()
    ) -> None:
        """folds: the system's history variables, in the order in which states store them."""
        self.system = system
        self.properties = tuple(properties)
        self.decided: dict[str, str] = {}
        self.non_vacuous: set[str] = set()
        self.recoveries: dict[str, ProgressResult] = {}
        self.judged: set[str] = set()
        #: Whether one of the `judged` properties may need steps beyond a limit to become true.
        self.holds_by_runs_beyond_limits = False
        #: Whether walks go beyond a bound that may block a goal. Otherwise that is undetermined.
        self.seeks_suspects = True
        self.recoverable = [p for p in self.properties if p.is_progress]
        self._open = [p for p in self.properties if p.kind != "step" and not p.is_progress]
        self._steps = [p for p in self.properties if p.kind == "step"]
        self._silent = [p for p in self.properties if p.may_be_silent]
        self._at = {fold: i for i, fold in enumerate(folds)}
        #: The value of each property, by its views and histories.
        self.values: dict[Property, dict[tuple[Any, ...], bool | str]] = {}
        #: Values of local properties for whole clusters, by the `id()` of each argument.
        self._combined: dict[tuple[Any, ...], tuple[bool | str, Any]] = {}
        #: The refinements whose mapped state some step has changed, and their specifications.
        self.moved: set[str] = set()
        self._specs: dict[Property, Any] = {}
        self._excused: dict[tuple[Any, ...], bool] = {}
        #: How often a failed disk has excused a quiescent state.
        self.excused_count = 0

    def sharing(self, properties: Iterable[Property]) -> Monitor:
        """A new monitor of these properties, with the values that this one has memoised."""
        other = Monitor(self.system, properties, tuple(self._at))
        other.values = self.values
        other._combined = self._combined
        other.moved = self.moved
        other._specs = self._specs
        return other

    def on_start(self, state: Any) -> list[str]:
        """The names of the refinements that an initial state violates."""
        found = []
        for prop in [prop for prop in self._steps if isinstance(prop, Refinement)]:
            if (result := self.value(prop, state)) is not True:
                self.decided[prop.name] = str(result)
                self.decide(prop)
                found.append(prop.name)
        return found

    def on_state(self, state: Any) -> list[str]:
        """The names of the properties that this state decides."""
        if not (self._open or self._silent or self.recoverable):
            return []
        views = self.system.views(state)
        resting: bool | None = None

        def speaks_of(prop: Property) -> bool:
            nonlocal resting
            if prop.kind != "at_rest":
                return True
            if prop.healed and not self.system.undisturbed(state):
                return False
            if resting is None:
                resting = self.system.at_rest(state)
            return resting

        # Evaluate everything before recording anything, so a state in which the model fails decides
        # nothing.
        found = {}
        for prop in self._open:
            result = self.value_in(prop, views, state)
            if (result is True) == (prop.kind == "reachable") and speaks_of(prop):
                if self.is_excused(prop, state):
                    self.excused_count += 1
                    continue
                found[prop.name] = result if isinstance(result, str) else ""
        spoken = set()
        for prop in self._silent:
            about = prop.about is None or self.value_in(prop.about, views, state) is True
            if about and speaks_of(prop):
                spoken.add(prop.name)
        for prop in self.recoverable:
            # It is needed only after the search, but an error here still has its trace.
            for asked in filter(None, (prop, prop.about)):
                self.value_in(asked, views, state)
        if spoken:
            self.non_vacuous |= spoken
            self._silent = [p for p in self._silent if p.name not in spoken]
        if found:
            self.decided |= found
            self._open = [p for p in self._open if p.name not in found]
        return list(found)

    def is_excused(self, prop: Property, state: Any) -> bool:
        """Whether a property may fail in this state, because no majority works."""
        if prop.excuse is None:
            return False
        world = self.system.situation(state)
        failed_disks = frozenset(local.id for local in state.locals if stuck(local))
        if not (failed_disks or prop.excuse.may_apply(world)):
            return False
        seen = self.observation(prop, state)
        key = prop, failed_disks, Exact(seen)
        if key not in self._excused:
            self._excused[key] = prop.excuse.applies(seen, failed_disks)
        return self._excused[key]

    def observation(self, prop: Property, state: Any) -> Observation:
        """The arguments that a property of one state can take."""
        histories = tuple(self._histories(prop, state))
        messages = state.flight if "messages" in prop.words else ()
        world = self.system.situation(state)
        return Observation(self.system.views(state), histories, messages, world)

    def on_step(self, before: Any, after: Any, action: Action | Event | None = None) -> list[str]:
        """The names of the step properties that this transition violates."""
        if not self._steps:
            return []
        old = self.system.views(before)
        new = self.system.views(after)
        same = old == new and same_items(old, new)
        found = {}
        for prop in self._steps:
            if same and not prop.words:
                # The property cannot observe this step.
                continue
            result = self.value_of_step(prop, old, new, before, after, action)
            if result is not True:
                found[prop.name] = result if isinstance(result, str) else ""
        if found:
            self.decided |= found
            self._steps = [p for p in self._steps if p.name not in found]
        return list(found)

    def decide(self, prop: Property) -> None:
        """Record a violation or witness that an engine has found by other means."""
        self.decided.setdefault(prop.name, "")
        self._open = [p for p in self._open if p is not prop]
        self._steps = [p for p in self._steps if p is not prop]

    def choice_of(self, name: str) -> Callable[[Any, Any, Any], bool]:
        """A predicate of (state, action, next state): whether the step violates a step property.

        Under symmetry, several successors have the same key, and only some of them may violate it.
        """
        props = [prop for prop in self.properties if prop.name == name]
        return lambda before, action, after: bool(
            self.sharing(props).on_step(before, after, action)
        )

    @property
    def violated(self) -> bool:
        """Whether a property is violated."""
        return any(p.name in self.decided and p.kind != "reachable" for p in self.properties)

    @property
    def all_decided(self) -> bool:
        """Whether every property is decided."""
        return bool(self.properties) and not (self._open or self._steps or self.recoverable)

    def verdict(self, prop: Property, complete: bool) -> Verdict:
        """The property's verdict after a search."""
        if prop.is_progress:
            return self._verdict_on_recovery(prop, complete)
        if prop.kind == "reachable":
            if prop.name in self.decided:
                return Verdict.HOLDS
            return Verdict.VACUOUS if complete else Verdict.UNDETERMINED
        if prop.name in self.decided:
            return Verdict.VIOLATED
        if trap := self.recoveries.get(prop.name):
            return Verdict.VIOLATED if trap.lasso else Verdict.UNDETERMINED
        if not complete or prop.kind == "recovery":
            return Verdict.UNDETERMINED
        silent = prop.may_be_silent and prop.name not in self.non_vacuous
        silent |= isinstance(prop, Refinement) and prop.name not in self.moved
        return Verdict.VACUOUS if silent else Verdict.HOLDS

    def _verdict_on_recovery(self, prop: Property, complete: bool) -> Verdict:
        found = self.recoveries.get(prop.name)
        if found is None or found.stopped:
            return Verdict.UNDETERMINED
        if found.met and found.lasso:
            return Verdict.VIOLATED
        if not complete or found.suspect:
            return Verdict.UNDETERMINED
        silent = prop.about is not None and prop.name not in self.non_vacuous
        return Verdict.HOLDS if found.met and found.asked and not silent else Verdict.VACUOUS

    def value(
        self, prop: Property, state: Any, before: Any = None, action: Action | Event | None = None
    ) -> bool | str:
        """The property's value in one state (for a step, on the transition into it)."""
        views = self.system.views(state)
        if before is None and isinstance(prop, Refinement):
            return self.ask(prop, None, views, *self._histories(prop, state, state))
        if prop.kind == "step":
            return self.value_of_step(prop, self.system.views(before), views, before, state, action)
        return self.value_in(prop, views, state)

    def value_in(self, prop: Property, views: tuple[Any, ...], state: Any) -> bool | str:
        """The value of a state property, given the views of that state."""
        histories = [state.history[self._at[fold]] for fold in prop.folds]
        if not prop.words:
            return self.evaluate(prop, views, *histories)
        seen = () if prop.blind else (views,)
        return self.evaluate(prop, *seen, *histories, *self._named(prop, state))

    def value_of_step(
        self,
        prop: Property,
        old: tuple[Any, ...],
        new: tuple[Any, ...],
        before: Any,
        after: Any,
        action: Action | Event | None,
    ) -> bool | str:
        """The value of a step property, given the views of both states."""
        histories = self._histories(prop, before, after) if prop.folds else ()
        return self.evaluate(prop, old, new, *histories, *self._named(prop, before, action))

    def _histories(self, prop: Property, *ends: Any) -> list[Any]:
        return [end.history[self._at[fold]] for end in ends for fold in prop.folds][
            : prop.histories
        ]

    def function_of(self, prop: Property) -> Callable[..., bool | str]:
        """The function of a property, with its specification if it is a refinement."""
        if not isinstance(prop, Refinement):
            return prop.function
        if prop not in self._specs:
            self._specs[prop] = prop.spec_for(getattr(self.system, "protocol", None))
        return partial(
            prop.function, spec=self._specs[prop], on_action=lambda _: self.moved.add(prop.name)
        )

    def abstract_action(self, prop: Refinement, before: Any, after: Any) -> str:
        """The action of the specification that a step takes, or ""."""
        actions = list[str]()
        views = map(self.system.views, (before, after))
        self.function_of(prop)(
            *views, *self._histories(prop, before, after), on_action=actions.append
        )
        return "".join(actions)

    def _named(
        self, prop: Property, state: Any, action: Action | Event | None = None
    ) -> Iterator[Any]:
        """The named arguments that a property takes."""
        for word in prop.words:
            if word == "messages":
                yield state.flight
            elif word == "world":
                yield self.system.situation(state)
            else:
                assert action is not None
                yield action.event if isinstance(action, Action) else action

    def evaluate(self, prop: Property, *args: Any) -> bool | str:
        """The property's value for these views (two tuples of them for a step), histories and named
        arguments."""
        merged_views = self.system.merged_views
        if not merged_views.is_local(prop):
            if prop in merged_views.inferred:
                args = merged_views.merged_arguments(prop, args)
            return self.evaluate_instance(prop, *args)
        incomplete = merged_views.incomplete
        known = len(incomplete)
        try:
            value = self._evaluate_merged(prop, args)
            if len(incomplete) == known:
                return value
        except CallError:
            if len(incomplete) == known:
                raise
        # The representatives did not stand for these views, which are now passed themselves.
        return self._evaluate_merged(prop, args)

    def _evaluate_merged(self, prop: Property, args: tuple[Any, ...]) -> bool | str:
        view_count = prop.views
        histories = args[view_count:]
        clusters = self.system.merged_views.merged(prop, args[:view_count])
        key = (prop, *map(id, chain(*clusters, histories)))
        if key not in self._combined:
            parts = instances(prop.over, clusters)
            if self.system.merged_views.sees_changes(prop):
                changed = [*map(is_not, *clusters)]
                parts = compress(parts, changed if prop.over == "process" else [any(changed)])
            results = [self.evaluate_instance(prop, *part, *histories) for part in parts]
            self._combined[key] = combined(results, prop.kind == "reachable"), histories
        return self._combined[key][0]

    def evaluate_instance(self, prop: Property, *args: Any) -> bool | str:
        """Like `evaluate`, for views that are already split and reduced to representatives."""
        values = self.values.setdefault(prop, {})
        args = Exact(args)
        value = values.get(args)
        if value is None:
            value = values[args] = self.ask(prop, *args)
        return value

    @calls_model
    def ask(self, prop: Property, *args: Any) -> bool | str:
        """Evaluate a property without memoising the result."""
        merged_views = self.system.merged_views
        try:
            function = self.function_of(prop)
            if prop.on_change and merged_views.sees_changes(prop):
                function = prop.on_change
            # A refinement gets the real views of an initial state, and None before them.
            if merged_views.fields(prop) is None or args[0] is None:
                result = function(*args)
            else:
                result = merged_views.call(prop, function, args[: prop.views], *args[prop.views :])
        except IncompleteFieldsError:
            raise
        except FAULTS as error:
            raise raised(prop.function, args, error, f"property {prop.name}").about(
                prop, args
            ) from error
        if type(result) is not bool and not (isinstance(result, str) and result):
            what = (
                f"returned {result!r}: return True, False, or a string that explains the violation"
            )
            raise misused(prop.function, what, f"property {prop.name}").about(prop, args)
        return result
