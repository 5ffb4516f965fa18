"""`--cluster create` in texts that are not interpreted, such as a README.

Such a command gives the shape of a nearby cluster for which nothing else does.
"""

import re
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.scanning import contains
from splitbrain.configuration.settings import Setting, Workload
from splitbrain.configuration.sources import Source, variant_of
from splitbrain.host.ospath import Path
from splitbrain.systems.redis.command import make_node, windows_commands
from splitbrain.systems.redis.settings import MEMBER, REPLICAS, named, words

#: The fragment, and its only setting: the replicas per master, then the number of nodes if known.
MENTION = "mentioned create command"
#: The setting of a fragment for a command that adds nodes later, or creates a second cluster.
#: Its value is empty unless the text attaches replicas.
LATER = "mentioned later command"
_LATER = re.compile(r"(?i)cluster\s+replicate\s|(?:--cluster|redis-trib\S*)\s+add-node\s")
_ATTACHES = re.compile(
    r"(?i)cluster\s+replicate\s|\sadd-node\s(?:\\\s|.){0,300}--(?:cluster-)?(?:slave|replica)\b"
)
_COMMAND = re.compile(
    r"(?:--cluster|redis-trib(?:\.rb)?)\s+create\b((?:\\[ \t]*\r?\n|[^\n]){0,2000})"
)
_COUNT = re.compile(r"--(?:cluster-)?replicas\b(?:[\s\\]+(\d{1,2})\b(?![.:]))?")
_OPTION = re.compile(r"(?<!\S)(?:-a\s+\S+|--[\w-]+(?:\s+\d+\b(?![.:]))?)|[\\`\"']")
_ADDRESS = re.compile(r"[\w.<>-]+:\d+")
#: Limit on the commands that are compared with each cluster.
_MAX_MENTIONS = 200


def references(source: Source) -> Iterator[Node]:
    """Yield the commands in a text that create a cluster."""
    yield from windows_commands(source)
    if not contains(r"--cluster\s|redis-trib|cluster\s+replicate", source.text):
        return
    commands = list(_COMMAND.finditer(source.text))
    second = commands[1:2] if source.file.endswith(".sh") else []
    later_changes = [*_LATER.finditer(source.text), *second]
    if later_changes:
        match = later_changes[0]
        place = source.place_at(match.start())
        added = "replicas" if _ATTACHES.search(source.text) else ""
        yield make_node(Workload(place), [Setting(LATER, added, place)], MENTION)
    for match in commands:
        before = source.text[max(0, match.start() - 200) : match.start()].rpartition("\n")[2]
        given = _COUNT.search(f"{before} {match[0]}")
        operands = _OPTION.sub(" ", match[1]).split()
        listed = operands if all(map(_ADDRESS.fullmatch, operands)) else []
        # Without a count, only a complete command shows that there are no replicas.
        replicas = given[1] if given else "0" if listed and "add-node" not in source.text else ""
        if replicas and not before.lstrip().startswith(("#", "//")):
            place = source.place_at(match.start())
            value = (replicas, str(len(listed))) if listed else (replicas,)
            yield make_node(Workload(place), [Setting(MENTION, value, place)], MENTION)


def add_mentions(groups: Sequence[list[Node]], mentions: Sequence[Node]) -> None:
    """Give each cluster the nearest commands, except those of files that describe another one."""
    taken = {line.place.file for g in groups for node in g for line in named(node, REPLICAS)}
    later = [node for node in mentions if named(node, LATER)][:_MAX_MENTIONS]
    free = [n for n in mentions if named(n, MENTION) and n.place.file not in taken][:_MAX_MENTIONS]
    for group in groups:
        group += [node for node in later if _distance(node, group[0].place.file) < 2]
        if free and not any(named(node, REPLICAS, MEMBER) for node in group):
            distances = {node: _distance(node, group[0].place.file) for node in free}
            nearest = min(distances.values())
            group += [node for node in free if distances[node] == nearest < 4]


def _distance(mention: Node, file: str) -> int:
    """Count the folders between two files; 4 if they belong to different projects."""
    ours, theirs = (Path(name).absolute().parent for name in (mention.place.file, file))
    helper = re.fullmatch(r"(?i)scripts?|bin|docs?|tools|hack|utils", ours.name)
    root = ours.parent if helper and not theirs.is_relative_to(ours) else ours
    same = variant_of(mention.place.file) in ((), variant_of(file))
    return len(theirs.parts) - len(root.parts) if same and theirs.is_relative_to(root) else 4


def shapes(nodes: Sequence[Node], servers: int) -> Iterator[tuple[Setting, int, int | None]]:
    """Yield each distinct command that fits, with its replicas per master and its masters.

    servers: their number, or 0 if it is unknown.
    """
    seen = set()
    for line in (line for node in nodes for line in named(node, MENTION)):
        replicas, total = [*map(int, words(line)), servers][:2]
        masters = total // (replicas + 1)
        fits = servers in (0, total) and (masters >= 3 or not total)
        if fits and (replicas, masters) not in seen:
            seen.add((replicas, masters))
            yield line, replicas, masters or None


def require_all_members(nodes: Sequence[Node], servers: int, replicas: int) -> None:
    """Raise UnknownValueError unless all of the servers may be taken to form the cluster at once."""
    commands = {words(line) for node in nodes for line in named(node, MENTION)}
    listed = (str(replicas), str(servers)) in commands
    if servers > 2 and servers != 3 * (replicas + 1) and not listed:
        for line in (line for node in nodes for line in named(node, LATER)):
            message = (
                f"the roles of the {servers} nodes depend on this command, which is not followed"
            )
            raise UnknownValueError(line.place, message, "Give the output of CLUSTER NODES.")
