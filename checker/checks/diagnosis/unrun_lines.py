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

from splitbrain.checks.diagnosis.callers import handlers_reaching
from splitbrain.checks.diagnosis.inactivity import completely_searched, few
from splitbrain.checks.report import Report
from splitbrain.host.undo import restoring
from splitbrain.loading.tracing import Function, trace_lines
from splitbrain.search.determinism import handler_of_call
from splitbrain.search.sources import is_shipped, model_files
from splitbrain.semantics.calls.handlers import ModelCache
from splitbrain.semantics.calls.memoised_call import MemoisedCall
from splitbrain.semantics.storage import memory
from splitbrain.spec.ownership import Owner, ownership_of
from splitbrain.spec.protocol import Envelope

#: About this many calls are repeated at most. A larger search is sampled evenly.
MAX_CALLS = 10_000
#: The calls of a handler are repeated in rounds of about this many, until all its lines have run.
CALLS_PER_ROUND = 64
#: If the user has more modules, reading them would cost more than repeating all calls.
MAX_MODULES = 16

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
    model = system.model_cache
    calls = _handler_calls(model)
    stride = 1 + sum(map(len, calls.values())) // MAX_CALLS
    coverage = _Coverage(model)
    for call, arguments in calls.items():
        for of_one_handler in _by_classes(arguments[::stride]):
            coverage.cover(call, of_one_handler)
    # Before a line is named, repeat the skipped calls, one of which may reach its function.
    coverage.confirm(coverage.skipped)
    functions = [*coverage.executed]
    # A handler may share a function with `initial` or `view`.
    others = (call for call in model.all_calls() if call not in calls)
    coverage.confirm((call, _arguments(call)[:MAX_CALLS]) for call in others)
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

    def __init__(self, model: ModelCache) -> None:
        # Imported late, because shipped models need no parser.
        from splitbrain.loading import source

        self._source = source
        self._model = model
        #: The lines that ran.
        self.executed: dict[Function, set[int]] = defaultdict(set)
        #: The functions that the current handler has called.
        self._entered = set[Function]()
        #: The functions that are known to have no unrun line.
        self._finished = set[Function]()
        #: The calls that `cover` has omitted.
        self.skipped: list[tuple[MemoisedCall, list[Arguments]]] = []
        self._modules = set(filter(ownership_of(type(model.protocol)).is_users, list(sys.modules)))

    def cover(self, call: MemoisedCall, calls: list[Arguments]) -> None:
        """Repeat the calls of one handler, until no function that they enter has an unrun line."""
        self._entered.clear()
        rounds = 1 + len(calls) // CALLS_PER_ROUND
        for first in range(rounds):
            self.repeat(call, calls[first::rounds])
            # An inherited handler may call the user's method only rarely.
            if self._entered and not self.has_unrun(self._entered):
                self.skipped += [(call, calls[later::rounds]) for later in range(first + 1, rounds)]
                return

    def confirm(self, batches: Iterable[tuple[MemoisedCall, list[Arguments]]]) -> None:
        """Repeat those of these calls that can reach a function with an unrun line."""
        waiting = [*batches]
        names = set[str]()
        # A repeated call may enter a further function with such a line.
        while new := {c.co_name for m, c in self.executed if self.unrun(m, c)} - names:
            names |= new
            handlers = self._handlers_reaching(new)
            for call, calls in waiting:
                if handlers is not None:
                    calls = [each for each in calls if self._runs_one_of(handlers, call, each)]
                self.repeat(call, calls)

    def _handlers_reaching(self, functions: set[str]) -> set[str] | None:
        cls = type(self._model.protocol)
        modules = self._modules & {*model_files(cls, ()), *(name for name, _ in self.executed)}
        ownership = ownership_of(cls)
        owners = {ownership.owner(base.__module__) for base in cls.__mro__}
        # The handlers of such a base class may call any method of the user's states.
        if owners & {Owner.SHIPPED, Owner.LIBRARY} or len(modules) > MAX_MODULES:
            return None
        trees = [*filter(None, map(self._source.module_tree, modules))]
        if len(trees) < len(modules):
            return None
        bases = (base for base in cls.__mro__ if base.__module__ not in modules)
        inherited = {name for base in bases for name in vars(base)}
        handlers = {handler.name for handler in self._model.table} - inherited
        return handlers_reaching(functions, trees, handlers, inherited)

    def _runs_one_of(self, handlers: set[str], call: MemoisedCall, arguments: Arguments) -> bool:
        handler = handler_of_call(self._model, call, arguments)
        return handler is not None and handler.name in handlers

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
        definition = self._source.definition_of(module, code)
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
