"""The base class that users extend to check a lock."""

import inspect

from attrs import asdict, frozen

from splitbrain.checks.planner import requested_plan
from splitbrain.errors import UsageError
from splitbrain.loading.registry import Model
from splitbrain.locks.fault_table import FaultTable
from splitbrain.locks.model import LockModel
from splitbrain.locks.subject import LockSubject
from splitbrain.search.api import Limits
from splitbrain.search.request import SearchRequest


@frozen
class Contenders(LockModel):
    """Processes that compete for a lock or for leadership through a store.

    A subclass declares `stores`, and defines `main(self, node)`, which each contender runs.
    """

    __subject__ = LockSubject

    def check_faults(self, *, time_limit: float | None = None, **bounds: int | None) -> FaultTable:
        """Check the lock under each fault, as `splitbrain check` does. Raises ModelError.

        time_limit: the seconds for the whole table.
        bounds: fixed values of `races`, `late_starts` and `repeats`. The others rise until the time
            is used up, so fix all three for a result that is the same on every machine.
        """
        if unknown := sorted(bounds.keys() - {"races", "late_starts", "repeats"}):
            raise UsageError(f"{unknown[0]} is not one of races, late_starts and repeats")
        if self.fault_budgets:
            raise UsageError("check_faults chooses the faults itself: for your own, call check()")
        cls = type(self)
        file = getattr(inspect.getmodule(cls), "__file__", cls.__module__)
        source = Model(f"{file}:{cls.__name__}", cls)
        model = source.build(asdict(self, recurse=False) | bounds)
        request = SearchRequest(limits=Limits(seconds=time_limit))
        plan = requested_plan(source, model, request, {}, (), all_properties=False)
        table = LockSubject(model).fault_table(plan, bounds, lambda text: None)
        if table.is_interrupted:
            raise KeyboardInterrupt
        return table
