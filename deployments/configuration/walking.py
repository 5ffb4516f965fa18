"""Lists the files of a folder that may describe a deployment."""

import os
import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from fnmatch import translate
from pathlib import Path

from attrs import define, evolve, field, frozen
from pathspec import GitIgnoreSpec, PathSpec

from splitbrain.configuration import provisioning
from splitbrain.configuration.diagnostics import Diagnostic, Place, unknown
from splitbrain.configuration.system import SystemSpec
from splitbrain.traces.characters import printable

#: Folders of third-party code, of version control and of editors' backups.
SKIPPED_FOLDERS = {
    *(".git", ".hg", ".svn", "node_modules", "vendor", "__pycache__", ".venv", "venv", ".tox"),
    *(
        ".terraform",
        ".mypy_cache",
        ".pytest_cache",
        ".ruff_cache",
        ".history",
        ".ipynb_checkpoints",
        "Godeps",
        "bower_components",
        "site-packages",
    ),
}
#: The folders of a vendored release that hold its own code, tests and documentation.
_RELEASE_FOLDERS = {"bin", "contrib", "deps", "docs", "recipes", "src", "tests", "utils"}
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
#: Extensions of documentation, which is read only for its commands.
PROSE = (".md", ".adoc", ".rst")
MAX_FILES = 100_000
#: Lists the files that `audit --out` wrote into its folder.
OUTPUT_MANIFEST = ".splitbrain-output"
#: Words in a path that mark a variant of a deployment, as opposed to one of its hosts.
_VARIANT = re.compile(
    r"(?<![a-z])(dev|prod|test|stag|qa|uat|sample|example|template|bak|bk|orig|dist)"
    r"(?:elopment|uction|ing|e)?(?![a-z])"
)

_Ignores = tuple[tuple[str, GitIgnoreSpec], ...]


@define
class Walk:
    """A walk that honours `.gitignore` files and `exclude` patterns of the same syntax.

    charts: Helm charts, which are not entered. unvisited: folders that could not be listed.
    auxiliary: files that are only searched for signs of a cluster, such as source code.
    seen: all files that are not ignored, whatever their names.
    """

    systems: Sequence[SystemSpec]
    exclude: Sequence[str] = ()
    charts: list[Path] = field(factory=list)
    unvisited: list[Diagnostic] = field(factory=list)
    auxiliary: list[Path] = field(factory=list)
    seen: list[Path] = field(factory=list)

    def files(self, root: Path) -> Iterator[Path]:
        """Yield the candidate files below `root`, sorted by name."""
        excluded = tuple(
            (os.path.abspath(base), _patterns(self.exclude)) for base in (root, ".") if self.exclude
        )
        inherited = {str(root): _outer_rules(root)}
        settings = _globs(glob for system in self.systems for glob in system.files)
        references = (glob for system in self.systems for glob in system.reference_files)
        readmes = (f"[Rr][Ee][Aa][Dd][Mm][Ee]{extension}" for extension in PROSE)
        auxiliary = _globs((*readmes, *provisioning.FILES, *references))
        markers = [system.distribution.marker for system in self.systems if system.distribution]
        count = 0
        for here, folders, names in os.walk(root, onerror=self._unlisted):
            absolute = os.path.abspath(here)
            git = inherited.pop(here).enter(absolute)
            if "Chart.yaml" in names:
                self.charts.append(Path(here))
                folders.clear()
                continue
            folders[:] = [
                name
                for name in sorted(set(folders) - SKIPPED_FOLDERS)
                if not git.skips(f"{absolute}/{name}/", excluded)
                if not _is_derived(here, name, markers)
            ]
            inherited |= {os.path.join(here, name): git for name in folders}
            for name in sorted(set(names) - written_files(Path(here))):
                if git.skips(f"{absolute}/{name}", excluded):
                    continue
                self.seen.append(path := Path(here, name))
                if not (_is_candidate(name) or settings.match(name)):
                    self.auxiliary += [path] if auxiliary.match(name) else []
                elif (count := count + 1) <= MAX_FILES:
                    yield path
                else:
                    problem = f"more than {MAX_FILES:,} files: name subfolders, or use --exclude"
                    self.unvisited.append(unknown(Place(printable(str(root)), 1), problem))
                    return

    def _unlisted(self, error: OSError) -> None:
        place = Place(printable(str(error.filename)), 1)
        self.unvisited.append(unknown(place, f"cannot list the folder: {error.strerror}"))


def _is_derived(parent: str, name: str, markers: Sequence[str]) -> bool:
    """Whether a folder holds a build's copies of resources, or the code of a vendored release."""
    if output := _BUILD_OUTPUT.fullmatch(f"{parent}/{name}"):
        return os.path.isdir(f"{output[1]}src/main/resources")
    roots = [Path(parent)] if name in _RELEASE_FOLDERS else []
    signs = ("pom.xml", "src/test") if name == "src" else ()
    if name == "tests" or any(os.path.exists(f"{parent}/{sign}") for sign in signs):
        roots += Path(parent).parents[:2]  # A release's sources may be divided into modules.
    return any(os.path.exists(f"{root}/{marker}") for root in roots for marker in markers)


def _is_candidate(name: str) -> bool:
    known = os.path.splitext(name)[1].lower() in EXTENSIONS or "dockerfile" in name.lower()
    return known or bool(_OF_HOST.search(name))


def _globs(patterns: Iterable[str]) -> re.Pattern[str]:
    return re.compile("|".join(map(translate, patterns)) or "$")


def variant_of(path: str) -> tuple[str, ...]:
    """Return the words of a path that mark a variant, such as "dev" or "sample"."""
    return tuple(_VARIANT.findall(path.lower()))


def written_files(folder: Path) -> set[str]:
    """Return the names of the files that an earlier audit wrote into a folder."""
    return {line.partition(" ")[2] for line in read_lines(folder / OUTPUT_MANIFEST)}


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

    def enter(self, folder: str) -> "_GitRules":
        rules = self
        if os.path.exists(f"{folder}/.git"):
            rules = _GitRules((), folder, _read_index(Path(folder, ".git")))
        lines = read_lines(Path(folder, ".gitignore"))
        return (
            evolve(rules, ignores=(*rules.ignores, (folder, _patterns(lines)))) if lines else rules
        )

    def skips(self, path: str, excluded: _Ignores = ()) -> bool:
        if _is_ignored(path, excluded):
            return True
        return _is_ignored(path, self.ignores) and not self._may_be_tracked(path)

    def _may_be_tracked(self, path: str) -> bool:
        # An entry of the index ends with the path's length and the path. Version 4 compresses paths.
        name = os.fsencode(path[len(self.repository) + 1 :])
        entry = name if path.endswith("/") else bytes([len(name) % 256]) + name + b"\0"
        return self.index.startswith(b"DIRC\0\0\0\4") or entry in self.index


def _read_index(git: Path) -> bytes:
    for line in read_lines(git):  # A worktree or a submodule points to its Git folder.
        git = git.parent / line.removeprefix("gitdir: ")
    with suppress(OSError):
        if (git / "index").is_file():
            return (git / "index").read_bytes()
    return b""


def _outer_rules(root: Path) -> _GitRules:
    """Return the rules of the enclosing repository, unless they ignore the named folder itself."""
    absolute, rules = Path(os.path.abspath(root)), _GitRules()
    for folder in reversed(absolute.parents):
        if rules.repository or os.path.exists(folder / ".git"):
            rules = rules.enter(str(folder))
    return evolve(rules, ignores=()) if _is_ignored(f"{absolute}/", rules.ignores) else rules


def is_git_ignored(folder: Path, root: Path) -> bool:
    """Whether the `.gitignore` files in `root` and below may keep a folder's settings out of Git."""
    absolute, rules = Path(os.path.abspath(folder)), _GitRules()
    for parent in (p for p in reversed(absolute.parents) if p.is_relative_to(root.resolve())):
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
