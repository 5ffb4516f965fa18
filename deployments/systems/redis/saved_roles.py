"""Whether the roles that a failover assigns survive a restart, as the model of Sentinel assumes.

Instances and sentinels save the new master in their settings files. A role survives only on evidence:
a writable, persistent file that the next start leaves alone, or a start that asks the sentinels.
`fallbacks.py` judges what such a start does without an answer.
"""

import posixpath
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.process import Process
from splitbrain.configuration.rules.assumptions import (
    FORGETS,
)
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Platform
from splitbrain.systems.redis.images import file_kept_by_script, script_asks_sentinels
from splitbrain.systems.redis.restarts import (
    ROLE_NAMES,
    after_failover,
    deciding_questions,
    directives,
    master_in,
    named_file,
    servers,
)
from splitbrain.systems.redis.roles import is_sentinel
from splitbrain.systems.redis.settings import named, release

OWN_FILE = (
    "Give each node its own settings file in a writable folder on a persistent volume, set its role"
    " only there, and create it only if it is absent: `[ -f FILE ] || cp SEED FILE`."
)
#: From this release on, a server saves its file by renaming another, which fails on a mount point.
_SAVES_BY_RENAMING = (6, 0, 9)
#: Marks the file that a failover has left for a second start.
_SAVED = "saved-after-failover yes"


@rule(FORGETS)
def role_lost_in_restart(node: Node) -> Iterator[Diagnostic]:
    """After a failover, a restarted node returns to the original master, which lacks later writes."""
    # An operator assigns the roles, and the start scripts of the known charts ask the sentinels.
    if node.volume or script_asks_sentinels(node) or deciding_questions(node):
        return
    if obstacle := _role_outside_file(node) or unsaved_file(node) or _overwritten_file(node):
        place, cause = obstacle
        effect = "instance can return in its original role, which discards the writes since then"
        if is_sentinel(node):
            effect = "sentinel can monitor the original master, which leaves two masters"
        message = f"{cause}, so after a failover a restarted {effect}"
        yield Diagnostic("redis/state-file", "warning", place, message, OWN_FILE)


@rule(FORGETS)
def start_sends_replicaof(command: Node, watched: Sequence[Node]) -> Iterator[Diagnostic]:
    """A command that is part of each start demotes an instance that a failover has promoted."""
    own = command.workload
    # Compose also runs a service that has completed again at each `up`.
    is_repeated = own.platform is Platform.COMPOSE
    is_repeated |= any(node.process and node.workload.place == own.place for node in watched)
    if watched and is_repeated:
        message = (
            "every start can send REPLICAOF again, so after a failover a restarted instance can"
            " return in its original role, which discards the writes since then"
        )
        place = command.document.settings["replicaof"].place
        yield Diagnostic("redis/state-file", "warning", place, message, OWN_FILE)


def settings_path(node: Node) -> str:
    """Return the file that a started server rewrites; "" if it has none that the files show."""
    if not node.process:
        return ""
    return file_kept_by_script(node) or named_file(node.process)


def can_rewrite(node: Node) -> bool:
    """Whether the mounts let a server replace the file at its `settings_path`."""
    path = settings_path(node)
    storage = node.storage(path)
    is_mount_point = storage != node.storage(posixpath.dirname(path) or ".")
    return not (storage.read_only or (is_mount_point and release(node) >= _SAVES_BY_RENAMING))


def _role_outside_file(node: Node) -> tuple[Place, str] | None:
    """A server rewrites neither its options, nor its variables, nor the files that it includes."""
    if file_kept_by_script(node):
        return None
    for line in named(node, *ROLE_NAMES):
        if line.form in ("--", "environment"):
            return line.place, f"every start sets {line.name} again"
        is_plain_file = node.workload.platform is Platform.FILE
        if is_plain_file and line.place.file != node.document.file:
            return line.place, f"{line.name} is not in the file that the server rewrites"
    return None


def unsaved_file(node: Node) -> tuple[Place, str] | None:
    """Return where and why a role that the server saves does not reach the next start."""
    if not node.process:
        return None  # The user gave the server's own file; the report states that assumption.
    path = settings_path(node)
    if path in ("", "/dev/stdin"):
        return node.place, "the command names no settings file in which to save a role"
    storage = node.storage(path)
    if storage.read_only:
        return storage.place, "the settings file is read-only"
    if node.process.is_protected(posixpath.dirname(path)):
        return node.place, "the unit makes the settings file read-only (see ReadWritePaths)"
    is_in_container = node.contained and storage == node.storage("/")
    if storage.kind == "ephemeral" or is_in_container:
        return storage.place, "the settings file is on no persistent volume"
    if not can_rewrite(node):
        return storage.place, "the server cannot replace a file that is mounted on its own"
    return None


def _overwritten_file(node: Node) -> tuple[Place, str] | None:
    if not node.process or _next_start_keeps_role(node, node.process, settings_path(node)):
        return None
    place = node.process.argv[0].place if node.process.argv else node.place
    return place, "the start overwrites the role in the settings file"


def _next_start_keeps_role(node: Node, process: Process, path: str) -> bool:
    """Run the start commands again, on each file that a failover can leave."""
    if not process.restart:
        return True
    for text, expected in after_failover(node, path):
        restarted = servers(process.restart({path: f"{text}\n{_SAVED}\n"}))
        if not any(_has_saved_role(node, server, expected) for server in restarted):
            return False
    return True


def _has_saved_role(node: Node, server: Process, expected: set[str]) -> bool:
    lines = directives(server, file_kept_by_script(node))
    # One script may start several servers, or overwrite the file under a condition.
    is_saved = any(f"{line.name} {line.text}" == _SAVED and not line.missing for line in lines)
    roles = [line for line in lines if line.name in ROLE_NAMES]
    if server.unknown or not is_saved or any(line.missing for line in roles):
        return False
    return {master_in(line) for line in roles} == expected
