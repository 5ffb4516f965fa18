"""The adapter of `echo_driver.py`."""

import sys

from attrs import frozen

from splitbrain import Id, Subprocess, option, timeout
from tests.support.processes import HUNG


@frozen
class EchoView:
    id: Id
    pid: int
    random: str | None
    batch: int


class Echo(Subprocess):
    batch: int = option(1, 1, 8)
    ticks: bool = option(True, False)

    command = (sys.executable, "-S", "echo_driver.py")
    reply_timeout = HUNG
    view_class = EchoView

    @timeout(when=lambda self: self.ticks)
    def tick(self, target):
        pass
