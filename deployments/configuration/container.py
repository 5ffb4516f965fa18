"""The common result of all deployment formats, before start commands are interpreted."""

from collections.abc import Callable, Mapping

from attrs import define, field, frozen

from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.distributions import BaseImage
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.process import Process, Storage
from splitbrain.configuration.settings import Setting, Workload
from splitbrain.configuration.sources import Source
from splitbrain.host.ospath import Path

#: A workload with more replicas is not expanded, and gets no verdict.
MAX_REPLICAS = 100


@frozen
class Mount:
    """A file or directory at `target` in a container. It is empty unless a field gives content.

    path: a bind mount's source, not yet looked up in the workspace.
    files: inline content by path relative to `target`; the key "" is `target` itself.
    absent: content that is not in the files, as in "the ConfigMap zk".
    volume, sub_path: identify a volume that the container shares with its init containers.
    host_path: a bind mount's source as it is written, if it may be on another machine.
    created: Docker creates its source, empty, if it does not exist, and no other container writes it.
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
    parent: "Build | None" = None


@frozen
class Container:
    """One replica of a container.

    `workload.replicas` is "1", located where the count is set. If the count is unknown, a single
    container stands for all, and `replicas` is None or has `missing`.

    entrypoint, command: None keeps the image's.
    init: containers that run first. hooks: commands that run beside it (health checks, postStart).
    before_stop: the command that runs before it is stopped.
    preparers: other services that run before each of its starts, and may change its mounts.
    storage: of the paths that no mount covers. one_shot: it runs to completion, as a Job does.
    """

    workload: Workload
    image: Setting | None = None
    build: Build | None = None
    entrypoint: tuple[Setting, ...] | None = None
    command: tuple[Setting, ...] | None = None
    environment: Mapping[str, Setting] = field(factory=dict)
    working_directory: str = ""
    mounts: tuple[Mount, ...] = ()
    init: tuple["Container", ...] = ()
    hooks: tuple[tuple[Setting, ...], ...] = ()
    storage: Storage | None = None
    one_shot: bool = False
    unknown: tuple[Diagnostic, ...] = ()
    unknown_environment: tuple[Diagnostic, ...] = ()
    before_stop: tuple[Setting, ...] = ()
    preparers: tuple["Container", ...] = ()


@frozen
class Resource:
    """A Kubernetes object that is no built-in workload, such as an operator's or a ConfigMap."""

    kind: str
    workload: Workload
    tree: Tree
    unknown: tuple[Diagnostic, ...] = ()


@frozen
class Programs:
    """The installed systems' knowledge of executables, for the script interpreter.

    is_server: whether a command (its words) starts a server, given the image reference or "".
    is_tool: whether a command is a client whose arguments describe a cluster.
    is_harmless: whether a script of the image, by its path, leaves settings and variables alone.
    is_service: whether a name is that of a server's init script or unit.
    base_image: image reference -> what it contains.
    release_files: the top folder of a release archive -> its known files.
    mentions: whether a text names a system. spares: likewise, of one with `SystemSpec.spared`.
    excuses: whether an unread command, by its text and location, is guessed to change nothing.
    """

    is_server: Callable[[tuple[str, ...], str], bool]
    is_tool: Callable[[tuple[str, ...]], bool]
    is_harmless: Callable[[str, str], bool]
    base_image: Callable[[str], BaseImage] = lambda image: BaseImage()
    release_files: Callable[[str], Mapping[str, str]] = lambda name: {}
    is_service: Callable[[str], bool] = lambda name: False
    mentions: Callable[[str], bool] = lambda text: True
    spares: Callable[[str], bool] = lambda text: False
    excuses: Callable[[str, Place], bool] = lambda text, place: False


@frozen
class Command:
    """An expanded `docker build` or `compose up`. Its source is a file in the folder where it runs."""

    source: Source
    environment: Mapping[str, Setting]
    conditional: bool = False


@define
class Deployment:
    """Everything that a set of deployment files describes.

    processes: started directly on a host, by a script or a unit.
    texts: embedded or written files that no workload uses, with where they come from.
    copies: files that a script copies unchanged, each named by its new path.
    problems: files that could not be resolved. Each is reported if it mentions a known system.
    """

    containers: list[Container] = field(factory=list)
    processes: list[Process] = field(factory=list)
    resources: list[Resource] = field(factory=list)
    texts: list[tuple[Source, Workload]] = field(factory=list)
    problems: list[tuple[Source, Diagnostic]] = field(factory=list)
    copies: list[Source] = field(factory=list)
    commands: list[Command] = field(factory=list)
