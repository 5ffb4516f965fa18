"""Chooses among shell output, resources, images, scripts and quoted commands, and applies them."""

from collections.abc import Iterator, Sequence
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.javascript_values import Value
from splitbrain.systems.mongodb import fragments, images
from splitbrain.systems.mongodb.config import address, number
from splitbrain.systems.mongodb.fragments import (
    CONF,
    RESOURCE,
    STATUS,
    Description,
)
from splitbrain.systems.mongodb.settings import named_servers
from splitbrain.systems.mongodb.shell import (
    CONCERN,
    INITIATE,
    QUOTED,
    Initiation,
    MongoScript,
    MongoSession,
    hosts_of,
)

ASK = "Add the script that calls rs.initiate(), or the output of rs.conf()."
_INIT_FOLDER = "/docker-entrypoint-initdb.d"


def described(cluster: Cluster, *kinds: str) -> list[Description]:
    return [
        node for node in cluster.nodes if isinstance(node, Description) and node.fragment in kinds
    ]


def session_of(cluster: Cluster, servers: Sequence[Node]) -> MongoSession:
    """Apply the interpreted scripts, and quoted commands if servers remain outside the set."""
    interpreted, offers = _scripts_of(cluster)
    programs = [script for script in offers if script.fragment == QUOTED]
    # README.md has rs.initiate(), and add.js only rs.add().
    needs_quoted_start = (
        interpreted and offers and not any(INITIATE in s.commands for s in interpreted)
    )
    if not needs_quoted_start:
        session = _apply(cluster, servers, interpreted)
        if not offers or _has_all_servers(session):
            session.skipped += [script.place for script in programs]
            return session
    # Runbooks are applied one by one, because they repeat and vary each other's steps.
    for alternatives in ([programs], [[script] for script in offers if script not in programs]):
        result = MongoSession()
        for scripts in filter(None, alternatives):
            with suppress(InputError):
                _add_fitting(result, _apply(cluster, servers, interpreted + scripts), scripts)
        if result.sets:
            return result
    return _apply(cluster, servers, interpreted)


def _scripts_of(cluster: Cluster) -> tuple[list[MongoScript], list[MongoScript]]:
    """Return the interpreted scripts, and the commands that are quoted in other files."""
    everything = [node for node in cluster.nodes if isinstance(node, MongoScript)]
    interpreted = [script for script in everything if not script.quoted]
    read = {script.place.file for script in interpreted}
    return interpreted, [script for script in everything if script.place.file not in read]


def _has_all_servers(session: MongoSession) -> bool:
    members = sum(len(hosts_of(found.config)) for found in (*session.earlier, *session.sets))
    return members >= max(session.running, 1)


def _add_fitting(
    result: MongoSession, session: MongoSession, scripts: Sequence[MongoScript]
) -> None:
    """Keep the steps of quoted commands that have as many members as there are servers."""
    sizes = {found: len(hosts_of(found.config)) for found in (*session.earlier, *session.sets)}
    steps = [found for found, size in sizes.items() if size == session.running]
    if session.running < 2 <= (largest := max(sizes.values(), default=0)):
        steps = [found for found, size in sizes.items() if size >= min(largest, 3)]
    result.sets += [evolve(found, origin=scripts[0]) for found in steps]
    result.skipped += session.skipped
    result.concerns += session.concerns
    # A quoted setDefaultRWConcern may be optional, unless rs.addArb() needs it.
    quoted = any(CONCERN in script.commands for script in scripts)
    if not session.concerns or (quoted and not any(found.added_arbiter for found in steps)):
        result.concerns.append(Value(scripts[0].place, {}))


def _apply(
    cluster: Cluster, servers: Sequence[Node], scripts: Sequence[MongoScript]
) -> MongoSession:
    """Apply the commands that create a configuration, then those that change it."""
    session = MongoSession(
        _managed_sets(cluster, servers), running=sum(node.count or 0 for node in servers)
    )
    places = {script.place for script in scripts}
    found = [*scripts, *(script for script in _init_scripts(servers) if script.place not in places)]
    printed = [Initiation(node, node.content) for node in described(cluster, CONF)]
    for script in sorted(found, key=lambda script: INITIATE not in script.commands):
        if not printed or CONCERN in script.commands:
            session.apply(_restricted(script, servers) if script.quoted else script)
    if printed:
        # The output of rs.conf() shows the result of all scripts, except for the write concern.
        session.earlier = []
        session.sets = printed
    elif not session.sets:
        session.sets = [Initiation(d, _from_status(d.content)) for d in described(cluster, STATUS)]
    return session


def _managed_sets(cluster: Cluster, servers: Sequence[Node]) -> list[Initiation]:
    """Return the sets that an operator, a chart, a sidecar or Bitnami's image initiates."""
    sets = [Initiation(d, Value.of(d.place, d.content)) for d in described(cluster, RESOURCE)]
    sidecar = any(node.image is images.SIDECAR for node in cluster.servers)
    if automatic := [node for node in servers if sidecar or images.mode(node)]:
        sets += [Initiation(automatic[0], config) for config in images.automatic_configs(automatic)]
    return sets


def _restricted(script: MongoScript, servers: Sequence[Node]) -> MongoScript:
    """If a text names servers of this set, its other hosts are examples or belong to other sets."""
    own = {host for host in script.hosts if named_servers(servers, address(host)[0])}
    return evolve(script, foreign=script.hosts - own) if own and len(servers) > 1 else script


def _init_scripts(servers: Sequence[Node]) -> Iterator[MongoScript]:
    for node in servers:
        sources = []
        with suppress(UnknownValueError):
            if node.files and node.image:
                names = [name for name in node.files.list(_INIT_FOLDER) if name.endswith(".js")]
                sources = [node.files.read(f"{_INIT_FOLDER}/{name}") for name in names]
        for source in filter(None, sources):
            yield from fragments.scripts(
                source, node.workload, node.workload.hostname or node.workload.name
            )


def _from_status(status: Value) -> Value:
    entries = status.get("members").elements
    has_arbiters = number(status, "writableVotingMembersCount", 0) != len(entries)
    members = [
        Value.of(
            m.place,
            {
                "_id": m.get("_id"),
                "host": m.get("name"),
                "arbiterOnly": has_arbiters
                and "optime" not in m.entries
                and m.get("stateStr").text not in ("PRIMARY", "SECONDARY"),
            },
        )
        for m in entries
    ]
    size = len(members)
    data = sum(not member.get("arbiterOnly").data for member in members)
    counts = {
        "votingMembersCount": size,
        "majorityVoteCount": size // 2 + 1,
        "writableVotingMembersCount": data,
    }
    if any(number(status, name, count) != count for name, count in counts.items()):
        raise UnknownValueError(status.place, "rs.status() does not show which members vote", ASK)
    protocol = int(number(status, "term", -1, low=-1) >= 0)
    return Value.of(
        status.place, {"_id": status.get("set"), "members": members, "protocolVersion": protocol}
    )
