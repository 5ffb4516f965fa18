"""The files that only tasks which never run would use."""

from collections.abc import Iterator
from contextlib import suppress

from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.platforms.ansible.scope import HostScope
from splitbrain.configuration.platforms.ansible.task import FREE, AnsibleTask, parse
from splitbrain.configuration.platforms.ansible.values import FAILURES, to_text
from splitbrain.configuration.shell.text import known
from splitbrain.configuration.sources import Source
from splitbrain.host.ospath import Path

_FOLDERS = {
    "template": "templates",
    "copy": "files",
    **dict.fromkeys(("include", "include_tasks", "import_tasks"), "tasks"),
}


def files_of(
    task: AnsibleTask, scope: HostScope, seen: frozenset[Path] = frozenset()
) -> Iterator[Source]:
    """Yield the templates and task files of a task, as far as their names are known."""
    for tree in task.tree.get("block").elements:
        yield from files_of(parse(tree), scope, seen)
    if not (kind := _FOLDERS.get(task.module)):
        return
    try:
        given = next(filter(None, map(task.arguments.get, ("src", "file", FREE))), "")
        name = known(to_text(scope.expand(given)))
        paths = {*scope.search(name, kind, task.tree.place)} if name else set()
    except (InputError, *FAILURES):
        return
    for path in paths - seen:
        sources = []
        # A file that is not attributed to the task is read on its own.
        with suppress(InputError, *FAILURES):
            sources.append(scope.project.read(path))
            if kind == "tasks":
                for tree in scope.project.tree(path).elements:
                    sources += files_of(parse(tree), scope, seen | {path})
        yield from sources
