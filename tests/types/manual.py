"""Checks the manual's programs with mypy: `python -m tests.types.manual`, after `mypy` itself.

It needs a regular install, and reuses mypy's cache. The programs are copied to a package, with the line
numbers that they have in their pages.
"""

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

from splitbrain.cli.commands.starters import LOCKS, MODEL_STARTER
from tests.support.api_examples import examples
from tests.support.places import ROOT

#: Most programs have no annotations. mypy still checks their bodies, and every call to splitbrain.
PLAIN = """
# mypy: allow-untyped-defs, allow-incomplete-defs, allow-untyped-calls, allow-subclassing-any
# mypy: disable-error-code="import-untyped, no-any-return, var-annotated"
"""
#: The programs that pass `--strict` as they are.
STRICT = ("new/model/mine.py",)
#: The errors that no annotation in splitbrain can prevent, by the name of the file.
UNRELATED_ERRORS = {
    # The page patches a selector, and leaves `self.raft` to the reader.
    "implementations_1.py": "assignment, attr-defined, method-assign",
    # mypy holds these subclasses to the types that it has inferred in their parents, such as a pair.
    "openraft_old.py": "assignment",
    "raft_rs_old.py": "assignment",
    "raft_rs_store.py": "assignment",
}
PAGES = ("README.md", "docs/authors/*.md", "docs/skills/*/SKILL.md")
#: The modules that the pages import from the reader's folder.
READERS_MODULES = {
    "election": "pages.README_1",
    "toy_raft": "examples.implementations.starters.python.toy_raft",
}
#: The starts of the blocks that are not statements of a program.
FRAGMENTS = ("--8<--", "@tolerates(", "RELEASE =")
BLOCK = re.compile(r"(?ms)^```python\n(.*?)^```$")


def redefines(code: str, program: str) -> bool:
    """Whether a block defines or imports a class or function of a program."""
    names = re.findall(r"(?m)^(?:class|def) (\w+)", program)
    return any(re.search(rf"(?m)^(class|def|from .*) {name}\b", code) for name in names)


def programs_of(page: Path) -> list[str]:
    """A block continues the program of the blocks above it, unless it redefines a name."""
    text = page.read_text("utf-8")
    programs: list[str] = []
    for block in BLOCK.finditer(text):
        code = block[1]
        if code.startswith(FRAGMENTS):
            continue
        if not programs or redefines(code, programs[-1]):
            programs.append("")
        first_line = text.count("\n", 0, block.start(1))
        programs[-1] += "\n" * (first_line - programs[-1].count("\n")) + code
    return programs


def sources() -> Iterator[tuple[Path, str]]:
    for pattern in PAGES:
        # The blocks of the API reference are signatures.
        for page in {*ROOT.glob(pattern)} - {ROOT / "docs/authors/api-reference.md"}:
            for number, program in enumerate(programs_of(page), 1):
                for name, module in READERS_MODULES.items():
                    program = program.replace(f"from {name} import", f"from manual.{module} import")
                yield Path("pages", f"{page.stem.replace('-', '_')}_{number}.py"), program
    for number, (name, code) in enumerate(examples(), 1):
        yield Path("docstrings", f"{name}_{number}.py"), code
    for path in ROOT.glob("examples/**/*.py"):
        yield path.relative_to(ROOT), path.read_text("utf-8")
    for kind, starter in {"model": MODEL_STARTER, **LOCKS}.items():
        for name, text in starter.files.items():
            yield (
                Path("new", kind, name.format(name="mine")),
                text.format(name="mine", title="Mine"),
            )


def options_of(path: Path) -> str:
    """The comments that configure mypy for a program."""
    if path.as_posix() in STRICT:
        return ""
    if path.name in UNRELATED_ERRORS:
        return f'{PLAIN}# mypy: disable-error-code="{UNRELATED_ERRORS[path.name]}"\n'
    return PLAIN


def write_package(package: Path) -> None:
    texts = dict(sources())
    for path, text in texts.items():
        # A program imports the files beside it by their plain names.
        siblings = "|".join(other.stem for other in texts if other.parent == path.parent)
        text = re.sub(rf"(?m)^from ({siblings}) import", r"from .\1 import", text)
        text = re.sub(rf"(?m)^import ({siblings})$", r"from . import \1", text)
        (package / path).parent.mkdir(parents=True, exist_ok=True)
        (package / path).write_text(text + options_of(path), "utf-8")


def main() -> int:
    with TemporaryDirectory() as folder:
        package = Path(folder, "manual")
        write_package(package)
        for each in package.glob("**/"):
            (each / "__init__.py").touch()
        return subprocess.call([sys.executable, "-m", "mypy", package], cwd=ROOT)


if __name__ == "__main__":
    sys.exit(main())
