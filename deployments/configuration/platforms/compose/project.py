"""Merges Compose files into a project: variables, `include`, `extends` and overrides."""

import re
from collections.abc import Sequence
from os.path import basename

from attrs import define, evolve, field, frozen

from splitbrain.configuration.diagnostics import Diagnostic, InputError, Place
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.platforms.compose import keys, syntax
from splitbrain.configuration.platforms.declarations import (
    collecting,
    path_of,
    read_reference,
    resolved,
)
from splitbrain.configuration.platforms.dotenv import read_dotenv, with_rewrites
from splitbrain.configuration.platforms.interpolation import Lookup
from splitbrain.configuration.sources import MOST_BYTES, Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host.ospath import Path, abspath, join, relpath
from splitbrain.traces.characters import printable

MAX_SERVICES = 500
#: Limits on the length of a chain of `extends` or `include`, and on the includes of a project.
MAX_CHAIN = 20
MAX_INCLUDES = 200


@frozen
class ProjectContext:
    """The folder against which paths resolve, and the variables for interpolation."""

    folder: Path
    lookup: Lookup
    unknown: tuple[Diagnostic, ...] = ()

    def moved(self, folder: Path) -> ProjectContext:
        """Return the context of a file in another folder, in which PWD names the same place."""
        pwd = self.lookup("PWD")
        if pwd:
            pwd = evolve(pwd, data=join(".", relpath(self.folder / pwd.text, folder)))
        return ProjectContext(folder, lambda name: pwd if name == "PWD" else self.lookup(name))


@frozen
class ComposeService:
    """A service in the long syntax."""

    tree: Tree
    context: ProjectContext
    unknown: tuple[Diagnostic, ...] = ()


@define
class ComposeProject:
    """Merged Compose files."""

    sources: Sequence[Source]
    context: ProjectContext
    #: The top-level volumes, configs, secrets and networks.
    definitions: Tree
    #: Every Compose file that was read, by name.
    files: dict[str, Source]
    services: dict[str, ComposeService] = field(factory=dict)
    #: Constructs that may affect every service.
    unknown: list[Diagnostic] = field(factory=list)
    #: A command or its name shows that `docker stack deploy` starts it.
    is_stack: bool = False


def context_of(folder: Path, workspace: Workspace, outer: Lookup | None = None) -> ProjectContext:
    """Read a folder's `.env`. If it is unreadable, the project is unknown: it may set COMPOSE_FILE."""
    place = Place(printable(str(folder / ".env")), 1)

    def inherited(name: str) -> Tree | None:
        # Compose is started in the project's folder, wherever the check is started.
        value = "." if name == "PWD" else workspace.environ.get(name)
        return outer(name) if outer else None if value is None else Tree(place, value)

    try:
        path = workspace.find(folder / ".env", place) if workspace.root else None
        source = workspace.generated_entry(folder / ".env") or (
            path and path.is_file() and workspace.read(path)
        )
        variables = read_dotenv(source, inherited, {}) if isinstance(source, Source) else {}
    except InputError as error:
        return ProjectContext(folder, inherited, (error.diagnostic,))
    rewrites = (*workspace.unapplied(folder / ".env"), *workspace.unapplied(folder))
    variables = with_rewrites(variables, rewrites)
    return ProjectContext(folder, lambda name: inherited(name) or variables.get(name))


@define
class Loader:
    """Loads one project, and records the files that it includes and the services that it extends."""

    workspace: Workspace
    included: list[Path] = field(factory=list)
    extended: set[tuple[Path, str]] = field(factory=set)
    _documents: dict[str, list[Tree]] = field(factory=dict)
    _files: dict[str, Source] = field(factory=dict)
    _size: int = 0

    def load(
        self, sources: Sequence[Source], context: ProjectContext, chain: tuple[Path, ...] = ()
    ) -> ComposeProject:
        """Merge files in order. Errors are recorded in the project or its services."""
        project = ComposeProject(
            sources, context, Tree(sources[0].place()), self._files, unknown=[*context.unknown]
        )
        project.context = self._with_project_name(project)
        for source in sources:
            with collecting(project.unknown):
                for document in self._parse(source):
                    for entry in document.get("include").elements:
                        with collecting(project.unknown):
                            self._include(project, entry, (*chain, path_of(source)))
                    self._apply(project, document, path_of(source))
        return project

    def _with_project_name(self, project: ComposeProject) -> ProjectContext:
        context = project.context
        default = re.sub(r"[^a-z0-9_-]", "", basename(abspath(context.folder)).lower()).lstrip("_-")
        name = Tree(project.definitions.place, default)
        with collecting(project.unknown):
            for source in project.sources:
                for document in self._parse(source):
                    name = syntax.interpolate_all(document.get("name"), context.lookup) or name
        fallback = {"COMPOSE_PROJECT_NAME": name}
        return evolve(context, lookup=lambda key: context.lookup(key) or fallback.get(key))

    def _parse(self, source: Source) -> list[Tree]:
        if source.file not in self._documents:
            self._files[source.file] = source
            documents = load(source, tags=(syntax.RESET, syntax.OVERRIDE), unique_keys=True)
            self._documents[source.file] = [_upgrade(document) for document in documents]
        return self._documents[source.file]

    def _apply(self, project: ComposeProject, document: Tree, file: Path) -> None:
        project.unknown += keys.FILE.check(document)
        services = document.get("services")
        context = project.context
        if len(services.entries) > MAX_SERVICES:
            raise InputError(
                services.place,
                f"{len(services.entries):,} services exceed the limit of {MAX_SERVICES}",
            )
        if services.tag:
            project.services.clear()
        for name, tree in services.entries.items():
            if syntax.RESET in (tree.tag, services.tag):
                project.services.pop(name, None)
                continue
            service = self._service(document, context, ((file, name),))
            self._size += sum(len(scalar.text) for scalar in service.tree.scalars())
            if self._size > MOST_BYTES:
                raise InputError(
                    tree.place, f"the services expand to more than {MOST_BYTES:,} characters"
                )
            project.services[name] = _overlay(project.services.get(name), service)
        for section in ("volumes", "configs", "secrets", "networks"):
            tree = syntax.interpolate_all(document.get(section), context.lookup)
            entries = {
                name: syntax.anchor(value, "file", context.folder)
                for name, value in tree.entries.items()
            }
            top = Tree(tree.place, {section: evolve(tree, data=entries)})
            project.definitions = syntax.merge(project.definitions, top)

    def _service(
        self, document: Tree, context: ProjectContext, chain: tuple[tuple[Path, str], ...]
    ) -> ComposeService:
        """Resolve the last service of a chain of `extends`."""
        written = document.get("services", chain[-1][1])
        unknown = keys.SERVICE.check(written)
        # The image identifies the system even if the rest is invalid.
        tree = Tree(written.place, {key: written.get(key) for key in ("image", "command")})
        with collecting(unknown):
            tree = syntax.normalise(written, context.folder, context.lookup)
            if extends := tree.get("extends"):
                base = self._base(extends, document, context, chain)
                unknown += base.unknown
                tree = _with_tags(syntax.merge(_overlay(None, base).tree, tree), tree)
        return ComposeService(tree, context, tuple(unknown))

    def _base(
        self,
        extends: Tree,
        document: Tree,
        context: ProjectContext,
        chain: tuple[tuple[Path, str], ...],
    ) -> ComposeService:
        keys.EXTENDS.require(extends)
        file = chain[-1][0]
        name = resolved(extends.get("service"))
        documents = [document]
        if reference := extends.get("file"):
            source = read_reference(reference, context.folder, self.workspace)
            file = path_of(source)
            documents = self._parse(source)
            context = context.moved(file.parent)
        if (file, name) in chain:
            raise InputError(extends.place, f"{printable(name)} extends itself")
        if len(chain) > MAX_CHAIN:
            raise InputError(extends.place, f"extends is nested more than {MAX_CHAIN} deep")
        defining = [tree for tree in documents if name in tree.get("services").entries]
        if len(defining) != 1:
            count = "more than one" if defining else "no"
            raise InputError(extends.place, f"{file} has {count} service {printable(name)}")
        if file != chain[0][0]:
            self.extended.add((file, name))
        return self._service(defining[0], context, (*chain, (file, name)))

    def _include(self, project: ComposeProject, entry: Tree, chain: tuple[Path, ...]) -> None:
        outer = project.context
        entry = syntax.interpolate_all(entry, outer.lookup)
        if not entry.text:
            keys.INCLUDE.require(entry)
        paths = syntax.listed(entry.get("path") or entry)
        sources = [read_reference(path, outer.folder, self.workspace) for path in paths]
        if not sources or any(path_of(source) in chain for source in sources):
            raise InputError(entry.place, "include names no file, or forms a cycle")
        if len(chain) > MAX_CHAIN or len(self.included) > MAX_INCLUDES:
            raise InputError(
                entry.place,
                f"include exceeds the limit of {MAX_INCLUDES} files or {MAX_CHAIN} levels",
            )
        self.included += map(path_of, sources)
        inner = self.load(sources, self._included_context(entry, sources[0], outer), chain)
        for name, service in inner.services.items():
            project.services[name] = _overlay(project.services.get(name), service)
        project.definitions = syntax.merge(project.definitions, inner.definitions)
        project.unknown += inner.unknown

    def _included_context(
        self, entry: Tree, source: Source, outer: ProjectContext
    ) -> ProjectContext:
        directory = entry.get("project_directory")
        folder = outer.folder / resolved(directory) if directory else path_of(source).parent
        inherited = outer.moved(folder).lookup
        if not entry.get("env_file"):
            return context_of(folder, self.workspace, inherited)
        variables: dict[str, Tree] = {}
        for path in syntax.listed(entry.get("env_file")):
            file = read_reference(path, outer.folder, self.workspace)
            variables = read_dotenv(file, inherited, variables)
        return ProjectContext(folder, lambda name: inherited(name) or variables.get(name))


def _upgrade(document: Tree) -> Tree:
    """Move the services of a version 1 file below `services`."""
    if document.entries.keys() & (keys.FILE.applied | keys.FILE.irrelevant):
        return document
    services = {name: tree for name, tree in document.entries.items() if not name.startswith("x-")}
    return (
        Tree(document.place, {"services": evolve(document, data=services)})
        if services
        else document
    )


def _overlay(base: ComposeService | None, top: ComposeService) -> ComposeService:
    base = base or ComposeService(Tree(top.tree.place), top.context)
    return ComposeService(
        syntax.merge(base.tree, top.tree), base.context, base.unknown + top.unknown
    )


def _with_tags(merged: Tree, written: Tree) -> Tree:
    """Restore a service's location and tags after `extends`: they also apply to earlier files."""
    if written.tag:
        return written
    if merged.elements or not written.entries:
        return merged
    entries = {key: _with_tags(merged.get(key), value) for key, value in written.entries.items()}
    return Tree(written.place, {**merged.entries, **entries})
