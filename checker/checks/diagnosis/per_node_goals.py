"""Tells from its source whether a property judges each node by itself.

Only then can an exemption of some nodes hide no relation between nodes, such as two leaders. Running
the property cannot tell: "all decide" fails wherever "none commits before all have voted" does.
"""

import ast
from collections.abc import Collection
from inspect import getsource

from splitbrain.spec.properties import Property


def is_per_node(prop: Property) -> bool:
    """False also if the source is unavailable, or has a form that is not known here."""
    if prop.over != "cluster":
        return prop.over == "process"
    try:
        # The block lets the parser accept an indented definition.
        source = getsource(prop.function)
        tree = ast.parse(f"if True:\n{source}" if source[0].isspace() else source)
    except (OSError, TypeError, SyntaxError):
        return False
    definition = next((each for each in ast.walk(tree) if isinstance(each, ast.FunctionDef)), None)
    if definition is None or not definition.args.args:
        return False
    # The names of the views, and of each selection from them.
    lists = {definition.args.args[0].arg}
    for statement in definition.body:
        match statement:
            case ast.Assign([ast.Name(name)], value) if _is_selection(value, lists):
                lists.add(name)
            case ast.Assign(_, ast.ListComp() as value) if _reads_only_ids(value, lists):
                pass
            case ast.Return(ast.expr() as value) if _is_universal(value, lists):
                pass
            case ast.For() if _tests_each_in_turn(statement, lists):
                pass
            case _ if _mentions(statement, lists):
                return False
    return True


def _is_universal(value: ast.expr, lists: Collection[str]) -> bool:
    """Whether it has the form `all(...)`, also with a message or with more such conditions."""
    match value:
        case ast.BoolOp(ast.And(), conditions):
            return all(_is_universal(each, lists) for each in conditions)
        case ast.BoolOp(ast.Or(), [condition, ast.Constant() | ast.JoinedStr()]):
            return _is_universal(condition, lists)
        case ast.Call(ast.Name("all"), [items]):
            return _is_single_pass(items, lists)
        case ast.UnaryOp(ast.Not(), ast.Call(ast.Name("any"), [items])):
            return _is_single_pass(items, lists)
    return False


def _is_selection(value: ast.expr, lists: Collection[str]) -> bool:
    """Whether it has the form `[each for each in nodes if ...]`, also with `or nodes`."""
    match value:
        case ast.BoolOp(ast.Or(), [selection, ast.Name(name)]):
            return name in lists and _is_selection(selection, lists)
        case ast.ListComp(ast.Name(item), [ast.comprehension(ast.Name(variable))]):
            return item == variable and _is_single_pass(value, lists)
    return False


def _reads_only_ids(value: ast.ListComp, lists: Collection[str]) -> bool:
    """Whether it is the same in every state, as a list of the voters is."""
    if not _is_single_pass(value, lists):
        return False
    variable = ast.unparse(value.generators[0].target)
    texts = [ast.unparse(each) for each in ast.walk(value) if isinstance(each, ast.expr)]
    # One use of the variable is its binding.
    return texts.count(variable) == texts.count(f"{variable}.id") + 1


def _is_single_pass(items: ast.expr, lists: Collection[str]) -> bool:
    """Whether a comprehension looks at one view at a time."""
    if not isinstance(items, ast.GeneratorExp | ast.ListComp):
        return False
    first, *inner = items.generators
    parts = [items.elt, *first.ifs, *inner]
    return ast.unparse(first.iter) in lists and not any(_mentions(each, lists) for each in parts)


def _tests_each_in_turn(loop: ast.For, lists: Collection[str]) -> bool:
    """Whether a loop over the views can carry nothing from one view to the next."""
    body = [*loop.body, *loop.orelse]
    if ast.unparse(loop.iter) not in lists or any(_mentions(each, lists) for each in body):
        return False
    statements = (node for each in body for node in ast.walk(each) if isinstance(node, ast.stmt))
    return all(isinstance(each, ast.If | ast.Return | ast.Continue) for each in statements)


def _mentions(tree: ast.AST, names: Collection[str]) -> bool:
    return any(isinstance(each, ast.Name) and each.id in names for each in ast.walk(tree))
