"""Conventions of the source: short kernel signatures, self-contained docstrings, independent tests."""

import ast
import inspect
from collections.abc import Iterator
from pathlib import Path

import pytest

from splitbrain.table.native.compiler import kernels
from tests.support.places import ROOT

pytestmark = pytest.mark.smoke


def sources(*folders: str, containing: str) -> Iterator[tuple[Path, ast.Module]]:
    """The syntax tree of every file in these folders that contains a text."""
    for folder in folders:
        for file in sorted((ROOT / folder).rglob("*.py")):
            if containing.encode() in (source := file.read_bytes()):
                yield file.relative_to(ROOT), ast.parse(source)


def test_no_kernel_takes_more_than_nine_parameters() -> None:
    """More belong into a record (`checker/table/native/record.py`)."""
    taken = {name: len(inspect.signature(k.function).parameters) for name, k in kernels().items()}
    assert len(taken) > 10 and {name: n for name, n in taken.items() if n > 9} == {}


def test_a_docstring_stands_alone() -> None:
    """An editor's tooltip does not show the preceding function."""
    kinds = (ast.Module, ast.ClassDef, ast.FunctionDef)
    found = [
        f"{file}: {words.splitlines()[0]}"
        for file, tree in sources(
            "checker", "deployments", "models", "properties", "traces", containing="The same"
        )
        for node in ast.walk(tree)
        if isinstance(node, kinds)
        and (words := ast.get_docstring(node) or "").startswith("The same")
    ]
    assert found == []


def test_no_test_imports_from_another() -> None:
    """Shared code belongs in tests/support, or in a neighbouring file without tests."""
    found = [
        f"{file} imports {node.module}"
        for file, tree in sources("tests", containing=".test_")
        for node in ast.walk(tree)
        if isinstance(node, ast.ImportFrom)
        and str(node.module).startswith("tests.")
        and str(node.module).rpartition(".")[2].startswith("test_")
    ]
    assert found == []
