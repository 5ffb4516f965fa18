"""Finds the functions of a model that cannot iterate over anything, and so cannot see an order.

Most handlers are like this, and their calls need not be repeated. The analysis goes by name: all
definitions of one name count together, and a function counts with every name that it mentions.
"""

import ast
from collections import defaultdict
from collections.abc import Iterable, Iterator

#: Functions whose results do not depend on the order of a set in their arguments, by their modules.
_BLIND = {
    "builtins": {"abs", "bool", "frozenset", "int", "isinstance", "len", "set"},
    "attrs": {"evolve", "frozen"},
    "splitbrain": {"Id", "Outcome", "Send", "durable", "ids", "request", "timeout", "to", "upon"},
}
#: Syntax that does not iterate by itself.
_PLAIN = (
    ast.AnnAssign, ast.Assert, ast.Assign, ast.Attribute, ast.BinOp, ast.BoolOp, ast.Compare,
    ast.Constant, ast.Expr, ast.If, ast.IfExp, ast.Lambda, ast.Name, ast.NamedExpr, ast.Pass,
    ast.Set, ast.Slice, ast.UnaryOp, ast.JoinedStr, ast.arguments, ast.keyword, ast.boolop, ast.cmpop,
    ast.expr_context, ast.operator, ast.unaryop, ast.arg, ast.Return,
)  # fmt: skip


def loop_free(sources: Iterable[bytes]) -> set[str] | None:
    """The names of those functions. None if code that may iterate can run without being named."""
    trees = [*map(ast.parse, sources)]
    nodes = [node for tree in trees for node in ast.walk(tree)]
    if any(map(_runs_implicitly, nodes)):
        return None
    definitions = defaultdict(list)
    for node in nodes:
        if isinstance(node, ast.FunctionDef):
            definitions[node.name].append(node)
    looping = _looping_names(nodes, definitions)
    # A property runs without a call, so the functions that use it are not known.
    getters = (f for fs in definitions.values() for f in fs if "property" in _decorators(f))
    if any(getter.name in looping for getter in getters):
        return None
    return definitions.keys() - looping


def _looping_names(nodes: list[ast.AST], definitions: dict[str, list[ast.FunctionDef]]) -> set[str]:
    """The names whose call may iterate, by itself or through the functions that it calls."""
    classes = [node for node in nodes if isinstance(node, ast.ClassDef)]
    fields = _record_fields(classes)
    known = {*definitions, *_record_names(nodes, classes), "others", "processes"}
    # A name that is also a variable or an import may be any function.
    rebound = {name for node in nodes if node not in fields for name in _bound_names(node)}
    callees = known.union(*_BLIND.values()) - rebound
    # `to` iterates, which is harmless only if its result goes straight into an outcome.
    harmless = _sends_of_outcomes(nodes)
    # The inherited `others` calls `processes`, which a model may override.
    mentions: dict[str, set[str]] = defaultdict(set, others={"processes"})
    looping = _class_attributes(classes, fields)
    for name, functions in definitions.items():
        for node in (node for function in functions for node in _behaviour(function)):
            if not _is_plain(node, callees) or (_is_call_of(node, "to") and node not in harmless):
                looping.add(name)
            elif isinstance(node, ast.Call):
                mentions[name].add(getattr(node.func, "id", "") or getattr(node.func, "attr", ""))
    return _with_callers(looping, mentions)


def _is_record(cls: ast.ClassDef) -> bool:
    """Whether a class only stores its arguments. A base class could add a constructor."""
    return bool(cls.decorator_list) and not cls.bases


def _record_fields(classes: list[ast.ClassDef]) -> set[ast.AST]:
    """The nodes that name the fields of records. Unlike variables, they hide no function."""
    members = (member for cls in classes if _is_record(cls) for member in cls.body)
    return {member.target for member in members if isinstance(member, ast.AnnAssign)}


def _record_names(nodes: list[ast.AST], classes: list[ast.ClassDef]) -> set[str]:
    """The classes that are built without iterating: the model's records, and the shipped views."""
    records = {cls.name for cls in classes if _is_record(cls)}
    # A call may mean any class of that name.
    records -= {cls.name for cls in classes if not _is_record(cls)}
    imports = (node for node in nodes if isinstance(node, ast.ImportFrom) and _imports_views(node))
    views = {alias.name for node in imports for alias in node.names if alias.name.endswith("View")}
    return records | views


def _sends_of_outcomes(nodes: list[ast.AST]) -> set[ast.AST]:
    """The second positional argument of each call of `Outcome`."""
    calls = (node for node in nodes if isinstance(node, ast.Call))
    return {sends for call in calls if _is_call_of(call, "Outcome") for sends in call.args[1:2]}


def _class_attributes(classes: list[ast.ClassDef], fields: set[ast.AST]) -> set[str]:
    """The names that class bodies assign. Each may replace a method with any function."""
    members = (n for cls in classes for n in cls.body if not isinstance(n, ast.FunctionDef))
    assigned = (node for member in members for node in ast.walk(member) if node not in fields)
    return {name for node in assigned for name in _bound_names(node)}


def _with_callers(names: set[str], mentions: dict[str, set[str]]) -> set[str]:
    """These names, and those of all functions that call one of them, directly or not."""
    reached = set(names)
    while callers := {name for name in mentions.keys() - reached if mentions[name] & reached}:
        reached |= callers
    return reached


def _decorators(function: ast.FunctionDef) -> str:
    return " ".join(map(ast.dump, function.decorator_list))


def _runs_implicitly(node: ast.AST) -> bool:
    """Whether this is a special method, or a hook of an attribute."""
    match node:
        case ast.FunctionDef(name, decorator_list=decorators):
            return name.startswith("__") or any(isinstance(d, ast.Attribute) for d in decorators)
        case ast.Call(ast.Name(name) | ast.Attribute(attr=name)):
            return name in ("property", "cached_property", "Factory")
        case ast.keyword("factory" | "default_factory", value):
            return getattr(value, "id", "") not in ("frozenset", "tuple")
        case ast.keyword(name):
            return name in ("converter", "validator", "eq", "order", "metaclass")
    return False


def _imports_views(node: ast.ImportFrom) -> bool:
    """The shipped view classes only store their arguments."""
    return (node.module or "").startswith("splitbrain.properties.views.")


def _bound_names(node: ast.AST) -> Iterator[str]:
    match node:
        case ast.Name(name, ast.Store()) | ast.arg(name) | ast.alias(asname=str(name)):
            yield name
        case ast.ImportFrom(module, names) if not _imports_views(node):
            yield from {alias.name for alias in names} - _BLIND.get(module or "", set())


def _behaviour(function: ast.FunctionDef) -> Iterator[ast.AST]:
    """The nodes of a function and its guards, without the notes of outcomes, which are only shown."""
    waiting: list[ast.AST] = [*function.body]
    for decorator in function.decorator_list:
        if isinstance(decorator, ast.Call):
            # A guard that is given by name is called as well.
            guards = [*decorator.args, *(keyword.value for keyword in decorator.keywords)]
            waiting += (
                g if isinstance(g, ast.Lambda | ast.Constant) else ast.Call(g, [], [])
                for g in guards
            )
            decorator = decorator.func
        if getattr(decorator, "id", "") not in (*_BLIND["splitbrain"], "property", "staticmethod"):
            yield function
    while waiting:
        yield (node := waiting.pop())
        is_outcome = _is_call_of(node, "Outcome")
        for child in ast.iter_child_nodes(node):
            if is_outcome and isinstance(child, ast.keyword) and child.arg == "note":
                continue
            waiting.append(child)


def _is_plain(node: ast.AST, callees: set[str]) -> bool:
    match node:
        case ast.Call(ast.Name("Outcome"), [_, sends, *_]) | ast.keyword("sends", sends):
            # The order of sends matters on a fifo network.
            return isinstance(sends, ast.List | ast.Tuple) or _is_call_of(sends, "to")
        case ast.Call(ast.Name("min" | "max"), [_, _, *_], []):
            return True
        case ast.Call(ast.Name(name) | ast.Attribute(ast.Name("self"), name)):
            return name in callees
        case ast.Tuple(ctx=ast.Load()) | ast.List(ctx=ast.Load()) | ast.Subscript(ctx=ast.Load()):
            return True
        case ast.Attribute(attr="sends" | "note"):
            return False
        case ast.BinOp(op=ast.Mod(), right=right):
            # With a string on the left, this formats its operand.
            return isinstance(right, ast.Constant)
    return isinstance(node, _PLAIN)


def _is_call_of(node: ast.AST, name: str) -> bool:
    return isinstance(node, ast.Call) and getattr(node.func, "id", "") == name
