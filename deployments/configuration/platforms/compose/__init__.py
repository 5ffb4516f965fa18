"""Docker Compose projects and Swarm stacks, resolved to containers."""

import re
from collections.abc import Sequence
from functools import lru_cache

from attrs import evolve

from splitbrain.configuration.container import Command, Container, Deployment
from splitbrain.configuration.diagnostics import Diagnostic, Place, unknown
from splitbrain.configuration.limits import reading
from splitbrain.configuration.platforms.compose.invocation import (
    completes,
    invoked,
    mark_stacks,
    quoted_counts,
    with_later_counts,
)
from splitbrain.configuration.platforms.compose.project import ComposeProject
from splitbrain.configuration.platforms.compose.selection import select
from splitbrain.configuration.platforms.compose.services import containers_of
from splitbrain.configuration.platforms.declarations import MAX_CONTAINERS
from splitbrain.configuration.settings import Guess
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.traces.characters import printable

_FILE_NAME = re.compile(r"(?:(?:docker|podman)[-_])?compose\b.*\.ya?ml")
_SERVICES = re.compile(r"""(?m)^["']?services["']?[ \t]*:(?!\s*[-\[])""")
_SERVICE_KEY = re.compile(
    r"""\b(?:image|build|extends|environment|env_file|command|entrypoint|deploy|scale|volumes)["']?:"""
)
_INCLUDE = re.compile(r"(?m)^include:\s*[-\[]\s*(?:path:|\S+\.ya?ml)")
_OTHER_FORMAT = re.compile(r"(?m)^(?:apiVersion|kind|jobs|stages|steps|pipeline):|\A#!")
#: Every other Compose file has one of these, which are found faster than the patterns above.
_REQUIRED = ("services", "image:", "build:", "extends:", "<<:")
_FIRST_INDENT = re.compile(r"(?m)^( *)[^\s#-]")


@lru_cache(maxsize=8192)
def is_compose(source: Source) -> bool:
    """Whether a text looks like a Compose file, even a broken or partial one."""
    other = source.basename.endswith((".sh", ".md", ".gitlab-ci.yml"))
    return not other and _has_services(source) and not _OTHER_FORMAT.search(source.text)


def _has_services(source: Source) -> bool:
    text = source.text
    if _FILE_NAME.fullmatch(source.basename) or ("include:" in text and _INCLUDE.search(text)):
        return True
    is_json = bool(re.match(r"\s*\{", text))
    if not any(map(text.__contains__, ("services",) if is_json else _REQUIRED)):
        return False
    if source.basename.endswith(".txt") and not re.match(
        r"(?:\s|#.*\n|---\n)*(?:\{|[\w-]+:)", text
    ):
        return False  # Notes that quote a Compose file.
    if is_json:
        return bool(
            re.search(r'services(?<=\bservices)"?\s*:\s*[{\w]', text) and _SERVICE_KEY.search(text)
        )
    if (first := _FIRST_INDENT.search(text)) and first[1]:
        text = re.sub(f"(?m)^{first[1]}", "", text)
    if services := _SERVICES.search(text):
        block = re.split(r"\n[^\s#{]", text[services.end() :], maxsplit=1)[0]
        return bool(_SERVICE_KEY.search(text if "*" in block else block))
    return _is_version_1(text)


def _is_version_1(text: str) -> bool:
    """Whether every top-level key has an image or a build, and some key is specific to Compose."""
    if not re.search(
        r"(?m)^ +(?:command|environment|ports|volumes|links|net|container_name):", text
    ):
        return False
    blocks = re.split(r"(?m)^[\w\"'].*", text)[1:]
    return bool(blocks) and all(
        (first := _FIRST_INDENT.search(block))
        and re.search(rf"(?m)^{first[1]}(?:(?:image|build|<<): +[^\s{{]|extends:)", block)
        for block in blocks
    )


def load(
    sources: Sequence[Source],
    workspace: Workspace,
    merge: bool = False,
    commands: Sequence[Command] = (),
    readmes: Sequence[Source] = (),
) -> Deployment:
    """Resolve all Compose files of a tree. With `merge` they form one project, as with `-f`."""
    deployment = Deployment()
    projects = select(sources, workspace, merge)
    started = [
        (str(command.source.place()), *pair)
        for command in with_later_counts(commands)
        if " build " not in command.source.text and (pair := invoked(command, projects, workspace))
    ]
    quoted = [
        (command.source.place(), *pair)
        for readme in readmes
        for command in quoted_counts(readme)
        if (pair := invoked(command, projects, workspace))
    ]
    variants = (project for _, _, project in (*started, *quoted))
    mark_stacks((*projects, *variants), (*readmes, *(command.source for command in commands)))
    for project in projects:
        if any(plain is project and completes(own, plain) for _, plain, own in started):
            continue
        scaled = ((at, own) for at, plain, own in quoted if plain is project)
        if found := next((pair for pair in scaled if completes(pair[1], project)), None):
            _add(deployment, found[1], workspace, quote=found[0])
        else:
            _add(deployment, project, workspace)
    for number, (place, _, project) in enumerate(started, 1):
        _add(deployment, project, workspace, (f" (start {number})", f"started by {place}"))
    return deployment


def _add(
    deployment: Deployment,
    project: ComposeProject,
    workspace: Workspace,
    start: tuple[str, ...] = ("",),
    quote: Place | None = None,
) -> None:
    """start: a suffix for the scope, and then notes, if a script starts the project.

    quote: where a README gives counts, which are a guess.
    """
    with reading(project.sources[0].place()):
        containers = containers_of(project, workspace)
    guesses = {
        name: [Guess(f"the services are scaled as at {quote}", "compose/documented-scale")]
        for name, service in project.services.items()
        if quote and service.tree.get("scale") and service.tree.get("scale").place == quote
    }
    sets = _service_sets(project, only_active="COMPOSE_PROFILES" in workspace.environ)
    first, *rest = project.sources
    if sum(len(containers[name]) for names in sets for name in names) > MAX_CONTAINERS:
        message = f"the project exceeds the limit of {MAX_CONTAINERS:,} containers"
        deployment.problems.append((first, unknown(first.place(), message)))
        return
    deployment.problems += _problems(project, containers)
    files = " + ".join(source.file for source in project.sources)
    for names, profiles in sets.items():
        scope = f"{files} (profile {profiles})" if profiles else files
        notes = [f"Compose files are merged in this order: {files}"] if rest else []
        if profiles or len(sets) > 1:
            notes.append(f"active Compose profiles: {profiles or 'none'}")
        deployment.containers += (
            evolve(
                replica,
                workload=evolve(
                    replica.workload,
                    scope=scope + start[0],
                    notes=(*notes, *start[1:], *guesses.get(name, ())),
                ),
            )
            for name in names
            for replica in containers[name]
        )


def _problems(
    project: ComposeProject, containers: dict[str, list[Container]]
) -> list[tuple[Source, Diagnostic]]:
    """Return the first problem in each file of a project."""
    # A service without an image cannot be attributed to a system, so its file is reported.
    problems = project.unknown + [
        replica.unknown[0]
        for replicas in containers.values()
        for replica in replicas
        if replica.unknown and not (replica.image or replica.build)
    ]
    by_file = {problem.location.file: problem for problem in reversed(problems)}
    first = project.sources[0]
    return [(project.files.get(file, first), problem) for file, problem in by_file.items()]


def _service_sets(project: ComposeProject, only_active: bool) -> dict[tuple[str, ...], str]:
    """Return the distinct sets of services, for COMPOSE_PROFILES and for each other profile."""
    profiles = {
        name: {item.text for item in service.tree.get("profiles").elements}
        for name, service in project.services.items()
    }
    defined = {profile for own in profiles.values() for profile in own}
    variable = project.context.lookup("COMPOSE_PROFILES")
    requested = {name.strip() for name in variable.text.split(",")} if variable else set()
    active = defined if "*" in requested else defined & requested
    others = [] if only_active else [{name} for name in sorted(defined - active)]
    sets: dict[tuple[str, ...], str] = {}
    for chosen in (active, *others):
        names = tuple(name for name, own in profiles.items() if not own or own & chosen)
        sets.setdefault(names, printable(", ".join(sorted(chosen))))
    return sets
