"""Passwords and renamed commands that stop replication or a promotion."""

from collections.abc import Sequence
from hashlib import sha256

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.settings import Setting, require_filled, require_variables
from splitbrain.systems.redis import acl
from splitbrain.systems.redis.settings import (
    SCHEMA,
    is_placeholder,
    is_unresolved,
    named,
    words,
)

#: The commands with which a sentinel monitors an instance and changes its role.
SENTINEL_COMMANDS = (
    *("ping", "info", "publish", "subscribe"),
    *("multi", "slaveof", "config", "client", "exec"),
)


def _last_word(setting: Setting | None) -> str:
    return "".join(words(setting)[-1:])


def _rules(server: Node, user: str) -> tuple[Setting | None, tuple[str, ...]]:
    """Return the line that defines a user, and its ACL rules. There are none if they are unknown."""
    lines = acl.users(server)
    for line in reversed(lines or ()):
        if words(line)[:1] == (user,):
            return line, words(line)[1:]
    if user != "default" or named(server, "aclfile"):
        return None, ()
    required = SCHEMA.find(server, "requirepass")
    password = f">{_last_word(required)}" if _last_word(required) else "nopass"
    return required, ("on", password, "+@all", "allchannels")


def denied(
    server: Node, user: Setting | None, password: Setting | None, commands: dict[str, str]
) -> Setting | None:
    """Return the line because of which a server rejects these credentials or commands, if any."""
    if user and is_unresolved(user):
        return None
    line, rules = _rules(server, _last_word(user) or "default")
    if line is None:
        return None
    if not _authenticates(line, rules, password):
        cause = "the ACL user is off or has another password"
        return evolve(line, name=cause) if line.name == "user" else line
    lacking = acl.lacking(server, rules, commands)
    return evolve(line, name=f"the ACL user lacks {lacking}") if lacking else None


def _authenticates(line: Setting, rules: Sequence[str], password: Setting | None) -> bool:
    secret = _last_word(password)
    if "nopass" in rules and "on" in rules:
        return True
    if password and secret and (is_unresolved(password) or is_unresolved(line)):
        return True
    if not any(map(is_placeholder, words(line))):
        require_variables([line])
    accepted = {f">{secret}", f"#{sha256(secret.encode(errors='replace')).hexdigest()}"}
    return "on" in rules and not accepted.isdisjoint(rules)


def replication_denied(replica: Node, master: Node) -> Setting | None:
    """Return the line because of which a replica cannot authenticate to a master, if any."""
    user, password = (SCHEMA.find(replica, name) for name in ("masteruser", "masterauth"))
    # AUTH is an error on a server without a password, and the replica gives up on it.
    unprotected = "nopass" in _rules(master, "default")[1]
    if unprotected and not user and password and password.value and not is_unresolved(password):
        return password
    return denied(master, user, password, acl.REPLICATING)


def without_channel(server: Node, user: Setting | None) -> Setting | None:
    """Return a user that lacks the sentinels' channel if the server's unknown version is recent."""
    line, rules = _rules(server, _last_word(user) or "default")
    return None if server.workload.version or acl.has_channel(server, rules, True) else line


def renamed(server: Node, mappings: Sequence[Setting]) -> Setting | None:
    """Return the line because of which a sentinel with these mappings sends an unknown command."""
    sent = {words(line)[-2].lower(): line for line in mappings if len(words(line)) == 3}
    offered = {}
    for line in named(server, "rename-command"):
        if len(words(line)) != 2 or is_placeholder(words(line)[0]):
            require_variables([line])
            require_filled(line)
        offered[words(line)[0].lower()] = line
    for command in SENTINEL_COMMANDS:
        lines = offered.get(command), sent.get(command)
        actual, used = (_last_word(line).lower() if line else command for line in lines)
        if actual != used or not actual:
            require_variables(filter(None, lines))
            return lines[0] or lines[1]
    return None


def assumptions(nodes: Sequence[Node]) -> list[str]:
    """State which credentials could not be compared."""
    notes = []
    secrets = ("requirepass", "masterauth", "primaryauth", "sentinel auth-pass")
    if any(is_unresolved(line) for node in nodes for line in named(node, *secrets)):
        notes.append("passwords that are not in the files match")
    users = ("masteruser", "primaryuser", "sentinel auth-user")
    undefined = any(named(node, *users) for node in nodes) and not any(map(acl.users, nodes))
    if undefined or any(acl.users(node) is None for node in nodes):
        notes.append("the ACL allows the commands that replication and failover need")
    return notes
