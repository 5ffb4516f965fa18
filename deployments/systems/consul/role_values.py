"""The constants of an Ansible role, for a template that no playbook with an inventory renders."""

import re

from attrs import evolve

from splitbrain.configuration.process import Files
from splitbrain.configuration.settings import Guess
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Siblings
from splitbrain.host.ospath import Path

#: A setting that decides a verdict, whose whole value is a variable.
_SETTING = re.compile(
    r"""((?:bootstrap_expect|datacenter|\w*leave_on_\w+)"?[ \t]*[:=][ \t]*"?)"""
    r"""\{\{ *(\w+) *(?:\| *d(?:efault)?\( *["']?([\w-]+)["']? *\) *)?"""
    r"(?:\| *(?:int|bool|lower|string|to_json) *)*\}\}"
)
_STATEMENT = re.compile(r"\{%[^%]*%\}")
_CONSTANT = r""": +["']?(\d+|true|false|[a-z][a-z-]*[-\d][\w-]*)["']? *(?:#.*)?"""


def with_role_values(source: Source, files: Files) -> tuple[Source, tuple[str, ...]]:
    """Fill in the role's constants, unless a file gives another value. Also return the guesses."""
    role = next((p.parent for p in Path(source.file).parents if p.name == "templates"), None)
    if not (role and isinstance(files, Siblings) and _SETTING.search(source.text)):
        return source, ()
    paths = (path for paths in files.workspace.by_name.values() for path in paths)
    texts = {path: files.workspace.text(path) for path in paths}
    texts[Path(source.file)] = "\n".join(_STATEMENT.findall(source.text))
    own = {role / part / "main.yml" for part in ("defaults", "vars")}
    notes = []

    def filled(use: re.Match[str]) -> str:
        assignment = re.compile(rf"""\b{use[2]}["']? *(?::|=(?!=))""")
        lines = ((p, x) for p, text in texts.items() if use[2] in text for x in text.splitlines())
        found = [(path, line) for path, line in lines if assignment.search(line)]
        if use[3] and not found and re.fullmatch(_CONSTANT, f": {use[3]}"):
            notes.append(
                Guess(f"no inventory or command line sets {use[2]}", "ansible/unset-variable")
            )
            return use[1] + _printed(use[3], use)
        constants = (re.fullmatch(rf"\s*{use[2]}{_CONSTANT}", line) for _, line in found)
        value, *others = {constant[1] if constant else "" for constant in constants} or {""}
        if others or not value or own.isdisjoint(path for path, _ in found):
            return use[0]
        notes.append(
            Guess(
                f"no inventory or command line overrides the role's {use[2]}",
                "ansible/role-default",
            )
        )
        return use[1] + _printed(value, use)

    return evolve(source, text=_SETTING.sub(filled, source.text)), tuple(dict.fromkeys(notes))


def _printed(value: str, use: re.Match[str]) -> str:
    is_text = not re.fullmatch(r"\d+|true|false", value)
    return f'"{value}"' if is_text and "to_json" in use[0] else value
