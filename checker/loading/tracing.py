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
        is_wanted: Takes the module and the code of a function, at its first call.
    """
    execution = Execution()
    #: By the `id()` of the code, which is retained. Hashing it is too slow for every call.
    tracers: dict[int, tuple[CodeType, Any]] = {}

    def on_call(frame: FrameType, event: str, argument: object) -> Any:
        known = tracers.get(id(frame.f_code))
        if known is None:
            code = frame.f_code
            module = str(frame.f_globals.get("__name__"))
            tracer = _tracer(execution, module, code) if is_wanted(module, code) else None
            known = tracers[id(code)] = code, tracer
        if known[1] is None:
            return None
        # The next line takes effect only in a frame that has its tracer.
        frame.f_trace = known[1]
        frame.f_trace_opcodes = with_spans
        return known[1]

    # The report is being written, and the model may print.
    set_attribute(sys, "stdout", StringIO())
    on_exit(sys.settrace, sys.gettrace())
    sys.settrace(on_call)
    return execution


def _tracer(execution: Execution, module: str, code: CodeType) -> Callable[..., Any]:
    """The function that records the events of this code."""
    execution.modules[code] = module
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

    return on_event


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
