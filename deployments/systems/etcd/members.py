"""One etcd server: its name, peers and storage, and the checks that it makes when it starts."""

import re
from collections.abc import Mapping
from fnmatch import fnmatchcase

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Membership
from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.configuration.grouping.machines import machine_among
from splitbrain.configuration.process import Storage
from splitbrain.configuration.rules.pitfalls import by_name, plain
from splitbrain.configuration.rules.quorum import is_local, parse_address
from splitbrain.configuration.settings import (
    Platform,
    Setting,
    require_filled,
    require_variables,
    with_id,
)
from splitbrain.configuration.shell.filesystem import FileSystem
from splitbrain.spec.releases import EVER, Release
from splitbrain.systems.etcd.settings import DISCOVERY, FLAG, SCHEMA, from_variables, refused

MAX_MEMBERS = 99
_ADVERTISE = "initial-advertise-peer-urls"
_LISTEN = "listen-peer-urls"
_STATE = "initial-cluster-state"
_TOKEN = "initial-cluster-token"
_DEFAULT_TOKEN = "etcd-cluster"
_OWN_URLS = (_ADVERTISE, _LISTEN, "advertise-client-urls", "listen-client-urls")
_LOOPBACK = {"localhost", "127.0.0.1", "::1"}
Peers = Mapping[str, frozenset[str]]
PLACEHOLDER = r"\$\{[^{}]*\}|\$\([^()]*\)|\$\w+"
#: A placeholder that the user is meant to replace, each time with another value.
_BLANK = r"(?i:(?<![\w-])(?:[\dx]{1,3}\.){3}x{1,3}\b)|<[\w .-]+>"
#: A `_BLANK`, or a placeholder that `sed` replaces with one value throughout.
_UNFILLED = re.compile(
    _BLANK + r"|(__|##|@|%)\w+\1|\{\w+\}|\b[A-Z]+(?:_[A-Z]+)*_(?:NAME|IP|HOST)\b"
)
_URL = re.compile(rf"(?:https?|unixs?|{PLACEHOLDER})://[^/]+:(?:\d+|{PLACEHOLDER})")


@frozen(eq=False)
class EtcdServer:
    """A node, and the peer URLs of its `initial-cluster` by member name."""

    node: Node
    peers: Peers

    def find(self, name: str) -> Setting | None:
        """Return a setting, or None if it is unset."""
        return SCHEMA.find(self.node, name)

    def text(self, name: str) -> str:
        """Return the text of a setting, which may be unresolved, or its default."""
        setting = self.find(name)
        return setting.text if setting else SCHEMA.value(self.node, name).value or ""

    def resolved(self, *names: str) -> bool:
        """Whether the files determine these settings."""
        found = filter(None, map(self.find, names))
        return not any(setting.missing or _UNFILLED.search(setting.text) for setting in found)

    def place(self, name: str = "initial-cluster") -> Place:
        """Return the line of a setting, or the node's own."""
        return (self.find(name) or self.node).place

    @property
    def name(self) -> str:
        """Its name; empty if that is unresolved and may be any listed member."""
        given = self.resolved("name") and not (self.node.fragment or self.is_misnamed)
        return self.text("name") if given else ""

    @property
    def is_misnamed(self) -> bool:
        """Whether its list lacks its name, which is only assumed to be its host's."""
        workload = self.node.workload
        name = self.text("name")
        assumed = bool(with_id(workload.notes, "inventory-names")) and name in (
            workload.hostname,
            workload.hostname.partition(".")[0],
        )
        return assumed and len(self.peers) > 1 and name not in self.peers

    @property
    def discovery(self) -> Setting | None:
        """The discovery service or DNS domain that provides its peers."""
        return next(filter(None, map(self.find, DISCOVERY)), None)

    @property
    def release(self) -> Release:
        """Its version, or `EVER` if the files do not give it."""
        return self.node.workload.release

    def ephemeral(self) -> Storage | None:
        """Return the storage of its data or WAL, if a restart empties it."""
        for setting in filter(None, map(self.find, ("data-dir", "wal-dir"))):
            if self.node.contained and not (setting.text.startswith("/") and _is_inline(setting)):
                require_variables([setting])
        wal = self.text("wal-dir")
        found = (self.storage(), *([self.node.storage(wal)] if wal else []))
        return next((storage for storage in found if storage.kind == "ephemeral"), None)

    def storage(self) -> Storage:
        """Return the storage of its data directory."""
        return self.node.storage(self._member_directory)

    def wiped(self) -> Place | None:
        """Return the command that deletes its data at its start, unless it starts a whole cluster."""
        files = self.node.files
        node = self.node
        if not isinstance(files, FileSystem) or (
            node.workload.platform is Platform.SCRIPT and node.count
        ):
            return None
        path = files.resolve(self._member_directory)
        parts = path, f"{path}/wal"
        for name, place in files.wiped.items():
            if any(fnmatchcase(f"{part}/", f"{name.rstrip('/')}/*") for part in parts):
                return place
        return None

    @property
    def _member_directory(self) -> str:
        return (self.text("data-dir") or f"{self.name}.etcd") + "/member"

    def shadowed(self) -> Setting | None:
        """Return a variable that is also given as a flag, which etcd 3.4 and later reject."""
        process = self.node.process
        settings = self.node.document.settings
        variables = from_variables(process.environment.values() if process else ())
        both = (name for name in variables if name in settings and settings[name].form == FLAG)
        # etcd ignores an empty variable, so one with a known value decides.
        return min(
            (variables[name] for name in both), key=lambda each: bool(each.missing), default=None
        )


def _is_inline(setting: Setting) -> bool:
    """Whether only placeholders in the value are unresolved, and no condition or loop."""
    placeholders = " ".join(re.findall(PLACEHOLDER, setting.text))
    return all(name in placeholders for name in setting.missing)


def read_server(node: Node) -> EtcdServer:
    """Parse `initial-cluster`. Names, hosts and ports may be unresolved if the entries are explicit."""
    setting = SCHEMA.find(node, "initial-cluster")
    peers: dict[str, frozenset[str]] = {}
    if setting is None:
        return EtcdServer(node, peers)
    if not _is_inline(setting):
        require_variables([setting])
    for entry in filter(None, str(setting.value).strip().split(",")):
        name, _, url = entry.rstrip().partition("=")
        if not _URL.fullmatch(url):
            require_variables([setting])
            require_filled(setting)
            if re.fullmatch(r"[A-Z_]+", entry):
                message = f"initial-cluster has the placeholder {entry}: render the template first"
                raise UnknownValueError(setting.place, message)
            message = f"entry {len(peers) + 1} of initial-cluster is not NAME=http://HOST:PORT"
            raise refused(setting.place, message)
        if re.search(_BLANK, url) and any(url in urls for urls in peers.values()):
            url = url.replace("://", f"://{len(peers)}.", 1)  # It stands for another host.
        if url in peers.get(name, ()):
            require_variables([setting])  # Two unknown entries may be two members.
        peers[name] = peers.get(name, frozenset()) | {url}
    if len(peers) > MAX_MEMBERS:
        raise InputError(setting.place, f"initial-cluster has more than {MAX_MEMBERS} members")
    return EtcdServer(node, peers)


def host_of(urls: frozenset[str]) -> str:
    """Return the host of a member."""
    return parse_address(min(urls))[0]


def membership(node: Node) -> Membership:
    """Members belong together if they share a peer URL or a discovery service.

    Those that list no peer but set the same token are meant to be one cluster too.
    """
    server = read_server(node)
    own = server.peers.get(server.name) or server.text(_ADVERTISE).split(",")
    listed = [url for urls in server.peers.values() for url in urls]
    tokens = {server.discovery.text} if server.discovery else set()
    if len(server.peers) > 1:
        tokens.add(",".join(sorted(listed)))
    else:
        if token := server.find(_TOKEN):
            # A machine whose member lists only its loopback address keeps that cluster to itself.
            private = server.peers and all(is_local(host_of(u)) for u in server.peers.values())
            machine = node.workload.name if private and not node.image else ""
            tokens.add(f"{token.text} in {node.place.file} {machine}")
        own = [url for url in own if not is_local(parse_address(url)[0])]
        listed = []
    names, peers = (frozenset(":".join(parse_address(u)) for u in urls) for urls in (own, listed))
    lacks_list = not (server.peers or server.discovery)
    member = Membership(server.name, names, peers, tokens=frozenset(tokens), lacks_list=lacks_list)
    return _with_token(member, server) if _has_only_token(server) else member


def _has_only_token(server: EtcdServer) -> bool:
    """Whether its token is the only sign of the cluster for which a member is meant."""
    token = server.find(_TOKEN)
    if not (token and token.text and server.name and server.resolved(_TOKEN)):
        return False
    if server.discovery or len(server.peers) > 1:
        return False
    # Guides for a single node have it list itself, and spell out the default token.
    return not (server.peers and token.text == _DEFAULT_TOKEN)


def _with_token(member: Membership, server: EtcdServer) -> Membership:
    """Let a token count between the files of several hosts."""
    given = (plain(by_name(server.node, name)) for name in _OWN_URLS)
    urls = [url for text in given for url in text.split(",") if url]
    machine = machine_among(server.node, urls)
    if server.node.workload.private_network and not machine:
        return member  # Projects with a network each often copy one example, with its token.
    hosts = {parse_address(url)[0] for url in urls}
    hosts |= {host_of(own) for own in server.peers.values()}
    if hosts and hosts <= _LOOPBACK:
        if server.node.workload.machine:
            return member  # Each machine of a Vagrantfile or an inventory has its own loopback.
        # On one machine, files with the same peer URL are alternatives, whatever their names.
        member = evolve(member, name=parse_address(server.text(_ADVERTISE))[1])
    return evolve(member, cluster_ids=frozenset({server.text(_TOKEN)}), machine=machine)


def validate(server: EtcdServer) -> None:
    """Raise InputError if etcd refuses to start with these settings."""
    _validate_timeouts(server)
    if server.discovery and server.peers:
        message = "multiple discovery or bootstrap flags are set: etcd does not start"
        raise InputError(server.discovery.place, message, "Keep only one.")
    variable = server.shadowed()
    if variable and not variable.missing and (3, 4) <= server.release < EVER:
        message = f"the variable for {variable.name} is shadowed by the flag: etcd does not start"
        raise InputError(variable.place, message, "Remove one of them.")
    if not server.peers:
        return
    urls = [url for urls in server.peers.values() for url in urls]
    if len({*urls}) < len(urls):
        raise InputError(server.place(), "initial-cluster has a duplicate URL: etcd does not start")
    # Flags may add to an environment file or a chart; the other formats show all settings.
    complete = server.node.document.format in (FLAG, "yaml")
    if server.name in server.peers:
        shown = complete or (server.find(_ADVERTISE) and server.find(_LISTEN))
        if shown and len(server.peers) > 1:
            _validate_urls(server)
        return
    named = server.name and (complete or server.find("name"))
    # etcd replaces the default list by one with the member's own name.
    explicit = server.text("initial-cluster") != "default=http://localhost:2380"
    if named and explicit and not re.search(PLACEHOLDER, " ".join(server.peers)):
        message = f"couldn't find local name {server.name!r} in initial-cluster"
        raise InputError(server.place("name"), f"{message}: this member cannot bootstrap")


def _validate_timeouts(server: EtcdServer) -> None:
    names = ("heartbeat-interval", "election-timeout")
    if server.resolved(*names):
        heartbeat, election = (SCHEMA.value(server.node, name) for name in names)
        if not 0 < 5 * heartbeat.value <= election.value <= 50_000:
            raise refused(
                election.place or server.place(names[0]),
                f"election-timeout ({election.value} ms) must be at least 5 times a positive"
                f" heartbeat-interval ({heartbeat.value} ms), and at most 50000",
            )


def _validate_urls(server: EtcdServer) -> None:
    own = server.peers[server.name]
    bound = {parse_address(url)[0] for url in server.text(_LISTEN).split(",")}
    if not server.resolved("initial-cluster"):
        return
    if bound <= _LOOPBACK and not is_local(host_of(own)):
        message = f"{server.name} listens for peers only on loopback, so they may not reach it"
        raise UnknownValueError(server.place(_LISTEN), message, f"Set {_LISTEN}.")
    advertised = {url.strip() for url in server.text(_ADVERTISE).split(",")}
    if server.find(_ADVERTISE):
        for name, urls in server.peers.items():
            if advertised & urls and not advertised & own:
                message = (
                    f"this member is named {server.name}, but advertises the peer URL of {name}"
                )
                raise InputError(
                    server.place("name"), message, "Give each its own name and peer URL."
                )
    # If it listens on 0.0.0.0, etcd advertises the host's default address.
    detected = not server.find(_ADVERTISE) and "0.0.0.0" in bound
    if server.resolved(_ADVERTISE) and server.text(_STATE) == "new" and not detected:
        for url in server.text(_ADVERTISE).split(","):
            if not any(_may_match(url.strip(), other) for other in own):
                message = (
                    f"{_ADVERTISE} differs from the entry for {server.name} in initial-cluster"
                )
                raise InputError(server.place(_ADVERTISE), f"{message}: it cannot bootstrap")


def _may_match(first: str, second: str) -> bool:
    """etcd compares URLs after resolving their host names."""
    host, port = parse_address(first)
    other, other_port = parse_address(second)
    numeric = re.fullmatch(r"[\d.]+", host + other)
    hosts = host == other if numeric else is_local(host) == is_local(other)
    return hosts and port == other_port and first.partition(":")[0] == second.partition(":")[0]
