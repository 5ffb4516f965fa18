"""The capabilities of a lock."""

from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

from attrs import evolve

from splitbrain.errors import UsageError
from splitbrain.host.undo import UndoScope, restoring
from splitbrain.locks import intent, narration, scope
from splitbrain.locks.deepening import OnBug, fill_table
from splitbrain.locks.fault_table import FaultTable
from splitbrain.locks.faults import BUDGET_PARAMETERS, FAULT_PARAMETERS
from splitbrain.locks.model import LockModel
from splitbrain.locks.properties import strictly_taken_over, taken_over
from splitbrain.locks.runtime.histories import close_processes, keep_unrecorded
from splitbrain.locks.runtime.sandbox import sandbox
from splitbrain.spec.real_code.harness import Harness
from splitbrain.spec.subject import Subject
from splitbrain.traces.timeline import Timeline


class LockSubject(Subject):
    """Its states are keys into a graph that belongs to one instance of the model."""

    has_plain_states = False
    is_pure = False
    nodes_are_processes = False
    needs_decorator = False
    failure = "a failure in the code"
    model: LockModel

    def __init__(self, model: LockModel) -> None:
        super().__init__(model)
        self.harness = Harness(locks=model.__rules__)

    def with_harness(self, harness: Harness) -> LockModel:
        if harness.locks == self.harness.locks:
            return self.model
        model = evolve(self.model)
        object.__setattr__(model, "__rules__", harness.locks)
        return model

    def with_faults(self, rules: Mapping[str, Any]) -> tuple[LockModel, Mapping[str, Any]]:
        values: dict[str, Any] = {}
        rest = {}
        for name, value in rules.items():
            parameter = BUDGET_PARAMETERS.get(name, name)
            if parameter not in FAULT_PARAMETERS:
                rest[name] = value
            elif type(value) is int and value >= 0:
                values[parameter] = value
            else:
                raise UsageError(f"{name}: {value!r} is not a number of faults: write 1 or 2")
        return (evolve(self.model, **values) if values else self.model), rest

    def scope_text(self) -> str:
        return scope.scope_text(self.model)

    def size_text(self) -> str:
        return scope.size_text(self.model)

    def timeline(self, run: Any) -> Timeline:
        return narration.timeline(
            self.model, [global_state.locals[0].key for _, global_state in run]
        )

    def open_question(self, prop: Any) -> str:
        if self.model.doubt:
            return self.model.doubt
        if prop in (taken_over, strictly_taken_over):
            return intent.open_question(self.model)
        return ""

    def has_fault_table(self) -> bool:
        return not self.model.fault_budgets

    def fault_table(
        self,
        plan: Any,
        given: Collection[str],
        show: Callable[[str], None],
        on_first_bug: OnBug | None = None,
    ) -> FaultTable:
        try:
            with UndoScope():
                # The rows share their trials of skipped polls.
                keep_unrecorded()
                return fill_table(plan, given, show, on_first_bug)
        finally:
            self.close()

    @restoring
    def confirm(self, runs: Sequence[Any], exhaustive: bool) -> tuple[str, ...]:
        """Repeat the runs on new processes, and watch every step for real clocks."""
        states = self.model.state_graph.states
        with sandbox():
            for run in runs:
                last = {}
                for _, global_state in run:
                    for contender in states[global_state.locals[0].key].contenders:
                        if contender.history:
                            last[contender.identity] = contender.history
                for history in last.values():
                    self.model.program.input_tree.confirm(history)
        self.close()
        return scope.timing_text(self.model), *scope.notes(self.model)

    @restoring
    def close(self) -> None:
        with sandbox():
            close_processes()
