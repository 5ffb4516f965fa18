"""The command lines of redis-server, redis-sentinel and `redis-cli --cluster create`."""

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import dropwhile, pairwise, takewhile

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import UnknownValueError, unknown
from splitbrain.configuration.formats.directives import included, options, overlay, read_directives
from splitbrain.configuration.process import Files, Process
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import CommandLine
from splitbrain.systems.redis.settings import (
    ADDED_REPLICA,
    HOSTS,
    REPLICAS,
    SCHEMA,
    is_placeholder,
    words,
)

PROGRAMS = r"(?:redis|valkey)-(?:server|stack-server|sentinel)(?:\.exe)?"
TOOLS = r"(?:redis|valkey)-(?:cli|benchmark|check-\w+)|(?:ruby \S*)?redis-trib(?:\.rb)?"
_SEVERAL_VALUES = re.compile(r"sentinel .*|save|bind|user|loadmodule|client-output-buffer-limit")
_TWO_VALUES = ("replicaof", "slaveof", "rename-command")
_REPLICA_OPTIONS = ("--cluster-replicas", "--replicas")
_WINDOWS_CREATE = re.compile(
    r"(?mi)^(?!\s*(?:rem |::|#)).*?(redis-(?:cli|trib)(?:[\^`]\n|[^\n&|>])*)"
)
#: The fragment of a command that makes another server a replica.
REPLICATE = "replicaof command"
_REPLICATE = re.compile(r".* (?i:replicaof|slaveof) ([\w.-]+) (\d+)")
_ADD_REPLICA = re.compile(r"(?=.* --(?:cluster-)?(?:slave|replica)(?: |$)).* add-node .*?(\S+:\S+)")
_CLIENT_VALUE = re.compile(
    r"-[ahpu]|--(?:pass|password|auth|timeout|user|cert|key|cacert|cacertdir|sni|.*replicas)"
)


def make_node(workload: Workload, settings: Iterable[Setting], fragment: str = "") -> Node:
    """Return a node whose directives do not come from a settings file."""
    empty = Document(workload.place.file, {}, "directives", workload)
    return Node(workload, overlay(empty, tuple(settings)), fragment)


def server_program(process: Process) -> Setting | None:
    """Return the server's executable, unless the image's start script chooses it."""
    return next((w for w in process.argv[:2] if re.fullmatch(f"(?:.*/)?{PROGRAMS}", w.text)), None)


def command_line(process: Process) -> CommandLine:
    """Parse `redis-server [FILE] [--NAME VALUE ...]`."""
    program = server_program(process)
    arguments = list(dropwhile(lambda w: w is program or w.text.endswith(".sh"), process.argv))
    if arguments and arguments[0].text == "-" and process.files.read("/dev/stdin"):
        arguments[0] = evolve(arguments[0], value="/dev/stdin")
    if arguments and "-" in (arguments[0].text, arguments[-1].text):
        raise UnknownValueError(arguments[0].place, "the server reads settings from standard input")
    files = tuple(takewhile(lambda word: not word.text.startswith("--"), arguments))
    settings = list(flags(arguments, process.files))
    if program and "sentinel" in program.text.rpartition("/")[2]:
        settings.append(Setting("sentinel", None, program.place, form="--"))
    return CommandLine(files, tuple(settings), complete=program is not None)


def flags(arguments: Sequence[Setting], files: Files | None) -> Iterator[Setting]:
    """Yield the directives in a server's options, with `--include` expanded."""
    for option in options(arguments):
        surplus = words(option)[2 if option.name in _TWO_VALUES else 1 :]
        if any(map(is_placeholder, surplus)) and not _SEVERAL_VALUES.fullmatch(option.name):
            message = f"an unresolved argument after --{option.name} may change any setting"
            raise UnknownValueError(option.place, message)
        sources = included(option, files) if option.name == "include" else None
        if sources is None:
            yield option
        for source in sources or ():
            yield from read_directives(source, files).directives


def _reconfigures(argv: Sequence[str]) -> bool:
    for at, command in enumerate(pairwise(argv)):
        if command == ("config", "set"):
            return any(spec and not spec.ignored for spec in map(SCHEMA.spec, argv[at + 2 :: 2]))
        if command == ("sentinel", "set"):
            return not {"quorum", "auth-pass", "rename-command"}.isdisjoint(argv)
    return False


def tool(process: Process) -> Iterator[Node]:
    """Yield the members and the replica count of a command that creates a cluster.

    A container that reconfigures a running server makes its cluster's settings unknown.
    """
    if process.image and _reconfigures([word.text.lower() for word in process.argv]):
        problem = unknown(
            process.argv[0].place, "this command changes a deciding setting at run time"
        )
        yield evolve(make_node(process.workload, (), "command"), unknown=(problem,))
    yield from _creation(process.argv, process.workload)
    command = " ".join(word.text for word in process.argv)
    place = process.argv[0].place
    if match := _ADD_REPLICA.match(command):
        yield make_node(process.workload, [Setting(ADDED_REPLICA, match[1], place)], "command")
    if match := _REPLICATE.fullmatch(command):
        options = dict(pairwise(command.lower().split()))
        host = options.get("-h", "localhost")
        own = process.workload
        # `docker exec` gives its container's name as HOSTNAME.
        inside = (own.hostname or own.name) if process.image else process.variables.get("HOSTNAME")
        address = inside.lower() if inside and is_local(host) else host
        target = Setting("target", (address, options.get("-p", "6379")), place)
        line = Setting("replicaof", match.group(1, 2), place)
        if not is_placeholder(host):
            yield make_node(own, [target, line], REPLICATE)


def windows_commands(source: Source) -> Iterator[Node]:
    """Yield the commands of a batch or PowerShell file that create a cluster."""
    if source.file.endswith((".bat", ".cmd", ".ps1")):
        for match in _WINDOWS_CREATE.finditer(source.text):
            place = source.place_at(match.start())
            argv = [Setting("", word, place) for word in re.findall(r'[^\s"^`]+', match[1])]
            yield from _creation(argv, Workload(place))


def _creation(argv: Sequence[Setting], workload: Workload) -> Iterator[Node]:
    pairs = list(pairwise(argv))
    for at, (before, word) in enumerate(pairs):
        if word.text != "create" or not re.search("--cluster|redis-trib", before.text):
            continue
        values = [w for option, w in pairs[at + 1 :] if not _CLIENT_VALUE.fullmatch(option.text)]
        hosts = tuple(value.text for value in values if not value.text.startswith("-"))
        if not hosts and not any(word.missing for word in argv):
            continue  # redis-cli rejects it.
        counts = [value for option, value in pairs if option.text in _REPLICA_OPTIONS]
        count = counts[-1] if counts else Setting("", "0", word.place)
        replicas = evolve(
            count, name=REPLICAS, missing=() if count.text.isdecimal() else count.missing
        )
        yield make_node(workload, [Setting(HOSTS, hosts, word.place), replicas], "command")
