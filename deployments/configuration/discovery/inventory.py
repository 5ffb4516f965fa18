"""Reads the files and folders that the user names, and takes stock of their nodes."""

import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import TypeVar

from attrs import Factory, define, evolve, field

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.declared import Declarations
from splitbrain.configuration.diagnostics import (
    Cause,
    Diagnostic,
    InputError,
    Place,
    diagnose,
    unknown,
)
from splitbrain.configuration.discovery import provisioning
from splitbrain.configuration.discovery.charts import resembles_values
from splitbrain.configuration.discovery.documents import parse_named
from splitbrain.configuration.discovery.found import Found
from splitbrain.configuration.discovery.logs import as_log, what_to_paste
from splitbrain.configuration.discovery.overlooked import report_overlooked
from splitbrain.configuration.discovery.registry import installed_platforms
from splitbrain.configuration.discovery.releases import ReleaseReader
from splitbrain.configuration.discovery.relevance import concerns, is_deployment, mentions, sample
from splitbrain.configuration.discovery.rewrites import doubt_replaced_files, find_rewrites
from splitbrain.configuration.discovery.search import Discovery, PlatformSpec
from splitbrain.configuration.discovery.walking import FolderWalk
from splitbrain.configuration.formats.line_format import is_lines, read_lines
from splitbrain.configuration.grouping.relations import unused
from splitbrain.configuration.isolation import Isolation
from splitbrain.configuration.limits import LimitExceeded, ReadLimits, reading
from splitbrain.configuration.platforms import compose, scripts
from splitbrain.configuration.platforms.kubernetes import kustomization
from splitbrain.configuration.secrets import Secrets, is_env_file
from splitbrain.configuration.settings import Workload
from splitbrain.configuration.sources import (
    FENCE,
    MOST_BYTES,
    PROSE,
    STANDARD_INPUT,
    Source,
    fence_error,
    read_source,
    variant_of,
)
from splitbrain.configuration.system import SystemSpec
from splitbrain.configuration.vocabulary import union
from splitbrain.configuration.workspace import Siblings, Workspace, read_file
from splitbrain.errors import ConfigurationError, UsageError
from splitbrain.host import ospath
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

T = TypeVar("T")


@define
class Inventory:
    """The result of reading paths."""

    systems: Sequence[SystemSpec]
    environ: Mapping[str, str] = field(factory=dict)
    #: The system that every named file must concern (`check --config`); None in an audit.
    expected: SystemSpec | None = None
    exclude: Sequence[str] = ()
    #: Run Helm and kustomize.
    rendering: bool = False
    #: Called with the number of files read.
    progress: Callable[[int], None] = lambda count: None
    #: Receives those of the files.
    secrets: Secrets = Factory(lambda self: Secrets(self.environ), takes_self=True)
    #: The resource limits for reading one deployment.
    limits: ReadLimits = field(factory=ReadLimits)
    declared: Declarations = field(factory=Declarations)
    platforms: Sequence[PlatformSpec] = field(factory=installed_platforms)
    isolation: Isolation = field(factory=Isolation)
    found: Found = field(factory=Found, init=False)
    #: Unreadable files that show no sign of a supported system.
    skipped: list[Diagnostic] = field(factory=list, init=False)
    #: The paths that were not searched, with reasons.
    omitted: dict[Path, str] = field(factory=dict, init=False)
    #: The folders that were left out because they have settings of their own.
    projects: set[Path] = field(factory=set, init=False)
    #: The values files and options in `declared.helm` that a chart has taken.
    helm_applied: set[str] = field(factory=set, init=False)
    #: Why clusters and unread files have no row of their own.
    merged: list[Diagnostic] = field(factory=list, init=False)
    #: The texts that were read.
    sources: list[Source] = field(factory=list, init=False)
    #: The files among them that another file refers to.
    used: set[str] = field(factory=set, init=False)
    files: int = field(default=0, init=False)
    _auxiliary: list[Source] = field(factory=list, init=False)
    #: All files in the named folders, each with its folder.
    walked: dict[Path, Path] = field(factory=dict, init=False)
    _seen: set[str] = field(factory=set, init=False)
    #: The named files, which are read once because they may be pipes.
    _given: dict[str, Source | InputError] = field(factory=dict, init=False)
    _refused: dict[str, Diagnostic] = field(factory=dict, init=False)

    def read(self, names: Sequence[str]) -> Inventory:
        """Read files, folders, `-`, or NAME=value. Raises UsageError if a path does not exist.

        Deployments share state, which one that fails or exceeds a limit leaves half updated. Reading
        therefore starts again, and treats that deployment's file as unreadable.
        """
        while True:
            try:
                with self.limits.enforced():
                    self._read(names)
                return self
            except LimitExceeded as stop:
                problem = stop.diagnostic
            except Exception as error:
                place = self.limits.place_of(error)
                if place is None or self._is_refused(place.file):
                    raise
                problem = self.isolation.internal_error(error, place)
                self.isolation.failures.append(problem)
            if (file := ospath.abspath(problem.location.file)) in self._refused:
                raise InputError(problem.location, problem.message, problem.fix)
            self._refused[file] = problem
            self.found = Found(problems=[*self._refused.values()])
            self.files = 0
            for state in (self.skipped, self.omitted, self.walked, self._auxiliary, self._seen):
                state.clear()

    def _read(self, names: Sequence[str]) -> None:
        workspace = self._workspace(names)
        self.secrets.products = workspace.vocabulary.products
        discovery = Discovery(self.systems, workspace, self.skipped, platforms=self.platforms)
        releases = ReleaseReader(
            discovery, self.secrets, self.rendering, self.omitted, self.helm_applied
        )
        files = [name for name in names if not os.path.isdir(name)]
        folders = [Path(name) for name in names if os.path.isdir(name)]
        named = list(filter(None, map(self._named, files)))
        texts = self._take_variables(named, workspace)
        sources = [source for folder in folders for source in self._folder(folder, releases)]
        deployments = [t for t in texts if is_deployment(t) and not _is_transcript(t, discovery)]
        sources += deployments
        everything = self._search(sources, named, releases, in_folders=bool(folders))
        self._report_provisioning(everything, workspace)
        self._skip_assertions(names)
        reported = self.found.origins | self.found.covered
        self._skip_unused()
        plain = [text for text in texts if not (text in deployments or text.file in reported)]
        self._add_settings(plain, texts, discovery)
        if self.expected and not self.found:
            self._force_settings(texts, folders, self.expected, discovery)
        self.sources = [*dict.fromkeys((*everything, *self._auxiliary, *workspace.sources))]
        self.used = workspace.used
        self._scan(discovery)
        self._report_unread(named)

    def _workspace(self, names: Sequence[str]) -> Workspace:
        roots = _roots([*filter(os.path.exists, names), *filter(None, [self.declared.root])])
        return Workspace(
            next(iter(roots), None),
            self.environ,
            other_roots=roots[1:],
            walked=self.walked,
            refused=self._refused,
            declared=self.declared,
            vocabulary=union([system.vocabulary for system in self.systems]),
        )

    def _search(
        self,
        sources: list[Source],
        named: list[Source],
        releases: ReleaseReader,
        *,
        in_folders: bool,
    ) -> list[Source]:
        """Add the nodes that the platforms find, and return the texts that they could consult."""
        # Only the Compose files of `check --config A B` combine, as with `compose -f A -f B`.
        merge = self.expected and not in_folders and sum(map(compose.is_compose, sources)) > 1
        everything = list(dict.fromkeys((*sources, *named, *self._auxiliary)))
        releases.discovery.index(everything)
        workspace = releases.discovery.workspace
        workspace.rewrites = find_rewrites(everything, workspace)
        self.found.add(releases.declared())
        declared = {str(file) for project in self.declared.compose for file in project.files}
        undeclared = [source for source in sources if source.file not in declared]
        everything = [s for s in everything if s in named or not s.file.endswith(PROSE)]
        self.found.add(releases.discovery.search(undeclared, everything, merge=bool(merge)))
        doubt_replaced_files(everything, self.found)
        return everything

    def _report_provisioning(self, texts: Sequence[Source], workspace: Workspace) -> None:
        """Report the provisioning code that no platform has taken."""
        untaken = [text for text in texts if text.file not in workspace.used]
        if self.expected:
            untaken = [text for text in untaken if not is_lines(text.text)]
        self.found.problems += list(provisioning.unread(untaken, self.systems, self.found))

    def _add_settings(self, plain: list[Source], texts: list[Source], discovery: Discovery) -> None:
        """Add the nodes of `plain`. A file that another includes is no node, unless all `texts` are."""
        # Reading a file marks those that it includes, so all are read before any is added.
        results = [(text, self._settings(text, discovery)) for text in plain]
        used = discovery.workspace.used
        all_used = all(text.file in used for text in texts)
        for text, found in results:
            if all_used or text.file not in used:
                self.found.add(found)

    def _force_settings(
        self, texts: list[Source], folders: list[Path], system: SystemSpec, discovery: Discovery
    ) -> None:
        """Read as settings what was not recognised, because the user has named its system."""
        for text in texts:
            if is_lines(text.text):
                self.found.add(self._settings(text, discovery))
        for folder in folders:
            self._unrecognised(folder, system, discovery)

    def _scan(self, discovery: Discovery) -> None:
        """Search all that was read for secrets, and for references to a cluster."""
        self.secrets.note_stored(discovery.workspace.secret_entries)
        for source in filter(is_env_file, self.sources):
            self.secrets.note_variables(source.text)
        for source in self.sources:
            with reading(source.place()):
                self.secrets.scan(source.text)
                self.found.nodes += discovery.references(source)
        for _, node in self.found.nodes:
            self.secrets.collect(node.document.settings.values())
            if node.process:
                self.secrets.collect(node.process.environment.values())

    def _report_unread(self, named: Sequence[Source]) -> None:
        """Report the files that were overlooked. One that was read after all is not omitted."""
        rest = {path: root for path, root in self.walked.items() if str(path) not in self.used}
        report_overlooked(rest, self.systems, self.found)
        self.found.drop_repeated_problems()
        read = {ospath.abspath(file) for file in (*self.used, *(s.file for s in named))}
        self.omitted = {p: why for p, why in self.omitted.items() if ospath.abspath(p) not in read}

    @property
    def named(self) -> list[Source]:
        """The texts that the user has named, as opposed to those in folders."""
        return [source for source in self._given.values() if isinstance(source, Source)]

    def mentions(self) -> Iterator[Diagnostic]:
        """Yield for each text that names a system why it would have no row."""
        for source in self.sources:
            if source.file.endswith(PROSE):
                continue
            if titles := " and ".join(s.title for s in self.systems if mentions(s, source)):
                idle = f"it mentions {titles}, but was not found to run or configure a server"
                used = "it was read only as a part of the files that refer to it"
                yield unknown(source.place(), used if source.file in self.used else idle)

    def nodes(self, system: SystemSpec) -> Sequence[Node]:
        """Return the nodes of one system."""
        return [node for owner, node in self.found.nodes if owner is system]

    def apply(self, work: Callable[[Sequence[Node]], T], system: SystemSpec) -> T:
        """Apply a function to a system's nodes. The files with which it fails become unread."""
        result, problems = self.isolation.without_culprits(work, self.nodes(system), system.title)
        self.found.problems += problems.values()
        self.isolation.failures += problems.values()
        self.found.nodes = [
            (owner, node)
            for owner, node in self.found.nodes
            if owner is not system or node.place.file not in problems
        ]
        return result

    def _skip_assertions(self, names: Sequence[str]) -> None:
        """A resource with only a status counts only if its file is named."""
        named = {*map(ospath.normpath, names)}
        for problem in [p for p in self.found.problems if p.cause is Cause.ONLY_STATUS]:
            if os.path.exists(problem.location.file) and problem.location.file not in named:
                self.found.problems.remove(problem)
                self.skipped.append(problem)

    def _skip_unused(self) -> None:
        dropped: set[Node] = set()
        for system in self.systems:
            for link in self.apply(partial(unused, system), system):
                dropped.update(link.part.servers)
                self.skipped.append(unknown(link.part.place, f"{link}; name it to check it"))
        self.found.nodes = [entry for entry in self.found.nodes if entry[1] not in dropped]

    def _named(self, name: str) -> Source | None:
        if name != STANDARD_INPUT and not os.path.exists(name):
            if self.expected and "=" in name and is_lines(name):
                return Source("--config", name)
            raise UsageError(f"{printable(name)}: cannot be read: there is no such file or folder")
        if not self._is_new(name):
            return None
        extension = Path(self.expected.files[0]).suffix if self.expected else ""
        if name not in self._given:
            try:
                self._given[name] = read_source(ospath.normpath(name), extension)
            except InputError as error:
                self._given[name] = error
        if isinstance(source := self._given[name], InputError):
            self.found.problems.append(source.diagnostic)
            return None
        return None if self._is_refused(source.file) else source

    def _is_refused(self, file: str | Path) -> bool:
        return ospath.abspath(printable(str(file))) in self._refused

    def _is_new(self, path: str | Path) -> bool:
        self._seen.add(ospath.abspath(path))
        new = len(self._seen) > self.files
        self.files = len(self._seen)
        self.progress(self.files)
        return new

    def _take_variables(self, texts: list[Source], workspace: Workspace) -> list[Source]:
        """Use NAME=value lines without any setting as variables for the other named files."""
        if not self.expected or len(texts) < 2:
            return texts
        rest = []
        for text in texts:
            if is_lines(text.text) and not is_deployment(text):
                lines = read_lines(text.file, text.text, workspace.environ).settings
                variables = {name: setting.text for name, setting in lines.items()}
                special = Discovery(self.systems, workspace).settings(text, [self.expected])
                if not special and not any(map(self.expected.schema.spec, lines)):
                    workspace.environ = {**variables, **workspace.environ}
                    continue
            rest.append(text)
        return rest or texts

    def _settings(self, source: Source, discovery: Discovery) -> Found:
        """Read a named file as settings, even if it would not be recognised in a folder."""
        system = self.expected
        place = source.place()
        with reading(place):
            found = discovery.settings(source, [system] if system else self.systems, named=True)
        if any(_has_settings(*entry) for entry in found.nodes):
            return found
        # A reader that has refused command output knows more than this test.
        refused = any(problem.system for problem in found.problems)
        if not refused and (log := as_log(source, [system] if system else self.systems)):
            return Found(problems=[log])
        if not refused and (fence := FENCE.search(source.text)):
            return Found(problems=[fence_error(source, fence.start()).diagnostic])
        if found.problems:
            return found
        if any(system in (None, owner) for owner, _ in discovery.references(source)):
            return Found()
        try:
            if system is None:
                refusal = InputError(place, "this file has no settings of a supported system")
                cause = Cause.OUTPUT if Path(source.file).suffix in ("", ".txt") else Cause.OTHER
                fix = what_to_paste(source, self.systems) if cause is Cause.OUTPUT else ""
                return Found(problems=[evolve(refusal.diagnostic, cause=cause, fix=fix)])
            if not found:
                for other, _ in discovery.settings(source, self.systems).nodes:
                    raise InputError(
                        place, f"this is a file of {other.title}, not of {system.title}"
                    )
            files = Siblings(discovery.workspace, place)
            document = parse_named(source, system, discovery.workspace.environ, files)
        except ConfigurationError as error:
            return Found(problems=[diagnose(error, place)])
        return Found([(system, Node(Workload(place), document, files=files))])

    def _unrecognised(self, folder: Path, system: SystemSpec, discovery: Discovery) -> None:
        """Read the files of a named folder as settings, because their extension is the system's."""
        extension = Path(system.files[0]).suffix
        pattern = "*.y*ml" if extension == ".yml" else f"*{extension}"
        for path in sorted(folder.glob(pattern)):
            source = self._file(path, discovery.workspace)
            if source and not is_deployment(source):
                self.secrets.scan(source.text)
                self.found.add(self._settings(source, discovery))

    def _folder(self, folder: Path, releases: ReleaseReader) -> list[Source]:
        discovery = releases.discovery
        globs = [glob for platform in self.platforms for glob in platform.files]
        walk = FolderWalk(self.systems, self.exclude, self.declared, globs=globs)
        workspace = discovery.workspace
        paths = walk.files(folder)
        if self.expected and (main := folder / self.expected.files[0]).is_file():
            # A server's own folder also holds samples and backups, which the server does not read.
            paths = [
                p for p in paths if p == main or not (main.name in p.name or variant_of(p.name))
            ]
        texts = (self._file(path, workspace) for path in paths if self._is_new(path))
        sources = [source for source in texts if source and discovery.is_relevant(source)]
        self.found.problems += walk.unvisited
        self.omitted |= walk.omitted
        self.projects.update(walk.projects)
        self.walked |= dict.fromkeys(walk.seen, folder)
        for path in walk.auxiliary:
            with suppress(InputError):
                if not self._is_refused(path) and _is_readable(path, workspace):
                    self._auxiliary += filter(discovery.is_relevant, [read_file(path)])
        self.found.add(releases.charts(walk.charts))
        if self.rendering:
            self.found.add(releases.overlays(sources))
            sources = kustomization.without_kustomized(sources, workspace)
        return sources

    def _file(self, path: Path, workspace: Workspace) -> Source | None:
        place = Place(printable(str(path)), 1)
        text = ""
        if self._is_refused(path):
            return None
        try:
            if not _is_readable(path, workspace):
                return None
            try:
                return read_file(path)
            except InputError:
                text = sample(path)
                raise
        except InputError as error:
            source = Source(place.file, text)
            is_yaml = path.suffix in (".yml", ".yaml") and len(text) <= MOST_BYTES
            relevant = any(
                concerns(system, source) or (is_yaml and resembles_values(source, system))
                for system in self.systems
                if mentions(system, source)
            )
            (self.found.problems if relevant else self.skipped).append(error.diagnostic)
            return None


def _is_transcript(text: Source, discovery: Discovery) -> bool:
    """Whether a text that has the commands of a script also has their output."""
    guessed = scripts.is_script(text) and "." not in text.basename and text.text[:2] != "#!"
    return guessed and bool(discovery.output(text, discovery.systems, named=True))


def _is_readable(path: Path, workspace: Workspace) -> bool:
    """Whether a walked path is a file. Raises InputError if it is a link out of the workspace."""
    if path.is_symlink():
        return bool(workspace.find(path, Place(printable(str(path)), 1)))
    return path.is_file()


def _has_settings(system: SystemSpec, node: Node) -> bool:
    """Whether more than the name of its file shows that a node is of this system."""
    described = node.fragment or node.workload.platform or node.workload.name or node.unknown
    return bool(described) or any(map(system.schema.spec, node.document.settings))


def _roots(paths: Sequence[str | Path]) -> tuple[Path, ...]:
    """Return the folders that references may point into: the working directory for paths inside it."""
    here = Path.cwd()
    real = (Path(path).resolve() for path in paths)
    roots = (here if p.is_relative_to(here) else p if p.is_dir() else p.parent for p in real)
    return tuple(dict.fromkeys(roots))
