"""The architecture's example is true, and the functions that it names exist."""

import ast
import re

from tests.support.places import ROOT

PAGE = (ROOT / "ARCHITECTURE.md").read_text(encoding="utf-8")
EXAMPLE = PAGE.partition("## One bug")[2].partition("## Packages")[0]


def defined_names(path):
    """The functions of a file, and its methods as `Class.method`."""
    file = ROOT / path if path.startswith("traces/") else ROOT / "checker" / path
    names = set()
    for node in ast.parse(file.read_bytes()).body:
        if isinstance(node, ast.FunctionDef):
            names.add(node.name)
        elif isinstance(node, ast.ClassDef):
            methods = [each for each in node.body if isinstance(each, ast.FunctionDef)]
            names.update(f"{node.name}.{method.name}" for method in methods)
    return names


def test_the_functions_on_the_way_exist():
    named = re.findall(r"`([\w/]+\.py):([\w.]+)`", EXAMPLE)
    assert len(named) > 20
    assert [f"{path}:{name}" for path, name in named if name not in defined_names(path)] == []


def test_the_command_finds_the_steps_of_the_page(command, tmp_path):
    trace = tmp_path / "run.trace"
    faults = ["--crashes", 1, "--restarts", 1]
    assert command("check", ROOT / "examples/tutorial.py", *faults, "--out", trace) == 12
    step = r"(?m)^ ?\d  (n\d \w+(?: ← n\d)?)"
    steps = re.findall(step, EXAMPLE)
    assert len(steps) == 8
    assert re.findall(step, trace.read_text(encoding="utf-8")) == steps
