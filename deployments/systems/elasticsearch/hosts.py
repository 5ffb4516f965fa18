"""Seed hosts, and the names and addresses of a node. Host names are not resolved."""

import re
from collections.abc import Iterator, Sequence
from ipaddress import ip_address

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, InputError
from splitbrain.configuration.rules.assumptions import APART, NO_KNOWN_EFFECT
from splitbrain.configuration.rules.inputs import require_address
from splitbrain.configuration.rules.quorum import is_local, parse_address
from splitbrain.configuration.settings import Setting, items, unfilled
from splitbrain.systems.elasticsearch.names import ADDRESSES, HOSTS, NAME, PORTS
from splitbrain.systems.elasticsearch.releases import runs_zen2
from splitbrain.systems.elasticsearch.settings import SCHEMA, known
from splitbrain.systems.elasticsearch.settings import listed as parse_list
from splitbrain.traces.characters import printable

HOST = re.compile(
    r"(\[[^\[\]\s]*:[^\[\]\s]*\]|[^\[\]\s:,/${}]+)"  # [IPv6], or a name or an IPv4 address
    r"(?::([0-9]{0,5})(?:-([0-9]{1,5}))?"  # :9300 or :9300-9305
    r"|:?\[([0-9]{1,5})(?:-([0-9]{1,5}))?\])?"  # before 2.0: [9300-9305]
)
LOOPBACK = "localhost"
#: The example in the stock file.
_STOCK = {"host1", "host2", "host2:port"}
#: The remains of a template variable that had no value.
_BLANK = {"", "none", "null", "nil", "undefined"}

#: The name or address of a known host, which a script looks up or Ansible gathers.
FACT = re.compile(r"(?:address|fqdn|hostname|nodename)_of_")

#: A host and a port. Only the first port of a range is pinged (elastic/elasticsearch#2992).
Peer = tuple[str, int]


def entries(node: Node) -> tuple[str, ...]:
    """Return the seed hosts as written, unless they are the example of the stock file."""
    setting = known(node, HOSTS)
    parse = parse_list if runs_zen2(node) else items
    listed = parse(setting) if setting else ()
    return () if {entry.lower() for entry in listed} <= _STOCK else listed


def seeds(node: Node) -> dict[Peer, str]:
    """Return the distinct seed hosts, each with its spelling. Raises InputError."""
    setting = known(node, HOSTS)
    port = own_port(node)
    named = [entry for entry in entries(node) if entry.lower() not in _BLANK]
    return {_peer(setting, entry, port): entry for entry in named} if setting else {}


def comparable_seeds(node: Node) -> dict[Peer, str]:
    """Like `seeds`, but empty if the platform fills them in, so that no rule can compare them."""
    setting = SCHEMA.find(node, HOSTS)
    require_address(node, setting)
    return {} if setting and setting.missing else seeds(node)


def doubtful_entries(node: Node) -> int:
    """Count the blank and repeated entries, each of which may have been meant as another node."""
    peers = seeds(node)
    # The default list names one machine by two addresses.
    return 0 if all(host == LOOPBACK for host, _ in peers) else len(entries(node)) - len(peers)


def seed_warnings(node: Node) -> Iterator[Diagnostic]:
    """Warn about seed hosts that probably do not mean what their author intended."""
    setting = known(node, HOSTS)
    if setting is None:
        return
    problems = [
        f"has the port range {printable(entry)}, of which only the first port is pinged"
        for entry in entries(node)
        if (match := HOST.fullmatch(entry)) and (match[3] or match[5])
    ]
    if items(setting) and not entries(node):
        problems.append("has the placeholders of the stock file, which name no node")
    if doubtful_entries(node):
        problems.append("has a blank or repeated entry, which may have been meant as another node")
    denies = NO_KNOWN_EFFECT if entries(node) else APART
    for problem in problems:
        message = f"{setting.name} {problem}"
        fix = "List each master-eligible node once."
        yield Diagnostic(
            "elasticsearch/seed-hosts", "warning", setting.place, message, fix, denies=denies
        )


def node_name(node: Node) -> str:
    """Return `node.name`, or "" if it is unset or unresolved."""
    name = SCHEMA.find(node, NAME)
    return name.text if name and not name.missing else ""


def own_addresses(node: Node) -> set[str]:
    """Return the configured addresses that other nodes could use."""
    settings = filter(None, map(node.document.settings.get, ADDRESSES))
    listed = (a.lower() for s in settings if s.value and not s.missing for a in items(s))
    return {
        a for a in listed if a not in ("*", "0") and a[:1] != "_" and not is_local(a.strip("[]"))
    }


def own_names(node: Node) -> set[str]:
    """Return every name and address that may reach a node."""
    return {node_name(node).lower(), *node.workload.names, *own_addresses(node)} - {""}


def reaches(host: str, node: Node) -> bool:
    """Whether a seed host appears to be this node."""
    return bool({host, label(host)} & own_names(node))


def own_port(node: Node) -> int:
    """Return the transport port, which is also the default port of seed hosts."""
    for setting in filter(None, map(node.document.settings.get, PORTS)):
        if match := re.match(r"[0-9]{1,5}\b", setting.text):
            return int(match[0])
    return 9300


def is_address(host: str) -> bool:
    """Whether a host, with or without a port, is an IP address."""
    try:
        ip_address(parse_address(host)[0])
    except ValueError:
        return False
    return True


def label(host: str) -> str:
    """Return a host name without its domain."""
    return host if is_address(host) else host.partition(".")[0]


def short_names(listed: Sequence[str]) -> tuple[str, ...]:
    """Strip ports and domains, as long as the names stay distinct."""
    hosts = [match[1] if (match := HOST.fullmatch(entry)) else entry for entry in listed]
    forms = ([*map(label, hosts)], hosts, listed)
    return tuple(map(printable, next(form for form in forms if len({*form}) == len({*listed}))))


def _peer(setting: Setting, entry: str, default_port: int) -> Peer:
    match = HOST.fullmatch(entry)
    if match and (match[2] or not match[3]):
        low = int(match[2] or match[4] or default_port)
        if 0 < low <= int(match[3] or match[5] or low) <= 65535:
            return LOOPBACK if is_local(match[1].lower().strip("[]")) else match[1].lower(), low
        fix = "Use ports from 1 to 65535, the lower one first."
    elif unfilled(entry):
        fix = "Render the template first."
    elif "://" in entry:
        fix = "Remove the scheme."
    elif "," in entry:
        fix = "Give one host per list element."
    elif entry.count(":") > 1 and "[" not in entry:
        fix = "Put an IPv6 address in brackets, as in [::1]:9300."
    else:
        fix = "Write host, host:9300 or [::1]:9300, separated by commas."
    raise InputError(setting.place, f"{setting.name} has the invalid host {entry!r}", fix)
