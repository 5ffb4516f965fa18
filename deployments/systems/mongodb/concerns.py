"""Decides on the write concerns of a replica set's clients."""

from collections.abc import Iterator

from splitbrain.configuration.conclusions import Origin
from splitbrain.configuration.formats import javascript_values as js
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.models.mongodb.topology import MAJORITY, Topology
from splitbrain.spec.releases import EVER
from splitbrain.systems.mongodb import images, wording
from splitbrain.systems.mongodb.config import (
    JOURNAL_DEFAULT,
    flag,
    has_custom_defaults,
    known,
    number,
)
from splitbrain.systems.mongodb.facts import release, runs_known_image
from splitbrain.systems.mongodb.fragments import STATUS, Description
from splitbrain.systems.mongodb.replica_sets import ReplicaSet
from splitbrain.systems.mongodb.settings import JOURNAL, ROLE, SCHEMA
from splitbrain.systems.mongodb.shell import MongoScript


def open_default(found: ReplicaSet, layout: Topology) -> str:
    """Return why the default write concern may be either 1 or majority, if it may."""
    version = release(found)
    process = found.origin.process
    if layout.implicit_w != MAJORITY:
        shard = any(SCHEMA.value(node, ROLE).value == "shardsvr" for node in found.servers)
        return wording.DEFAULT_FROM_MONGOS if shard and version >= (5,) else ""
    legacy = (process and process.program == "mongo") or any(n.contained for n in found.servers)
    if isinstance(found.origin, Description) and found.origin.fragment == STATUS:
        legacy = "writtenOpTime" not in found.origin.content.get("optimes").entries  # New in 8.0.
    elif found.packages and not any(node.image in images.STANDARD for node in found.servers):
        legacy = False
    elif isinstance(found.origin, MongoScript) and found.origin.quoted:
        legacy = True
    if version == EVER and legacy and not runs_known_image(found):
        return wording.DEFAULT_BY_VERSION
    return ""


def require_default(found: ReplicaSet, layout: Topology) -> None:
    """Since 5.0 a reconfiguration must not change the implicit default write concern."""
    implicit = not (
        found.concerns or any(map(images.mode, found.servers)) or open_default(found, layout)
    )
    recent = runs_known_image(found) and release(found) >= (5,)
    if found.added_arbiter and implicit and recent and layout.implicit_w != MAJORITY:
        raise wording.arbiter_changes_default(found.added_arbiter)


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
        raise wording.tag_set(w.place)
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
        return assumed("1", wording.DEFAULT_BEFORE_5)
    if any(map(images.mode, found.servers)):
        return derived(MAJORITY, "Bitnami's image sets the default write concern")
    if (default := layout.implicit_w) != MAJORITY:
        return assumed(default, wording.DEFAULT_WITH_ARBITER)
    return assumed(default, wording.implicit_default(default))


def journaling(found: ReplicaSet, concern: js.Value, w: str, protocol: int) -> Value:
    """Return whether writes are journaled before they are acknowledged."""
    if release(found) < (4,):
        for node in found.servers:
            if not (journal := SCHEMA.value(node, JOURNAL)).value:
                return journal
    default = w == MAJORITY and flag(found.config, JOURNAL_DEFAULT, bool(protocol))
    place = (concern.entries.get("j") or found.config.get(JOURNAL_DEFAULT)).place
    return derived(flag(concern, "j", default), f"j, w and {JOURNAL_DEFAULT}", place)
