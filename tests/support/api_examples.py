"""The examples in the docstrings of the Python API."""

import re
from collections.abc import Iterator
from inspect import getdoc
from pkgutil import resolve_name
from textwrap import dedent

from tests.support.places import ROOT

PAGE = (ROOT / "docs/authors/api-reference.md").read_text(encoding="utf-8")


def examples() -> Iterator[tuple[str, str]]:
    """Yield the name of each entry that has an example, and its code."""
    for module, names in re.findall(r"made from docstrings: (\S+) (.+) -->", PAGE):
        for name in names.split():
            text = getdoc(resolve_name(f"{module}.{name}")) or ""
            for code in re.findall(r"(?ms)^Example:\n +```python\n(.*?) *```", text):
                yield name, dedent(code)
