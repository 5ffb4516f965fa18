"""Scripts, shell output and connection strings that describe a replica set."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from urllib.parse import parse_qsl

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.javascript import Call, analyse
from splitbrain.configuration.formats.javascript_values import GAP, Unknown, Value
from splitbrain.configuration.formats.pastes import Paste, nesting
from splitbrain.configuration.health import reply
from splitbrain.configuration.process import Files, Process
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.configuration.settings import Document, Workload
from splitbrain.configuration.sources import Source
from splitbrain.systems.mongodb import shell
from splitbrain.systems.mongodb.config import address
from splitbrain.systems.mongodb.settings import options
from splitbrain.systems.mongodb.shell import COMMANDS, MongoScript
from splitbrain.systems.mongodb.state import errors, hello_facts, status_facts

TOOLS = r"mongo(?:sh|s|dump|restore|import|export|stat|top|files)?(?:\.exe)?"
CONF = "rs.conf()"
STATUS = "rs.status()"
DEFAULTS = "getDefaultRWConcern"
URI = "connection string"
RESOURCE = "resource"
PACKAGE = "package"
_URI = re.compile(r"mongodb://(?:[^\s/'\"]*@)?([^\s/?'\"@]+)/?[^\s?'\"@]*(?:\?([^\s'\"`<]*))?")
_LOAD = re.compile(r"\bload\(\s*['\"]([^'\"]+)['\"]\s*\)")
_OUTPUT_FILE = re.compile(r"(?:^[^.]*|\.(?:txt|json|out|log|conf|js))$")
_STATE = re.compile(r"\b(?:stateStr|ismaster|isWritablePrimary)[\"']?\s*:")
_SETTINGS = re.compile(r"\b(?:members|defaultWriteConcern(?:Source)?)[\"']?\s*:")
_SWITCHES = "--quiet --norc --nodb --shell --tls --ssl --verbose --ipv6 --json"


@frozen(eq=False, kw_only=True)
class Description(Node):
    """Shell output, the write concern of a connection string, or the version of a package."""

    content: Value
    name: str = ""
    hosts: frozenset[str] = frozenset()


def description(kind: str, content: Value, name: str, hosts: Sequence[str]) -> Description:
    workload = Workload(content.place)
    document = Document(content.place.file, {})
    return Description(workload, document, kind, content=content, name=name, hosts=frozenset(hosts))


def special(source: Source, environ: Mapping[str, str], files: Files) -> Sequence[Node] | None:
    """Read a script."""
    try:
        return [*scripts(source, Workload(source.place()))] or None
    except InputError as error:
        notes = re.search(r"(?m)^(?:\$ )?(?:docker|kubectl|sudo|mongo\w*)[ -]+[\w-]", source.text)
        if not notes and re.search(r"\.js(?:\.\w+)?$|^standard input$", source.basename.lower()):
            return [evolve(unread(source, "script"), unknown=(error.diagnostic,))]
        return None  # Notes, or another language.


def unread(source: Source, kind: str) -> MongoScript:
    """Return a fragment for commands that cannot be analysed."""
    return MongoScript(Workload(source.place()), Document(source.file, {}), kind, source=source)


def scripts(
    source: Source, workload: Workload, target: str = "", environ: Mapping[str, str] | None = None
) -> Iterator[MongoScript]:
    """Yield a fragment for each replica set that a script configures."""
    if not COMMANDS.search(source.text):
        return
    _require_unconditional(source)
    source = shell.javascript(source)
    name = ""
    found: dict[str, list[tuple[str, Value, Call]]] = defaultdict(list)

    def record(call: Call) -> Value | None:
        nonlocal name
        command, argument = shell.command(call)
        if command in (shell.INITIATE, shell.RECONFIG):
            name = shell.set_name(argument) or name
        if command:
            found[name].append((command, argument, call))
        return shell.builtin(call)

    analyse(source, record, environ)
    if "" in found and len(found) > 1:  # The commands before the first name concern that set.
        first = found.pop("")
        next(iter(found.values()))[:0] = first
    for own in found:
        commands, arguments, calls = zip(*found[own], strict=True)
        members = [m for a in arguments for m in a.get("members").elements or [a]]
        yield MongoScript(
            evolve(workload, place=calls[0].place, version=None),
            Document(source.file, {}),
            "script",
            source=source,
            name=own,
            target=target,
            hosts=frozenset(shell.host_of(m).text for m in members),
            commands=frozenset(commands),
            environ=environ or {},
        )


def _require_unconditional(source: Source) -> None:
    """Reject a generated script if only some of its lines depend on a condition."""
    conditions = {
        number: {
            name for name in source.missing.get(number, ()) if f"${{{name}}}" not in source.text
        }
        for number, line in enumerate(source.text.split("\n"), 1)
        if line.strip()
    }
    common = set.intersection(*conditions.values())
    for number, own in conditions.items():
        if own - common:
            raise UnknownValueError(
                source.place(number),
                "this line is written under a condition that is decided at run time",
            )


def read_output(paste: Paste) -> Sequence[Node] | None:
    """Read what a shell printed."""
    source = paste.source
    if not (paste.named or _OUTPUT_FILE.search(source.basename.lower())):
        return None
    failures = [] if source.basename.endswith(".js") else [*errors(source)]
    # Notes on how to set up a replica set quote both commands and their output.
    typed = COMMANDS.search("\n".join((source.text, *paste.removed.values())))
    has_state = _STATE.search(source.text)
    nodes = [] if typed and not (paste.named and has_state) else [*_output(source)]
    is_current = failures and not (typed and has_state)
    return [*nodes, reply(source.place(), failures)] if is_current else nodes


def _documents(text: str) -> Iterator[tuple[int, str]]:
    """Yield each document that begins a line, after the number of lines before it."""
    lines = text.split("\n")
    start = 0
    depth = 0
    for number, line in enumerate(lines):
        if depth > 0 or line.startswith("{"):
            start = start if depth > 0 else number
            depth = max(depth, 0) + nesting(line)
            if depth <= 0 or number == len(lines) - 1:
                yield start, "\n".join(lines[start : number + 1])


def _output(source: Source) -> Iterator[Node]:
    delayed = set[str]()
    known = _STATE.search(source.text) or _SETTINGS.search(source.text)
    if not known:
        return
    for before, text in _documents(source.text):
        if not (_STATE.search(text) or re.search(r"\b(?:host|defaultWrite\w*)[\"']?\s*:", text)):
            continue
        padded = "\n" * before + f"({text})"
        value = analyse(evolve(source, text=padded), _literal)
        value = value.entries.get("config", value)
        members = value.get("members").elements
        if members and "set" in value.entries:
            yield description(
                STATUS, value, value.get("set").text, [m.get("name").text for m in members]
            )
            yield reply(value.place, status_facts(value, delayed))
        elif value.entries.keys() & {"setName", "isreplicaset"}:
            yield reply(value.place, hello_facts(value))
        elif "_id" in value.entries and any("host" in member.entries for member in members):
            delays = (
                (m, m.get(key)) for m in members for key in ("secondaryDelaySecs", "slaveDelay")
            )
            delayed |= {member.get("host").text for member, delay in delays if delay.truthy}
            yield description(
                CONF, value, shell.set_name(value), [m.get("host").text for m in members]
            )
        elif any(key.startswith("defaultWriteConcern") for key in value.entries):
            yield description(DEFAULTS, value.get("defaultWriteConcern"), "", ())


def _literal(call: Call) -> Value | None:
    is_time = call.name in ("ISODate", "Timestamp") and call.arguments
    return call.arguments[0] if is_time else shell.builtin(call)


def connection_strings(source: Source) -> Iterator[Node]:
    """Yield the clients that a text configures. Their credentials are dropped."""
    if "mongodb://" not in source.text:
        return
    for number, line in enumerate(source.text.split("\n"), 1):
        is_client = not re.match(r"\s*(?:#|//|\*|echo\b)|.*\bmongo(?:sh)? ", line)
        if not is_client:
            continue
        for match in _URI.finditer(line):
            query = {key.lower(): text for key, text in parse_qsl(match[2] or "")}
            hosts = match[1].split(",")
            name = query.get("replicaset", "")
            concern = {key[0]: scalar(query[key]) for key in ("w", "journal") if key in query}
            content = Value.of(source.place(number), concern)
            yield description(URI, content, name if re.fullmatch(r"[\w.-]+", name) else "", hosts)


def scalar(text: str) -> object:
    """Convert the text of a URI option or a YAML value."""
    if not (match := re.match(r"(-?[0-9]+(?:\.[0-9]+)?\b)|\w+", text)):
        return Unknown.INPUT
    word = match[0]
    return float(word) if match[1] else {"true": True, "false": False}.get(word, word)


def tool(process: Process) -> Iterator[Node]:
    """Yield the scripts that a mongo or mongosh command runs."""
    if process.program.removesuffix(".exe") not in ("mongo", "mongosh"):
        return
    host = ""
    port = ""
    sources = []
    paths = []
    for option in options(process.argv[1:], _SWITCHES.split()):
        text = str(option.value)
        if option.name == "eval":
            missing = dict.fromkeys(
                range(1, text.count("\n") + 2) if option.missing else (), option.missing
            )
            sources.append(Source(option.place.file, text, option.place.line, missing=missing))
        elif option.name in ("file", "f") or text.endswith(".js"):
            paths.append(text)
        elif option.name == "port":
            port = text
        elif option.name in ("host", "h"):
            host = text if "://" in text else text.rpartition("/")[2]
        elif not option.name and re.search("[:/.]", text):
            host = text
    sources += [source for path in (*paths, "/dev/stdin") for source in _read(process, path)]
    sources += [
        loaded for s in sources for path in _LOAD.findall(s.text) for loaded in _read(process, path)
    ]
    if any(COMMANDS.search(source.text) for source in sources):
        target = _target(process, host.rpartition("@")[2].partition(",")[0], port)
        source = joined(sources)
        for script in scripts(source, process.workload, target, _environ(process, source)):
            yield evolve(script, process=process)


def _environ(process: Process, source: Source) -> dict[str, str]:
    """In a container whose variables are all known, `process.env.X || default` has a value."""
    complete = process.image and not process.unknown_environment
    names = re.findall(r"process\.env\.(\w+)\s*\|\|", source.text) if complete else ()
    unset = {*names} - process.environment.keys() - {"HOSTNAME"}
    return dict.fromkeys(unset, "") | process.variables


def _read(process: Process, path: str) -> Iterator[Source]:
    """Yield a script if the command's container has it. Otherwise it is read where it is found."""
    try:
        script = process.files.read(path)
    except UnknownValueError:
        return
    if script:
        yield script


def joined(sources: Sequence[Source]) -> Source:
    """Concatenate the scripts of one shell, which share their variables."""
    lines = [(s, n) for s in sources for n in range(1, s.text.count("\n") + 2)]
    missing = {at: s.missing[n] for at, (s, n) in enumerate(lines, 1) if n in s.missing}
    text = "\n".join(source.text for source in sources)
    return Source(
        sources[0].file, text, places=tuple(s.place(n) for s, n in lines), missing=missing
    )


def _target(process: Process, server: str, port: str) -> str:
    host, own_port = address(server)
    if not host or is_local(host):
        workload = process.workload
        host = process.variables.get("HOSTNAME") or workload.hostname or workload.name or GAP
    return re.sub(r"\$\{", GAP, f"{host}:{port or own_port}")
