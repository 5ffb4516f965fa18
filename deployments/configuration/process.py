"""A server process as a deployment starts it, whatever the deployment format."""

from collections.abc import Callable, Mapping, Sequence
from posixpath import basename
from typing import Literal, NamedTuple, Protocol

from attrs import field, frozen

from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.settings import Setting, Workload
from splitbrain.configuration.sources import Source

#: Selects commands by their words.
Requests = Callable[[tuple[str, ...]], bool]


class Volume(NamedTuple):
    """The volume from which a directory is mounted."""

    #: A Docker volume or host path, an anonymous volume, a claim, or a pod's own claim.
    kind: Literal["", "docker", "anonymous", "claim", "template"] = ""
    #: The name of the source, and the directory's path in it; "" if no other server can use it.
    name: str = ""


@frozen
class Storage:
    """Whether a directory survives a restart of its node."""

    #: `ephemeral` for an emptyDir, a tmpfs or a pod's own file system; `persistent` for a volume or
    #: a claim; `assumed` if it is kept as far as the files show (a host's disk, the file system of
    #: a Docker container that is restarted in place).
    kind: Literal["persistent", "ephemeral", "assumed"]
    #: For messages, as in "the emptyDir volume data".
    description: str
    place: Place
    read_only: bool = False
    source: Volume = field(factory=Volume, eq=False)


class Files(Protocol):
    """The file system that a server sees. Relative paths start at its working directory."""

    def read(self, path: str) -> Source | None:
        """Return a file, or None if the deployment does not provide it (the image still may).

        Raises InputError if it is or may be provided, but its content is unknown.
        """

    def list(self, directory: str) -> Sequence[str]:
        """Return the sorted names that the deployment provides in a directory. Raises like `read`."""

    def find(self, name: str) -> Sequence[str]:
        """Return the paths of mounted and written files with this base name. Never raises."""

    def storage(self, directory: str) -> Storage:
        """Return the storage behind a directory. Raises InputError if it is unknown."""


class Restart(Protocol):
    """Repeats the commands that start a server."""

    def __call__(
        self, saved: Mapping[str, str] | None, *, unanswered: Requests = ...
    ) -> Sequence[Process]:
        """Return the servers and tools of that start. Raises InputError.

        saved: the texts that the server has saved, by path; None repeats the first start.
        unanswered: the commands that fail, because the server that they ask is down.
        """


@frozen
class Process:
    """One process, after init containers and start scripts have run.

    Raises InputError.
    """

    workload: Workload
    files: Files = field(eq=False)
    image: Setting | None = None
    #: The command that is finally executed, without wrappers (sh -c, exec, env, gosu, tini).
    #: Without `overrides_entrypoint` these words go to the image's own entry point, so they may be
    #: empty or start with an option. An unresolved word or variable has `missing`.
    argv: tuple[Setting, ...] = ()
    overrides_entrypoint: bool = False
    environment: Mapping[str, Setting] = field(factory=dict)
    #: Constructs that may change anything about the process, and were not applied.
    unknown: tuple[Diagnostic, ...] = ()
    #: Sources that may set any variable, such as an absent `envFrom`.
    unknown_environment: tuple[Diagnostic, ...] = ()
    #: The command that runs before its container is stopped.
    before_stop: tuple[Setting, ...] = ()
    #: The variables that a script has set, which it does after the image's entry point.
    assigned: frozenset[str] = field(default=frozenset(), eq=False)
    #: Whether its service manager makes a folder read-only for it.
    is_protected: Callable[[str], bool] = field(default=lambda path: False, eq=False, repr=False)
    #: None if the commands that prepare it run only once.
    restart: Restart | None = field(default=None, eq=False, repr=False)

    @property
    def program(self) -> str:
        """The file name of the executable; empty if the image chooses it."""
        first = self.argv[0].text if self.argv else ""
        return "" if first.startswith("-") else basename(first)

    @property
    def variables(self) -> dict[str, str]:
        """The environment variables whose values are known."""
        return {
            name: variable.value
            for name, variable in self.environment.items()
            if isinstance(variable.value, str) and not variable.missing
        }

    def variable(self, *names: str) -> Setting | None:
        """Return the first of these variables that is not empty."""
        found = filter(None, map(self.environment.get, names))
        return next((variable for variable in found if variable.value or variable.missing), None)
