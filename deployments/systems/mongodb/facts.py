"""What the files and the pasted output say about a MongoDB replica set."""

from collections.abc import Sequence

from attrs import frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.formats import javascript_values as js
from splitbrain.configuration.formats.javascript_values import GAP
from splitbrain.configuration.process import Storage
from splitbrain.configuration.system import Values
from splitbrain.spec.releases import EVER, Release, release_of
from splitbrain.systems.mongodb import images
from splitbrain.systems.mongodb.config import (
    SetMember,
    flag,
    has_custom_defaults,
    number,
    read_members,
)
from splitbrain.systems.mongodb.fragments import CONF, STATUS, Description
from splitbrain.systems.mongodb.replica_sets import ReplicaSet, server_of
from splitbrain.systems.mongodb.settings import (
    ENGINE,
    JOURNAL,
    MAJORITY_READS,
    PATH,
    ROLE,
    SCHEMA,
    data_path,
    last,
    uses_mmap,
)

CATCH_UP = "catchUpTimeoutMillis"
CHAINING = "chainingAllowed"
_LAST_4 = (4, 4, *EVER)


@frozen
class EphemeralMembers:
    """The members that lose their data when they restart."""

    #: Their positions in `MongoFacts.checked_members`, from 1.
    numbers: Sequence[int]
    #: That of the first such server.
    storage: Storage


@frozen(kw_only=True)
class MongoFacts:
    """One configuration of a replica set."""

    replica_set: ReplicaSet
    release: Release
    #: The members in the configuration.
    members: Sequence[SetMember]
    #: The number of members, which `--nodes` and `--set members` override.
    size: int
    #: The same as `members`, or empty if an option changes their number.
    checked_members: Sequence[SetMember]
    #: protocolVersion, which `--set` overrides.
    protocol: int
    #: The set is checked with elections that have terms, as in protocol version 1.
    has_terms: bool
    #: Also None for a single member, and with `--set ephemeral`.
    ephemeral: EphemeralMembers | None
    #: A new primary catches up without a time limit.
    catches_up: bool
    #: The secondaries replicate only from the primary.
    forbids_chaining: bool
    #: The machine of each checked member, or "" if it is unknown.
    machines: Sequence[str]

    @property
    def host_names(self) -> tuple[str, ...]:
        """The members' hosts, if all are known and distinct."""
        hosts = tuple(member.host for member in self.checked_members)
        return hosts if len({*hosts}) == self.size and GAP not in "".join(hosts) else ()

    @property
    def is_sharded(self) -> bool:
        """Whether the set is a shard, or holds the config servers."""
        return any(SCHEMA.find(node, ROLE) for node in self.replica_set.servers)

    def place_of(self, setting: str) -> Place:
        """Return the location of a field of the configuration's `settings`."""
        return self.replica_set.config.get("settings").get(setting).place


def read_facts(found: ReplicaSet, given: Values) -> MongoFacts:
    """Raises InputError if MongoDB rejects the configuration, or a deciding value is unknown."""
    version = release(found)
    members = read_members(found.config, version)
    _require_journal(found)
    _reject_removed_option(found)
    listed = given.get("members")
    size = given.get("nodes", listed.count(",") + 1 if listed else len(members))
    checked = members if size == len(members) else []
    protocol = given.get("protocol_version", _protocol(found, version))
    has_terms = bool(protocol or found.separate)
    settings = found.config.get("settings")
    return MongoFacts(
        replica_set=found,
        release=version,
        members=members,
        size=size,
        checked_members=checked,
        protocol=protocol,
        has_terms=has_terms,
        # These three raise on an unknown value, so each is read only if it can matter.
        ephemeral=None if "ephemeral" in given or size == 1 else _ephemeral(found, checked),
        catches_up=has_terms and _catches_up(settings, version),
        forbids_chaining=size > 1 and not flag(settings, CHAINING, default=True),
        machines=[_machine(found, member) for member in checked],
    )


def runs_known_image(found: ReplicaSet) -> bool:
    """Whether the servers run a known image with a known tag, such as `latest`.

    `latest` was an older release if the files need MMAPv1 or the mongo shell.
    """
    shell = found.origin.process.program if found.origin.process else ""
    dated = shell == "mongo" or any(map(uses_mmap, found.servers))
    if dated and not any(node.workload.version for node in found.servers):
        return False
    return any(
        node.image not in (None, images.CUSTOM)
        and node.process
        and node.process.image
        and not node.process.image.missing
        for node in found.servers
    )


def release(found: ReplicaSet) -> Release:
    """Return the oldest server's release, or else the newest that fits the configuration."""
    versions = [node.workload.release for node in found.servers if node.workload.version]
    if versions or runs_known_image(found):
        return min(versions, default=EVER)
    config = found.config
    origin = found.origin
    installed = {release_of(package.text) for package in found.packages}
    if installed and min(installed) < (5,) and not isinstance(origin, Description):
        return min(installed)
    if any(map(uses_mmap, found.servers)) and number(config, "protocolVersion", 1):
        return (3, 6, *EVER)
    if isinstance(origin, Description) and origin.fragment == STATUS:
        old = "votingMembersCount" not in origin.content.entries
    else:
        old = any("slaveDelay" in member.entries for member in config.get("members").elements)
        if old and isinstance(origin, Description) and "protocolVersion" not in config.entries:
            return (3, 0, *EVER)
    if not number(config, "protocolVersion", 1):
        return (3, 6, *EVER)
    return _LAST_4 if old or has_custom_defaults(config) else EVER


def _require_journal(found: ReplicaSet) -> None:
    for node in found.servers:
        journal = SCHEMA.value(node, JOURNAL)
        engine = SCHEMA.value(node, ENGINE).value
        if (
            journal.place
            and not journal.value
            and engine == "wiredTiger"
            and release(found) >= (4,)
        ):
            raise InputError(
                journal.place, "since 4.0 a replica set member does not start without its journal"
            )


def _reject_removed_option(found: ReplicaSet) -> None:
    for node in found.servers:
        option = last(node, MAJORITY_READS)
        if option and node.workload.version and node.workload.release >= (8, 3):
            message = f"MongoDB 8.3 has no option {option.name}, so this member does not start"
            raise InputError(option.place, message, "Remove it.")


def _protocol(found: ReplicaSet, version: Release) -> int:
    # rs.conf() omits protocolVersion if it is 0.
    is_printed = found.origin.fragment == CONF and "version" in found.config.entries
    default = version >= (3, 2) and (not is_printed or version >= (4,))
    return int(number(found.config, "protocolVersion", int(default)))


def _catches_up(settings: js.Value, version: Release) -> bool:
    unlimited = -1
    default = unlimited if version >= (3, 6) else 0
    return number(settings, CATCH_UP, default, low=unlimited) == unlimited


def _storage(node: Node) -> Storage:
    """Return the storage of a server's data."""
    engine = SCHEMA.value(node, ENGINE)
    if engine.place and engine.value in ("inMemory", "ephemeralForTest"):
        return Storage("ephemeral", "the in-memory storage engine", engine.place)
    if node.contained:
        return node.storage(data_path(node))
    setting = SCHEMA.find(node, PATH)
    return node.host_storage(setting.text if setting else "")


def _ephemeral(found: ReplicaSet, members: Sequence[SetMember]) -> EphemeralMembers | None:
    """A member whose server is not identified may be any server that no other member is."""
    lost = {node: disk for node in found.servers if (disk := _storage(node)).kind == "ephemeral"}
    servers = [server_of(found.servers, member.host, member.port) for member in members]
    numbers = [
        n
        for n, node in enumerate(servers, 1)
        if node in lost or (not node and lost.keys() - {*servers})
    ]
    if lost and (numbers or not members):
        return EphemeralMembers(numbers, next(iter(lost.values())))
    return None


def _machine(found: ReplicaSet, member: SetMember) -> str:
    node = server_of(found.servers, member.host, member.port)
    return (node.workload.host if node else "") or ("" if GAP in member.host else member.host)
