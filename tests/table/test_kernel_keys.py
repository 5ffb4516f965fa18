"""Which kernels an edit of the sources compiles anew."""

import ast
import inspect
import os
import subprocess
import sys
from importlib import import_module
from pathlib import Path
from shutil import copytree, ignore_patterns

import pytest

from splitbrain.table.native.compiler import kernels
from splitbrain.table.native.fingerprint import sources
from tests.support.places import ROOT

#: One that expands states, one that is linked to it and draws at random, and one that does neither.
EXPANDS, DRAWS, COUNTS = "local_steps.write_straight", "random_walks.walk", "bfs.count_actions"
#: Prints the names of the files of these kernels.
NAMES = f"""\
from splitbrain.table.native.compiler import file_name, kernels
from splitbrain.table.native.translation import translate
print(*(file_name(name, str(translate(kernels()[name]))) for name in {[EXPANDS, DRAWS, COUNTS]}))
"""


@pytest.fixture(scope="module")
def copied(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A copy of the checker, to be edited."""
    place = tmp_path_factory.mktemp("sources")
    copytree(ROOT / "checker", place / "splitbrain", ignore=ignore_patterns("__pycache__"))
    copytree(ROOT / "traces", place / "splitbrain/traces", ignore=ignore_patterns("__pycache__"))
    return place


def keys(copied: Path) -> dict[str, str]:
    # Python would take an edit within the same second for no edit.
    env = {**os.environ, "PYTHONPATH": str(copied), "PYTHONDONTWRITEBYTECODE": "1"}
    command = [sys.executable, "-c", NAMES]
    done = subprocess.run(command, capture_output=True, text=True, env=env, cwd=copied, check=True)
    return {name.rpartition("-")[0]: name for name in done.stdout.split()}


@pytest.fixture(scope="module")
def before(copied: Path) -> dict[str, str]:
    return keys(copied)


STEPS = "table/kernels/local_steps.py"


@pytest.mark.release
@pytest.mark.parametrize(
    ("file", "old", "new", "changed"),
    [
        (STEPS, '"""Record a sleeping', '# Why.\n    """Count a sleeping', set()),
        (STEPS, "(new != content)", "(new > content)", {EXPANDS}),
        ("search/splitmix.py", "0x9E3779B97F4A7C15", "0x9E3779B97F4A7C17", {DRAWS}),
        ("table/native/compiler.py", '"opt": 3', '"opt": 2', {EXPANDS, DRAWS, COUNTS}),
    ],
    ids=["words", "function", "another folder", "compiler"],
)  # fmt: skip
def test_an_edit_changes_the_keys_of_kernels_that_contain_it(
    copied: Path, before: dict[str, str], file: str, old: str, new: str, changed: set[str]
) -> None:
    edited = copied / "splitbrain" / file
    text = edited.read_text()
    assert text.count(old) == 1
    edited.write_text(text.replace(old, new))
    try:
        after = keys(copied)
    finally:
        edited.write_text(text)
    assert after.keys() == before.keys()
    found = {kernel for kernel in after if after[kernel] != before[kernel]}
    assert found == changed


def test_all_that_kernels_import_is_looked_at() -> None:
    """Otherwise an edit there would go unseen."""
    waiting = [inspect.getfile(kernel.function) for kernel in kernels().values()]
    reached: set[str] = set()
    while waiting:
        file = waiting.pop()
        if file not in reached:
            reached.add(file)
            for node in ast.parse(Path(file).read_bytes()).body:
                if isinstance(node, ast.ImportFrom) and str(node.module).startswith("splitbrain"):
                    waiting.append(str(import_module(str(node.module)).__file__))
    assert len(reached) > 10 and reached <= set(sources())
