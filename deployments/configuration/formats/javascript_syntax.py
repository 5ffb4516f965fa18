"""JavaScript syntax trees, from tree-sitter."""

import re
from typing import Any

from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.javascript_values import (
    GAP,
)
from splitbrain.configuration.sources import Source

#: A node of tree-sitter's syntax tree.
Syntax = Any
CONSTANTS = {"true": True, "false": False, "null": None, "undefined": None}
FUNCTIONS = ("function_declaration", "function_expression", "arrow_function", "method_definition")
WRAPPERS = (
    "expression_statement",
    "parenthesized_expression",
    "await_expression",
    "else_clause",
    "finally_clause",
    "lexical_declaration",
    "variable_declaration",
    "sequence_expression",
    "template_substitution",
    "computed_property_name",
)


def parse(source: Source) -> Syntax:
    import tree_sitter
    import tree_sitter_javascript

    text = source.text
    for name in sorted({name for names in source.missing.values() for name in names}):
        text = text.replace(f"${{{name}}}", GAP + re.sub(r"\W", "_", name))
    parser = tree_sitter.Parser(tree_sitter.Language(tree_sitter_javascript.language()))
    node = parser.parse(text.encode(errors="replace")).root_node
    if not node.has_error:
        return node
    while faulty := [child for child in node.children if child.has_error]:
        node = faulty[0]
    place = source.place(node.start_point[0] + 1)
    if source.missing or re.search(r"\{[{%]|<%", text):
        raise UnknownValueError(place, "this script has unresolved placeholders; render it first")
    raise InputError(place, "not valid JavaScript")


def children(node: Syntax) -> list[Syntax]:
    return [child for child in node.named_children if child.type != "comment"]


def fields(node: Syntax, names: str) -> list[Syntax]:
    return [node.child_by_field_name(name) for name in names.split()]


def text_of(node: Syntax) -> str:
    return str(node.text.decode()) if node else ""


def dotted_name(node: Syntax) -> str:
    """Return the dotted name of an expression, without arguments."""
    target, key, index, function = fields(node, "object property index function")
    if target:
        return dotted_name(target) + "." + text_of(key or index).strip("'\"")
    return dotted_name(function) if function else text_of(node) if node.type == "identifier" else ""
