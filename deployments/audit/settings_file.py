"""Finds and validates `splitbrain.toml`, or `[tool.splitbrain]` in `pyproject.toml`.

It is a stored format: docs/reference/settings-file.md describes every key.
"""

import json
import os
import re
from collections.abc import Iterator, Mapping, Sequence

from attrs import define, field, frozen
from pathspec import GitIgnoreSpec

from splitbrain.audit.judgement import Judgement
from splitbrain.audit.located_toml import Located, parse
from splitbrain.audit.rules import RULES
from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.declared import (
    DECLARED,
    SETTINGS_FILE,
    ChartRelease,
    ComposeFiles,
    Declarations,
    HelmValues,
    ImageAlias,
    declaration,
)
from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.discovery.walking import read_lines
from splitbrain.configuration.guesses import GUESSES
from splitbrain.configuration.scenarios import QUESTIONS
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.system import SystemSpec
from splitbrain.errors import UsageError, did_you_mean
from splitbrain.failures.preparation import Target, parse_option
from splitbrain.host import ospath
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable
from splitbrain.traces.formats.versions import version_problem

VERSION = 1
#: The keys of the file, and of the tables in each of its values.
KEYS = {
    "": "version paths exclude charts compose variables images set require clusters accepted",
    "charts": "path name namespace values set",
    "compose": "files profiles variables",
    "images": "like environment workdir",
    "clusters": "system cluster file set require",
    "accepted": "guess finding reason system cluster file",
}
_PYPROJECT = "pyproject.toml"
_MAX_BYTES = 200_000


@frozen
class DeclaredScope:
    """The clusters and unread files that an entry is about. An empty field matches all.

    note: every cluster of the entry has it, and `paths` are only those of its unread files.
    """

    place: Place
    paths: tuple[Path, ...] = ()
    note: str = ""
    system: str = ""
    cluster: str = ""

    def covers(self, judgement: Judgement) -> bool:
        """Whether a cluster or an unread file is among them."""
        inside = any(is_within(file, path) for file in judgement.files for path in self.paths)
        if self.note:
            return self.note in judgement.notes or (inside and not judgement.system)
        return (
            (inside or not self.paths)
            and self.system in ("", judgement.family.lower())
            and self.cluster in ("", judgement.cluster, *judgement.aliases)
        )


@frozen
class DeclaredFacts:
    """Parameters as for `--set`, each with its line, and required columns."""

    scope: DeclaredScope
    values: Mapping[str, tuple[str, Place]]
    require: tuple[str, ...]


@frozen
class Acceptance:
    """An accepted guess or finding, by its id."""

    scope: DeclaredScope
    guess: str
    finding: str
    reason: str


@frozen
class AuditSettings:
    """The content of a settings file; by default, of none."""

    file: str = ""
    declarations: Declarations = field(factory=Declarations)
    #: None unless the file restricts the search.
    paths: tuple[Path, ...] | None = None
    variables: Mapping[str, Setting] = field(factory=dict)
    #: General ones first.
    facts: tuple[DeclaredFacts, ...] = ()
    accepted: tuple[Acceptance, ...] = ()
    #: The paths, releases, projects, images and clusters, which must each get a verdict.
    subjects: tuple[DeclaredScope, ...] = ()


def is_within(path: str | Path, folder: str | Path) -> bool:
    """Whether a path is a folder, or lies below it."""
    return Path(ospath.abspath(path)).is_relative_to(ospath.abspath(folder))


def settings_in(folder: Path) -> Path | None:
    """Return a folder's own settings file. A `pyproject.toml` counts only with our table."""
    if os.path.lexists(folder / SETTINGS_FILE):
        return folder / SETTINGS_FILE
    ours = re.compile(r"""\s*(?:\[+\s*["']?tool["']?\s*\.\s*|tool\.)["']?splitbrain(?![\w-])""")
    return folder / _PYPROJECT if any(map(ours.match, read_lines(folder / _PYPROJECT))) else None


def find_settings(name: str) -> Path | None:
    """Return the closest settings file in or above a path; absolute only if the path is."""
    path = Path(ospath.abspath(name))
    found = next(filter(None, map(settings_in, (path, *path.parents))), None)
    return found if not found or ospath.isabs(name) else Path(ospath.relpath(found))


def read_settings(file: Path, systems: Sequence[SystemSpec]) -> AuditSettings:
    """Read a settings file. Raises UsageError, with the line."""
    name = printable(str(file))
    try:
        if not is_within(ospath.realpath(file), ospath.realpath(file.parent)):
            raise ValueError("it is a link to a file outside its folder")
        if not file.is_file() or file.stat().st_size > _MAX_BYTES:
            raise ValueError(f"it is not a regular file of at most {_MAX_BYTES:,} bytes")
        table = parse(name, file.read_text("utf-8-sig"))
    except (OSError, ValueError) as error:
        raise UsageError(f"{name}: cannot be read: {error}") from None
    table = table["tool"]["splitbrain"] if file.name == _PYPROJECT else table
    if table["version"] and (problem := version_problem(table["version"].value, VERSION)):
        table["version"].reject(problem)
    return _SettingsReader(file.parent, systems).settings(table.only(KEYS[""].split()))


@define
class _SettingsReader:
    root: Path
    systems: Sequence[SystemSpec]
    subjects: list[DeclaredScope] = field(factory=list)

    def settings(self, table: Located) -> AuditSettings:
        def each(key: str) -> list[Located]:
            return [entry.only(KEYS[key].split()) for entry in table[key].elements()]

        exclude = tuple(map(_pattern, table["exclude"].elements()))
        named = [
            DeclaredScope(e.place, (*self.glob(e, exclude),)) for e in table["paths"].elements()
        ]
        clusters = [*map(self.facts, each("clusters"))]
        declarations = Declarations(
            self.root,
            exclude,
            tuple(map(self.chart, each("charts"))),
            tuple(map(self.compose, each("compose"))),
            {name: self.image(name, entry) for name, entry in table["images"].entries().items()},
        )
        return AuditSettings(
            table.file,
            declarations,
            tuple(path for scope in named for path in scope.paths) if table["paths"] else None,
            _variables(table["variables"]),
            (self.facts(table), *clusters),
            tuple(map(self.acceptance, each("accepted"))),
            (*named, *self.subjects, *(facts.scope for facts in clusters)),
        )

    def path(self, entry: Located, text: str = "") -> Path:
        """Return a path of the tree. Neither its text nor its links may lead out of it."""
        text = text or entry.text(required=True)
        path = Path(ospath.normpath(self.root / text))
        if "\0" in text or ospath.isabs(text) or ".." in re.split(r"[/\\]", text):
            entry.reject(f"{text!r} must be relative to this file's folder, without '..'")
        if not is_within(ospath.realpath(path), ospath.realpath(self.root)):
            entry.reject(f"{text!r} is a link that leads out of this file's folder")
        if not os.path.exists(path):
            entry.reject(f"{text!r} does not exist")
        return path

    def file(self, entry: Located) -> Path:
        if not (path := self.path(entry)).is_file():
            entry.reject(f"{entry.value!r} is not a file")
        return path

    def glob(self, entry: Located, exclude: Sequence[str]) -> Iterator[Path]:
        if "*" not in (pattern := entry.text(required=True)) or ospath.isabs(pattern):
            yield self.path(entry)
            return
        try:
            found = sorted(self.root.glob(_pattern(entry)))
        except (ValueError, OSError, NotImplementedError) as error:
            entry.reject(str(error))
        names = (
            path.relative_to(self.root).as_posix() + ("/" if path.is_dir() else "")
            for path in found
        )
        if not (kept := [*GitIgnoreSpec.from_lines(exclude).match_files(names, negate=True)]):
            entry.reject(f"{pattern!r} matches nothing that is not excluded")
        yield from (self.path(entry, str(name)) for name in kept)

    def chart(self, entry: Located) -> ChartRelease:
        folder = self.path(entry["path"])
        if not (folder / "Chart.yaml").is_file():
            entry["path"].reject(f"{entry['path'].value!r} has no Chart.yaml")
        for label in filter(None, (entry["name"], entry["namespace"])):
            if not re.fullmatch(r"[a-z0-9][a-z0-9.-]{0,62}", label.text()):
                label.reject("expected lower-case letters, digits, '-' and '.'")
        files = tuple(map(self.file, entry["values"].elements()))
        assigned = _leaves(entry["set"])
        options = (
            f"--set-json={k}={json.dumps(v.value, default=str)}" for k, v in assigned.items()
        )
        given = ", ".join((*map(str, files), *assigned)) or "its defaults"
        note = declaration(entry.place, printable(f"a release of {folder} with {given}"))
        self.subjects.append(DeclaredScope(entry.place, (folder / "Chart.yaml", *files), note))
        values = HelmValues(files, tuple(options))
        return ChartRelease(folder, values, entry["name"].text(), entry["namespace"].text(), note)

    def compose(self, entry: Located) -> ComposeFiles:
        if not (files := tuple(map(self.file, entry["files"].elements()))):
            entry["files"].reject("at least one file is required")
        variables = {name: str(s.value) for name, s in _variables(entry["variables"]).items()}
        if entry["profiles"]:
            variables["COMPOSE_PROFILES"] = ",".join(e.text() for e in entry["profiles"].elements())
        text = " + ".join(map(str, files)) + (f" with {', '.join(variables)}" if variables else "")
        note = declaration(entry.place, printable(f"the Compose project {text}"))
        self.subjects.append(DeclaredScope(entry.place, files, note))
        return ComposeFiles(files, variables, note)

    def image(self, name: str, entry: Located) -> ImageAlias:
        like = entry
        environment = {}
        workdir = ""
        if isinstance(entry.value, dict):
            if not entry["like"]:
                entry.reject('like is required; quote a name that has dots, as in "a.io/b"')
            like = entry.only(KEYS["images"].split())["like"]
            environment = _variables(entry["environment"])
            workdir = entry["workdir"].text()
            if entry["workdir"] and not workdir.startswith("/"):
                entry["workdir"].reject("expected an absolute path in the image")
        specs = (system.image(like.text(required=True)) for system in self.systems)
        if not any(spec and spec.complete for spec in specs):
            like.reject(
                f"{like.value!r} is not an image that splitbrain knows; name the public image that"
                ' it behaves like, such as "opensearchproject/opensearch:2.19"'
            )
        note = declaration(entry.place, printable(f"that {name} behaves like {like.value}"))
        self.subjects.append(DeclaredScope(entry.place, note=note))
        image = Setting("image", like.value, like.place, form=DECLARED)
        return ImageAlias(image, environment, note, workdir)

    def scope(self, entry: Located) -> DeclaredScope:
        system = entry["system"].choice([s.title.lower() for s in self.systems], "a system")
        paths = (self.path(entry["file"]),) if entry["file"] else ()
        return DeclaredScope(entry.place, paths, system=system, cluster=entry["cluster"].text())

    def facts(self, entry: Located) -> DeclaredFacts:
        scope = self.scope(entry)
        values = _leaves(entry["set"])
        systems = [s for s in self.systems if scope.system in ("", s.title.lower())]
        for name, value in values.items():
            _require_parameter(name, value, systems)
        columns = (e.choice(QUESTIONS, "a column") for e in entry["require"].elements())
        return DeclaredFacts(
            scope, {n: (v.scalar(), v.place) for n, v in values.items()}, tuple(columns)
        )

    def acceptance(self, entry: Located) -> Acceptance:
        if bool(entry["guess"]) == bool(entry["finding"]):
            entry.reject("expected either guess or finding")
        rules = [*RULES, *(rule for system in self.systems for rule in system.rules)]
        return Acceptance(
            self.scope(entry),
            entry["guess"].choice(GUESSES, "the id of a guess"),
            entry["finding"].choice(rules, "a rule id"),
            entry["reason"].text(required=True),
        )


def _pattern(entry: Located) -> str:
    text = entry.text(required=True)
    try:
        GitIgnoreSpec.from_lines([text])
    except ValueError:
        entry.reject(f"{text!r} is not a valid pattern")
    if ".." in text.split("/"):
        entry.reject(f"{text!r} must stay inside this file's folder, without '..'")
    return text


def _leaves(table: Located) -> dict[str, Located]:
    """Return a table's values by dotted name, so that `a.b = 1` and `"a.b" = 1` mean the same."""
    leaves: dict[str, Located] = {}
    for key, entry in table.entries().items():
        nested = _leaves(entry) if isinstance(entry.value, dict) else {}
        leaves |= {f"{key}.{name}": value for name, value in nested.items()} or {key: entry}
    return leaves


def _variables(table: Located) -> dict[str, Setting]:
    return {name: Setting(name, e.scalar(), e.place) for name, e in _leaves(table).items()}


def _require_parameter(name: str, value: Located, systems: Sequence[SystemSpec]) -> None:
    text = value.scalar()
    errors: list[str] = []
    known: list[str] = []
    for target in (Target(system, Cluster(())) for system in systems):
        try:
            parse_option(target, name, text)
            return
        except UsageError as error:
            for rules in target.system.models:
                parameters = target.model(rules.name).parameters()
                known += (*rules.facts, *(word for k in parameters for word in (k.name, k.setting)))
            if name in known:
                errors.append(str(error))
    value.reject(errors[0] if errors else f"unknown parameter{did_you_mean(name, known)}")
