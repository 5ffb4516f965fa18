"""Lists the files of a folder that may describe a deployment."""

import os
import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from fnmatch import translate
from hashlib import file_digest

from attrs import define, evolve, field, frozen
from pathspec import GitIgnoreSpec, PathSpec

from splitbrain.configuration.declared import SETTINGS_FILE, Declarations
from splitbrain.configuration.diagnostics import Diagnostic, Place, unknown
from splitbrain.configuration.discovery import provisioning
from splitbrain.configuration.sources import PROSE
from splitbrain.configuration.system import SystemSpec
from splitbrain.host import ospath
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

#: Folders that are not searched, with the reason.
SKIPPED_FOLDERS = {
    **dict.fromkeys(
        ("node_modules", "vendor", "Godeps", "bower_components", "site-packages", ".terraform"),
        "third-party code",
    ),
    **dict.fromkeys(
        (
            *(".hg", ".svn", ".venv", "venv", ".tox", ".history", ".ipynb_checkpoints"),
            *("__pycache__", ".mypy_cache", ".pytest_cache", ".ruff_cache"),
        ),
        "files of development tools",
    ),
}
#: Folders of tests and their data.
_TESTS = re.compile(
    r"(?i)_*(?:test(?:s|ing|[-_]?(?:data|cases|fixtures|resources|suites?))?|.+[-_.]tests|fixtures?"
    r"|(?:unit|integration|functional|acceptance|smoke|system)[-_]?tests?|(?:.+[-_])?e2e(?:[-_].+)?"
    r"|molecule|kuttl|chainsaw)_*"
)
#: Beside one of these, a folder `test` is an environment.
_ENVIRONMENT = re.compile(r"(?i)pro?d(?:uction)?|stag(?:e|ing)|uat|live")
#: The folders of a vendored release that hold its own code, tests and documentation.
_RELEASE_FOLDERS = {"bin", "contrib", "deps", "docs", "recipes", "src", "utils"}
_BUILD_OUTPUT = re.compile(
    r"(.*/|)(?:target/[^/]+|build/resources|bin/(?:main|src|target)|out/production)"
)
#: Extensions of deployment files, command output and templates. Systems add their own patterns.
EXTENSIONS = {
    *("", ".yml", ".yaml", ".json", ".env", ".sh", ".bash", ".service", ".txt", ".conf", ".cfg"),
    *(".properties", ".j2", ".erb", ".tpl", ".tmpl", ".sls", ".example", ".sample", ".dist"),
    *(".template", ".in", ".cnf", ".config", ".ini", ".bat", ".cmd"),
}
#: A unit or settings file with its host's number or address after the extension. A date is a backup.
_OF_HOST = re.compile(
    r"\.(?:service|conf)[._-](?!ba?k|old|orig|save|swp)(?:[A-Za-z_-]*\d{1,3}|(?:\d{1,3}\.){3}\d+)$"
)
MAX_FILES = 100_000
#: Lists the files that `audit --out` wrote into its folder.
OUTPUT_MANIFEST = ".splitbrain-output"
_REPORT = re.compile(r"audit\.(?:json|xml|sarif|md)|.+\.(?:html|svg|trace)")
#: The entries of a chart's folder that stand or fall with the chart, and its further values.
_CHART_ENTRY = re.compile(
    r"templates|crds|(?:Chart|requirements|values)\.yaml|values\.schema\.json|(?i:readme).*"
)
_VALUES = re.compile(r".*values.*\.(?:ya?ml|json)")
#: A template's use of a file of its chart, with the first component of the path.
_FILES = re.compile(r'\.Files\.(?:Get|Glob|Lines)\w*[ (]+(?:printf +)?"(?:\./)?([^/"]+)')

_Ignores = tuple[tuple[str, GitIgnoreSpec], ...]


@define
class FolderWalk:
    """A walk that honours `.gitignore` files and `exclude` patterns of the same syntax."""

    systems: Sequence[SystemSpec]
    exclude: Sequence[str] = ()
    declared: Declarations = field(factory=Declarations)
    #: The folders that are left out because they have settings of their own.
    projects: list[Path] = field(factory=list)
    #: The names of further files to list.
    globs: Sequence[str] = ()
    #: Helm charts. Their templates and values are not listed, but other files beside them are.
    charts: list[Path] = field(factory=list)
    #: Folders that could not be listed.
    unvisited: list[Diagnostic] = field(factory=list)
    #: The folders and candidate files that are left out, each with the reason.
    omitted: dict[Path, str] = field(factory=dict)
    #: Files that are only searched for signs of a cluster, such as source code.
    auxiliary: list[Path] = field(factory=list)
    #: All files that are not ignored, whatever their names.
    seen: list[Path] = field(factory=list)

    def files(self, root: Path) -> list[Path]:
        """Return the candidate files below `root`, sorted by name; none if there are too many."""
        settings = _globs((*self.globs, *(g for system in self.systems for g in system.files)))
        references = (glob for system in self.systems for glob in system.reference_files)
        readmes = (f"[Rr][Ee][Aa][Dd][Mm][Ee]{extension}" for extension in PROSE)
        auxiliary = _globs((*readmes, *provisioning.FILES, *references))
        candidates = []
        for path in self._kept_files(root, settings):
            self.seen.append(path)
            if is_candidate(path.name) or settings.match(path.name):
                candidates.append(path)
            elif auxiliary.match(path.name):
                self.auxiliary.append(path)
            if len(candidates) > MAX_FILES:
                self._refuse(root)
                return []
        return candidates

    def _refuse(self, root: Path) -> None:
        """Forget what was listed: a part of a tree may lack the file that decides."""
        for listed in (self.seen, self.auxiliary, self.charts, self.projects, self.omitted):
            listed.clear()
        problem = f"more than {MAX_FILES:,} files: name subfolders, or use `audit --exclude`"
        self.unvisited = [unknown(Place(printable(str(root)), 1), problem)]

    def _kept_files(self, root: Path, settings: re.Pattern[str]) -> Iterator[Path]:
        """Yield the files that are not left out. `settings` matches further candidates' names."""
        exclusions = self._exclusions(root)
        inherited = {str(root): _outer_rules(root)}
        markers = [system.distribution.marker for system in self.systems if system.distribution]
        charts: dict[str, _Chart] = {}
        for here, folders, names in os.walk(root, onerror=self._unlisted):
            here = str(Path(here))
            absolute = ospath.abspath(here)
            git = inherited.pop(here).enter(absolute)
            chart = self._chart(Path(here), names, charts.pop(here, None))
            folder = _Folder(Path(here), absolute, frozenset(folders), git, chart)
            written = _written_files(folder.path, names)
            kept = set()
            for name in folder.entries(names):
                path = Path(here, name)
                is_folder = name in folder.subfolders
                if name in written:
                    self.omitted[folder.path] = "the reports of an earlier audit"
                elif reason := folder.why_omitted(path, root, exclusions, markers):
                    if is_folder or is_candidate(name) or settings.match(name):
                        self.omitted[path] = reason
                elif is_folder and self._is_project(path):
                    self.projects.append(path)
                else:
                    kept.add(name)
            folders[:] = sorted(kept.intersection(folders))
            inherited |= {str(Path(here, name)): git for name in folders}
            charts |= {str(Path(here, name)): chart for name in folders if chart}
            yield from (Path(here, name) for name in sorted(kept.intersection(names)))

    def _exclusions(self, root: Path) -> list[tuple[str, _Ignores]]:
        """Return the user's patterns, each with its reason. Naming a folder overrides the file's."""
        given = tuple((ospath.abspath(base), _patterns(self.exclude)) for base in (root, "."))
        declared = ((ospath.abspath(self.declared.root or "."), _patterns(self.declared.exclude)),)
        applies = self.declared.exclude and not _is_ignored(f"{ospath.abspath(root)}/", declared)
        return [
            *([("--exclude", given)] if self.exclude else []),
            *([("excluded in the settings file", declared)] if applies else []),
        ]

    def _is_project(self, folder: Path) -> bool:
        return not folder.is_symlink() and self.declared.is_project(folder)

    def _chart(self, folder: Path, names: Sequence[str], outer: _Chart | None) -> _Chart | None:
        """Return the innermost chart that a folder is in. Helm renders a subchart with its parent."""
        if "Chart.yaml" not in names:
            return outer
        if not (outer and folder.parent == outer.folder / "charts"):
            self.charts.append(folder)
        lines = (line for path in (folder / "templates").rglob("*") for line in _own_lines(path))
        return _Chart(folder, frozenset(name for line in lines for name in _FILES.findall(line)))

    def _unlisted(self, error: OSError) -> None:
        place = Place(printable(str(error.filename)), 1)
        self.unvisited.append(unknown(place, f"cannot list the folder: {error.strerror}"))


@frozen
class _Chart:
    """A Helm chart."""

    folder: Path
    #: The entries of its folder that its templates read.
    used: frozenset[str]

    def is_standard(self, path: Path) -> bool:
        return path.parent == self.folder and bool(_CHART_ENTRY.fullmatch(path.name))

    def is_input(self, path: Path, is_folder: bool) -> bool:
        is_values = not is_folder and _VALUES.fullmatch(path.name)
        return bool(is_values) or (path.parent == self.folder and path.name in self.used)


@frozen
class _Folder:
    """A folder of a walk, with the Git rules and the chart that apply in it."""

    path: Path
    absolute: str
    subfolders: frozenset[str]
    git: _GitRules
    chart: _Chart | None

    def entries(self, files: Sequence[str]) -> Iterator[str]:
        """Yield the names of its subfolders and files, except those that are read in another way."""
        for name in sorted({*self.subfolders, *files} - {".git", SETTINGS_FILE}):
            if not (self.chart and self.chart.is_standard(self.path / name)):
                yield name

    def why_omitted(
        self,
        path: Path,
        root: Path,
        exclusions: Sequence[tuple[str, _Ignores]],
        markers: Sequence[str],
    ) -> str:
        """Return the first reason to leave out one of its entries, or ""."""
        is_folder = path.name in self.subfolders
        entry = f"{self.absolute}/{path.name}/" if is_folder else f"{self.absolute}/{path.name}"
        for reason, rules in exclusions:
            if _is_ignored(entry, rules):
                return reason
        if is_folder and (reason := _unsearched_folder(path, root, markers, self.subfolders)):
            return reason
        if self.git.skips(entry):
            return "listed in .gitignore"
        if self.chart and self.chart.is_input(path, is_folder=is_folder):
            return "input of a Helm chart"
        return ""


def _unsearched_folder(
    path: Path, root: Path, markers: Sequence[str], siblings: Iterable[str]
) -> str:
    """Return why a folder is not searched, or ""."""
    if path.name in SKIPPED_FOLDERS:
        return SKIPPED_FOLDERS[path.name]
    is_environment = path.name in ("test", "testing") and any(map(_ENVIRONMENT.fullmatch, siblings))
    if _TESTS.fullmatch(path.name) and not is_environment:
        return "tests and their data"
    if path.is_symlink():
        inside = Path(ospath.realpath(path)).is_relative_to(ospath.realpath(root))
        return "" if inside else "a link to a folder elsewhere"
    if _is_derived(ospath.join(".", path.parent), path.name, markers):
        return "build output or a vendored release"
    return ""


def _is_derived(parent: str, name: str, markers: Sequence[str]) -> bool:
    """Whether a folder holds a build's copies of resources, or the code of a vendored release."""
    if output := _BUILD_OUTPUT.fullmatch(f"{parent}/{name}"):
        return os.path.isdir(f"{output[1]}src/main/resources")
    roots = [Path(parent)] if name in _RELEASE_FOLDERS else []
    if name == "src" and any(os.path.exists(f"{parent}/{s}") for s in ("pom.xml", "src/test")):
        roots += Path(parent).parents[:2]  # A release's sources may be divided into modules.
    return any(os.path.exists(f"{root}/{marker}") for root in roots for marker in markers)


def is_candidate(name: str) -> bool:
    """Whether a file of this name may describe a deployment."""
    known = os.path.splitext(name)[1].lower() in EXTENSIONS or "dockerfile" in name.lower()
    return known or bool(_OF_HOST.search(name))


def _globs(patterns: Iterable[str]) -> re.Pattern[str]:
    return re.compile("|".join(map(translate, patterns)) or "$")


def manifest_entry(file: Path) -> str:
    """Return the line of `OUTPUT_MANIFEST` for a file."""
    with file.open("rb") as stream:
        return f"{file_digest(stream, 'sha256').hexdigest()} {file.name}"


def _written_files(folder: Path, names: Sequence[str]) -> set[str]:
    """Return the names of the unedited reports that an earlier audit wrote into a folder."""
    listed = set(_own_lines(folder / OUTPUT_MANIFEST)) if OUTPUT_MANIFEST in names else set()
    written = set()
    for name in filter(_REPORT.fullmatch, {line.partition(" ")[2] for line in listed} & {*names}):
        with suppress(OSError):
            if (folder / name).is_file() and manifest_entry(folder / name) in listed:
                written.add(name)
    return written


def _own_lines(path: Path) -> list[str]:
    """Return the lines of a file that is no link. Git, too, follows no linked `.gitignore`."""
    return [] if path.is_symlink() else read_lines(path)


def read_lines(path: Path) -> list[str]:
    """Return the lines of a regular file; none if it is absent or unreadable."""
    try:
        return path.read_text("utf-8-sig", "replace").splitlines() if path.is_file() else []
    except OSError:
        return []


def _patterns(lines: Sequence[str]) -> GitIgnoreSpec:
    valid = []
    for line in lines:
        try:
            GitIgnoreSpec.from_lines([line])
        except ValueError:  # Git, too, treats an invalid pattern as matching nothing.
            continue
        valid.append(line)
    return GitIgnoreSpec.from_lines(valid)


@frozen
class _GitRules:
    """The `.gitignore` patterns of a folder. As in Git, they do not apply to tracked files."""

    ignores: _Ignores = ()
    repository: str = ""
    index: bytes = b""
    #: The index, split at NUL. A short path is one piece, after a byte for its length.
    pieces: frozenset[bytes] = frozenset()

    def enter(self, folder: str) -> _GitRules:
        rules = self
        if os.path.exists(f"{folder}/.git"):
            index = _read_index(Path(folder, ".git"))
            rules = _GitRules((), folder, index, frozenset(index.split(b"\0")))
        lines = _own_lines(Path(folder, ".gitignore"))
        return (
            evolve(rules, ignores=(*rules.ignores, (folder, _patterns(lines)))) if lines else rules
        )

    def skips(self, path: str) -> bool:
        # An entry of the index ends with the path's length and the path. Version 4 compresses paths.
        name = os.fsencode(path[len(self.repository) + 1 :])
        entry = name if path.endswith("/") else bytes([len(name) % 256]) + name + b"\0"
        if entry[:-1] in self.pieces and not path.endswith("/"):
            return False
        return _is_ignored(path, self.ignores) and not (
            self.index.startswith(b"DIRC\0\0\0\4") or entry in self.index
        )


def _read_index(git: Path) -> bytes:
    for line in read_lines(git):  # A worktree or a submodule points to its Git folder.
        git = git.parent / line.removeprefix("gitdir: ")
    with suppress(OSError):
        if (git / "index").is_file():
            return (git / "index").read_bytes()
    return b""


def _outer_rules(root: Path) -> _GitRules:
    """Return the rules of the enclosing repository, unless they ignore the named folder itself."""
    absolute = Path(ospath.abspath(root))
    rules = _GitRules()
    for folder in reversed(absolute.parents):
        if rules.repository or os.path.exists(folder / ".git"):
            rules = rules.enter(str(folder))
    return evolve(rules, ignores=()) if _is_ignored(f"{absolute}/", rules.ignores) else rules


def is_git_ignored(folder: Path, root: Path) -> bool:
    """Whether the `.gitignore` files in `root` and below may keep a folder's settings out of Git."""
    absolute = Path(ospath.abspath(folder))
    rules = _GitRules()
    for parent in reversed(absolute.parents):
        if parent.is_relative_to(root.resolve()):
            rules = rules.enter(str(parent))
    return any(_is_ignored(f"{absolute}/{name}", rules.ignores) for name in ("", "a.json", "a.hcl"))


def _is_ignored(path: str, ignores: _Ignores) -> bool:
    for base, patterns in reversed(ignores):
        if path.startswith(f"{base}/"):
            # Git takes the last pattern that matches a folder, even after one such as `*`.
            rules = PathSpec(patterns.patterns) if path.endswith("/") else patterns
            decision = rules.check_file(path[len(base) + 1 :]).include
            if decision is not None:
                return decision
    return False
