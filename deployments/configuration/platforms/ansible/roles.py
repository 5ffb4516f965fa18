"""Finds a role, its dependencies and its variables."""

import re

from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.ansible.project import Project
from splitbrain.configuration.platforms.ansible.scope import HostScope
from splitbrain.configuration.settings import Guess
from splitbrain.host.ospath import Path


def find(name: str, scope: HostScope) -> list[Path]:
    project = scope.project
    playbook = scope.folders[-1]
    folders = [playbook / "roles", *project.option("roles_path"), playbook]
    folders += [folder / part for part in ("roles", "") for folder in project.folders()]
    found = [path for path in project.search(name, folders) if path.is_dir()]
    return found or _enclosing(name, scope)


def _enclosing(name: str, scope: HostScope) -> list[Path]:
    """A role's examples call it by the name under which it is installed, not by its folder's."""
    project = scope.project
    short = re.split(r"[-./_]", name)[-1].lower()
    for folder in project.folders():
        if not folder.resolve().name.lower().endswith(short):
            continue
        if all(project.named(folder / part / "main") for part in ("tasks", "meta")):
            project.notes[
                Guess(
                    f"the role {name} is the one that contains the playbook", "ansible/absent-role"
                )
            ] = None
            return [folder]
    return []


def dependencies(role: Path, project: Project) -> list[Tree]:
    metas = map(project.tree, project.named(role / "meta/main"))
    return [entry for meta in metas for entry in meta.get("dependencies").elements]


def with_variables(scope: HostScope, role: Path) -> HostScope:
    for entry in dependencies(role, scope.project):
        for other in find(name_of(entry), scope):
            scope = with_variables(scope, other)
    defaults, own = (scope.project.variables(role / part / "main") for part in ("defaults", "vars"))
    return scope.having(defaults=defaults, variables=own)


def name_of(entry: Tree) -> str:
    return (entry.get("role") or entry.get("name") or entry).text
