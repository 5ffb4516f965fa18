"""Private images: as the user declares them, or as the only fitting Dockerfile builds them."""

import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.container import Container
from splitbrain.configuration.declared import DECLARED
from splitbrain.configuration.diagnostics import Diagnostic, InputError, unknown
from splitbrain.configuration.discovery.assembly import is_companion
from splitbrain.configuration.discovery.documents import parse_settings
from splitbrain.configuration.discovery.relevance import is_settings
from splitbrain.configuration.distributions import general_image
from splitbrain.configuration.images import split_reference, tag_version
from splitbrain.configuration.platforms.links import Builds
from splitbrain.configuration.settings import Document, with_id
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import SystemSpec
from splitbrain.configuration.workspace import Siblings, Workspace
from splitbrain.errors import ConfigurationError
from splitbrain.spec.releases import release_of

_Nodes = list[tuple[SystemSpec, Node]]
#: With more Dockerfiles that mention a system, none is tried.
_MAX_CANDIDATES = 6


def as_declared(
    container: Container, workspace: Workspace, is_public: Callable[[str], bool]
) -> Container:
    """Replace a declared image by the one that it behaves like, or note that it is not known."""
    name = container.image.text if container.image else ""
    images = workspace.declared.images
    init = tuple(as_declared(other, workspace, is_public) for other in container.init)
    if not (alias := images.get(name) or images.get(split_reference(name)[0])):
        workload = evolve(container.workload, image="" if is_public(name) else name)
        return evolve(container, workload=workload, init=init)
    return evolve(
        container,
        workload=container.workload.assuming(alias.note),
        image=alias.image,
        build=None,
        environment={**alias.environment, **container.environment},
        working_directory=container.working_directory or alias.workdir,
        init=init,
    )


def _reads(nodes: _Nodes, source: Source) -> bool:
    places = {str(s.place) for _, node in nodes for s in node.document.settings.values()}
    return not places.isdisjoint(str(source.place(n)) for n in range(source.text.count("\n") + 2))


def with_mounted_settings(
    container: Container, nodes: _Nodes, servers: _Nodes, workspace: Workspace
) -> _Nodes:
    """Make a container unknown if it is given a server's settings that it is not known to read.

    That is so of a declared image with other paths, and of an unknown image beside `servers`.
    """
    workload = container.workload
    if problem := _unread_by_declared_image(container, nodes, servers, workspace):
        return [(s, evolve(node, unknown=(*node.unknown, problem))) for s, node in nodes]
    if nodes or not _runs_unknown_entrypoint(container):
        return nodes
    near = [(s, n) for s, n in servers if n.workload.scope == workload.scope and not s.launch]
    if is_companion(workload.name, workload.image) or any(
        node.workload.name == workload.name for _, node in near
    ):
        return nodes
    for system, source in _mounted_settings(container, near, workspace):
        message = (
            f"the image {workload.image} is given {source.name}, and may run {system.title} with it"
        )
        workspace.used.add(source.file)
        document = Document(source.file, {})
        with suppress(ConfigurationError):
            document = parse_settings(source, system, {}, Siblings(workspace, source.place()))
        return [(system, Node(workload, document, unknown=(unknown(workload.place, message),)))]
    return nodes


def _unread_by_declared_image(
    container: Container, nodes: _Nodes, servers: _Nodes, workspace: Workspace
) -> Diagnostic | None:
    """Report a mounted settings file that only the real image, and not its stand-in, may read."""
    image = container.image
    if not image or image.form != DECLARED:
        return None
    sources = [source for _, source in _mounted_settings(container, nodes, workspace)]
    # Servers that each read one file of a folder may share it.
    readers = [*nodes, *(servers if any(_reads(nodes, source) for source in sources) else ())]
    for source in sources:
        if not _reads(readers, source):
            message = f"{image.text} does not read {source.name}, but the declared image may"
            return unknown(source.place(), message, "Declare the variable that names it.")
    return None


def _runs_unknown_entrypoint(container: Container) -> bool:
    """Whether a private image's own entry point runs, with at most flags or a settings file."""
    image = container.workload.image
    if container.one_shot or container.entrypoint or container.build:
        return False
    if not image or general_image(image).directory:
        return False
    arguments = "".join(word.text for word in container.command or ())
    return bool(re.match(r"$|-|\S+\.(?:conf|cfg|properties)", arguments))


def _mounted_settings(
    container: Container, nodes: _Nodes, workspace: Workspace
) -> Iterator[tuple[SystemSpec, Source]]:
    """Yield the mounted settings files of the systems of these nodes, named by their targets."""
    systems = dict.fromkeys(system for system, _ in nodes)
    if not systems:
        return
    for mount in container.mounts:
        sources = dict(mount.files)
        with suppress(InputError):
            if found := mount.path and workspace.find(mount.path, mount.place):
                files = {path.name: path for path in sorted(found.glob("*"))} or {"": found}
                sources |= {n: Source(str(path), workspace.text(path)) for n, path in files.items()}
        for name, source in sources.items():
            source = evolve(source, name=f"{mount.target}/{name}".rstrip("/"))
            for system in systems:
                try:
                    is_own = is_settings(system, source) and system.recognise(source)
                except ConfigurationError:
                    continue
                if is_own:
                    yield system, source


def with_only_build(
    container: Container,
    nodes: _Nodes,
    systems: Sequence[SystemSpec],
    builds: Builds,
    run: Callable[[Container], _Nodes],
) -> _Nodes:
    """Return the nodes of a container under that guess if it settles them, and else `nodes`."""
    if not (container.image and (system := _undecided_system(container, nodes, systems))):
        return nodes
    candidates = builds.alternatives(container, system.mentioned)
    workspace = builds.workspace
    results = []
    used = workspace.used
    if len(candidates) <= _MAX_CANDIDATES:
        for candidate in candidates:
            workspace.used = set()
            built = run(candidate)
            servers = _cluster(system, built).servers
            # A server that keeps the container's image was only recognised by that name.
            own = any(not node.process or node.process.image != container.image for node in servers)
            if own and _named_files(nodes, container) <= _named_files(built, container):
                results.append((built, workspace.used))
    workspace.used = used
    if len(results) != 1:
        return nodes
    built, files = results[0]
    before = _cluster(system, nodes)
    after = _cluster(system, built)
    # A guess that makes a cache of a cluster would leave no row to carry it.
    hidden = nodes and system.is_cluster(before) and not system.is_cluster(after)
    if hidden or any(n.unknown or _is_other_release(container.image.text, n) for n in after.nodes):
        return nodes
    workspace.used |= files
    return built


def _named_files(nodes: _Nodes, container: Container) -> set[str]:
    """Return the paths in a container's command that reach its servers."""
    words = {word.text for _, node in nodes if node.process for word in node.process.argv[1:]}
    return {word.text for word in container.command or () if "/" in word.text} & words


def _cluster(system: SystemSpec, nodes: _Nodes) -> Cluster:
    return Cluster(tuple(node for owner, node in nodes if owner is system))


def _is_other_release(image: str, node: Node) -> bool:
    """A tag with another major version may count the image's own revisions."""
    version = tag_version(split_reference(image)[1])
    built = node.workload.release
    if not ("." in version and node.workload.version):
        return False
    tagged = release_of(version)
    return tagged[:1] == built[:1] and tagged[:2] != built[:2]


def _undecided_system(
    container: Container, nodes: _Nodes, systems: Sequence[SystemSpec]
) -> SystemSpec | None:
    """Return the system that a container runs or has the settings of, if its image is not known."""
    if container.build or any(node.image and node.image.complete for _, node in nodes):
        return None
    if nodes:
        return next((system for system, node in nodes if _is_open(node)), None)
    for source in (source for mount in container.mounts for source in mount.files.values()):
        for system in systems:
            if source.basename != system.files[0]:
                continue
            with suppress(ConfigurationError):
                if system.recognise(source):
                    return system
    return None


def _is_open(node: Node) -> bool:
    guessed = with_id(node.workload.notes, "image/passes-settings")
    return bool(node.unknown or guessed) and not node.fragment
