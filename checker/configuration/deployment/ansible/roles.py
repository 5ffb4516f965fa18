"""Finds a role, its dependencies and its variables."""

from pathlib import Path

from splitbrain.configuration.deployment.ansible.project import Project
from splitbrain.configuration.deployment.ansible.scope import Scope
from splitbrain.configuration.formats.tree import Tree


def find(name: str, scope: Scope) -> list[Path]:
    project, playbook = scope.project, scope.folders[-1]
    folders = [playbook / "roles", *project.option("roles_path"), playbook]
    folders += [folder / part for part in ("roles", "") for folder in project.folders()]
    return [path for path in project.search(name, folders) if path.is_dir()]


def dependencies(role: Path, project: Project) -> list[Tree]:
    metas = map(project.tree, project.named(role / "meta/main"))
    return [entry for meta in metas for entry in meta.get("dependencies").elements]


def with_variables(scope: Scope, role: Path) -> Scope:
    for entry in dependencies(role, scope.project):
        for other in find(name_of(entry), scope):
            scope = with_variables(scope, other)
    defaults, own = (scope.project.variables(role / part / "main") for part in ("defaults", "vars"))
    return scope.having(defaults=defaults, variables=own)


def name_of(entry: Tree) -> str:
    return (entry.get("role") or entry.get("name") or entry).text
