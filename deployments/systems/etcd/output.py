"""The output of `etcdctl member list` and `endpoint status`: simple, table, fields and JSON."""

import re
from collections.abc import Iterator, Mapping

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.configuration.formats.tree import load
from splitbrain.configuration.process import Files
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.configuration.sources import Source
from splitbrain.configuration.versions import release_of
from splitbrain.models.systems.etcd import unread

MEMBER_LIST, ENDPOINT_STATUS = "member list", "endpoint status"
_FIRST_LINE = re.compile(
    r"\s*(?:(?:[$#] |Failed to get|\{\"level\").*\n)*"
    r"(?:(?P<json>\{\s*\"header\"|\[\s*\{\s*\"Endpoint\")|(?P<fields>\"ClusterID\" :)"
    r"|\+[-+]+\s+\| +(?:ID +\| +STATUS +\| +NAME +\| +PEER|ENDPOINT +\| +ID)"
    r"|[0-9a-f]{8,16}, (?:un)?started, |\S+, [0-9a-f]{8,16}, \d\.)"
)
_VALUES = re.compile(r"(?m)^initialClusterState:|^etcd:\s+replicaCount:|repository: \S*/etcd$")
_FAILED = re.compile(r"Failed to get the status of endpoint (\S+)")


@frozen
class _Row:
    """A member. Only `endpoint status` has `version` and `leads`."""

    place: Place
    id: str
    url: str
    learner: bool = False
    name: str = ""
    version: str = ""
    leads: bool = False
    cluster: str = ""


def special(source: Source, environ: Mapping[str, str], files: Files) -> list[Node] | None:
    """Return the voters as a fragment whose `initial-cluster` lists them."""
    start = _FIRST_LINE.match(source.text)
    if not start or (start.lastgroup and not re.search(r'(?i)"(peerURL|dbSize)', source.text)):
        if nodes := unread.members(source):
            return nodes
        if source.basename.endswith((".yml", ".yaml")) and _VALUES.search(source.text):
            load(source)  # Malformed Helm values must not be skipped as unrelated.
        return None
    read = {"json": _json, "fields": _fields}.get(start.lastgroup or "", _lines)
    rows, place = list({row.id: row for row in read(source)}.values()), source.place()
    for row in rows:
        if not (row.id and row.url):
            raise InputError(
                row.place, "this member has no ID or address: the output is incomplete"
            )
    versions = sorted({row.version for row in rows} - {""}, key=release_of)
    if versions:
        rows += [_Row(place, url, url) for url in _FAILED.findall(source.text)]
        _require_one_cluster(rows)
    voters = [row for row in rows if not row.learner]
    if not voters:
        raise InputError(place, "this etcdctl output lists no voting member")
    names = [row.name for row in voters]
    entries = (
        f"{row.name if row.name and names.count(row.name) == 1 else row.id}={url}"
        for row in voters
        for url in (row.url if "://" in row.url else f"http://{row.url}").split(",")
    )
    values: dict[str, str | tuple[str, ...]] = {
        "initial-cluster": ",".join(entries),
        "unstarted": tuple(row.id for row in voters if not (versions or row.name)),
        "learners": tuple(row.name for row in rows if row.learner),
        "versions": tuple(versions),
    }
    settings = {name: Setting(name, value, voters[0].place) for name, value in values.items()}
    kind = ENDPOINT_STATUS if versions else MEMBER_LIST
    return [Node(Workload(place), Document(source.file, settings, kind), fragment=kind)]


def _require_one_cluster(rows: list[_Row]) -> None:
    fix = "Check the output of `etcdctl member list` from each endpoint."
    if len(rows) == 1:
        raise UnknownValueError(rows[0].place, "one endpoint does not show the cluster's size", fix)
    if len({row.cluster for row in rows} - {""}) > 1 or sum(row.leads for row in rows) > 1:
        message = "the endpoints report several leaders or cluster IDs: this may be a split brain"
        raise UnknownValueError(rows[0].place, message, fix)


def _lines(source: Source) -> Iterator[_Row]:
    for number, line in enumerate(source.text.split("\n"), 1):
        if re.match(r"\s*(?:$|[+$#{]|Failed to get|\| +(?:ID|ENDPOINT|) +\|)", line):
            continue
        cells = [cell.strip() for cell in re.split(r"\||, ", line.strip().strip("|"))]
        place, marks = source.place(number), [c == "true" for c in cells if c in ("true", "false")]
        if len(cells) >= 5 and cells[1] in ("started", "unstarted"):
            if cells[5:] in ([], ["true"], ["false"]):
                yield _Row(place, cells[0], cells[3], cells[5:] == ["true"], cells[2])
                continue
        elif len(cells) >= 7 and marks:
            yield _Row(place, cells[1], cells[0], any(marks[1:2]), version=cells[2], leads=marks[0])
            continue
        raise InputError(place, "this is not a row of `etcdctl member list` or `endpoint status`")


def _fields(source: Source) -> Iterator[_Row]:
    for block in re.finditer(r'(?m)(?:^".*\n?)+', source.text):
        fields = dict(re.findall(r'"(\w+)" : "?([^"\r\n]*)', block[0]))
        yield _Row(
            source.place(source.text.count("\n", 0, block.start()) + 1),
            fields.get("ID") or fields.get("MemberID", ""),
            fields.get("PeerURL") or fields.get("Endpoint", ""),
            fields.get("IsLearner") == "true",
            fields.get("Name", ""),
            fields.get("Version", ""),
            cluster=fields.get("ClusterID", ""),
        )


def _json(source: Source) -> Iterator[_Row]:
    text = re.sub(r'(?m)^(?:\$ |Failed to get|\{"level").*', "", source.text)
    for root in load(evolve(source, text=text)):
        for member in root.get("members").elements:
            urls = ",".join(url.text for url in member.get("peerURLs").elements)
            learner = member.get("isLearner").text == "true"
            yield _Row(member.place, member.get("ID").text, urls, learner, member.get("name").text)
        for endpoint in root.elements:
            status = endpoint.get("Status")
            yield _Row(
                endpoint.place,
                status.get("header", "member_id").text,
                endpoint.get("Endpoint").text,
                status.get("isLearner").text == "true",
                version=status.get("version").text,
                cluster=status.get("header", "cluster_id").text,
            )
