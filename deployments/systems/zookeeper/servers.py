"""One configured server: its list, its identity and its storage."""

import posixpath
import re
from collections.abc import Iterator, Mapping, Sequence

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Membership
from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.configuration.java import ANY_PROPERTY
from splitbrain.configuration.process import Storage
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.settings import Setting, require_filled, require_variables
from splitbrain.configuration.sources import Source
from splitbrain.spec.releases import Release
from splitbrain.systems.zookeeper import inputs
from splitbrain.systems.zookeeper.members import (
    ServerLine,
    ServerList,
    number,
    read_list,
    refused,
)
from splitbrain.systems.zookeeper.settings import MYID, PROPERTY

_LIST = re.compile(r"(?:ZOO|ZK|ZOOKEEPER)_SERVER(?:S|_[2-9])")
_HOST_FOLDER = re.compile(
    r"((?:.*/|^)(?:n|node|host|server|zk|zoo|zookeeper|kafka|broker|vm)[-_]?)(\d{1,3})/"
)


@frozen(eq=False)
class ZooServer:
    """A node with its dynamic configuration applied."""

    node: Node
    settings: Mapping[str, Setting]
    listed: ServerList
    #: None if the files do not show it.
    myid: Setting | None
    #: In place of `myid`, if that has a variable.
    unresolved_id: Setting | None = None

    @property
    def id(self) -> int | None:
        """The number in `myid`."""
        return number(self.myid, self.myid.text) if self.myid else None

    @property
    def own_line(self) -> ServerLine | None:
        """The line of its list that has its id, which may be 0."""
        return None if self.id is None else self.listed.entries.get(self.id)

    @property
    def place(self) -> Place:
        """The first line of its list."""
        return next((entry.place for entry in self.listed.entries.values()), self.node.place)

    @property
    def standalone(self) -> bool:
        """Whether it needs no other server to commit."""
        return len(self.listed.voters) < 2

    @property
    def release(self) -> Release:
        """Its version, or EVER if the files do not give it."""
        return self.node.workload.release

    def text(self, name: str) -> str:
        """Return a trimmed setting or Java property, or ""."""
        setting = self.settings.get(name) or self.settings.get(PROPERTY + name)
        return str(setting.value or "").strip() if setting else ""

    def answers_to(self, host: str) -> bool:
        """Whether the deployment gives it this host name."""
        workload = self.node.workload
        names = {name.lower() for name in (workload.hostname, *workload.aliases) if name}
        return host in names or host.partition(".")[0] == workload.hostname.lower() != ""

    def force_sync(self) -> Setting | None:
        """Return the line that decides forceSync. Raises InputError if it is unknown."""
        setting = (
            self.settings.get("forceSync")
            or self.settings.get(ANY_PROPERTY)
            or inputs.sourced_force_sync(self.node)
            or self.settings.get(PROPERTY + "forceSync")
        )
        if setting:
            require_variables([setting])
            require_filled(setting)
        return setting

    def storages(self) -> Iterator[tuple[str, Storage]]:
        """Yield each directory setting with its storage."""
        for name in ("dataDir", "dataLogDir"):
            # A standalone server has no verdict that its storage could change.
            if (setting := self.settings.get(name)) and not (setting.missing and self.standalone):
                require_variables([setting] if self.node.image else [])
                yield name, self.node.storage(posixpath.join(self.text(name), "version-2"))

    def ephemeral(self) -> tuple[str, Storage] | None:
        """Return a directory setting whose content is lost in a restart, with its storage."""
        return next((found for found in self.storages() if found[1].kind == "ephemeral"), None)


def read_server(node: Node, fragments: Sequence[Node] = ()) -> ZooServer:
    """Resolve a node.

    Raises InputError.

    Args:
        fragments: Dynamic configuration files given with it.
    """
    settings = dict(node.document.settings)
    if dynamic := settings.get("dynamicConfigFile"):
        for name, setting in settings.items():
            if name.startswith(inputs.MEMBERSHIP):
                raise refused(setting.place, f"{name} is set together with dynamicConfigFile")
        settings |= _dynamic(node, dynamic, fragments)
    lines = [name for name in settings if name.startswith("server.")]
    if len(lines) == 1 and node.workload.release < (3, 5):
        # These releases accept an entry without an election port, and ignore a list of one.
        short = re.fullmatch(r"[\w.-]+:\d{1,4}", settings[lines[0]].text.strip())
        settings = {name: s for name, s in settings.items() if not (short and name in lines)}
    listed = read_list(settings)
    myid = _myid(node)
    if myid and myid.missing:
        return ZooServer(node, settings, listed, None, unresolved_id=myid)
    return ZooServer(node, settings, listed, myid)


def _dynamic(node: Node, setting: Setting, fragments: Sequence[Node]) -> Mapping[str, Setting]:
    path = setting.text.strip()
    if node.files and (source := node.files.read(path)):
        return inputs.literal_settings(source)
    if len(fragments) == 1 and node.process is None:
        return fragments[0].document.settings
    message = f"the servers are listed in {path}, which is not in the files"
    raise UnknownValueError(setting.place, message, "Add that file.")


def _myid(node: Node) -> Setting | None:
    myid = node.document.settings.get(MYID)
    directory = node.document.settings.get("dataDir")
    if directory and node.files and not directory.missing:
        path = posixpath.join(directory.text.strip(), MYID)
        default = myid is not None and myid.form == "image"
        try:
            if source := node.files.read(path) or _myid_in_copy(node, posixpath.dirname(path)):
                first = source.text.partition("\n")[0].strip()
                if variables := re.findall(r"\$\{([A-Z_][A-Z\d_]*)\}", first):
                    return Setting(MYID, first, source.place(), tuple(variables))
                unresolved = source.missing or re.search(r"[${<]", first)
                return None if unresolved else Setting(MYID, first, source.place())
            # A volume may hold a myid already, which images leave alone.
            if default and node.storage(path).kind == "persistent":
                return None
        except InputError:
            if default:
                return None
    return myid


def _myid_in_copy(node: Node, data_directory: str) -> Source | None:
    """Return the myid of a copied data directory, if the dynamic file shows that zoo.cfg is in it."""
    dynamic = node.document.settings.get("dynamicConfigFile")
    if node.process or not (node.files and dynamic):
        return None
    folder = posixpath.dirname(dynamic.text.strip())
    if not (posixpath.isabs(folder) and folder.startswith(f"{data_directory}/")):
        return None
    return node.files.read(posixpath.relpath(f"{data_directory}/{MYID}", folder))


def ignored_list(server: ZooServer) -> Setting | None:
    """Return a variable that lists other servers, although this one runs standalone."""
    process = server.node.process
    if process and server.standalone:
        for name, variable in process.environment.items():
            several = name[-1].isdigit() or re.search(r":\d+:\d+.*[ ,;].*:\d+:\d", variable.text)
            if _LIST.fullmatch(name) and several and len(server.listed.entries) < 2:
                return evolve(variable, name=name)
    return None


def membership(node: Node) -> Membership:
    """Group servers by the hosts that they list."""
    try:
        server = read_server(node)
    except InputError:
        # `checks` reports the error, once for all servers that share these hosts.
        lines = (s.text for name, s in node.document.settings.items() if name.startswith("server."))
        hosts = (line.partition(":")[0].lower() for line in lines)
        return Membership(peers=frozenset(host for host in hosts if not is_local(host)))
    entries = server.listed.entries
    folder = _HOST_FOLDER.search(node.place.file) if node.count is None else None
    if len(entries) < 2:
        # In a folder per host, a file without a list belongs to the ensemble that lists its number.
        meant = [f"ignored list {node.place.file}"] if ignored_list(server) else []
        own = [f"{folder[1]}{int(folder[2])}"] if folder else meant
        return Membership(tokens=frozenset(own), lacks_list=True)
    addresses = {f"{entry.host}:{entry.port}": entry.host for entry in entries.values()}
    peers = frozenset(address for address, host in addresses.items() if not is_local(host))
    tokens = [] if peers else [" ".join(sorted(addresses))]
    if folder and int(folder[2]) in entries:
        tokens += [f"{folder[1]}{id}" for id in entries]
    return Membership(_member_name(server), peers=peers, tokens=frozenset(tokens))


def _member_name(server: ZooServer) -> str:
    node = server.node
    # Plain files stay unnamed, so that two with one myid are compared instead of taken for variants.
    name = server.myid.text if server.myid and node.count else ""
    if node.process and (host := _HOST_FOLDER.search(node.place.file)):
        # Hosts that share a myid are compared too.
        name = f"{name} {host[2]}".strip()
    return name
