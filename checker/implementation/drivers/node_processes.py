"""Gives each node of a `Subprocess` adapter its own driver, for libraries with global state."""

import os
from collections.abc import Sequence

from splitbrain.implementation.declarations import Declarations
from splitbrain.implementation.drivers.driver import Driver
from splitbrain.implementation.drivers.driver_runtime import DriverNode, DriverRuntime
from splitbrain.implementation.log_capture import LogBuffer
from splitbrain.implementation.node import Input
from splitbrain.spec.values import Id


class NodeProcessRuntime(DriverRuntime):
    """Starts a new process for every request that begins with an empty disk."""

    can_use_plans = False

    def __init__(self, declarations: Declarations, varies_draws: bool) -> None:
        super().__init__(declarations, varies_draws)
        self._drivers: dict[Id, Driver] = {}

    def close(self) -> None:
        super().close()
        while self._drivers:
            _, driver = self._drivers.popitem()
            driver.close()

    def _exchange(
        self, node: DriverNode, new_inputs: Sequence[Input], log: LogBuffer | None
    ) -> bytes:
        if self._driver and self._driver.owner_pid != os.getpid():
            self.close()
        if not self.is_alive(node):
            # If the start fails, the error must not quote the stderr of another process.
            self._driver = None
            if node.id in self._drivers:
                self._drivers.pop(node.id).close()
            self._drivers[node.id] = self._start_driver(is_logged=log is not None)
        self._driver = self._drivers[node.id]
        return super()._exchange(node, new_inputs, log)
