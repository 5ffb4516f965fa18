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
    """The base class of checks in which processes compete for a lock or for leadership.

    Checking locks is experimental.

    A subclass declares `stores` and defines `Contenders.main`. The other attributes are keyword
    arguments of the constructor. To combine faults in one search, set their numbers and pass the
    instance to `check`. The class can also set `runs_once` and `takeover`.

    Example:
        ```python
        import time

        from splitbrain import Contenders
        from splitbrain.stores import Redis

        class Job(Contenders):
            stores = {"redis": Redis()}

            def main(self, node):
                client = node.redis(socket_timeout=1)
                while not client.set("job", node.name, nx=True, ex=2):
                    time.sleep(1)
                with node.holding():
                    time.sleep(3)  # The work outlasts the lease.

        table = Job(nodes=2).check_faults(races=0, late_starts=0, repeats=1)
        assert table.verdict == "violated"
        assert table.rows["no fault"].cells["exclusive"].grade == "bug"
        ```
    """

    __subject__ = LockSubject

    def check_faults(self, *, time_limit: float | None = None, **bounds: int | None) -> FaultTable:
        """Check the lock under each fault in turn, as `splitbrain check` does.

        Args:
            time_limit: The seconds for the whole table. By default, the bounds rise for a fixed
                amount of work, so the result is the same on every machine.
            **bounds: Fixed values of `races`, `late_starts` and `repeats`. A value is raised if the
                program needs more.

        Returns:
            The result of each property under each fault. In a test, call `FaultTable.assert_holds`.

        Raises:
            UsageError: A keyword is unknown, or the instance already has a number of faults.
            ModelError: The class is incomplete, or its code cannot be simulated.
        """
        if unknown := sorted(bounds.keys() - {"races", "late_starts", "repeats"}):
            raise UsageError(f"{unknown[0]} is not one of races, late_starts and repeats")
        if self.fault_budgets:
            raise UsageError("check_faults chooses the faults itself: for your own, call check()")
        cls = type(self)
        file = getattr(inspect.getmodule(cls), "__file__", cls.__module__)
        source = Model(f"{file}:{cls.__name__}", cls)
        model = source.build(asdict(self, recurse=False) | bounds)
        assert isinstance(model, LockModel)
        request = SearchRequest(limits=Limits(seconds=time_limit))
        plan = requested_plan(source, model, request, {}, (), all_properties=False)
        table = LockSubject(model).fault_table(plan, bounds, lambda text: None)
        if table.is_interrupted:
            raise KeyboardInterrupt
        return table
