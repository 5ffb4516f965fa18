"""Ends the loops of a discarded process.

An exception ends each of its threads and tasks. A heartbeat may catch that exception, or an error
of the cleanup, and go on:

    while True:
        try:
            await renew()
            await asyncio.sleep(10)
        except BaseException:
            log.exception("no renewal")

The jump to the next iteration is outside that `try`, so an exception at the jump leaves the loop.
"""

import sys
from collections import Counter
from collections.abc import Iterable
from functools import cache
from types import CodeType, FrameType

from greenlet import GreenletExit

from splitbrain.host.undo import on_exit

#: How often a discarded thread or task may catch the exception that ends it.
MAX_UNWINDS = 100
#: The further iterations of each loop, which a cleanup may need.
MAX_ITERATIONS = 10
#: The ids of `sys.monitoring`, from the one that other tools are least likely to need.
_TOOLS = (5, 4, 3)


def end_loops(frames: Iterable[FrameType]) -> None:
    """Limit the loops in the code of these frames, until the enclosing `UndoScope` ends."""
    tool = _tool()
    if tool is None:
        # `StepWatch` ends such a loop too, but only after seconds.
        return
    iterations: Counter[tuple[CodeType, int]] = Counter()

    def on_jump(code: CodeType, source: int, destination: int) -> None:
        if destination < source:
            iterations[code, source] += 1
            if iterations[code, source] > MAX_ITERATIONS:
                raise GreenletExit

    monitoring = sys.monitoring
    on_exit(monitoring.register_callback, tool, monitoring.events.JUMP, None)
    monitoring.register_callback(tool, monitoring.events.JUMP, on_jump)
    for code in {frame.f_code for frame in frames if _is_checked_code(frame)}:
        on_exit(monitoring.set_local_events, tool, code, monitoring.events.NO_EVENTS)
        monitoring.set_local_events(tool, code, monitoring.events.JUMP)


def _is_checked_code(frame: FrameType) -> bool:
    """The other loops, such as that of asyncio, carry out the cleanup."""
    package = frame.f_globals.get("__name__", "").partition(".")[0]
    return package != "splitbrain" and package not in sys.stdlib_module_names


@cache
def _tool() -> int | None:
    """It is never freed, because that would make Python instrument all code again."""
    for tool in _TOOLS:
        if not sys.monitoring.get_tool(tool):
            sys.monitoring.use_tool_id(tool, "splitbrain")
            return tool
    return None
