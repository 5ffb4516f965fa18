"""Turns the Python expressions of `--invariant` into ordinary invariants.

Only text that the user has passed to the current command comes here. A stored trace may be untrusted,
so its copy of the text is never evaluated.
"""

import ast
import builtins
import linecache
import sys
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from enum import Enum, EnumType
from typing import Any

import attrs

from splitbrain.errors import UsageError, did_you_mean
from splitbrain.spec.properties import Property, make_property
from splitbrain.spec.protocol import Protocol

OPTION = "--invariant"
#: The variable that has the views.
NODES = "nodes"
_EXAMPLE = "sum(n.leads for n in nodes) <= 1"


def invariants_of(expressions: Sequence[str], model: type[Protocol]) -> tuple[Property, ...]:
    """One invariant for each distinct expression. Raises UsageError."""
    texts = [*dict.fromkeys(text.strip() for text in expressions)]
    names = [f"invariant_{number}" for number in range(1, len(texts) + 1)]
    if len(texts) == 1:
        names = ["invariant"]
    return tuple(invariant_of(text, name, model) for text, name in zip(texts, names, strict=True))


def invariant_of(expression: str, name: str, model: type[Protocol]) -> Property:
    """The invariant with this name. Raises UsageError if the text is no expression."""
    file = f"<{name}>"
    namespace: dict[str, Any] = {**_enums(model), "__name__": file}
    exec(compile(_definition(expression, name), file, "exec"), namespace)
    prop = make_property("invariant", namespace[name])
    prop = attrs.evolve(prop, sentence=" ".join(expression.splitlines()), expression=expression)
    register_source(prop)
    return prop


def register_source(prop: Property) -> None:
    """Let errors and guards find the source of an expression. Other properties have their files."""
    if prop.expression:
        name = prop.function.__name__
        source = _definition(prop.expression, name)
        linecache.cache[f"<{name}>"] = len(source), None, [source], f"<{name}>"


def _definition(expression: str, name: str) -> str:
    return f"def {name}({NODES}): return {ast.unparse(_parsed(expression))}\n"


def view_attributes(expression: str) -> set[str]:
    """The names of the attributes that an expression may read from a view."""
    tree = _parsed(expression)
    loops = [node for node in ast.walk(tree) if isinstance(node, ast.comprehension)]
    over_fields = [loop.target for loop in loops if _is_part(loop.iter, ())]
    parts = [name for target in over_fields for name in _bound_names(target)]
    bound = [*_bound_names(tree)]
    # A name that is also bound elsewhere may hold a view.
    parts = [name for name in parts if parts.count(name) == bound.count(name)]
    names = set[str]()
    for node in ast.walk(tree):
        match node:
            case ast.Attribute(owner, name) if not _is_part(owner, parts):
                names.add(name)
            case ast.Call(ast.Name("getattr"), [_, ast.Constant(str(name)), *_]):
                names.add(name)
    return names


def _is_part(node: ast.expr, parts: Collection[str]) -> bool:
    """Whether it lies inside a field, as `n.log[0]` does, or is one of these variables."""
    match node:
        case ast.Name(name):
            return name in parts
        case ast.Subscript(whole) | ast.Call(ast.Attribute(whole)):
            return _is_part(whole, parts)
    return isinstance(node, ast.Attribute)


def check_names(prop: Property, model: Protocol, views: Sequence[Any]) -> None:
    """Raise UsageError for an unknown name.

    Args:
        views: Those of some state.
    """
    tree = _parsed(prop.expression)
    fields = [*dict.fromkeys(name for view in views for name in attributes_of(view))]
    listing = f"each view in `{NODES}` has {', '.join(fields)}"
    if any(prop.expression == each.name for each in model.properties):
        raise _error(prop.expression, f"this is a property: write --property {prop.expression}")
    variables = [node for node in ast.walk(tree) if isinstance(node, ast.Name)]
    known = {NODES, *vars(builtins), *_enums(type(model)), *_bound_names(tree)}
    for variable in variables:
        if variable.id not in known:
            example = _EXAMPLE.replace("leads", variable.id)
            advice = f"; read one as in `{example}`" if variable.id in fields else ""
            raise _error(prop.expression, f"`{variable.id}` is not defined: {listing}{advice}")
    if all(variable.id != NODES for variable in variables):
        raise _error(prop.expression, f"it does not use `{NODES}`, so it tests nothing: {listing}")
    for read in _view_reads(tree):
        if not any(hasattr(view, read.attr) for view in views):
            meant = did_you_mean(read.attr, fields)
            raise _error(prop.expression, f"no view has `{read.attr}`{meant}: {listing}")


def check_node_names(properties: Iterable[Property], names: Mapping[str, str]) -> None:
    """Raise UsageError if an expression has a name that only reports give to a process.

    Args:
        names: The name that reports print for each id.
    """
    ids = {name: id for id, name in names.items() if name not in names}
    for prop in properties:
        for node in ast.walk(_parsed(prop.expression)):
            if isinstance(node, ast.Constant) and node.value in ids:
                problem = f"only reports print the name {node.value}, so no value equals it"
                raise _error(prop.expression, f"{problem}: write {ids[node.value]!r} for str(id)")


def _parsed(expression: str) -> ast.expr:
    try:
        tree = ast.parse(expression.strip(), mode="eval")
        # The parser alone accepts `yield` and `await`.
        compile(tree, OPTION, "eval")
    except SyntaxError as error:
        where = f" at column {error.offset}" if error.offset else ""
        advice = f"write a Python expression in quotes, such as '{_EXAMPLE}'"
        raise _error(expression, f"{error.msg}{where}: {advice}") from None
    except (ValueError, RecursionError, MemoryError) as error:
        raise _error(expression, f"Python cannot read it: {error}") from None
    return tree.body


def _error(expression: str, problem: str) -> UsageError:
    return UsageError(f"{OPTION} {expression!r}: {problem}")


def _enums(model: type[Protocol]) -> dict[str, type[Enum]]:
    """The enums that the modules of a model know by name, because an expression cannot import."""
    modules = [sys.modules.get(cls.__module__) for cls in reversed(model.__mro__)]
    return {
        name: member
        for module in modules
        for name, member in getattr(module, "__dict__", {}).items()
        if issubclass(type(member), EnumType)
    }


def attributes_of(view: Any) -> Iterator[str]:
    """The stored fields, and then the computed ones."""
    cls = type(view)
    stored = attrs.fields_dict(cls) if attrs.has(cls) else getattr(cls, "_fields", ())
    computed = [name for name in dir(cls) if isinstance(getattr(cls, name, None), property)]
    return (name for name in (*stored, *computed) if not name.startswith("_"))


def _bound_names(tree: ast.expr) -> Iterator[str]:
    for node in ast.walk(tree):
        if isinstance(node, ast.arg):
            yield node.arg
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            yield node.id


def _view_names(tree: ast.expr) -> set[str]:
    """The variables that always hold a view."""
    loops = [node for node in ast.walk(tree) if isinstance(node, ast.comprehension)]
    over_nodes = [ast.unparse(loop.target) for loop in loops if ast.unparse(loop.iter) == NODES]
    bound = [*_bound_names(tree)]
    # A name that is also bound elsewhere may hold anything.
    return {name for name in over_nodes if over_nodes.count(name) == bound.count(name)}


def _view_reads(tree: ast.expr) -> Iterator[ast.Attribute]:
    """The attributes that are read from a view, as in `nodes[0].x` or `n.x for n in nodes`."""
    names = _view_names(tree)
    for node in ast.walk(tree):
        match node:
            case ast.Attribute(value=ast.Name(id=name)) if name in names:
                yield node
            case ast.Attribute(value=ast.Subscript(value=ast.Name(id=name))) if name == NODES:
                yield node
