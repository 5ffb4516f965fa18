"""Inserts taps into a syntax tree, which pass on the values of its expressions.

A tap returns the value that it gets, or an equal stand-in, and every operator stays in its place. The
rewritten function therefore computes what the original does. Its taps are constants of its code.
"""

import ast
from collections.abc import Mapping
from typing import Any

from splitbrain.checks.watch import stand_ins
from splitbrain.checks.watch.comparisons import Comparison, Pattern
from splitbrain.checks.watch.conditions import (
    Alternative,
    Condition,
    FixedCondition,
    why_fixed,
)
from splitbrain.checks.watch.sites import (
    Source,
    Statement,
    Unpacking,
    is_literal,
)

#: The expressions whose value is new and no set, or is that of one of their parts.
_WITHOUT_SETS = (
    ast.Constant, ast.JoinedStr, ast.FormattedValue, ast.TemplateStr, ast.Interpolation, ast.Slice,
    ast.Starred, ast.Tuple, ast.List, ast.Dict, ast.ListComp, ast.DictComp, ast.GeneratorExp,
    ast.Lambda, ast.Compare, ast.BoolOp, ast.IfExp, ast.NamedExpr,
)  # fmt: skip
#: The parts of a definition that no call evaluates.
_ANNOTATIONS = ("annotation", "returns", "type_params")
#: An immutable collection takes an argument only to compare it with its members, unless it adds it.
_SEARCHES = {*vars(tuple), *vars(frozenset), *vars(Mapping)} - {"union"}


class _ValueTapper:
    """Passes the value of every expression to `stand_ins`."""

    def __init__(self) -> None:
        #: By the text that stands for it until the code is compiled.
        self.taps: dict[str, Any] = {}
        #: The variables whose values have passed a tap, and all variables of the enclosing functions.
        self._tapped_names: set[str] = set()
        self._variables: set[str] = set()

    def _member(self, owner: Any, name: str, at: ast.AST) -> ast.Attribute:
        placeholder = f"\0tap {id(owner)}"
        self.taps[placeholder] = owner
        span = _span(at)
        return ast.Attribute(ast.Constant(placeholder, **span), name, **span)

    def _tap(self, owner: Any, method: str, node: ast.expr) -> ast.expr:
        return ast.Call(self._member(owner, method, node), [node], **_span(node))

    def visit(self, node: Any) -> Any:
        if isinstance(node, ast.TypeAlias):
            return node
        outer = self._tapped_names, self._variables
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda):
            self._enter(node)
        self._visit_parts(node)
        self._tapped_names, self._variables = outer
        if not isinstance(node, ast.expr) or isinstance(node, _WITHOUT_SETS):
            return node
        if isinstance(getattr(node, "ctx", None), ast.Store | ast.Del):
            return node
        is_old = isinstance(node, ast.Name) and node.id not in self._tapped_names
        is_old |= isinstance(node, ast.Attribute)
        return self._tap(stand_ins, "constant" if is_old else "watched", node)

    def _enter(self, function: ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda) -> None:
        nodes = [*ast.walk(function)]
        names = (node for node in nodes if isinstance(node, ast.Name))
        assigned = {name.id for name in names if isinstance(name.ctx, ast.Store)}
        parameters = {node.arg for node in nodes if isinstance(node, ast.arg)}
        has_defaults = function.args.defaults or function.args.kw_defaults
        self._tapped_names = assigned if has_defaults else assigned | parameters
        self._variables = self._variables | assigned | parameters

    def _visit_parts(self, node: Any) -> None:
        for name in node._fields:
            part = None if name in _ANNOTATIONS else getattr(node, name, None)
            if isinstance(part, list):
                part[:] = [self.visit(each) if _has_parts(each) else each for each in part]
            elif _has_parts(part):
                setattr(node, name, self.visit(part))


def _has_parts(value: Any) -> bool:
    return isinstance(value, ast.AST) and bool(value._fields)


def _span(node: Any) -> dict[str, Any]:
    return {name: getattr(node, name) for name in node._attributes}


class Tapper(_ValueTapper):
    """Also passes operands, conditions and discarded results to their sites."""

    def __init__(self, source: Source) -> None:
        super().__init__()
        self._source = source
        #: For each expression, the sites that get its value, each with its method.
        self._pending: dict[ast.AST, list[tuple[Any, str]]] = {}
        #: The expressions of which only the truth matters.
        self._conditions: set[ast.AST] = set()
        #: The statements that may run only for their exception.
        self._attempts: set[ast.AST] = set()
        #: For each operand of `and` or `or`, the whole expression.
        self._wholes: dict[ast.AST, ast.expr] = {}

    def visit(self, node: Any) -> Any:
        if isinstance(node, ast.pattern):
            return self._pattern(node)
        self._find_comparisons(node)
        self._find_conditions(node)
        result = super().visit(node)
        for site, method in self._pending.pop(node, ()):
            result = self._tap(site, method, result)
        return result

    def _send(self, node: ast.AST, site: Any, method: str) -> None:
        if not isinstance(node, ast.Starred | ast.Slice):
            self._pending.setdefault(node, []).append((site, method))

    def _pattern(self, node: ast.pattern) -> ast.pattern:
        if not isinstance(node, ast.MatchValue):
            for name, part in ast.iter_fields(node):
                if isinstance(part, ast.pattern):
                    setattr(node, name, self._pattern(part))
                elif name.endswith("patterns"):
                    part[:] = map(self._pattern, part)
            return node
        probe = self._member(Pattern(self._source, node.value), "probe", node)
        return ast.MatchOr([ast.MatchValue(probe, **_span(node)), node], **_span(node))

    def _find_comparisons(self, node: Any) -> None:
        match node:
            case ast.Compare(first, operators, others):
                for left, operator, right in zip((first, *others), operators, others, strict=False):
                    if isinstance(operator, ast.In | ast.NotIn):
                        self._compare(node, left, "contains", right)
                    elif isinstance(operator, ast.Eq | ast.NotEq | ast.Is | ast.IsNot):
                        self._compare(node, left, "equals", right)
                    else:
                        self._compare(node, left, "overlaps", right)
            case ast.BinOp(left, ast.BitAnd() | ast.BitXor() | ast.Sub(), right):
                self._compare(node, left, "overlaps", right)
            case ast.Subscript(mapping, key, ast.Load()):
                self._compare(node, mapping, "is_key", key)
            case ast.Call(ast.Attribute(collection, name), [sought, *_]) if name in _SEARCHES:
                self._compare(node, collection, "is_sought", sought)
            case ast.For(ast.Tuple(), items) | ast.comprehension(ast.Tuple(), items):
                self._send(items, Unpacking(self._source, items), "iterates")
            case ast.Try([statement], [_, *_]):
                self._attempts.add(statement)
            case ast.Expr(ast.Call(function, arguments) as call) if node not in self._attempts:
                site = Statement(self._source, call)
                receivers = [function.value] if isinstance(function, ast.Attribute) else []
                for given in (*receivers, *arguments)[:1]:
                    self._send(given, site, "left")
                for given in arguments[:1]:
                    self._send(given, site, "argument")
                self._send(call, site, "discards")

    def _compare(self, node: ast.expr, left: ast.expr, method: str, right: ast.expr) -> None:
        if not (isinstance(right, ast.Constant) and right.value is None):
            site = Comparison(self._source, node, left, right, self._wholes.get(node, node))
            self._send(left, site, "left")
            self._send(right, site, method)

    def _find_conditions(self, node: Any) -> None:
        match node:
            case ast.If(test) | ast.While(test) | ast.Assert(test) | ast.IfExp(test):
                self._test(test)
            case ast.UnaryOp(ast.Not(), test) | ast.Call(ast.Name("bool"), [test]):
                self._test(test)
            case ast.Call(ast.Name("filter"), [ast.Lambda(body=test), _]):
                self._test(test)
            case ast.match_case(guard=ast.expr() as test):
                self._test(test)
            case ast.comprehension(ifs=tests):
                for test in tests:
                    self._test(test)
            case ast.Call(ast.Name("all" | "any"), [items]):
                self._test_items(items)
            case ast.BoolOp():
                self._find_operands(node)

    def _test_items(self, items: ast.expr) -> None:
        match items:
            case ast.GeneratorExp(test) | ast.ListComp(test) | ast.SetComp(test):
                self._test(test)
            case ast.List(tests) | ast.Tuple(tests):
                for test in tests:
                    self._test(test)
            case _:
                self._send(items, Condition(self._source, items), "tests_items")

    def _test(self, node: ast.expr, *, decides: bool = True) -> None:
        """Note an expression of which only the truth matters."""
        self._conditions.add(node)
        if isinstance(node, ast.IfExp):
            self._test(node.body)
            self._test(node.orelse)
        elif isinstance(node, ast.NamedExpr):
            self._test(node.value, decides=False)
        self._watch_truth(node, decides=decides)

    def _watch_truth(self, node: ast.expr, *, decides: bool) -> None:
        if not isinstance(node, ast.Compare | ast.UnaryOp):
            is_variable = getattr(node, "id", None) in self._variables
            site = Condition(self._source, node, decides=decides, is_variable=is_variable)
            self._send(node, site, "tests")
            if isinstance(node, ast.Attribute):
                self._send(node.value, site, "left")

    def _find_operands(self, node: ast.BoolOp) -> None:
        is_condition = node in self._conditions
        is_or = isinstance(node.op, ast.Or)
        if why := why_fixed(node, is_condition=is_condition):
            self._send(node, FixedCondition(self._source, node, why), "is_reached")
        for operand, following in zip(node.values, (*node.values[1:], None), strict=True):
            self._wholes[operand] = self._wholes.get(node, node)
            if is_condition or (following and not is_or):
                self._test(operand, decides=is_or or not following)
            elif following:
                self._watch_truth(operand, decides=False)
            if is_or and following and self._is_constant(following):
                site = Alternative(self._source, following, is_condition=is_condition)
                self._send(operand, site, "left")
                self._send(following, site, "follows")

    def _is_constant(self, node: ast.expr) -> bool:
        names = {each.id for each in ast.walk(node) if isinstance(each, ast.Name)}
        return is_literal(node) or names.isdisjoint(self._variables)
