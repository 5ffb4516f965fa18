"""The common result of all deployment formats, before start commands are interpreted."""

from collections.abc import Callable, Mapping

from attrs import define, field, frozen

from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.distributions import BaseImage
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.process import Process, Requests, Storage
from splitbrain.configuration.settings import Setting, Workload
from splitbrain.configuration.sources import Source
from splitbrain.host.ospath import Path

#: A workload with more replicas is not expanded, and gets no verdict.
MAX_REPLICAS = 100


@frozen
class Mount:
    """A file or directory at `target` in a container. It is empty unless a field gives content.

    Attributes:
        path: A bind mount's source, not yet looked up in the workspace.
        files: Inline content by path relative to `target`; the key "" is `target` itself.
        absent: Content that is not in the files, as in "the ConfigMap zk".
        volume, sub_path: Identify a volume that the container shares with its init containers.
        host_path: A bind mount's source as it is written, if it may be on another machine.
        created: Docker creates its source, empty, if it does not exist, and no other container
            writes it.
    """

    place: Place
    target: str
    path: Path | None = None
    files: Mapping[str, Source] = field(factory=dict)
    absent: str = ""
    volume: str = ""
    sub_path: str = ""
    storage: Storage | None = None
    host_path: str = ""
    created: bool = False


@frozen
class Build:
    """How an image is built. `dockerfile` is its path, or its inline text.

    parent: the build of its base image, if the tree has it.
    """

    place: Place
    context: Path
    dockerfile: Path | Source
    arguments: Mapping[str, Setting] = field(factory=dict)
    target: str = ""
    parent: Build | None = None


@frozen
class Container:
    """One replica of a container.

    `workload.replicas` is "1", located where the count is set. If the count is unknown, a single
    container stands for all, and `replicas` is None or has `missing`.

    Attributes:
        entrypoint, command: None keeps the image's.
        init: Containers that run first.
        hooks: Commands that run beside it (health checks, postStart).
        before_stop: The command that runs before it is stopped.
        preparers: Other services that run before each of its starts, and may change its mounts.
        storage: Of the paths that no mount covers.
        one_shot: It runs to completion, as a Job does.
    """

    workload: Workload
    image: Setting | None = None
    build: Build | None = None
    entrypoint: tuple[Setting, ...] | None = None
    command: tuple[Setting, ...] | None = None
    environment: Mapping[str, Setting] = field(factory=dict)
    working_directory: str = ""
    mounts: tuple[Mount, ...] = ()
    init: tuple[Container, ...] = ()
    hooks: tuple[tuple[Setting, ...], ...] = ()
    storage: Storage | None = None
    one_shot: bool = False
    unknown: tuple[Diagnostic, ...] = ()
    unknown_environment: tuple[Diagnostic, ...] = ()
    before_stop: tuple[Setting, ...] = ()
    preparers: tuple[Container, ...] = ()


@frozen
class Resource:
    """A Kubernetes object that is no built-in workload, such as an operator's or a ConfigMap."""

    kind: str
    workload: Workload
    tree: Tree
    unknown: tuple[Diagnostic, ...] = ()


@frozen
class Programs:
    """The installed systems' knowledge of executables, for the script interpreter."""

    #: Whether a command (its words) starts a server, given the image reference or "".
    is_server: Callable[[tuple[str, ...], str], bool]
    #: Whether a command is a client whose arguments describe a cluster.
    is_tool: Callable[[tuple[str, ...]], bool]
    #: Whether a script of the image, by its path, leaves settings and variables alone.
    is_harmless: Callable[[str, str], bool]
    #: Image reference -> what it contains.
    base_image: Callable[[str], BaseImage] = lambda image: BaseImage()
    #: The top folder of a release archive -> its known files.
    release_files: Callable[[str], Mapping[str, str]] = lambda name: {}
    #: Whether a name is that of a server's init script or unit.
    is_service: Callable[[str], bool] = lambda name: False
    #: Whether a text names a system.
    mentions: Callable[[str], bool] = lambda text: True
    #: Likewise, of one with `SystemSpec.spared`.
    spares: Callable[[str], bool] = lambda text: False
    #: Whether an unread command, by its text and location, is guessed to change nothing.
    excuses: Callable[[str, Place], bool] = lambda text, place: False
    #: Whether a command is a request to a server that is down, so that it fails without output.
    is_unanswered: Requests = lambda words: False


@frozen
class Command:
    """An expanded `docker build` or `compose up`. Its source is a file in the folder where it runs."""

    source: Source
    environment: Mapping[str, Setting]
    conditional: bool = False


@define
class Deployment:
    """Everything that a set of deployment files describes."""

    containers: list[Container] = field(factory=list)
    #: Started directly on a host, by a script or a unit.
    processes: list[Process] = field(factory=list)
    resources: list[Resource] = field(factory=list)
    #: Embedded or written files that no workload uses, with where they come from.
    texts: list[tuple[Source, Workload]] = field(factory=list)
    #: Files that could not be resolved. Each is reported if it mentions a known system.
    problems: list[tuple[Source, Diagnostic]] = field(factory=list)
    #: Files that a script copies unchanged, each named by its new path.
    copies: list[Source] = field(factory=list)
    commands: list[Command] = field(factory=list)
