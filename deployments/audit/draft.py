"""A commented draft of `splitbrain.toml`, from a reading of the files without any search."""

import os
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress

from splitbrain.audit.checking import describe
from splitbrain.audit.judgement import toml_string
from splitbrain.audit.projects import Request, read_projects
from splitbrain.audit.settings_file import VERSION
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.discovery.releases import chart_systems
from splitbrain.configuration.discovery.relevance import concerns
from splitbrain.configuration.discovery.walking import FolderWalk, read_lines
from splitbrain.configuration.grouping.entries import values_of
from splitbrain.configuration.images import split_reference
from splitbrain.configuration.platforms.compose import is_compose
from splitbrain.configuration.secrets import Secrets
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import SystemSpec
from splitbrain.configuration.workspace import read_file
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

#: Limit on the suggestions of one kind, and on the size of a file that is scanned.
_MAX_LINES = 12
_MAX_BYTES = 200_000
_MAX_DEPTH = 8
_IMAGE = re.compile(r"""\bimage: *["']?([\w./:-]+)""")
#: A variable without a default.
_VARIABLE = re.compile(r"(?<!\$)\$(?:([A-Z_]\w*)|\{(\w+)(?:\}|:?\?))")
_HEAD = f"""\
# Tells `splitbrain audit` what the files do not show. Remove the # from the lines that apply.
# Paths are relative to this file. Whatever is declared here must get a verdict.
version = {VERSION}
"""
_TAIL = """
# Values that no file shows, such as the settings of clients. `audit --list` prints the names.
# set = { acks = "all" }

# Columns in which a known limit is an error too.
# require = ["split-brain"]

# Guesses that are right, and findings that are intended. Reports print their ids.
# accepted = [{ finding = "storage/no-volume", file = ".", reason = "Only for development." }]
"""


def draft(root: Path, systems: Sequence[SystemSpec]) -> str:
    """Return the text for a folder. It changes no result until a line is uncommented."""
    walk = FolderWalk(systems)
    found: dict[Source, list[SystemSpec]] = {}
    for path in walk.files(root):
        with suppress(InputError, OSError):
            if not path.is_symlink() and path.is_file() and path.stat().st_size <= _MAX_BYTES:
                source = read_file(path)
                found[source] = [
                    system
                    for system in systems
                    if concerns(system, source) or _private(system, source)
                ]
    found = {source: own for source, own in found.items() if own and Path(source.file).exists()}
    projects = [*filter(is_compose, found)]
    sections = (
        _paths(root, systems),
        _charts(
            root, {chart: own for chart in walk.charts if (own := chart_systems(chart, systems))}
        ),
        _compose(root, projects),
        _variables(projects),
        _images(found),
    )
    blocks = ("".join(f"# {printable(line)}\n" for line in lines) for lines in sections)
    return "\n".join((_HEAD, *filter(None, blocks))) + _TAIL


def _paths(root: Path, systems: Sequence[SystemSpec]) -> Iterator[str]:
    """List the files that have a row, or the deepest folders that give the same rows."""
    rows, found = _rows([root], systems)
    groups: dict[Path, list[str]] = {}
    for depth in range(_MAX_DEPTH, -1, -1):
        earlier = groups
        groups = defaultdict(list)
        for file, titles in found.items():
            groups[root.joinpath(*file.relative_to(root).parts[:depth])].append(titles)
        # A file without a row, such as a Service or a playbook, may still decide one.
        is_new = groups.keys() != earlier.keys() and len(groups) <= _MAX_LINES
        if not depth or (is_new and _rows([*groups], systems)[0] == rows):
            break
    if not found:
        yield "No file seems to deploy a supported system."
        return
    yield "These paths deploy a supported system, or seem to:"
    for path, files in groups.items():
        count = f" ({len(files)} files)" if len(files) > 1 else ""
        titles = ", ".join(sorted(filter(None, {*files}))) or "not read"
        yield f"  {path.relative_to(root).as_posix()}{count}: {titles}"
    yield "Search only some paths, or leave some out. Test folders count only in paths."
    yield f"paths = {_array(root, groups)}"
    yield 'exclude = ["examples/"]'


def _rows(paths: Sequence[Path], systems: Sequence[SystemSpec]) -> tuple[set[str], dict[Path, str]]:
    """Return what an audit of these paths would check, and the system of each of its rows' files."""
    request = Request(systems, Secrets(os.environ), isolated=True)
    (project,) = read_projects([*map(str, paths)], request)
    judgements = project.conclude([*map(describe, project.rows)])
    rows = {f"{j.title} {j.place} {j.nodes} {j.diagnostics} {j.guesses}" for j in judgements}
    specs = (check.spec for row in project.rows for check in row.checks)
    rows |= {f"{spec.place} {values_of(spec)} {spec.diagnostics}" for spec in specs}
    files = ((Path(file), j.family) for j in judgements for file in j.files)
    inside = ((f, title) for f, title in files if any(map(f.is_relative_to, paths)) and f.exists())
    return rows, dict(sorted(inside))


def _charts(root: Path, charts: dict[Path, list[SystemSpec]]) -> Iterator[str]:
    if charts:
        yield "Releases of Helm charts, for `audit --render`. Each may also have set = {...}."
    for chart, systems in charts.items():
        values = [p for p in sorted(chart.glob("**/*values*.y*ml")) if p.name != "values.yaml"]
        others = f"; it also has {_array(root, values[:_MAX_LINES])}" if values else ""
        yield f"  {chart.relative_to(root).as_posix()}: {_titles(systems)}{others}"
    if charts:
        entries = (f"{{ path = {_relative(root, chart)}, values = [] }}" for chart in charts)
        yield f"charts = [{', '.join(entries)}]"


def _compose(root: Path, projects: Sequence[Source]) -> Iterator[str]:
    for folder in dict.fromkeys(Path(source.file).parent for source in projects):
        files = sorted(folder.glob("*compose*.y*ml"), key=lambda file: (len(file.name), file.name))
        if len(files) > 1:
            yield "Compose files that are started together, in the order of -f."
            yield f"compose = [{{ files = {_array(root, files[:_MAX_LINES])} }}]"
            return


def _variables(projects: Sequence[Source]) -> Iterator[str]:
    unset: dict[str, None] = {}
    for source in projects:
        lines = (
            read_lines(env) if not (env := Path(source.file).with_name(".env")).is_symlink() else []
        )
        given = {"PWD", "HOME", *(line.partition("=")[0].strip() for line in lines)}
        names = map("".join, _VARIABLE.findall(source.text))
        unset |= dict.fromkeys(name for name in names if name not in given)
    if unset:
        yield "Variables without a value. Only those that a report asks for matter; never a secret."
        yield from (f'variables.{name} = ""' for name in [*unset][:_MAX_LINES])


def _images(found: dict[Source, list[SystemSpec]]) -> Iterator[str]:
    names = (_private(system, source) for source, systems in found.items() for system in systems)
    unknown = dict.fromkeys(name for own in names for name in own)
    yield "Images that splitbrain does not know, each with the public image that it behaves like."
    for name in [*unknown][:_MAX_LINES] or ["registry.example.com/search"]:
        yield f'images.{toml_string(name)} = "PUBLIC-IMAGE:VERSION"'


def _private(system: SystemSpec, source: Source) -> list[str]:
    """Return the unknown images of a text that are named after a system."""
    images = _IMAGE.findall(source.text) if system.mentioned(source.text) else ()
    specs = ((split_reference(image)[0], system.image(image)) for image in images)
    return [name for name, spec in specs if (not spec.complete if spec else system.is_name(name))]


def _titles(systems: Iterable[SystemSpec]) -> str:
    return ", ".join(sorted({system.title for system in systems}))


def _relative(root: Path, path: Path) -> str:
    return toml_string(path.relative_to(root).as_posix())


def _array(root: Path, paths: Iterable[Path]) -> str:
    return f"[{', '.join(_relative(root, path) for path in paths)}]"
