"""The directives of redis.conf and sentinel.conf, and the values that the server rejects.

Follows config.c and sentinelHandleConfiguration of Redis 8.0.
"""

import re
from collections.abc import Callable

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, UnknownValueError, refusal
from splitbrain.configuration.schema import Schema, SettingSpec
from splitbrain.configuration.settings import Setting, require_filled, require_variables, unfilled
from splitbrain.spec.releases import Release
from splitbrain.systems.redis.unmodelled import TIMING, UNMODELLED

MONITOR = "sentinel monitor"
#: Facts from images, operators and command output. No line of a file can have such a name.
MASTERS = "number of masters"
REPLICAS = "replicas per master"
HOSTS = "initial members"
MEMBER = "cluster member"
OBSERVED = "observed counts"
RESTARTS_AS_REPLICA = "restarts as replica"
ADDED_REPLICA = "added replica"
#: What a chart's script does if no sentinel answers: the role and its fix; that a new pod leads.
FALLBACK = "role without sentinels"
LEADS_UNANSWERED = "leads without sentinels"

#: Options of the form `sentinel OPTION MASTER ...`, with their numbers of arguments.
MASTER_OPTIONS = {
    "monitor": (4,),
    "known-sentinel": (3, 4),
    **dict.fromkeys(("known-replica", "known-slave", "rename-command"), (3,)),
    **dict.fromkeys(("auth-pass", "auth-user", "config-epoch", "leader-epoch"), (2,)),
    **dict.fromkeys(("down-after-milliseconds", "failover-timeout", "parallel-syncs"), (2,)),
    **dict.fromkeys(("notification-script", "client-reconfig-script", "can-failover"), (2,)),
    **dict.fromkeys(("master-reboot-down-after-period", "primary-reboot-down-after-period"), (2,)),
}
SENTINEL_OPTIONS = {
    **MASTER_OPTIONS,
    **dict.fromkeys(("myid", "current-epoch", "announce-ip", "announce-port"), (1,)),
    **dict.fromkeys(("deny-scripts-reconfig", "sentinel-user", "sentinel-pass"), (1,)),
    **dict.fromkeys(("resolve-hostnames", "announce-hostnames"), (1,)),
}


def words(setting: Setting | None) -> tuple[str, ...]:
    """Return the arguments of a directive."""
    if setting is None or setting.value is None:
        return ()
    return (setting.value,) if isinstance(setting.value, str) else setting.value


def is_placeholder(word: str) -> bool:
    """Whether another program has yet to fill in part of a word."""
    return unfilled(word) or bool(re.search(r"\$[\w{(]|\{\{|<%", word))


def is_unresolved(setting: Setting) -> bool:
    """Whether a directive is conditional or has a placeholder."""
    return bool(setting.missing) or any(map(is_placeholder, words(setting)))


def argument(setting: Setting, index: int) -> Setting:
    """Return one argument of a directive, without the unset variables of the other arguments."""
    word = "".join(words(setting)[index:][:1])
    return evolve(setting, value=word, missing=setting.missing if is_placeholder(word) else ())


def rejected(setting: Setting, problem: str, fix: str = "") -> InputError:
    """Return the error for a line with which the server exits. The value is never quoted."""
    if any(word.startswith("#") for word in words(setting)[1:]):
        fix = "Put the comment on a line of its own."
    return refusal(
        setting.place, f"{setting.name}: {problem}", fix, "{}; the server would not start"
    )


def _single(setting: Setting) -> str:
    if not isinstance(setting.value, str):
        raise rejected(setting, "wrong number of arguments")
    return setting.value


def _one_of(*choices: str) -> Callable[[Setting], str]:
    def parse(setting: Setting) -> str:
        require_filled(setting)
        if (word := _single(setting).lower()) not in choices:
            raise rejected(setting, f"argument must be {' or '.join(map(repr, choices))}")
        return word

    return parse


def yes(setting: Setting) -> bool:
    """Parse `yes` or `no`."""
    return _one_of("yes", "no")(setting) == "yes"


def number(setting: Setting, limit: int = 2**31 - 1) -> int:
    """Parse a non-negative integer."""
    require_variables([setting])
    require_filled(setting)
    if not re.fullmatch(r"0|[1-9][0-9]{0,18}", text := _single(setting)) or int(text) > limit:
        raise rejected(setting, f"argument must be an integer between 0 and {limit}")
    return int(text)


def _save(setting: Setting) -> bool:
    require_filled(setting)
    text = " ".join(words(setting)).strip()
    if text not in ("", '""', "''") and not re.fullmatch(r"(?:0*[1-9]\d* +\d+(?: +|$))+", text):
        fix = 'Write save SECONDS CHANGES, or save "".'
        raise rejected(setting, "invalid save parameters", fix)
    return text[:1].isdigit()


def upstream(setting: Setting) -> tuple[str, str] | None:
    """Parse `replicaof` into host and port; None for `no one`."""
    parts = words(setting) if len(words(setting)) != 1 else setting.text.split()
    if len(parts) != 2:
        if is_unresolved(setting):
            return "${master}", "${port}"
        raise rejected(setting, "wrong number of arguments")
    host, port = (part.lower() for part in parts)
    if (host, port) == ("no", "one"):
        return None
    if not is_unresolved(setting) and not (port.isdecimal() and int(port) < 2**16):
        raise rejected(setting, "invalid master port")
    return host, port


def _rename(setting: Setting) -> None:
    if len(words(setting)) != 2:
        raise rejected(setting, "wrong number of arguments")


def _modelled(name: str, parse: Callable[[Setting], object], default: object) -> SettingSpec:
    """Declare a setting under its current name and its name before Redis 5."""
    alias = name.replace("replica", "slave")
    parameter = name.replace("-", "_")
    return SettingSpec(name, parse, default, aliases=(alias,), parameter=parameter)


def _sentinel_option(option: str) -> SettingSpec:
    name = f"sentinel {option}"
    if re.search("monitor|known|rename|pass|user|config-epoch|myid|resolve", option):
        return SettingSpec(name, partial=True)
    timing = re.search("after|timeout", option)
    return SettingSpec(name, ignored=TIMING if timing else "it does not decide a failover")


SCHEMA = Schema(
    [
        _modelled("appendonly", yes, False),
        _modelled("appendfsync", _one_of("always", "everysec", "no"), "everysec"),
        _modelled("save", _save, True),
        _modelled("min-replicas-to-write", number, 0),
        _modelled("replica-priority", number, 100),
        _modelled("cluster-replica-validity-factor", number, 10),
        _modelled("cluster-replica-no-failover", yes, False),
        _modelled("cluster-require-full-coverage", yes, True),
        _modelled("cluster-allow-reads-when-down", yes, False),
        SettingSpec("cluster-enabled", yes, False),
        SettingSpec("no-appendfsync-on-rewrite", yes, False, partial=True),
        SettingSpec(
            "min-replicas-max-lag", number, 10, aliases=("min-slaves-max-lag",), partial=True
        ),
        SettingSpec("replicaof", upstream, aliases=("slaveof",), partial=True),
        SettingSpec("requirepass", _single, partial=True),
        SettingSpec("masterauth", _single, aliases=("primaryauth",), partial=True),
        SettingSpec("masteruser", _single, aliases=("primaryuser",), partial=True),
        SettingSpec("rename-command", _rename, partial=True),
        SettingSpec("dir", _single, partial=True),
        SettingSpec("cluster-node-timeout", lambda s: number(s, 2**63 - 1), ignored=TIMING),
        *(SettingSpec(name, partial=True) for name in ("user", "aclfile", "include", "sentinel")),
        *(SettingSpec(name, partial=True) for name in (MASTERS, REPLICAS, HOSTS)),
        SettingSpec(ADDED_REPLICA, partial=True),
        *map(SettingSpec, (RESTARTS_AS_REPLICA, FALLBACK, LEADS_UNANSWERED)),
        *map(_sentinel_option, SENTINEL_OPTIONS),
        *UNMODELLED,
    ]
)


def named(node: Node, *names: str) -> list[Setting]:
    """Return a node's directives with these exact names, in order."""
    return [setting for setting in node.document.directives if setting.name in names]


def last(node: Node, name: str) -> Setting | None:
    """Return the effective directive of a name, or of its form before Redis 5."""
    return next(reversed(named(node, name, name.replace("replica", "slave"))), None)


def text_of(node: Node, name: str, default: str = "") -> str:
    """Return the effective value of a directive that has no alias, unparsed."""
    setting = node.document.settings.get(name)
    return setting.text if setting else default


def release(node: Node) -> Release:
    """Return a node's version; the latest if the files give none."""
    return node.workload.release


def is_valkey(node: Node) -> bool:
    """Whether a node's image or program is Valkey's."""
    names = [node.workload.image]
    if process := node.process:
        names += [process.program, process.image.text if process.image else ""]
    return any("valkey" in name for name in names)


def newest_release(node: Node) -> str:
    """Return the newest known series of a node's product."""
    return "9.1" if is_valkey(node) else "8.10"


def validate(node: Node) -> None:
    """Raise InputError for a line that the server rejects, even if a later line overrides it."""
    if node.document.format != "directives":
        raise InputError(node.place, "Redis settings have the form NAME VALUE, without = or :")
    for setting in node.document.directives:
        spec = SCHEMA.spec(setting.name)
        if setting.name == "include":
            message = f"{setting.text} is included, but is not here, and may change any setting"
            raise UnknownValueError(setting.place, message, "Put a copy beside this file.")
        if re.fullmatch(r"[\w-]+[=:].*", setting.name):
            name = re.split("[=:]", setting.name)[0]
            name = name if SCHEMA.spec(name) else "this line"  # It may be a password.
            fix = "Separate name and value with a space."
            raise rejected(Setting(name, None, setting.place), "bad directive", fix)
        if "#" in words(setting)[1:] and setting.name not in ("bind", "loadmodule"):
            raise rejected(setting, "wrong number of arguments")
        if spec and not is_unresolved(setting):
            spec.parse(setting)


def renamed(node: Node) -> dict[str, str]:
    """Version 5 replaced "slave" by "replica" in the names."""
    old = release(node) < (5,)
    names = (spec.name for spec in SCHEMA.specs if re.search("replica(?!tion)", spec.name))
    others = ("replica-announce-ip", "replica-announce-port", "cluster-replica-validity-factor")
    return {name: name.replace("replica", "slave") for name in (*names, *others) if old}
