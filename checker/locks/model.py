"""A lock as a model with one process, whose local state names a state of the whole run."""

import inspect
import re
from collections.abc import Mapping
from functools import cached_property
from typing import Annotated, Any, ClassVar, Self

from attrs import Converter, evolve, field, fields_dict, frozen

from splitbrain.errors import ModelError
from splitbrain.host.undo import restoring
from splitbrain.locks.calibration import Calibration, calibrate
from splitbrain.locks.choices import Bounds
from splitbrain.locks.faults import FAULT_PARAMETERS, FAULTS
from splitbrain.locks.graph import Graph
from splitbrain.locks.long_waits import LongWaits
from splitbrain.locks.program import Program
from splitbrain.locks.properties import (
    LockView,
    exclusive,
    no_error,
    strictly_exclusive,
    strictly_taken_over,
    taken_over,
)
from splitbrain.locks.rules import INTENT_NEEDS_EVIDENCE
from splitbrain.locks.runtime.node import Node
from splitbrain.locks.runtime.sandbox import sandbox
from splitbrain.locks.skipped_polls import SkippedPolls
from splitbrain.locks.stores.base import Store
from splitbrain.locks.trials import initial_state
from splitbrain.locks.units import seconds_text
from splitbrain.semantics.environment import Environment
from splitbrain.spec.inspection.annotations import own_annotations, signature_of
from splitbrain.spec.protocol import AtLeast, Count, Outcome, Outcomes, Protocol, bound, timeout
from splitbrain.spec.real_code.harness import NEWEST_LOCKS
from splitbrain.spec.values import Id


@frozen(cache_hash=True)
class RunState:
    """key: the digest of a `LockState`."""

    id: Id
    key: str


def _takeover_field() -> Any:
    """A parameter whose default is the class's `__takeover__`."""

    def or_declared(takeover: int | None, model: Any) -> int | None:
        return model.__takeover__ if takeover is None else takeover

    return field(default=None, converter=Converter(or_declared, takes_self=True))


@frozen
class LockModel(Protocol[RunState]):
    """The parameters and transitions of `Contenders`."""

    #: Number of contenders.
    nodes: Annotated[int, AtLeast(2)] = bound(3)
    #: The lease in seconds. By default it is read from the store, or measured.
    lease: Annotated[int | None, AtLeast(1)] = None
    #: Seconds after a pause during which a contender may still overlap another; by default the lease.
    grace: Annotated[int | None, AtLeast(0)] = None
    #: Seconds for which the lock may be unused while a contender waits; by default no deadline.
    takeover: Annotated[int | None, AtLeast(1)] = _takeover_field()
    #: The horizon: the simulated seconds of a run. By default it follows from the lease and the work.
    seconds: Annotated[int | None, AtLeast(1)] = bound(None)
    #: How often the calls of an instant may leave their default order; none for no bound.
    races: Annotated[int | None, AtLeast(0)] = bound(1)
    #: How many contenders, counted from the last, may start late. The bound rises from 1 to 2 if
    #: the code gives up or rarely polls.
    late_starts: Count = bound(1)
    #: How many equal polls or renewals in a row can meet a fault or race; none for all.
    repeats: Annotated[int | None, AtLeast(1)] = bound(1)
    #: Faults may also end, and contenders start, at each multiple of this many milliseconds.
    tick_ms: Annotated[int | None, AtLeast(1)] = bound(None)
    #: Crashes of contenders.
    crashes: Count = bound(0)
    #: Restarts of crashed contenders, under the same name.
    restarts: Count = bound(0)
    #: Pauses of all threads of a contender.
    pauses: Count = bound(0)
    #: Calls that fail, before or after they take effect.
    lost_calls: Count = bound(0)
    #: Calls whose request or reply is late.
    slow_calls: Count = bound(0)
    #: Periods in which all calls of one contender fail.
    outages: Count = bound(0)
    #: Cancellations of an async `main`.
    cancellations: Count = bound(0)
    #: Contenders whose wall clock is just over one lease ahead or behind.
    clock_skews: Count = bound(0)
    #: Failovers in which a store loses its last write.
    failovers: Count = bound(0)
    #: Sessions with a lock that PostgreSQL ends without telling their contender.
    lost_sessions: Count = bound(0)

    #: The stores, by the names under which `node` offers them.
    stores: ClassVar[Mapping[str, Store]] = {}
    #: Whether the work is never to run again once it is done. By default, trial runs must show it.
    runs_once: ClassVar[bool | None] = None
    __takeover__: ClassVar[int | None] = None
    _auxiliary_fields = (
        "overlap",
        "unexcused",
        "overdue",
        "never_held",
        "can_be_overdue",
        "is_stalled",
    )
    properties = (exclusive, taken_over, no_error, strictly_exclusive, strictly_taken_over)

    def __init_subclass__(cls, **options: Any) -> None:
        # attrs would ignore a plain `takeover = 30`, and most of these classes have no decorator.
        seconds = vars(cls).get("takeover")
        is_plain = type(seconds) in (int, float) and "takeover" not in own_annotations(cls)
        if is_plain and fields_dict(cls)["takeover"].default is None:
            if not isinstance(seconds, int) or seconds < 1:
                raise ModelError(
                    f"{cls.__name__}.takeover is {seconds}: write whole seconds, from 1"
                )
            cls.__takeover__ = seconds
            delattr(cls, "takeover")
        super().__init_subclass__(**options)

    def main(self, node: Node) -> Any:
        """Run the program of one contender. It may block, be async and start threads.

        Args:
            node: The contender, which provides the clients of the stores and `Node.holding`.

        Returns:
            A coroutine if the method is async. Any other result is ignored.
        """
        raise NotImplementedError

    def promises(self) -> tuple[Any, ...]:
        return (exclusive, taken_over, no_error)

    def processes(self) -> tuple[Id, ...]:
        return (Id("run", 0),)

    def objection(self, environment: Any) -> str:
        if environment != Environment():
            return f"a lock has only these faults: {', '.join(FAULT_PARAMETERS)}"
        if self.restarts and not self.crashes:
            return "restarts has no effect without a crash: add --crashes 1"
        for fault in FAULTS:
            if fault.budgets.keys() & self.fault_budgets and not fault.applies(self.program):
                return f"a {fault.name} cannot occur with this main and these stores: omit it"
        return ""

    def initial(self, id: Id) -> RunState:
        return RunState(id, self.state_graph.start)

    @timeout()
    def continues(self, s: RunState) -> Outcomes:
        """A call, a timer or a fault, and all that must follow it."""
        successors = self.state_graph.successors(s.key)
        return tuple(Outcome(RunState(s.id, key), label=text) for key, text in successors.items())

    def view(self, s: RunState) -> LockView:
        state = self.state_graph.states[s.key]
        timing = self.calibration.timing
        symptoms = state.symptoms(timing)
        is_overdue = symptoms.is_overdue and s.key not in self.state_graph.wait_causes
        return LockView(
            id=s.id,
            time=seconds_text(state.now_ms),
            holders=tuple(each.identity.name for each in state.contenders if each.holds),
            stores=tuple(self.program.data_text(name, data) for name, data in state.data.items()),
            overlap=symptoms.overlap,
            unexcused=symptoms.unexcused,
            overdue=seconds_text(timing.takeover_ms) if is_overdue else "",
            error=symptoms.error,
            never_held=state.never_held,
            can_be_overdue=timing.horizon_ms > timing.takeover_ms,
            is_stalled=symptoms.is_stalled,
        )

    @property
    def fault_budgets(self) -> dict[str, int]:
        """The parameters that count faults, without those that are 0."""
        return {name: getattr(self, name) for name in FAULT_PARAMETERS if getattr(self, name)}

    @cached_property
    def __rules__(self) -> int:
        """See `Harness.locks`. As a field, it would count as a parameter."""
        return NEWEST_LOCKS

    @cached_property
    def program(self) -> Program:
        """The checked code. Raises ModelError if the class is incomplete."""
        if problem := self._declaration_problem():
            cls = type(self)
            file = getattr(inspect.getmodule(cls), "__file__", cls.__module__)
            raise ModelError(f"{file}: {cls.__name__} {problem}")
        return Program(self.main, self.stores, self.__rules__)

    def _declaration_problem(self) -> str:
        if type(self).main is LockModel.main:
            return "has no program: define main(self, node)"
        if inspect.isgeneratorfunction(self.main) or inspect.isasyncgenfunction(self.main):
            return "has a main that yields, so it would never run: remove the yield"
        try:
            signature_of(self.main).bind(None)
        except TypeError:
            return "has a main with other arguments: define main(self, node)"
        if not isinstance(self.stores, Mapping) or not self.stores:
            return 'has no stores: write stores = {"redis": Redis()}'
        for name, store in self.stores.items():
            if not isinstance(store, Store):
                return f"has {store!r} as a store: write Redis(), Kubernetes() or Plain(an_object)"
            if not re.fullmatch(r"(?!(name|holding|n[0-9]+)$)[a-z][a-z0-9_]*", str(name)):
                return f"cannot offer a store as node.{name}: choose another lower-case name"
        return ""

    @cached_property
    @restoring
    def calibration(self) -> Calibration:
        """The durations of the check."""
        program = self.program
        with sandbox():
            return calibrate(
                program,
                self.nodes,
                self.lease,
                self.grace,
                self.takeover,
                self.seconds,
                self.runs_once,
            )

    @cached_property
    def skipped_polls(self) -> SkippedPolls:
        """The evidence that waiters may oversleep."""
        return SkippedPolls(
            self.program,
            self.nodes,
            self.calibration.habits.able,
            self.calibration.timing,
            has_deadline=self.takeover is not None,
        )

    @cached_property
    def state_graph(self) -> Graph:
        """The states that searches of this instance have reached."""
        start = initial_state(self.program, self.nodes)
        start.budgets = self.fault_budgets
        start.races = self.races
        start.never_held = self.calibration.never_held
        bounds = Bounds(late_starts_of(self), self.repeats, self.tick_ms)
        timing = self.calibration.timing
        habits = self.calibration.habits
        long_waits = None
        if self.takeover is None and INTENT_NEEDS_EVIDENCE.is_in(self.program.rules):
            long_waits = LongWaits(self.program, timing, habits)
        return Graph(self.program, timing, habits, bounds, start, self.skipped_polls, long_waits)

    @property
    def doubt(self) -> str:
        """Why the polls or the horizon of the search so far prevent a pass; "" if they do not."""
        return self.calibration.doubt or self.state_graph.doubt

    def with_bounds(self, **values: int | None) -> Self:
        """A copy with other faults or bounds of the search, which reuses all runs of the code."""
        model = evolve(self, **values)  # type: ignore[arg-type]
        object.__setattr__(model, "program", self.program)
        object.__setattr__(model, "calibration", self.calibration)
        object.__setattr__(model, "skipped_polls", self.skipped_polls)
        return model


def least_late_starts(model: LockModel) -> int:
    """Contenders that do not keep polling meet the later states of a lock only if they start late."""
    habits = model.calibration.habits
    # Two are enough for a successor, and for one who then finds the successor's lock removed.
    return min(2, model.nodes - 1) if habits.gives_up or habits.polls_rarely else 0


def late_starts_of(model: LockModel) -> int:
    """The bound of a search. The default rises to what the program needs, but 0 stays."""
    # Time begins when the first contender starts, so that one is never late.
    late_starts = min(model.late_starts, model.nodes - 1)
    return max(late_starts, least_late_starts(model)) if late_starts else 0
