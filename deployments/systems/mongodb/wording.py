"""The sentences of a MongoDB check: its open values, its assumptions, and why it has no verdict."""

from collections.abc import Iterator

from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.configuration.settings import Guess
from splitbrain.models.mongodb.topology import MAJORITY
from splitbrain.systems.mongodb.config import (
    rejected,
)
from splitbrain.systems.mongodb.facts import MongoFacts
from splitbrain.systems.mongodb.fragments import STATUS, Description
from splitbrain.systems.mongodb.images import STANDARD
from splitbrain.systems.mongodb.shell import QUOTED, RUNBOOK

SINGLE_MEMBER = "a replica set of one member: no replica and no failover"
#: Why the default write concern is open.
DEFAULT_FROM_MONGOS = "a shard takes its default write concern from mongos"
DEFAULT_BY_VERSION = "the version is not in the files, and the default write concern changed in 5.0"
#: Why it is assumed to be w: 1.
DEFAULT_BEFORE_5 = "clients use the default write concern, which is w: 1 before MongoDB 5.0"
DEFAULT_WITH_ARBITER = "clients use the default write concern, which an arbiter makes w: 1"


def implicit_default(w: str) -> str:
    return f"clients use the implicit default write concern of MongoDB 5.0 and later, here w: {w}"


def any_write_concern(why: str) -> Choice:
    return Choice("w", {MAJORITY: MAJORITY, "1": "1"}, why, "--set w=")


def assumptions(facts: MongoFacts) -> Iterator[str]:
    """What the table takes for granted."""
    found = facts.replica_set
    if found.origin.fragment == STATUS:
        yield "priorities, delays and settings have their defaults; rs.status() does not show them"
    elif found.origin.fragment in (QUOTED, RUNBOOK):
        yield f"the replica set is configured with the commands quoted at {found.origin.place}"
    elif not isinstance(found.origin, Description):
        yield "the commands in the files succeed, and nothing else reconfigures the replica set"
    if found.packages and not any(n.workload.version or n.image in STANDARD for n in found.servers):
        oldest = min(found.packages, key=lambda package: package.text)
        yield f"the servers run version {oldest.text}, as at {oldest.place}"
    for place in dict.fromkeys(found.skipped):
        yield f"the command at {place} is not run"
    if len(found.servers) < len(facts.members):
        yield "members that the files do not deploy are running and keep their data"
    if not found.clients:
        yield "no client overrides the default write concern"


def separate_servers(count: int) -> Guess:
    text = f"{count} servers are separate although their replica sets have one name"
    return Guess(text, "members/separate")


def arbiter_changes_default(place: Place) -> InputError:
    return rejected(
        place,
        "this arbiter changes the implicit default write concern; run setDefaultRWConcern first",
    )


def tag_set(place: Place) -> UnknownValueError:
    return UnknownValueError(
        place,
        "write concerns that name a tag set are not modelled",
        "Pass --set w=N for the number of members that it needs.",
    )
