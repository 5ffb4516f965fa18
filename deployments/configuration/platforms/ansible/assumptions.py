"""Decides what may be assumed of a task whose effect or condition is unknown."""

import re
from collections.abc import Callable
from typing import Any

from attrs import evolve

from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.ansible.scope import HostScope
from splitbrain.configuration.platforms.ansible.task import FREE, AnsibleTask
from splitbrain.configuration.shell.filesystem import File
from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.text import flatten
from splitbrain.host.ospath import Path


def spare_settings(before: State, after: State, is_relevant: Callable[[str], bool]) -> bool:
    """Restore the systems' files after a command that was not read. Return whether there were any."""
    problems = _new(before, after)
    spared = {
        path: old
        for path, old in before.files.changes.items()
        if old and not old.problem and is_relevant(f"{path} {flatten(old.lines)}")
        if any(after.files.changes.get(path) == evolve(old, problem=p) for p in problems)
    }
    if spared:
        after.files = evolve(after.files, changes={**after.files.changes, **spared})
    return bool(spared)


def _new(before: State, after: State) -> list[Diagnostic]:
    """Return a task's unread commands, and its writes to paths that are not known."""
    strays = [p for p in after.files.strays.values() if p not in before.files.strays.values()]
    return [*after.unknown, *strays]


def names_no_system(
    arguments: dict[str, Any], before: State, after: State, is_relevant: Callable[[str], bool]
) -> bool:
    """Whether a command has unread steps, but neither it nor the scripts with them name a system."""
    origins = {problem.location.file for problem in _new(before, after)}
    if not origins or not any(map(arguments.get, (FREE, "cmd", "argv"))):
        return False
    files = (file for file in after.files.changes.values() if file and file.lines)
    words = re.findall(r"[\w./-]+", str(arguments))
    named = filter(None, map(after.files.get, words[:50]))
    scripts = [file for file in files if file.lines[0].place.file in origins - {after.place.file}]
    return not is_relevant(f"{arguments} {[flatten(file.lines) for file in (*scripts, *named)]}")


def is_unrelated(
    arguments: dict[str, Any], scope: HostScope, is_relevant: Callable[[str], bool]
) -> bool:
    """Whether neither a call, nor its role, nor a path that the role wrote names a system."""
    role = scope.magic.get("role_name")
    written = [
        path
        for path, file in scope.host.state.files.changes.items()
        if file and file.lines and role in Path(file.lines[0].place.file).parts
    ]
    return bool(role) and not is_relevant(f"{role} {arguments} {written}")


def created(task: AnsibleTask, before: State, after: State) -> list[File]:
    """Return a task's files, if it is the first to write them and none is a drop-in."""
    changes = {p: f for p, f in after.files.changes.items() if f != before.files.changes.get(p)}
    files = ((path, before.files.get(path)) for path in changes)
    first = all(".d/" not in path and (not old or old.is_stock) for path, old in files)
    return (
        [*filter(None, changes.values())] if first and task.module in ("copy", "template") else []
    )


def starts_unless_running(task: Tree, condition: Place, before: State, after: State) -> bool:
    """Whether a failed probe guards the only task that starts a program on its host."""
    when = task.get("when")
    started = after.launches[len(before.launches) :]
    probe = re.fullmatch(r"\w+(?:\.rc *(?:!= *0|> *0|== *1)|\W+(?:is )?failed)", when.text)
    others = {launch.identity for launch in before.launches}
    return bool(probe and started and when.place.line == condition.line) and others.isdisjoint(
        launch.identity for launch in started
    )


def sought_program(arguments: dict[str, Any]) -> str:
    """Return the program whose presence or version a command asks for, or ""."""
    command = str(arguments.get(FREE) or arguments.get("cmd"))
    probe = re.fullmatch(
        r"(?:which|command -v) ([\w-]+)|(?:\S*/)?([\w-]+) (?:-v|-{0,2}version)", command
    )
    return probe[1] or probe[2] if probe else ""
