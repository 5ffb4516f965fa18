"""Draws faults from the conditions in the checker's source."""

import ast
from collections import Counter
from collections.abc import Iterator, Sequence
from hashlib import sha256
from pathlib import Path

from attrs import frozen

#: The table "Where a pass is granted" of ARCHITECTURE.md. Without functions, the whole file counts.
GRANTS = {
    "search/monitor.py": ("verdict",),
    "search/progress/settling.py": (),
    "checks/passing.py": (),
    "checks/verdicts.py": (),
    "checks/revision.py": (),
    "checks/provisional/crashed_nodes.py": (),
    "checks/provisional/last_copies.py": (),
    "checks/provisional/set_attempt.py": (),
    "runs/continuation.py": ("_judged",),
    "checks/report.py": ("exit_code", "proven"),
    "api.py": ("assert_holds",),
    "checks/client_views.py": ("require_clients",),
    "deep/table.py": ("verdict",),
    "deep/rows.py": ("add", "add_full_size"),
    "checks/gate.py": (),
    "locks/deepening.py": ("_grade",),
    "locks/fault_table.py": ("verdict",),
    "proofs/trusted/obligations.py": ("verify",),
    "proofs/trusted/written.py": ("verify_written", "_obligations"),
    "proofs/attempt.py": ("_conclude",),
    "failures/evaluation.py": ("_cell", "_severity"),
    "failures/cells.py": ("verdict_of",),
    "failures/sweeping.py": (),
    "failures/fixes.py": ("_verify",),
    "failures/advice_order.py": ("_searched_order",),
    "failures/step_search.py": (),
    "cli/commands/audit.py": ("_exit_code",),
    "audit/junit.py": (),
    "catalogue/regression.py": (),
    "runs/opening.py": (),
    "runs/schedule_replay.py": (),
    "runs/logs/log_matching.py": (),
    "cli/commands/sweep.py": (),
    "loading/lint.py": (),
    "reproduce/staging.py": (),
}

#: An ordering is off by one, and any other comparison is negated.
_WRONG_COMPARISONS: dict[type[ast.cmpop], type[ast.cmpop]] = {
    ast.Lt: ast.LtE,
    ast.LtE: ast.Lt,
    ast.Gt: ast.GtE,
    ast.GtE: ast.Gt,
    ast.Eq: ast.NotEq,
    ast.NotEq: ast.Eq,
    ast.In: ast.NotIn,
    ast.NotIn: ast.In,
}


@frozen
class Mutation:
    """An expression, and the faulty one that replaces it."""

    #: Relative to the installed package.
    file: str
    function: str
    line: int
    #: Offsets into the file's bytes.
    start: int
    end: int
    original: str
    faulty: str

    def __str__(self) -> str:
        return f"{self.file}:{self.line}: `{self.original}` becomes `{self.faulty}`"

    def planted(self, source: bytes) -> bytes:
        """The source with this fault."""
        return source[: self.start] + f"({self.faulty})".encode() + source[self.end :]


def draw(package: Path, count: int, seed: int) -> list[Mutation]:
    """Half of the faults are where a pass is granted, and a quarter each in two packages."""
    granting = [
        mutation
        for file, functions in GRANTS.items()
        for mutation in mutations_of(package, file)
        if not functions or mutation.function in functions
    ]
    quarter = count // 4
    drawn = _shuffled(granting, seed)[: count - 2 * quarter]
    for folder in ("semantics", "search"):
        candidates = [
            mutation
            for path in sorted((package / folder).rglob("*.py"))
            for mutation in mutations_of(package, path.relative_to(package).as_posix())
            if mutation not in drawn
        ]
        drawn += _shuffled(candidates, seed)[:quarter]
    return drawn


def mutations_of(package: Path, file: str) -> Iterator[Mutation]:
    """Every fault that can be planted in the functions of a file."""
    source = (package / file).read_bytes()
    line_starts = [0]
    for line in source.splitlines(keepends=True):
        line_starts.append(line_starts[-1] + len(line))
    for function, node in _expressions(ast.parse(source), function=None):
        assert node.end_lineno is not None and node.end_col_offset is not None
        for faulty in _faulty_forms(node):
            yield Mutation(
                file=file,
                function=function,
                line=node.lineno,
                start=line_starts[node.lineno - 1] + node.col_offset,
                end=line_starts[node.end_lineno - 1] + node.end_col_offset,
                original=ast.unparse(node),
                faulty=ast.unparse(faulty),
            )


def _expressions(node: ast.AST, function: str | None) -> Iterator[tuple[str, ast.expr]]:
    """Each expression with its outermost function. Assertions and texts decide nothing."""
    if isinstance(node, ast.Assert | ast.JoinedStr):
        return
    if function is None and isinstance(node, ast.FunctionDef):
        function = node.name
    if function is not None and isinstance(node, ast.expr):
        yield function, node
    for child in ast.iter_child_nodes(node):
        yield from _expressions(child, function)


def _faulty_forms(node: ast.expr) -> Iterator[ast.expr]:
    """A wrong comparison, a forgotten `not`, or a forgotten operand of `and` or `or`."""
    match node:
        case ast.Compare(left, [operator], right) if type(operator) in _WRONG_COMPARISONS:
            yield ast.Compare(left, [_WRONG_COMPARISONS[type(operator)]()], right)
        case ast.UnaryOp(ast.Not(), operand):
            yield operand
        case ast.BoolOp(connective, operands):
            for forgotten in operands:
                others = [operand for operand in operands if operand is not forgotten]
                yield ast.BoolOp(connective, others) if len(others) > 1 else others[0]


def _shuffled(mutations: Sequence[Mutation], seed: int) -> list[Mutation]:
    """The order does not depend on line numbers, so an edit elsewhere keeps most of a draw."""
    occurrences = Counter[str]()
    positions = {}
    for mutation in mutations:
        name = f"{mutation.file} {mutation.function} {mutation.original} {mutation.faulty}"
        occurrences[name] += 1
        positions[mutation] = sha256(f"{seed} {name} {occurrences[name]}".encode()).digest()
    return sorted(mutations, key=positions.__getitem__)
