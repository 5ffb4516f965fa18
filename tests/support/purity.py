"""A static check that shipped models read nothing but their arguments, so they can be cached."""

import ast
from collections.abc import Mapping

#: Modules in which nothing depends on anything but arguments.
_HARMLESS = {
    "__future__", "abc", "attr", "attrs", "bisect", "collections", "copy", "dataclasses", "enum",
    "fractions", "functools", "heapq", "itertools", "math", "operator", "re", "splitbrain", "string",
    "textwrap", "types", "typing", "typing_extensions",
}  # fmt: skip
#: Built-in functions that read outside state, or whose result differs between runs.
_ASKING = {"__import__", "breakpoint", "eval", "exec", "globals", "hash", "input", "open"}


def outside_of(texts: Mapping[str, bytes]) -> str:
    """An outside input that the model's source uses, such as a file or the time; "" if there is none.
    texts: of its modules, by name."""
    for module, text in texts.items():
        for node in ast.walk(ast.parse(text)):
            names: list[str] = []
            if isinstance(node, ast.Import):
                names = [alias.name for alias in node.names]
            elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
                names = [node.module]
            elif isinstance(node, ast.Name) and node.id in _ASKING:
                return f"{module}: {node.id}"
            for name in names:
                top = name.partition(".")[0]
                if name not in texts and top not in _HARMLESS:
                    return f"{module}: {name}"
    return ""
