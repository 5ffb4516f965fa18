"""A replica set configuration document, validated as MongoDB validates it."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from difflib import get_close_matches

from attrs import frozen

from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError, refusal
from splitbrain.configuration.formats.javascript_values import GAP, Value
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.models.mongodb.topology import (
    ARBITER,
    DELAYED,
    DELAYED_NONVOTING,
    NO_INDEXES,
    NONVOTING,
)
from splitbrain.spec.releases import Release
from splitbrain.traces.characters import printable

PORT = "27017"
MAX_MEMBERS = 50
MAX_VOTERS = 7
JOURNAL_DEFAULT = "writeConcernMajorityJournalDefault"
_FIELDS = f"_id version term members settings protocolVersion configsvr repaired {JOURNAL_DEFAULT}"
_MEMBER_FIELDS = (
    "_id host arbiterOnly buildIndexes hidden priority tags votes horizons"
    " slaveDelay secondaryDelaySecs"
)


@frozen
class SetMember:
    place: Place
    host: str
    port: str
    priority: float = 1
    votes: int = 1
    arbiter: bool = False
    delayed: bool = False
    unindexed: bool = False


def address(text: str) -> tuple[str, str]:
    """Return the host and port of a member."""
    host, port = parse_address(text)
    return host, port or PORT


def known(value: Value, name: str) -> Value:
    """Return a value that can decide the result. Raises UnknownValueError."""
    if value.doubt:
        message = f"{name} is only known when the script runs"
        raise UnknownValueError(value.place, message, "Check the output of rs.conf() instead.")
    return value


def number(
    document: Value, name: str, default: float, low: float = 0, high: float = 2**63
) -> float:
    """Return a numeric field, which may be Extended JSON or a serialised Long."""
    value = known(document.get(name), name)
    data = default if value.data is None else value.data
    for key in value.entries.keys() & {"$numberInt", "$numberLong", "$numberDouble", "low"}:
        with suppress(ValueError):
            data = float(value.get(key).text)
    if isinstance(data, bool) or not isinstance(data, int | float) or not low <= data <= high:
        limit = f" to {high:.0f}" if high < 2**63 else ""
        raise rejected(value.place, f"{name} must be a number from {low:.0f}{limit}")
    return data


def flag(document: Value, name: str, default: bool = False) -> bool:
    """Return a boolean field. MongoDB also accepts a number."""
    value = known(document.get(name), name)
    if not isinstance(value.data, bool | float | None):
        raise rejected(value.place, f"{name} must be true or false")
    return default if value.data is None else value.truthy


def rejected(place: Place, problem: str) -> InputError:
    return refusal(place, problem, claim="MongoDB rejects this configuration: {}")


def read_members(config: Value, release: Release) -> list[SetMember]:
    """Return the members of a valid configuration. Raises InputError."""
    _require_fields(known(config, "the configuration"), _FIELDS, "_id members")
    listed = known(config.get("members"), "members")
    most = MAX_MEMBERS if release >= (3,) else 12
    if not 1 <= len(listed.elements) <= most:
        raise rejected(listed.place, f"members must be an array of 1 to {most} members")
    members = [_member(known(entry, "this member"), release) for entry in listed.elements]
    for place, problem in (
        *_conflicts(listed, members),
        *_option_problems(config, members, release),
    ):
        raise rejected(place, problem)
    return members


def _require_fields(document: Value, allowed: str, required: str) -> None:
    for name, value in document.entries.items():
        if name not in allowed.split():
            hint = "".join(
                f"; did you mean {n}?" for n in get_close_matches(name, allowed.split(), 1)
            )
            raise rejected(value.place, f"unknown field {printable(name)}{hint}")
    for name in required.split():
        if document.get(name).data in (None, ""):
            raise rejected(document.place, f"the field {name} is required")


def _member(entry: Value, release: Release) -> SetMember:
    _require_fields(entry, _MEMBER_FIELDS, "_id host")
    delay = _delay_field(entry, release)
    host = entry.get("host")
    if not _may_be_string(host):
        raise rejected(host.place, "host must be a string")
    if release < (3,) and number(entry, "votes", 1) > 1:
        raise UnknownValueError(entry.place, "members with several votes are not modelled")
    arbiter = flag(entry, "arbiterOnly")
    votes = int(number(entry, "votes", 1, high=1))
    priority = number(entry, "priority", 1, high=1000)
    if arbiter:
        priority = 0
    delayed = number(entry, delay, 0, high=366 * 86400) > 0
    if arbiter:
        _require_valid_arbiter(entry, votes, release)
    tags = entry.get("tags")
    if not all(map(_may_be_string, tags.entries.values())):
        raise rejected(tags.place, "tags must be strings")
    unindexed = not flag(entry, "buildIndexes", default=True)
    passive = {
        "non-voting": not votes,
        "hidden": flag(entry, "hidden"),
        "delayed": delayed,
        "without indexes": unindexed,
    }
    if priority and not votes and release < (3, 2):
        raise UnknownValueError(entry.place, "an electable member without a vote is not modelled")
    for reason, true in passive.items():
        if true and priority:
            raise rejected(entry.place, f"priority must be 0 for a member that is {reason}")
    return SetMember(
        entry.place,
        *address(host.text),
        priority,
        votes,
        arbiter,
        delayed,
        unindexed and not arbiter,
    )


def _delay_field(entry: Value, release: Release) -> str:
    """Return this release's name for the delay. Raises InputError if a member has the other name."""
    if release >= (5,):
        name, other = "secondaryDelaySecs", "slaveDelay"
    else:
        name, other = "slaveDelay", "secondaryDelaySecs"
    if other in entry.entries:
        raise rejected(entry.get(other).place, f"in this version {other} is called {name}")
    return name


def _may_be_string(value: Value) -> bool:
    return bool(value.doubt) or isinstance(value.data, str)


def _require_valid_arbiter(entry: Value, votes: int, release: Release) -> None:
    if entry.get("tags").entries or not votes:
        raise rejected(entry.place, "an arbiter must vote, and cannot have tags")
    if release >= (3, 6) and number(entry, "priority", 0) not in (0, 1):
        raise rejected(entry.place, "the priority of an arbiter must be 0")


def _conflicts(listed: Value, members: Sequence[SetMember]) -> Iterator[tuple[Place, str]]:
    ids = [e if e.get("_id").doubt else number(e, "_id", 0) for e in listed.elements]
    hosts = [f"{member.host}:{member.port}" for member in members]
    for n, member in enumerate(members):
        if ids[n] in ids[:n]:
            yield member.place, "two members have the same _id"
        if hosts[n] in hosts[:n] and GAP not in hosts[n]:
            yield member.place, "two members have the same host"
    if (
        len({bool(re.match(r"localhost:|127\.|::1:", host)) for host in hosts if GAP not in host})
        > 1
    ):
        yield listed.place, "either all hosts are localhost or none is"
    if sum(member.votes for member in members) > MAX_VOTERS:
        yield listed.place, f"at most {MAX_VOTERS} members can vote"
    if not any(member.priority for member in members):
        yield listed.place, "a data-bearing member must have a priority above 0"


def _option_problems(
    config: Value, members: Sequence[SetMember], release: Release
) -> Iterator[tuple[Place, str]]:
    if not number(config, "protocolVersion", 1, high=1) and release >= (4,):
        yield config.get("protocolVersion").place, "protocolVersion 0 was removed in 4.0"
    if flag(config, "configsvr"):
        for member in members:
            if member.arbiter or member.delayed:
                yield member.place, "a config server cannot be an arbiter or delayed"
        if not flag(config, JOURNAL_DEFAULT, True):
            yield config.place, f"config servers need {JOURNAL_DEFAULT}"
    settings = config.get("settings")
    for name in ("heartbeatIntervalMillis", "heartbeatTimeoutSecs", "electionTimeoutMillis"):
        if not settings.get(name).doubt:
            number(settings, name, 1, low=1)
    if release >= (5,) and has_custom_defaults(config):
        yield (
            settings.get("getLastErrorDefaults").place,
            "since 5.0, use setDefaultRWConcern instead of getLastErrorDefaults",
        )


def has_custom_defaults(config: Value) -> bool:
    """Whether getLastErrorDefaults differs from its default."""
    defaults = config.get("settings").get("getLastErrorDefaults")
    named = isinstance(defaults.get("w").data, str)
    return named or number(defaults, "w", 1) != 1 or number(defaults, "wtimeout", 0) != 0


def roles(members: Sequence[SetMember]) -> str:
    """Return the model parameter `members`. Only the order of priorities matters."""
    ranks = sorted({0, *(member.priority for member in members)})

    def role(member: SetMember) -> str:
        if member.arbiter:
            return ARBITER
        if member.delayed:
            return DELAYED if member.votes else DELAYED_NONVOTING
        return str(ranks.index(member.priority)) if member.votes else NONVOTING

    return ",".join(role(member) + (NO_INDEXES if member.unindexed else "") for member in members)
