"""Records the lines of a model that run. Tracing is slow, so it is for calls that are repeated."""

import dis
import sys
from collections import defaultdict
from collections.abc import Callable
from functools import lru_cache
from io import StringIO
from types import CodeType, FrameType
from typing import Any

from attrs import define, field

from splitbrain.host.undo import on_exit, set_attribute

#: The module and the code. Equal code objects may belong to different files.
Function = tuple[str, CodeType]
#: The line and column at which a piece of source begins, and those at which it ends.
Span = tuple[tuple[int, int], tuple[int, int]]


@define
class Execution:
    """What some calls have run of the model's own code."""

    #: The module of each function, in the order of their first calls.
    modules: dict[CodeType, str] = field(factory=dict)
    #: By function, the lines that ran.
    function_lines: dict[Function, set[int]] = field(factory=lambda: defaultdict(set))
    #: The same by file.
    lines: dict[str, set[int]] = field(factory=lambda: defaultdict(set))
    #: By file, the source of the instructions in the order in which they ran, if that was asked for.
    spans: dict[str, list[Span]] = field(factory=lambda: defaultdict(list))
    #: The functions in the order in which they returned.
    returns: list[CodeType] = field(factory=list)
    #: The result of a single call, if the caller stores it. None if that call has raised.
    result: Any = None


def trace_lines(
    is_wanted: Callable[[str, CodeType], bool], *, with_spans: bool = False
) -> Execution:
    """Record the wanted functions, and discard their output, until the enclosing undo scope ends.

    Args:
        is_wanted: Takes the module and the code of a function.
    """
    execution = Execution()

    def on_call(frame: FrameType, event: str, argument: object) -> Any:
        code = frame.f_code
        module = str(frame.f_globals.get("__name__"))
        if not is_wanted(module, code):
            return None
        execution.modules[code] = module
        # Hashing a code object is too slow for every line.
        function_lines = execution.function_lines[module, code]

        def on_event(frame: FrameType, event: str, argument: object) -> Any:
            if event == "line":
                function_lines.add(frame.f_lineno)
                execution.lines[code.co_filename].add(frame.f_lineno)
            elif event == "opcode" and (span := _spans(code).get(frame.f_lasti)):
                execution.spans[code.co_filename].append(span)
            elif event == "return":
                execution.returns.append(code)
            return on_event

        # From Python 3.13 on, the next line takes effect only in a frame that has its tracer.
        frame.f_trace = on_event
        frame.f_trace_opcodes = with_spans
        return on_event

    # The report is being written, and the model may print.
    set_attribute(sys, "stdout", StringIO())
    on_exit(sys.settrace, sys.gettrace())
    # Python 3.12 reports instructions only if some frame has asked for them before tracing starts.
    sys._getframe().f_trace_opcodes = with_spans
    sys.settrace(on_call)
    return execution


@lru_cache(maxsize=256)
def _spans(code: CodeType) -> dict[int, Span]:
    """By offset, the instructions that move values. A jump may have the position of other code."""
    spans = {}
    for each in dis.get_instructions(code):
        if not each.opname.startswith(("LOAD_", "STORE_", "RETURN_CONST", "BUILD_")):
            continue
        match each.positions:
            case (int(line), int(end_line), int(column), int(end_column)):
                spans[each.offset] = (line, column), (end_line, end_column)
    return spans
