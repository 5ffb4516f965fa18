"""The effect of mongo and mongosh scripts on replica set configurations."""

import re
from collections.abc import Mapping
from contextlib import suppress
from functools import partial

from attrs import define, evolve, field, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Place, UnknownValueError
from splitbrain.configuration.formats.javascript import Call, analyse
from splitbrain.configuration.formats.javascript_values import GAP, MAX_LENGTH, Unknown, Value
from splitbrain.configuration.settings import with_id
from splitbrain.configuration.sources import Source
from splitbrain.systems.mongodb.config import address, known, number, rejected

INITIATE = "initiate"
RECONFIG = "reconfig"
CONCERN = "setDefaultRWConcern"
#: Kinds of fragment: commands that were cut out of a program, and out of documentation.
QUOTED = "quoted commands"
RUNBOOK = "runbook"
COMMANDS = re.compile(
    r"(?<![\w.])rs\s*\.\s*(?:initiate|add|addArb|remove|reconfig\w*)\s*\("
    r"|\b(?:replSetInitiate|replSetReconfig|setDefaultRWConcern)[\"']?\s*[:,]"
)
#: Commands of the shells that are not JavaScript, and comments that their prompt fails on and skips.
_HELPERS = re.compile(r"(?m)(?:^|(?<=;))[ \t]*(?:use|show)[ \t]+[^\s;=(]+|^#.*")
_TEMPLATED = re.compile(r"\{\{[^{}\n:;]*\}\}|<%=[^%\n]*%>")
_NUMBERS = ("NumberLong", "NumberInt", "Long", "Int32", "Double", "Number", "parseInt")


@frozen(eq=False, kw_only=True)
class MongoScript(Node):
    """The part of a script that concerns one replica set."""

    source: Source
    #: The set that it names, if any.
    name: str = ""
    #: The server that receives it, if that is known.
    target: str = ""
    hosts: frozenset[str] = frozenset()
    commands: frozenset[str] = frozenset()
    #: Hosts that it adds to another set.
    foreign: frozenset[str] = frozenset()
    environ: Mapping[str, str] = field(factory=dict)

    @property
    def conditional(self) -> bool:
        """Whether its shell command is in an undecided branch or loop."""
        ids = ("conditional-command", "ansible/conditional-file")
        return self.fragment == QUOTED or any(with_id(self.workload.notes, id) for id in ids)

    @property
    def quoted(self) -> bool:
        """Whether it was cut out of a text that is not interpreted."""
        return self.fragment in (QUOTED, RUNBOOK)


def javascript(source: Source) -> Source:
    """Remove `use` and `show`, and make the placeholders of a template unknown."""
    return evolve(source, text=_TEMPLATED.sub(gap, _HELPERS.sub("", source.text)))


def gap(placeholder: re.Match[str]) -> str:
    """Return an unknown name that is the same for equal placeholders."""
    return GAP + re.sub(r"\W", "_", placeholder[0])


def builtin(call: Call) -> Value | None:
    """Return the result of a shell function that changes no configuration."""
    if call.name in _NUMBERS and call.arguments:
        with suppress(ValueError):
            return Value(call.place, float(call.arguments[0].text))
    answer = any(argument.data is Unknown.RESULT for argument in call.arguments)
    converts = answer and call.name in ("String", "Boolean", "tojson", "JSON.stringify", *_NUMBERS)
    if converts or re.match(r"(?:rs|sh|db|Date|Mongo|connect)\b", call.name):
        return Value(call.place, Unknown.RESULT)
    return None


def command(call: Call) -> tuple[str, Value]:
    """Return the replica set command that a call is, or "", and a copy of its argument."""
    arguments = [*call.arguments, Value(call.place), Value(call.place)]
    name = ""
    argument = arguments[0]
    if match := re.fullmatch(r"rs\.(initiate|add|addArb|remove|reconfig)(ForPSASet)?", call.name):
        name = match[1]
        argument = arguments[1] if match[2] else arguments[0]
        if name == "add" and known(arguments[1], "this argument").truthy:
            name = "addArb"
    elif re.search(r"\.(?:adminCommand|runCommand|command)$", call.name):
        if isinstance(argument.data, str):
            argument = Value(call.place, {argument.data: arguments[1]})
        key = next(iter(argument.entries), "")
        name = {"replSetInitiate": INITIATE, "replSetReconfig": RECONFIG, CONCERN: CONCERN}.get(
            key, ""
        )
        argument = argument.get("defaultWriteConcern" if name == CONCERN else key)
    if name and argument.size() > MAX_LENGTH:
        raise UnknownValueError(call.place, "this argument is too large for a configuration")
    return name, Value.of(call.place, argument if name else None)


def set_name(config: Value) -> str:
    """Return the name in a configuration, or "" if it is absent or unknown."""
    name = config.get("_id")
    return name.text if isinstance(name.data, str) and "$" not in name.text else ""


def hosts_of(config: Value) -> list[tuple[str, str]]:
    return [address(entry.get("host").text) for entry in config.get("members").elements]


@define(eq=False)
class Initiation:
    """A replica set's current configuration, and the node that first described it."""

    origin: Node
    config: Value
    #: The command that added the first arbiter to the running set.
    added_arbiter: Place | None = None
    #: The content of the configuration that it started with.
    initial: object = None


@define
class MongoSession:
    """Applies scripts. Each distinct rs.initiate() starts a configuration of its own."""

    sets: list[Initiation] = field(factory=list)
    concerns: list[Value] = field(factory=list)
    #: The number of servers that the files run, or 0 if they do not say.
    running: int = 0
    #: Complete configurations that a later, manual step changes.
    earlier: list[Initiation] = field(factory=list)
    #: Commands that are assumed not to run.
    skipped: list[Place] = field(factory=list)
    #: The set that the current script last named.
    _name: str = ""

    def apply(self, script: MongoScript) -> None:
        """Apply a script's commands. Raises InputError."""
        self._remember(script)
        # A script may first update an existing set, and initiate one if there is none.
        updates_first = {INITIATE, RECONFIG} <= script.commands
        handlers = [self._initiations, self._call] if updates_first else [self._call]
        for handler in handlers:
            self._name = script.name
            analyse(script.source, partial(handler, script), script.environ)

    def is_complete(self, found: Initiation) -> bool:
        """Whether a configuration has a member for every server."""
        size = len(hosts_of(found.config))
        return size >= self.running if self.running else size > 2

    def _maintained(self, script: MongoScript) -> Initiation | None:
        """Return the complete set that a script changes, if the deployment does not run it."""
        current = self._current(script)
        if not current or not self.is_complete(current):
            return None
        scope = script.workload.scope
        deployed = INITIATE in script.commands or (scope and scope == current.origin.workload.scope)
        optional = script.quoted or "makefile" in script.place.file.lower()
        return current if optional or not deployed else None

    def _remember(self, script: MongoScript) -> None:
        if current := self._maintained(script):
            self.earlier.append(evolve(current, config=Value.of(script.place, current.config)))

    def _initiations(self, script: MongoScript, call: Call) -> Value | None:
        return self._call(script, call) if command(call)[0] == INITIATE else builtin(call)

    def _call(self, script: MongoScript, call: Call) -> Value | None:
        name, argument = command(call)
        if name in (INITIATE, RECONFIG):
            self._name = set_name(argument) or self._name
        foreign = name.startswith("add") and host_of(argument).text in script.foreign
        if foreign or script.name not in ("", self._name):
            return builtin(call)
        current = self._current(script)
        if current and call.name in ("rs.conf", "rs.config"):
            return _with_defaults(current.config)
        if name:
            self._run(script, call, name, argument)
        return builtin(call)

    def _run(self, script: MongoScript, call: Call, name: str, argument: Value) -> None:
        """Apply a command that concerns this replica set."""
        version = argument.get("version")
        if name == INITIATE and not version.doubt and number(argument, "version", 1) != 1:
            raise rejected(version.place, "rs.initiate() needs version 1")
        if name == INITIATE or (name == RECONFIG and not self.sets):
            self._initiate(script, known(argument, "the configuration"))
        elif self._is_manual_resize(script, name, argument):
            self.skipped.append(call.place)
        elif call.optional:
            raise UnknownValueError(call.place, "the files do not show whether this command runs")
        elif name == CONCERN:
            if argument.data:
                self.concerns.append(argument)
        elif current := self._current(script):
            if script.quoted:
                self._remember(script)
            room = len(hosts_of(current.config)) < self.running
            _edit(current, name, argument, conditional=script.conditional and not room)
        else:
            message = f"the files do not show which configuration rs.{name}() changes"
            raise UnknownValueError(call.place, message, "Check the output of rs.conf() instead.")

    def _is_manual_resize(self, script: MongoScript, name: str, argument: Value) -> bool:
        """Whether a command adds an unknown host to a complete set, or removes one."""
        # init.js lists all servers, and add.sh has rs.add('$1').
        if name not in ("add", "addArb", "remove") or not host_of(argument).doubt:
            return False
        return self.running > 1 and self._maintained(script) is not None

    def _current(self, script: MongoScript) -> Initiation | None:
        same = [s for s in self.sets if s.origin.place.file == script.place.file]
        targeted = [s for s in same or self.sets if address(script.target) in hosts_of(s.config)]
        own = [s for s in same if s.origin is script][-1 if script.quoted else 0 :]
        candidates = own or targeted or same or self.sets
        return candidates[0] if len(candidates) == 1 else None

    def _initiate(self, script: MongoScript, config: Value) -> None:
        if not config.entries:
            members = [{"_id": 0, "host": script.target or GAP}]
            config = Value.of(config.place, {"_id": GAP, "members": members})
        if all(_content(config) not in (s.initial, _content(s.config)) for s in self.sets):
            self.sets.append(Initiation(script, config, initial=_content(config)))


def host_of(member: Value) -> Value:
    """Return the host of a member, which is a document or a string."""
    return member.get("host") if member.entries else member


def _content(value: Value) -> object:
    entries = {key: _content(entry) for key, entry in value.entries.items()}
    return entries or [*map(_content, value.elements)] or value.data


def _with_defaults(config: Value) -> Value:
    """Return a configuration as rs.conf() does."""
    result = Value.of(config.place, {"version": 1, "settings": {}, **config.entries})
    for member in result.get("members").elements:
        defaults = {
            "priority": int(not member.get("arbiterOnly").truthy),
            "votes": 1,
            "arbiterOnly": False,
            "hidden": False,
        }
        for name, default in defaults.items():
            member.entries.setdefault(name, Value.of(member.place, default))
        if (host := member.get("host")).data and not host.doubt and ":" not in host.text:
            host.data = f"{host.text}:{address(host.text)[1]}"
    return result


def _edit(current: Initiation, name: str, argument: Value, conditional: bool) -> None:
    if not isinstance(argument.data, str) or name == "remove":
        known(argument, "this argument")
    if name == RECONFIG:
        current.config = argument
        return
    members = known(current.config.get("members"), "members").elements
    hosts = hosts_of(current.config)
    entry = Value.of(argument.place, argument.entries or {"host": argument})
    host = address(entry.get("host").text)
    if GAP in "".join(host) and (conditional or host in hosts):
        raise UnknownValueError(entry.place, "the files do not show how many members this adds")
    if name == "remove" and host in hosts:
        del members[hosts.index(host)]
    elif name != "remove" and host not in hosts:
        highest = max((number(member, "_id", 0) for member in members), default=0)
        entry.entries.setdefault("_id", Value.of(entry.place, highest + 1))
        if name == "addArb":
            entry.entries["arbiterOnly"] = Value(entry.place, True)
        arbiters = [member for member in members if member.get("arbiterOnly").truthy]
        if entry.get("arbiterOnly").truthy and not arbiters:
            current.added_arbiter = entry.place
        members.append(entry)
