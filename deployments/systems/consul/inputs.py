"""The output of a running cluster, and files that no command names."""

import re
from collections.abc import Iterator, Mapping, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.tree import load
from splitbrain.configuration.process import Files, Process
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.configuration.sources import Source
from splitbrain.models.systems.consul.files import plain_nodes, recognise
from splitbrain.models.systems.consul.settings import switch

PEERS, JOIN = "raft list-peers", "consul join"
_HEADER = re.compile(r"\s*(?:[$#] .*\n)?Node +ID +Address +State +Voter\b.*")
_LAUNCHERS = (".tf", ".conf", ".ini", ".j2", ".erb", ".tpl", ".tmpl", ".yml", ".yaml")
_COMMAND = re.compile(r"""(?m)^[^#\n]*(?:["' ]--?bootstrap-expect|consul agent -server)\b""")
_VALUES = re.compile(r"(?m)^connectInject:|\bbootstrapExpect:|^global:\s+name:\s+consul\b")
_ROW = re.compile(r"\s*(\S+) +\S+ +(\S+) +(?:leader|follower) +(true|false)(?: .*)?")


def special(source: Source, environ: Mapping[str, str], files: Files) -> Sequence[Node] | None:
    """Read a list of Raft peers, or a configuration file together with its directory."""
    if header := _HEADER.match(source.text):
        rows = list(_table(source, header[0].count("\n") + 1))
    elif re.match(r'\s*\{\s*"Servers"', source.text) and '"Voter"' in source.text:
        rows = [
            _peer(
                peer.get("Node").text, peer.get("Address").text, peer.get("Voter").setting("Voter")
            )
            for peer in load(source)[0].get("Servers").elements
        ]
    elif recognise(source):
        return plain_nodes(source, files)
    else:
        _reject_embedded_server(source)
        if source.basename.endswith((".yml", ".yaml")) and _VALUES.search(source.text):
            load(source)  # Malformed Helm values must not be skipped as unrelated.
        return None
    voters = {row.name: row for row in rows if row}
    if not voters:
        raise InputError(source.place(), "the list of Raft peers has no voter")
    return [Node(Workload(source.place()), Document(source.file, voters), PEERS)]


def join_command(process: Process) -> list[Node]:
    """Return a fragment for a `consul join` within a datacenter."""
    words = [word.text for word in process.argv[1:]]
    if words[:1] != ["join"] or {"-wan", "--wan"} & {*words}:
        return []
    place = process.argv[0].place
    targets = {w: Setting(w, w, place) for w in words[1:] if not w.startswith("-")}
    return [Node(process.workload, Document(place.file, targets), JOIN)]


def _reject_embedded_server(source: Source) -> None:
    """Report a server's command in a format that is not read, such as Terraform or supervisord."""
    if source.basename.endswith(_LAUNCHERS) and (command := _COMMAND.search(source.text)):
        place = source.place(source.text.count("\n", 0, command.start()) + 1)
        message = "this starts a Consul server, in a format that splitbrain does not read"
        raise UnknownValueError(place, message, f"Check the output of consul operator {PEERS}.")


def _peer(name: str, address: str, voter: Setting) -> Setting | None:
    """Return a voter as a setting from its address to its node name."""
    if not address:
        raise InputError(voter.place, "a Raft peer has no address")
    return Setting(address, name, voter.place) if switch(voter) else None


def _table(source: Source, header: int) -> Iterator[Setting | None]:
    for number, line in enumerate(source.text.split("\n")[header:], header + 1):
        if row := _ROW.fullmatch(line):
            yield _peer(row[1], row[2], Setting("Voter", row[3], source.place(number)))
        elif line.strip():
            raise InputError(source.place(number), "expected node, ID, address, state and voter")
