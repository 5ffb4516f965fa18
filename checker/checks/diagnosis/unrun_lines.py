"""Names the lines of a user's handlers that never ran, such as those behind `if s.id == "n3"`.

Tracing would slow down a search, so this repeats the calls that the search has memoised.
"""

import ast
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator
from os.path import basename
from types import CodeType
from typing import Any, NamedTuple

from splitbrain.checks.diagnosis.inactivity import completely_searched, few
from splitbrain.checks.report import Report
from splitbrain.host.undo import restoring
from splitbrain.loading.tracing import Function, trace_lines
from splitbrain.search.sources import is_shipped
from splitbrain.semantics.handlers import ModelCache
from splitbrain.semantics.memoised_call import MemoisedCall
from splitbrain.semantics.storage import memory
from splitbrain.spec.ownership import Ownership, ownership_of
from splitbrain.spec.protocol import Envelope

#: About this many calls are repeated at most. A larger search is sampled evenly.
MAX_CALLS = 10_000
#: The calls of a handler are repeated in rounds of about this many, until all its lines have run.
CALLS_PER_ROUND = 64

Arguments = tuple[Any, ...]


class UnrunLines(NamedTuple):
    """The first line of each block that did not run, in the functions that did."""

    #: Each has the form "file:line".
    locations: tuple[str, ...] = ()
    #: Whether only some calls were repeated, so that another may have run these lines.
    is_sample: bool = False

    def lines(self) -> Iterator[str]:
        if self.locations:
            verb = "did not run in a sample of the calls" if self.is_sample else "never ran"
            yield f"lines of handlers that {verb}: {few(list(self.locations))}"


def unrun_lines(report: Report) -> UnrunLines:
    """Nothing is named unless some search has visited every state, and found no violation."""
    system = completely_searched(report, report.results)
    if system is None or not system.subject.is_pure or is_shipped(type(system.protocol)):
        return UnrunLines()
    calls = _handler_calls(system.model_cache)
    stride = 1 + sum(map(len, calls.values())) // MAX_CALLS
    coverage = _Coverage(ownership_of(type(system.protocol)))
    for call, arguments in calls.items():
        for of_one_handler in _by_classes(arguments[::stride]):
            coverage.cover(call, of_one_handler)
    coverage.confirm()
    functions = [*coverage.executed]
    if coverage.has_unrun(functions):
        # A handler may share a function with `initial` or `view`.
        for call in system.model_cache.all_calls():
            if call not in calls:
                coverage.repeat(call, _arguments(call)[:MAX_CALLS])
    unrun = set()
    for module, code in functions:
        unrun |= {(basename(code.co_filename), line) for line in coverage.unrun(module, code)}
    locations = tuple(f"{file}:{line}" for file, line in sorted(unrun))
    return UnrunLines(locations, stride > 1 or not all(call.has_all_calls for call in calls))


def _handler_calls(model: ModelCache) -> dict[MemoisedCall, list[Arguments]]:
    calls = {}
    for call in model.all_calls():
        if call.handler or call is model.deliver:
            calls[call] = _arguments(call)
    # A reduction removes a message that would be ignored, instead of delivering it.
    calls[model.deliver] += [each[:-1] for each in model.ignores.results.values() if each[-1]]
    return calls


def _arguments(call: MemoisedCall) -> list[Arguments]:
    return [each[:-1] for each in (*call.results.values(), *call.sampled)]


def _by_classes(calls: list[Arguments]) -> Iterable[list[Arguments]]:
    """Group calls by the classes of their local state and message, which select the handler."""
    groups = defaultdict(list)
    for arguments in calls:
        messages = [type(each.message) for each in arguments if isinstance(each, Envelope)]
        groups[type(memory(arguments[0])), *messages].append(arguments)
    return groups.values()


class _Coverage:
    """The lines of the user's functions that the repeated calls have run."""

    def __init__(self, ownership: Ownership) -> None:
        # Imported late, because shipped models need no parser.
        from splitbrain.loading.source import definition_of

        self._definition_of = definition_of
        #: The lines that ran.
        self.executed: dict[Function, set[int]] = defaultdict(set)
        #: The functions that the current handler has called.
        self._entered = set[Function]()
        #: The functions that are known to have no unrun line.
        self._finished = set[Function]()
        self._skipped: list[tuple[MemoisedCall, list[Arguments]]] = []
        self._modules = set(filter(ownership.is_users, list(sys.modules)))

    def cover(self, call: MemoisedCall, calls: list[Arguments]) -> None:
        """Repeat the calls of one handler, until no function that they enter has an unrun line."""
        self._entered.clear()
        rounds = 1 + len(calls) // CALLS_PER_ROUND
        for first in range(rounds):
            self.repeat(call, calls[first::rounds])
            # An inherited handler may call the user's method only rarely.
            if self._entered and not self.has_unrun(self._entered):
                self._skipped += [
                    (call, calls[later::rounds]) for later in range(first + 1, rounds)
                ]
                return

    def confirm(self) -> None:
        """Before a line is named, repeat the skipped calls, one of which may reach its function."""
        if self.has_unrun(self.executed):
            for call, calls in self._skipped:
                self.repeat(call, calls)

    def has_unrun(self, functions: Iterable[Function]) -> bool:
        """Whether one of these has a line that has not run so far."""
        for function in functions:
            if function not in self._finished:
                if self.unrun(*function):
                    return True
                self._finished.add(function)
        return False

    def unrun(self, module: str, code: CodeType) -> list[int]:
        """The first line of each block of a function that has not run so far."""
        definition = self._definition_of(module, code)
        if not definition:
            return []
        compiled = {line for _, _, line in code.co_lines() if line}
        return [*_unrun_blocks(definition.body, self.executed[module, code], compiled)]

    @restoring
    def repeat(self, call: MemoisedCall, calls: list[Arguments]) -> None:
        """Make these calls again, and record the lines that they run."""
        execution = trace_lines(self._enter)
        for arguments in calls:
            call.compute(*arguments)
        for function, lines in execution.function_lines.items():
            self.executed[function] |= lines

    def _enter(self, module: str, code: CodeType) -> bool:
        """Note that a function is called. Returns whether it still needs to be traced."""
        if module not in self._modules:
            return False
        self._entered.add((module, code))
        return self.has_unrun([(module, code)])


def _unrun_blocks(block: list[ast.stmt], executed: set[int], compiled: set[int]) -> Iterator[int]:
    """compiled: the lines that have instructions, unlike a docstring."""
    for statement in block:
        span = range(statement.lineno, (statement.end_lineno or 0) + 1)
        if compiled.isdisjoint(span) or isinstance(statement, ast.FunctionDef | ast.ClassDef):
            continue
        if executed.isdisjoint(span):
            # These guard against an error, so they are not meant to run.
            if isinstance(statement, ast.Raise | ast.Assert):
                continue
            yield statement.lineno
            return
        for inner in _blocks_in(statement):
            yield from _unrun_blocks(inner, executed, compiled)


def _blocks_in(statement: ast.stmt) -> Iterator[list[ast.stmt]]:
    for name in ("body", "orelse", "finalbody"):
        yield getattr(statement, name, [])
    for name in ("cases", "handlers"):
        for clause in getattr(statement, name, []):
            yield clause.body
