"""The capabilities of real code."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import cached_property
from typing import Any

import attrs

from splitbrain.errors import UnsoundError
from splitbrain.implementation.histories import Histories, Steps
from splitbrain.implementation.inputs import exported
from splitbrain.implementation.key_test import check_keys
from splitbrain.implementation.live_nodes import LiveNodes
from splitbrain.implementation.live_run import LiveRun
from splitbrain.spec.harness import Harness
from splitbrain.spec.panics import is_panic_name, no_panic
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import BOUND, Handler, Protocol
from splitbrain.spec.recovery import is_recovers_name, recovers
from splitbrain.spec.subject import HEADROOM, Subject

UNEXPLORED = "threads, crashes within an event, and other iteration orders of sets and maps"
#: The budgets of a hunt: the faults that every consensus library must tolerate, and client requests.
#: A partition, or the start of a recovery phase, can lose many messages at once.
BUDGETS = {"crashes": 3, "restarts": 3, "drops": 100, "requests": 4}
#: The requests of a hunt with clients. A stale read alone needs two writes and several reads.
CLIENT_REQUESTS = 16


def default_bounds(model: Protocol[Any]) -> dict[str, int]:
    """The defaults of the `bound` parameters that a hunt can vary."""
    return {
        field.name: field.default
        for field in attrs.fields(type(model))
        if field.metadata.get(BOUND) and field.name != "nodes" and type(field.default) is int
    }


class RealCode(Subject):
    """Its local states are keys into a table that belongs to one instance of the model."""

    has_plain_states = is_pure = False
    can_export = True
    supplied_faults = ("restart", "disk-lost")
    failure = "a failure in the code"
    model: Any

    def __init__(self, model: Any) -> None:
        super().__init__(model)
        self.harness = model._harness
        self.merges_states = not isinstance(vars(model).get("_histories"), LiveNodes)
        self.recovery, self.clients = model.__adapter__.recovery, model.__adapter__.clients

    @property
    def _steps(self) -> Steps:
        return self.model._histories  # type: ignore[no-any-return]

    def handlers(self) -> tuple[Handler, ...]:
        return tuple(self.model._handlers)

    def headroom(self, handler: Handler, local: Any) -> int:
        event = self.model._variants[handler.name].event
        counted = local.fired.count(event.name) + 1 - self._bounds.get(event.times, 1 << 30)
        return int(
            max(counted, self._steps.observed(local.place).remarks.headroom.get(handler.name, 0))
        )

    @cached_property
    def _bounds(self) -> dict[str, int]:
        return default_bounds(self.model)

    def client_events(self, local: Any) -> Sequence[Any]:
        return tuple(local.events)

    def for_single_runs(self) -> Protocol[Any]:
        """A new instance on live nodes. All instances share one runtime, and so one driver process."""
        return self.with_parameters({})

    def with_parameters(self, values: Mapping[str, Any]) -> Protocol[Any]:
        model = self._copy(self.harness, values)
        old = self._steps
        known = vars(self.model).setdefault("_runtimes", {})
        known.setdefault(repr(self.model), (old.runtime, old.failures))
        if repr(model) not in known:
            known[repr(model)] = model._runtime(old.runtime)[1], {}
        runtime, failures = known[repr(model)]
        vars(model).update(_runtimes=known, _histories=LiveNodes(runtime, old.where, failures))
        return model

    def with_harness(self, harness: Harness) -> Protocol[Any]:
        if harness == self.harness:
            return self.model
        model = self._copy(harness, {})
        if harness.random == self.harness.random:
            vars(model)["_histories"] = self._steps
        elif not self.merges_states:
            return RealCode(model).for_single_runs()
        return model

    def _copy(self, harness: Harness, values: Mapping[str, Any]) -> Any:
        model = attrs.evolve(self.model, **values)
        vars(model).update(_harness=harness, given_parameters=self.model.given_parameters)
        return model

    def hunt_options(self, given: Collection[str]) -> dict[str, tuple[Any, ...]]:
        options = dict(self.model.__adapter__.options)
        if options and not hasattr(self.model.__adapter__.adapter, "nodes"):
            options["nodes"] = (3, 3, 5)
        fixed = {*given, *self.model.given_parameters}
        return {name: values for name, values in options.items() if name not in fixed}

    def built_in(self, name: str) -> Property | None:
        if self.recovery and is_recovers_name(name):
            return recovers(name)
        return no_panic(name) if is_panic_name(name) else None

    def hunt_scope(self, given: Collection[str]) -> tuple[dict[str, int], dict[str, int]]:
        """A maintainer cannot know which bounds and faults matter, so a hunt raises them."""
        given = {*given, *self.model.given_parameters}
        budgets = BUDGETS | ({"requests": CLIENT_REQUESTS} if self.clients else {})
        return (
            {name: bound + HEADROOM for name, bound in self._bounds.items() if name not in given},
            {name: count for name, count in budgets.items() if name not in given},
        )

    @contextmanager
    def requiring_keys(self) -> Iterator[None]:
        """Raises at once if an earlier step had no key."""
        steps = self._steps
        if steps.is_live:
            raise UnsoundError(
                "the run of a panic has no state keys, so an exhaustive search cannot continue it:"
                " use --search hunt, or start from the adapter"
            )
        if steps.lacks_keys:
            raise steps.runtime.missing_key()
        steps.requires_keys = True
        try:
            yield
        finally:
            steps.requires_keys = False

    def exported_inputs(self, run: Any) -> tuple[dict[str, Any], ...]:
        """Each has its step, its node and the view after it."""
        return tuple(exported(self.model, run))

    def confirm(self, runs: Sequence[Any], exhaustive: bool) -> tuple[str, ...]:
        """Repeat the runs on long-lived nodes, and test the keys."""
        histories, notes = self._steps, []
        for run in runs:
            LiveRun(self.model).confirm(run)
        if runs:
            notes.append("traces were confirmed on long-lived nodes")
        if exhaustive and isinstance(histories, Histories):
            states = sum(bool(place.key) for place in histories.reaching)
            steps = sum(map(len, histories.steps.values()))
            notes.append(
                f"the code has {states:,} node states and {steps:,} steps; the state key passed"
                f" {check_keys(histories):,} comparisons"
            )
        if exhaustive:
            unexplored = histories.runtime.finish()
            notes.append(f"not explored: {', '.join((*unexplored, UNEXPLORED))}")
        return tuple(notes)

    def close(self) -> None:
        self._steps.runtime.finish()
