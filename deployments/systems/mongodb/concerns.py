"""The version of a replica set, and the write concern that follows from it."""

from collections.abc import Iterator

from splitbrain.configuration.conclusions import Origin
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.formats import javascript_values as js
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.configuration.versions import EVER, Release, release_of
from splitbrain.models.mongodb.topology import MAJORITY, Topology
from splitbrain.models.systems.mongodb import images
from splitbrain.models.systems.mongodb.config import (
    JOURNAL_DEFAULT,
    flag,
    has_custom_defaults,
    known,
    number,
    rejected,
)
from splitbrain.models.systems.mongodb.fragments import STATUS, Description
from splitbrain.models.systems.mongodb.replica_sets import ReplicaSet
from splitbrain.models.systems.mongodb.settings import JOURNAL, ROLE, SCHEMA, uses_mmap
from splitbrain.models.systems.mongodb.shell import Script

_LAST_4 = (4, 4, *EVER)


def _official(found: ReplicaSet) -> bool:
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
    if versions or _official(found):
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


def open_default(found: ReplicaSet, layout: Topology) -> str:
    """Return why the default write concern may be either 1 or majority, if it may."""
    version = release(found)
    process = found.origin.process
    if layout.implicit_w != MAJORITY:
        shard = any(SCHEMA.value(node, ROLE).value == "shardsvr" for node in found.servers)
        return (
            "a shard takes its default write concern from mongos"
            if shard and version >= (5,)
            else ""
        )
    legacy = (process and process.program == "mongo") or any(n.contained for n in found.servers)
    if isinstance(found.origin, Description) and found.origin.fragment == STATUS:
        legacy = "writtenOpTime" not in found.origin.content.get("optimes").entries  # New in 8.0.
    elif found.packages and not any(node.image is images.OFFICIAL for node in found.servers):
        legacy = False
    elif isinstance(found.origin, Script) and found.origin.quoted:
        legacy = True
    if version == EVER and legacy and not _official(found):
        return "the version is not in the files, and the default write concern changed in 5.0"
    return ""


def require_default(found: ReplicaSet, layout: Topology) -> None:
    """Since 5.0 a reconfiguration must not change the implicit default write concern."""
    implicit = not (
        found.concerns or any(map(images.mode, found.servers)) or open_default(found, layout)
    )
    recent = _official(found) and release(found) >= (5,)
    if found.added_arbiter and implicit and recent and layout.implicit_w != MAJORITY:
        raise rejected(
            found.added_arbiter,
            "this arbiter changes the implicit default write concern; run setDefaultRWConcern first",
        )


def concerns(found: ReplicaSet) -> Iterator[js.Value]:
    """Yield the write concern document of each client, completed by the set's default."""
    config = found.config
    unset = js.Value(config.place, {})
    if has_custom_defaults(config):
        unset = config.get("settings").get("getLastErrorDefaults")
    defaults = [concern if concern.data else unset for concern in found.concerns] or [unset]
    for client in found.clients or [js.Value(config.place, {})]:
        applicable = [client] if "w" in client.entries else defaults
        for default in applicable:
            yield js.Value(
                client.place, known(default, "the write concern").entries | client.entries
            )


def write_concern(found: ReplicaSet, concern: js.Value, layout: Topology) -> Value:
    """Return `w`. An unacknowledged write (w: 0) is checked as w: 1."""
    w = known(concern.get("w"), "w")
    version = release(found)
    if isinstance(w.data, str) and w.data != MAJORITY:
        raise UnknownValueError(
            w.place,
            "write concerns that name a tag set are not modelled",
            "Pass --set w=N for the number of members that it needs.",
        )
    if flag(found.config, "configsvr") or any(
        SCHEMA.value(n, ROLE).value == "configsvr" for n in found.servers
    ):
        return derived(MAJORITY, "config servers are written with w: majority")
    if w.data is not None:
        text = (
            MAJORITY if w.data == MAJORITY else str(max(int(number(concern, "w", 1, high=50)), 1))
        )
        return Value(text, Origin("read", str(w.place)), w.place)
    if version < (5,):
        return assumed(
            "1", "clients use the default write concern, which is w: 1 before MongoDB 5.0"
        )
    if any(map(images.mode, found.servers)):
        return derived(MAJORITY, "Bitnami's image sets the default write concern")
    if (default := layout.implicit_w) != MAJORITY:
        return assumed(
            default, "clients use the default write concern, which an arbiter makes w: 1"
        )
    return assumed(
        default,
        f"clients use the implicit default write concern of MongoDB 5.0 and later, here w: {default}",
    )


def journaling(found: ReplicaSet, concern: js.Value, w: str, protocol: int) -> Value:
    """Return whether writes are journaled before they are acknowledged."""
    if release(found) < (4,):
        for node in found.servers:
            if not (journal := SCHEMA.value(node, JOURNAL)).value:
                return journal
    default = w == MAJORITY and flag(found.config, JOURNAL_DEFAULT, bool(protocol))
    place = (concern.entries.get("j") or found.config.get(JOURNAL_DEFAULT)).place
    return derived(flag(concern, "j", default), f"j, w and {JOURNAL_DEFAULT}", place)
