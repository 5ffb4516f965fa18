"""Projects as scripts start them: `docker compose up` with variables, files and counts."""

import os
import re
from collections.abc import Iterable

from attrs import evolve

from splitbrain.configuration.container import Command
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.compose.project import (
    ComposeProject,
    Loader,
    ProjectContext,
    context_of,
)
from splitbrain.configuration.platforms.compose.selection import DEFAULTS
from splitbrain.configuration.platforms.declarations import collecting, path_of, read_reference
from splitbrain.configuration.platforms.dotenv import read_dotenv
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host import ospath
from splitbrain.host.ospath import Path

_QUOTED = re.compile(r"\bdocker[- ]compose +(?:scale |up\b[^\n`]{0,200}?--scale[ =])[^\n`#]*")
_STACK = re.compile(r"\bdocker stack deploy [^\n`]{0,200}?(?:-c|--compose-file)[= ]([\w./-]+)")
_OPTIONAL = re.compile(r"(?i)optional|if you|add more")


def with_later_counts(commands: Iterable[Command]) -> list[Command]:
    """Add the counts of `docker-compose scale` to the command of its script that precedes it."""
    result: list[Command] = []
    for command in commands:
        source = command.source
        last = result[-1].source if result else None
        before, _, counts = source.text.partition(" scale ")
        same = last and (last.file, last.place().file) == (source.file, source.place().file)
        if counts and last and same and last.text.startswith((f"{before} up", f"{before} scale ")):
            if command.conditional and not result[-1].conditional:  # They may not apply.
                counts = re.sub(r"=\S+", "=$COUNT", counts)
            options = "".join(f" --scale {count}" for count in counts.split())
            result[-1] = evolve(result[-1], source=evolve(last, text=last.text + options))
        else:
            result.append(command)
    return result


def quoted_counts(readme: Source) -> list[Command]:
    """Return a command with the first positive count that a README gives each service of its folder."""
    counts: dict[str, str] = {}
    matches = [
        match
        for match in _QUOTED.finditer(readme.text)
        if not _OPTIONAL.search(readme.text, max(0, match.start() - 100), match.end() + 40)
    ]
    for match in matches:
        for name, count in re.findall(r"([\w.-]+)=([1-9]\d*)\b", match[0]):
            counts.setdefault(name, count)
    if not counts:
        return []
    text = "docker compose up" + "".join(f" --scale {n}={c}" for n, c in counts.items())
    place = readme.place_at(matches[0].start())
    return [Command(evolve(readme, text=text, places=(place,)), {})]


def mark_stacks(projects: Iterable[ComposeProject], texts: Iterable[Source]) -> None:
    """Mark the projects that these commands and READMEs deploy to a Swarm."""
    deployed = {
        Path(ospath.normpath(path_of(text).parent / name))
        for text in texts
        for name in _STACK.findall(text.text)
    }
    for project in projects:
        path = path_of(project.sources[0])
        project.is_stack = path in deployed or path.name.startswith("docker-stack")


def invoked(
    command: Command, projects: list[ComposeProject], workspace: Workspace
) -> tuple[ComposeProject, ComposeProject] | None:
    """Return a project as it is written and as a command starts it, if the two differ."""
    folder = path_of(command.source).parent
    place = command.source.place()
    files = _option(command, "-f|--file|-c|--compose-file")
    first = _first_file(files, folder)
    plain = next((project for project in projects if path_of(project.sources[0]) == first), None)
    if plain is None:
        return None
    text = "".join(source.text for source in plain.files.values())
    variables = {
        name: Tree(value.place, str(value.value), missing=value.missing)
        for name, value in command.environment.items()
        if re.search(rf"\b{re.escape(name)}\b", text)
    }
    scaled = _option(command, "--scale") + command.source.text.partition(" scale ")[2].split()
    counts = dict(value.partition("=")[::2] for value in scaled if "=" in value)
    if not (variables or counts or _option(command, "--env-file")):
        return None
    problems: list[Diagnostic] = []
    sources = plain.sources
    with collecting(problems):
        sources = [
            read_reference(Tree(place, name), folder, workspace) for name in files
        ] or sources
    context = _context(command, variables, plain.context.folder, workspace)
    project = Loader(workspace).load(
        sources, evolve(context, unknown=(*context.unknown, *problems))
    )
    for name in counts.keys() & project.services.keys():
        service = project.services[name]
        tree = service.tree.put(Tree(place, counts[name]), "scale").put(
            Tree(place), "deploy", "replicas"
        )
        project.services[name] = evolve(service, tree=tree)
    return plain, project


def _first_file(files: list[str], folder: Path) -> Path | None:
    """Find the first file that a command names, or the nearest default file if it names none."""
    paths = [folder / name for name in files[:1]] or [
        f / name for f in (folder, *folder.parents) for name in DEFAULTS
    ]
    return next((Path(ospath.normpath(path)) for path in paths if os.path.exists(path)), None)


def _option(command: Command, names: str) -> list[str]:
    return re.findall(rf" (?:{names})[= ](\S+)", command.source.text)


def _context(
    command: Command, variables: dict[str, Tree], folder: Path, workspace: Workspace
) -> ProjectContext:
    place = command.source.place()
    inherited = {name: Tree(place, text) for name, text in workspace.environ.items()}
    outer = inherited | variables | {"PWD": Tree(place, ".")}
    if not (files := _option(command, "--env-file")):
        return context_of(folder, workspace, outer.get)
    problems: list[Diagnostic] = []
    values: dict[str, Tree] = {}
    with collecting(problems):
        for name in files:
            source = read_reference(Tree(place, name), path_of(command.source).parent, workspace)
            values = read_dotenv(source, outer.get, values)
    return ProjectContext(folder, (values | outer).get, tuple(problems))


def completes(started: ComposeProject, plain: ComposeProject) -> bool:
    """Whether a command gives variables or counts that the project lacks on its own."""

    def gaps(project: ComposeProject) -> int:
        trees = [service.tree for service in project.services.values()]
        uncounted = sum(not (tree.get("scale") or tree.get("deploy", "replicas")) for tree in trees)
        return uncounted + sum(len(value.missing) for tree in trees for value in tree.scalars())

    return gaps(started) < gaps(plain)
