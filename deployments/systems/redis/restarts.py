"""Repeats the start commands of a node, and reads the role that they give its server."""

import posixpath
import re
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.formats.directives import read_directives
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Setting, with_id
from splitbrain.systems.redis import data
from splitbrain.systems.redis.command import TOOLS, command_line, server_program
from splitbrain.systems.redis.roles import is_sentinel
from splitbrain.systems.redis.settings import (
    MONITOR,
    SCHEMA,
    is_unresolved,
    named,
    release,
    text_of,
    words,
)

ROLE_NAMES = ("replicaof", "slaveof", MONITOR)
ASKS_FOR_MASTER = re.compile(r"(?i)\bsentinel (?:get-\w+-addr-by-name|master|primary) ")
#: Stands for the result of a failover in the files of a second start.
NEW_MASTER = "new-master.invalid"


def named_file(process: Process) -> str:
    """Return the settings file in a server's command, or ""."""
    return next((word.text for word in command_line(process).files), "")


def servers(started: Sequence[Process]) -> list[Process]:
    """Select those of Redis. A host's script may also start the servers of other systems."""
    others = (process for process in started if not re.fullmatch(TOOLS, process.program))
    return [process for process in others if process.image or server_program(process)]


def directives(server: Process, path: str = "") -> list[Setting]:
    """Return the lines of a server's file, and then its options."""
    path = path or named_file(server)
    source = server.files.read(path) if path else None
    in_file = read_directives(source, server.files).directives if source else ()
    return [*in_file, *command_line(server).settings]


def master_in(line: Setting) -> str:
    """Return the host in `replicaof` or `sentinel monitor`."""
    address = words(line)[1:] if line.name == MONITOR else words(line)
    return next(iter(address), "")


def after_failover(node: Node, path: str) -> Iterator[tuple[str, set[str]]]:
    """Yield each text that the server may save at a path, with the masters that it names."""
    source = node.process.files.read(path) if node.process else None
    text = source.text if source else ""
    rest = re.sub(r"(?im)^[ \t]*(?:replicaof|slaveof|sentinel[ \t]+monitor)[ \t].*", "", text)
    if is_sentinel(node):
        names = (words(line)[0] for line in named(node, MONITOR))
        monitors = "".join(f"{MONITOR} {name} {NEW_MASTER} 6379 2\n" for name in names)
        yield monitors + rest, {NEW_MASTER}
    else:
        yield rest, set()
        yield f"{rest}\nreplicaof {NEW_MASTER} 6379", {NEW_MASTER}


def data_of_earlier_run(node: Node) -> dict[str, str]:
    """Return the files that every run of an instance leaves, by which a script may tell a restart.

    A snapshot is none of them: a crash may come before the first.
    """
    try:
        if is_sentinel(node) or not SCHEMA.value(node, "appendonly").value:
            return {}
        if data.storage(node).kind == "ephemeral":
            return {}
        directory = data.directory(node)
    except InputError:
        return {}
    log = text_of(node, "appendfilename", "appendonly.aof")
    if release(node) < (7,):
        return {posixpath.join(directory, log): ""}
    folder = text_of(node, "appenddirname", "appendonlydir")
    manifest = posixpath.join(directory, folder, f"{log}.manifest")
    return {manifest: f"file {log}.1.incr.aof seq 1 type i\n"}


def looks_up_master(node: Node) -> bool:
    """Whether the start commands are known to get the master's address from a sentinel."""
    if not (node.process and node.process.restart):
        return False
    try:
        return any(map(_is_question, node.process.restart({})))
    except InputError:
        return False


def deciding_questions(node: Node, *, is_first_start: bool = False) -> list[Process]:
    """Return the commands that ask for the master, if the start then decides the role at run time."""
    if not (node.process and node.process.restart):
        return []
    started = node.process.restart(None if is_first_start else {})
    questions = [process for process in started if _is_question(process)]
    if not questions:
        return []
    # The order of commands in different branches says nothing.
    if not with_id(questions[0].workload.notes, "conditional-command"):
        started = started[started.index(questions[0]) :]
    own = [server for server in servers(started) if server.workload.place == node.place]
    lines = (line for server in own for line in directives(server))
    if any(line.name in ROLE_NAMES and is_unresolved(line) for line in lines):
        return questions
    return []


def _is_question(process: Process) -> bool:
    return bool(ASKS_FOR_MASTER.search(" ".join(word.text for word in process.argv)))
