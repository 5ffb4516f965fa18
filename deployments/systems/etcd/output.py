"""The output of `etcdctl member list`, `endpoint status`, `endpoint health` and `alarm list`."""

import re
from collections.abc import Iterator, Sequence
from itertools import groupby

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.formats.pastes import Paste
from splitbrain.configuration.formats.replies import split_replies
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.health import reply
from splitbrain.configuration.observations import (
    INSPECT,
    Cause,
    Claim,
    Count,
    Down,
    Member,
    Observation,
    Outage,
    Role,
    Unread,
    Version,
    View,
)
from splitbrain.configuration.rules.quorum import is_local, parse_address
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.configuration.sources import Source
from splitbrain.configuration.symptoms import with_symptoms
from splitbrain.spec.releases import release_of
from splitbrain.traces.characters import printable
from splitbrain.traces.wording.scope import counted

MEMBER_LIST = "member list"
ENDPOINT_STATUS = "endpoint status"
_HEALTH = "endpoint health"
KEYWORDS = (
    r'alarm:[A-Z]|"memberID"|status of endpoint|commit(?:ted)? proposal|"took" ?: ?"|TOOK +\|'
)
_FIRST_LINE = re.compile(
    r"^(?:(?:Error: |\{\"level\"|\{\}$).*\n){0,50}+"
    r"(?:(?P<json>\{\s*\"(?:header|alarms)\"|\[\s*\{\s*\"[Ee]ndpoint\")"
    r"|(?P<fields>\"(?:ClusterID|Endpoint)\" :)"
    r"|(?:\+[-+]+\s+)?\| +(?:ID +\| +STATUS +\| +NAME +\| +PEER|ENDPOINT +\| +(?:ID|HEALTH))"
    r"|[0-9a-f]{8,16}, (?:un)?started, |\S+, [0-9a-f]{8,16}, \d\.|memberID:\d+ alarm:"
    r"|Failed to get the status of endpoint |\S+ is healthy: .*proposal|\S+ is unhealthy: )",
    re.MULTILINE,
)
_OWN_FIELDS = re.compile(r'(?i)"(?:peerURL|dbSize|alarm(?:type)?"|took")')
#: Its lines that look like prose. Those of the v2 API are not read, and must not be dropped.
SENTENCES = re.compile(
    r"\S+ is (?:un)?healthy:|member [0-9a-f]{8,16} is |cluster is \w+$|\S*\d\S*, \w+, "
)
_FAILED = re.compile(r"Failed to get the status of endpoint (\S+) ?\(?(.*?)\)?")
_CHECKED = re.compile(r"(\S+) is (un)?healthy: (?:failed to commit proposal: )?(.*)")
_SKIPPED = re.compile(r"\s*(?:$|\+|Error: |memberID:|\| +(?:ID|ENDPOINT) +\|)")
_ALARM = re.compile(r'\b(?:NOSPACE|CORRUPT)\b|"alarm" ?: ?[12]\b')
_CLIENT_ERROR = re.compile(r"user name is empty|authentication failed|invalid auth token")
_NO_LEADER = "no leader"
#: A member that lacks more entries than the leader keeps for slow followers needs a snapshot. One
#: that has as many left to apply rejects writes.
_MAX_LAG = 5_000


@frozen
class _MemberRow:
    """A member in the reply to a command. `url` is a peer URL only in `member list`."""

    place: Place
    command: str
    id: str
    url: str
    learner: bool = False
    name: str = ""
    version: str = ""
    leads: bool = False
    cluster: str = ""
    error: str = ""
    term: int = 0
    index: int = 0
    applied: int = 0
    leader: str = ""
    #: Equal for the rows of one reply.
    reply: int = 0

    @property
    def has_failed(self) -> bool:
        """Whether the endpoint gave an error instead of its status."""
        return bool(self.error) and not self.version


@frozen(kw_only=True)
class _Replies:
    """The rows of one paste. `status` and `health` have at most one for each member."""

    every: Sequence[_MemberRow]
    #: The longest member list.
    listed: Sequence[_MemberRow]
    status: Sequence[_MemberRow]
    health: Sequence[_MemberRow]

    @property
    def members(self) -> Sequence[_MemberRow]:
        """The rows that show the size of the cluster, which one endpoint does not."""
        return self.listed or next((own for own in (self.status, self.health) if len(own) > 1), [])

    @property
    def learner_urls(self) -> set[str]:
        return {row.url for row in self.status if row.learner}

    @property
    def answered(self) -> list[_MemberRow]:
        """The voters that reported their status."""
        return [row for row in self.status if row.version and not row.learner]

    @property
    def failed(self) -> list[_MemberRow]:
        """The voters that gave an error other than an alarm."""
        learners = self.learner_urls
        rows = (row for row in (*self.status, *self.health) if row.has_failed)
        return [row for row in rows if row.url not in learners and not _ALARM.search(row.error)]

    @property
    def is_leaderless(self) -> bool:
        """Whether no voter leads, and either all members answered or every answer says so."""
        answered = self.answered
        if any(row.leads for row in answered):
            return False
        all_asked = len(self.status) >= max(2, len(self.listed))
        all_answered = len(answered) + len(self.learner_urls) == len(self.status)
        return (all_asked and all_answered) or all(_NO_LEADER in row.error for row in answered)


def read_output(paste: Paste) -> list[Node] | None:
    """Return the voters as a fragment whose `initial-cluster` lists them, and their state."""
    source = paste.source
    start = paste.find(_FIRST_LINE)
    if not start or (start.lastgroup and not _OWN_FIELDS.search(source.text)):
        return None
    unread: list[Unread] = []
    every = [*_rows(source, unread)]
    replies = _by_command(every)
    facts = _observations(source, replies)
    if start.lastgroup and not (every or facts):
        return None
    unread += _unexplained_failure(source, facts)
    facts += unread
    versions = sorted({row.version for row in replies.status} - {""}, key=release_of)
    facts += (Version(row.place, row.version) for row in replies.status if row.version)
    found = [_voters(source, replies.members, versions)] if replies.members else []
    return [*found, reply(source.place(), facts)] if facts or not found else found


def _by_command(every: Sequence[_MemberRow]) -> _Replies:
    # Of several replies about one member, one with an error counts.
    failing = (row for row in every if row.has_failed or _NO_LEADER in row.error)
    rows = [*{(row.command, row.id): row for row in (*every, *failing)}.values()]
    for row in rows:
        if not (row.id and row.url):
            raise InputError(
                row.place, "this member has no ID or address: the output is incomplete"
            )
    return _Replies(
        every=every,
        listed=max(_lists(every), key=len, default=[]),
        status=[row for row in rows if row.command == ENDPOINT_STATUS],
        health=[row for row in rows if row.command == _HEALTH],
    )


def _observations(source: Source, replies: _Replies) -> list[Observation]:
    facts = [
        *_alarms(source),
        *_unstarted(replies.listed, [*replies.status, *replies.health]),
        *_roles(replies),
        *_damage(replies),
        *_views(replies.every),
    ]
    if twins := [*_twins([row for row in replies.every if row.version])]:
        # They replace the one member that their common id suggests.
        return [*(fact for fact in facts if not isinstance(fact, Member)), *twins]
    return facts


def _unexplained_failure(source: Source, facts: Sequence[Observation]) -> Iterator[Unread]:
    failure = re.search(r"(?m)^Error: (?!unhealthy cluster)", source.text)
    if failure and not any(isinstance(fact, Down | Outage) for fact in with_symptoms(facts)):
        message = "a command failed, so the state of the cluster is unknown"
        yield Unread(source.place_at(failure.start()), message)


def _voters(source: Source, rows: Sequence[_MemberRow], versions: Sequence[str]) -> Node:
    if not (voters := [row for row in rows if not row.learner]):
        raise InputError(source.place(), "this etcdctl output lists no voting member")
    names = [row.name for row in voters]
    kind = MEMBER_LIST if voters[0].command == MEMBER_LIST else ENDPOINT_STATUS
    entries = (
        f"{row.name if row.name and names.count(row.name) == 1 else row.id}={url}"
        for row in voters
        for url in (row.url if "://" in row.url else f"http://{row.url}").split(",")
    )
    values: dict[str, str | tuple[str, ...]] = {
        "initial-cluster": ",".join(entries),
        "learners": tuple(row.name for row in rows if row.learner),
        "versions": tuple(versions),
    }
    settings = {name: Setting(name, value, voters[0].place) for name, value in values.items()}
    return Node(Workload(source.place()), Document(source.file, settings, kind), fragment=kind)


def _alarms(source: Source) -> Iterator[Outage]:
    first_mentions = {match[0]: match for match in reversed([*_ALARM.finditer(source.text)])}
    for alarm, match in first_mentions.items():
        problem = "the alarm CORRUPT is active"
        fix = "Back up and replace the corrupt member, and"
        if alarm.endswith(("NOSPACE", "1")):
            problem = "the alarm NOSPACE is active"
            fix = "Compact, which discards old revisions, defragment, and"
        place = source.place_at(match.start())
        yield Outage(place, Cause.BLOCKED, problem, f"{fix} run `etcdctl alarm disarm`.")


def _views(rows: Sequence[_MemberRow]) -> Iterator[Observation]:
    """Yield the cluster ids, the leaders, each member list, and the members that are in none."""
    for row in rows:
        if row.cluster:
            yield View(row.place, row.cluster)
        if row.version and (row.leads or row.leader.strip("0")):
            yield Claim(row.place, "the leader", row.leader or row.id)
    lists = _lists(rows)
    yield from (View(own[0].place, members=frozenset(row.id for row in own)) for own in lists)
    known = frozenset(row.id for own in lists for row in own)
    strangers = (row for row in rows if known and row.version and row.id not in known)
    yield from (View(row.place, members=known | {row.id}) for row in strangers)


def _unstarted(listed: Sequence[_MemberRow], endpoints: Sequence[_MemberRow]) -> Iterator[Down]:
    """Yield the voters that were added to a running cluster, and have not joined it."""
    hosts = [parse_address(row.url)[0] for row in listed]
    failed = {parse_address(e.url)[0]: e.url for e in endpoints if e.has_failed}
    fix = (
        "Start that member empty, with initial-cluster-state=existing and all members in"
        " initial-cluster. Keep the data of the others."
    )
    for row, host in zip(listed, hosts, strict=True):
        if not (row.name or row.learner):
            # Under the name of its failed endpoint, the member is counted only once.
            name = failed.get(host, row.url) if hosts.count(host) == 1 else row.url
            yield Down(row.place, printable(name), "was added, but has not started", fix=fix)


def _twins(answered: Sequence[_MemberRow]) -> Iterator[Member]:
    """Servers with the default settings have the same id, and each is a cluster of its own."""
    hosts = {parse_address(row.url.rpartition("/")[2])[0]: row for row in answered if row.leads}
    if len({row.id for row in answered}) == 1 < len(hosts) and not any(map(is_local, hosts)):
        for url, row in ((printable(row.url), row) for row in hosts.values()):
            yield Member(row.place, url, url, Role.LEADER, subject=row.id, history=frozenset())


def _lists(rows: Sequence[_MemberRow]) -> list[list[_MemberRow]]:
    """Divide the rows of several member lists."""
    lists: list[list[_MemberRow]] = []
    for row in rows:
        if row.command != MEMBER_LIST:
            continue
        last = lists[-1] if lists else []
        repeats = any(row.id == other.id or row.url == other.url for other in last)
        if not last or row.reply != last[0].reply or repeats:
            lists.append([])
        lists[-1].append(row)
    return lists


def _roles(replies: _Replies) -> Iterator[Member]:
    """Yield the role and the lag of each voter that answered."""
    answered = replies.answered
    other_role = Role.LEADERLESS if replies.is_leaderless else Role.FOLLOWER
    most = max((row.index for row in answered if row.leads), default=0)
    for row in answered:
        role = Role.LEADER if row.leads else other_role
        lag = f"it lacks {most - row.index:,} entries" if 0 < row.index < most - _MAX_LAG else ""
        yield Member(row.place, row.id, printable(row.url), role, term=row.term or None, lag=lag)


def _damage(replies: _Replies) -> Iterator[Observation]:
    """Yield the voters that are down, cut off or blocked, and the number that are up."""
    answered = replies.answered
    failed = replies.failed
    lost = [] if replies.is_leaderless else [row for row in answered if _NO_LEADER in row.error]
    for row in failed:
        if _CLIENT_ERROR.search(row.error):
            yield Unread(row.place, "etcdctl was not authenticated", "Run it with --user.")
        elif _NO_LEADER in row.error or any(row.url == other.url for other in answered):
            yield Down(row.place, printable(row.url), "cannot commit", fix=INSPECT)
        else:
            yield Down(row.place, printable(row.url), f"did not answer ({printable(row.error)})")
    yield from (Down(row.place, printable(row.url), "has no leader", fix=INSPECT) for row in lost)
    for row in answered:
        if 0 < row.applied < row.index - _MAX_LAG:
            problem = (
                f"{printable(row.url)} has not applied"
                f" {counted(row.index - row.applied, 'entries')}"
            )
            yield Outage(row.place, Cause.BLOCKED, problem, "Check its disk and its load.")
    if len(replies.status) > 1:
        # Endpoints that failed are reported on standard error, which a pipe does not get.
        down = {row.url for row in (*failed, *lost)}
        yield Count(replies.status[0].place, sum(row.url not in down for row in answered))


def _rows(source: Source, unread: list[Unread]) -> Iterator[_MemberRow]:
    start = 0
    for is_field, parts in groupby(split_replies(source), lambda part: part.text.startswith('"')):
        if is_field:
            lines = [*parts]
            start = lines[0].place.line if lines[0].text.startswith('"ClusterID"') else start
            yield from (evolve(row, reply=start) for row in _fields(lines))
            continue
        rows: list[_MemberRow] = []
        for part in parts:
            if not isinstance(part.data, str):
                rows += (evolve(row, reply=part.place.line) for row in _json(part))
            elif rows and re.match(r"\s*\| +\|", part.text):  # A table wraps long errors.
                rest = rows[-1].error and f"{rows[-1].error} {part.text.strip('| ')}"
                rows[-1] = evolve(rows[-1], error=rest)
            elif _SKIPPED.match(part.text):
                start = part.place.line if rows or part.text else start
            elif row := _line(part.place, part.text.strip()):
                # etcd sorts its members by id, and this format has no other sign of a new reply.
                if "|" not in part.text and rows and row.id.zfill(16) < rows[-1].id.zfill(16):
                    start = part.place.line
                rows.append(evolve(row, reply=start))
            else:
                problem = "this is not a row of `etcdctl member list`, `status` or `health`"
                unread.append(Unread(part.place, problem))
        yield from rows


def _line(place: Place, line: str) -> _MemberRow | None:
    if match := _FAILED.fullmatch(line):
        return _MemberRow(place, ENDPOINT_STATUS, match[1], match[1], error=match[2] or "no reply")
    if match := _CHECKED.fullmatch(line):
        return _MemberRow(place, _HEALTH, match[1], match[1], error=match[3] if match[2] else "")
    cells = [cell.strip() for cell in re.split(r"\||,(?: |$)", line.strip("|"))]
    marks = [cell == "true" for cell in cells if cell in ("true", "false")]
    if len(cells) >= 5 and cells[1] in ("started", "unstarted"):
        if cells[5:] in ([], ["true"], ["false"]):
            return _MemberRow(
                place, MEMBER_LIST, cells[0], cells[3], cells[5:] == ["true"], cells[2]
            )
    elif len(cells) >= 4 and cells[1] in ("true", "false"):
        return _MemberRow(
            place, _HEALTH, cells[0], cells[0], error="" if marks[0] else cells[3] or "?"
        )
    elif len(cells) >= 7 and marks:
        row = _MemberRow(
            place, ENDPOINT_STATUS, cells[1], cells[0], any(marks[1:2]), version=cells[2]
        )
        term, index, applied, *_ = [*map(_number, filter(str.isdecimal, cells[4:])), 0, 0, 0]
        row = evolve(row, term=term, index=index, applied=applied)
        return evolve(row, leads=marks[0], error=" ".join(cells[7:]))
    return None


def _fields(lines: Sequence[Tree]) -> Iterator[_MemberRow]:
    fields = dict(re.findall(r'"(\w+)" : "?([^"\n]*)', "\n".join(line.text for line in lines)))
    place = lines[0].place
    url = fields.get("PeerURL") or fields.get("Endpoint", "")
    if "Health" in fields:
        error = "" if fields["Health"] == "true" else fields.get("Error") or "?"
        yield _MemberRow(place, _HEALTH, url, url, error=error)
    elif "Version" in fields or "ID" in fields:
        yield _MemberRow(
            place,
            ENDPOINT_STATUS if "Version" in fields else MEMBER_LIST,
            _hexadecimal(fields.get("ID") or fields.get("MemberID", "")),
            url,
            fields.get("IsLearner") == "true",
            fields.get("Name", ""),
            fields.get("Version", ""),
            fields.get("Leader", "") == fields.get("MemberID"),
            _hexadecimal(fields.get("ClusterID", "")),
            _NO_LEADER if fields.get("Leader") == "0" else "",
            _number(fields.get("RaftTerm", "")),
            _number(fields.get("RaftIndex", "")),
            _number(fields.get("RaftAppliedIndex", "")),
            _hexadecimal(fields.get("Leader", "")),
        )


def _json(root: Tree) -> Iterator[_MemberRow]:
    for member in root.get("members").elements:
        urls = ",".join(url.text for url in member.get("peerURLs").elements)
        learner = member.get("isLearner").text == "true"
        name = member.get("name").text
        id = _id(member.get("ID"))
        cluster = _id(root.get("header", "cluster_id"))
        yield _MemberRow(member.place, MEMBER_LIST, id, urls, learner, name, cluster=cluster)
    for endpoint in root.elements:
        if url := endpoint.get("endpoint").text:
            healthy = endpoint.get("health").text == "true"
            error = "" if healthy else endpoint.get("error").text or "?"
            yield _MemberRow(endpoint.place, _HEALTH, url, url, error=error)
            continue
        status = endpoint.get("Status")
        id = _id(status.get("header", "member_id"))
        leader = _id(status.get("leader"))
        yield _MemberRow(
            endpoint.place,
            ENDPOINT_STATUS,
            id,
            endpoint.get("Endpoint").text,
            status.get("isLearner").text == "true",
            version=status.get("version").text,
            leads=id == leader,
            cluster=_id(status.get("header", "cluster_id")),
            error=_NO_LEADER if leader in ("", "0") else "",
            term=_number(status.get("raftTerm").text),
            index=_number(status.get("raftIndex").text),
            applied=_number(status.get("raftAppliedIndex").text),
            leader=leader,
        )


def _number(text: str) -> int:
    return int(text) if re.fullmatch(r"[0-9]{1,20}", text) else 0


def _hexadecimal(id: str) -> str:
    """Return a decimal id as the tables print it."""
    return f"{_number(id):x}" if _number(id) else printable(id)


def _id(value: Tree) -> str:
    """With `--hex`, ids are strings."""
    return _hexadecimal(value.text) if value.plain else printable(value.text)
