"""The commands and the channel that ACL rules allow. Follows acl.c of Redis 7.0."""

from collections.abc import Sequence
from contextlib import suppress
from fnmatch import fnmatchcase

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.formats.directives import read_directives
from splitbrain.configuration.settings import Setting
from splitbrain.systems.redis.settings import SCHEMA, is_placeholder, named, release

_HELLO = "__sentinel__:hello"
_ADMIN = "admin slow dangerous"
#: The commands that a node must be allowed to send, with their categories.
MONITORING = {
    "ping": "fast connection",
    "info": "slow dangerous",
    "publish": "pubsub fast",
    "subscribe": "pubsub slow",
    "multi": "fast transaction",
    "exec": "slow transaction",
    "slaveof": _ADMIN,
    "config|rewrite": _ADMIN,
    "client|kill": f"{_ADMIN} connection",
}
REPLICATING = {"psync": _ADMIN}
VOTING = {"sentinel|is-master-down-by-addr": _ADMIN}


def users(server: Node) -> list[Setting] | None:
    """Return the `user` lines, or None if they are in an ACL file that cannot be read."""
    if not (path := SCHEMA.find(server, "aclfile")):
        return named(server, "user")
    with suppress(InputError):
        if server.files and not path.missing and (source := server.files.read(path.text)):
            return [line for line in read_directives(source).directives if line.name == "user"]
    return None


def lacking(server: Node, rules: Sequence[str], commands: dict[str, str]) -> str:
    """Return the rules that a user needs for these commands, and does not have."""
    if any(is_placeholder(rule) or rule.startswith("(") for rule in rules if rule[:1] != ">"):
        return ""
    needed = [f"+{name}" for name, kinds in commands.items() if not _allows(rules, name, kinds)]
    recent = bool(server.workload.version) and release(server) >= (7,)
    if "publish" in commands and not has_channel(server, rules, recent):
        needed.append(f"&{_HELLO}")
    return " ".join(needed)


def _allows(rules: Sequence[str], command: str, categories: str) -> bool:
    names = {command, command.partition("|")[0], "@all", *(f"@{c}" for c in categories.split())}
    aliases = {"allcommands": "+@all", "nocommands": "-@all", "reset": "-@all"}
    changes = (aliases.get(rule, rule) for rule in map(str.lower, reversed(rules)))
    return next(
        (rule[0] == "+" for rule in changes if rule[0:1] in "+-" and rule[1:] in names), False
    )


def has_channel(server: Node, rules: Sequence[str], recent: bool) -> bool:
    """Whether a user may use the sentinels' channel. Before 7.0, all are allowed by default."""
    default = server.document.settings.get("acl-pubsub-default")
    allowed = default.text == "allchannels" if default else not recent
    for rule in rules:
        if rule == "resetchannels":
            allowed = False
        elif rule == "allchannels" or (rule.startswith("&") and fnmatchcase(_HELLO, rule[1:])):
            allowed = True
    return allowed
