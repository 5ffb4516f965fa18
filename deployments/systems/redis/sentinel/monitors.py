"""The masters that sentinels monitor, and which sentinels monitor the same one."""

import re
from collections.abc import Sequence
from difflib import get_close_matches

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import ContradictionError, UnknownValueError
from splitbrain.configuration.settings import Setting, require_filled, require_variables
from splitbrain.errors import did_you_mean
from splitbrain.systems.redis.access import denied
from splitbrain.systems.redis.acl import VOTING
from splitbrain.systems.redis.roles import Address
from splitbrain.systems.redis.settings import (
    MASTER_OPTIONS,
    MONITOR,
    SENTINEL_OPTIONS,
    is_placeholder,
    is_unresolved,
    named,
    number,
    rejected,
    validate,
    words,
    yes,
)


@frozen(eq=False)
class MasterView:
    """One sentinel's view of one master. `line` is its `sentinel monitor`."""

    node: Node
    line: Setting

    @property
    def name(self) -> str:
        """The master's name."""
        return words(self.line)[0]

    @property
    def address(self) -> Address:
        """The master's host and port."""
        return words(self.line)[1].lower(), words(self.line)[2]

    @property
    def target(self) -> Address:
        """The address, with one spelling for loopback."""
        host, port = self.address
        return "127.0.0.1" if host == "localhost" else host, port

    @property
    def epoch(self) -> int:
        """The epoch of the last failover that the sentinel knows."""
        line = self.option("config-epoch")
        return int(words(line)[-1]) if line and words(line)[-1].isdecimal() else 0

    def quorum(self) -> int:
        """Return the quorum. Raises InputError if it is unknown or invalid."""
        text = words(self.line)[3]
        missing = self.line.missing if is_placeholder(text) else ()
        own = tuple(name for name in missing if name in text)
        if not missing and not re.match(r"-?[0-9]", text):
            message = f"the quorum is {text}: unresolved placeholder: render the template first"
            raise UnknownValueError(self.line.place, message)
        setting = evolve(self.line, name="quorum", value=text, missing=own or missing)
        if text.startswith("-") or number(setting) < 1:
            raise rejected(self.line, "quorum must be 1 or greater")
        return int(text)

    def options(self, *options: str) -> list[Setting]:
        """Return the lines with these options for this master."""
        lines = named(self.node, *(f"sentinel {option}" for option in options))
        return [s for s in lines if words(s)[0] == self.name or is_placeholder(words(s)[0])]

    def option(self, option: str) -> Setting | None:
        """Return the effective line with an option for this master."""
        return next(reversed(self.options(option)), None)

    def known(self, *options: str) -> list[Address]:
        """Return the addresses that the sentinel has recorded. It ignores a peer without an id."""
        lines = [words(s) for s in self.options(*options) if not is_unresolved(s)]
        length = 4 if "known-sentinel" in options else 3
        return [(w[1].lower(), w[2]) for w in dict.fromkeys(lines) if len(w) == length]

    @property
    def replicas(self) -> list[Address]:
        """The replicas that the sentinel has discovered."""
        return [a for a in self.known("known-replica", "known-slave") if a != self.address]


def monitors(node: Node) -> list[MasterView]:
    """Return the masters of a sentinel. Raises InputError if it would not start."""
    validate(node)
    lines = [line for line in node.document.directives if line.name.startswith("sentinel ")]
    for line in lines:
        _check_syntax(line)
    found: dict[str, MasterView] = {}
    for monitor in (MasterView(node, line) for line in named(node, MONITOR)):
        line = monitor.line
        first = found.setdefault(monitor.name, monitor)
        conditions = tuple(name for name in line.missing if name not in line.text)
        require_variables([evolve(line, missing=conditions)])
        if first is not monitor:
            raise rejected(line, f"duplicate master name {first.name} (see {first.line.place})")
    if not found:
        message = "this sentinel has no sentinel monitor line, so its master and quorum are unknown"
        raise UnknownValueError(node.place, message, "Give the output of SENTINEL masters.")
    for line in lines:
        if line.name.split()[-1] in MASTER_OPTIONS:
            name = words(line)[0]
            if name not in found and not any(map(is_placeholder, (name, *found))):
                raise rejected(line, f"no such master{did_you_mean(name, tuple(found))}")
    return list(found.values())


def _check_syntax(line: Setting) -> None:
    option = line.name.partition(" ")[2]
    values = words(line)
    if option == "quorum":
        raise rejected(line, "unrecognised statement", f"The quorum is the last word of {MONITOR}.")
    if option not in SENTINEL_OPTIONS:
        if get_close_matches(option, SENTINEL_OPTIONS, 1, 0.85):
            raise rejected(line, f"unrecognised statement{did_you_mean(option, SENTINEL_OPTIONS)}")
    elif len(values) not in SENTINEL_OPTIONS[option]:
        if "pass" not in option:
            require_variables([line])
            require_filled(line)
        raise rejected(line, "wrong number of arguments")
    elif is_unresolved(line):
        return
    elif option == "monitor" and values[2].isdecimal() and int(values[2]) >= 2**16:
        raise rejected(line, "invalid port number")
    elif option == "myid" and len(line.text) != 40:
        raise rejected(line, "the id must have 40 characters")
    elif option.endswith("hostnames"):
        yes(line)
    elif option.endswith(("milliseconds", "timeout")) and re.fullmatch(r"0+|-.*", values[1]):
        raise rejected(line, "the time must be positive")


def check_peer_passwords(views: Sequence[MasterView]) -> None:
    """Raise ContradictionError if one sentinel cannot request another's vote."""
    servers = [view.node for view in views if not view.node.fragment]
    for client in servers:
        own = client.document.settings
        password = own.get("sentinel sentinel-pass") or own.get("requirepass")
        for server in servers:
            if server is client:
                continue
            if line := denied(server, own.get("sentinel sentinel-user"), password, VOTING):
                raise ContradictionError(
                    f"{line.name}: this locks out the sentinel at {client.place}, which cannot"
                    " request this one's vote; give all sentinels the same credentials",
                    line.place,
                    client.place,
                )


def by_master(sentinels: Sequence[Node]) -> list[list[MasterView]]:
    """Group the views of each master, the most recent configuration first.

    Equal names are separate masters if several sentinels monitor each of their unrelated addresses.
    """
    names: dict[str, dict[object, list[MasterView]]] = {}
    for monitor in (monitor for node in sentinels for monitor in monitors(node)):
        open_address = is_placeholder(monitor.address[0])
        key = monitor.node.workload.name if open_address else monitor.target
        names.setdefault(monitor.name, {}).setdefault(key, []).append(monitor)
    found = []
    for groups in names.values():
        views = [monitor for group in groups.values() for monitor in group]
        related = any(address in groups for monitor in views for address in monitor.replicas)
        if related or any(len(group) < 2 for group in groups.values()):
            agreeing = {monitor: len(group) for group in groups.values() for monitor in group}
            found.append(sorted(views, key=lambda monitor: (-monitor.epoch, -agreeing[monitor])))
        else:
            found += groups.values()
    return found
