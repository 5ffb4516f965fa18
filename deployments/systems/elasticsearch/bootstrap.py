"""Matches the entries of `cluster.initial_master_nodes` with the master-eligible nodes.

The server compares an entry with `node.name`, the IP address, and the IP address with its port. It does
not resolve host names.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from attrs import frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, InputError, UnknownValueError
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.settings import Setting, require_filled, require_variables
from splitbrain.models.elasticsearch_zen2.topology import Numbers
from splitbrain.systems.elasticsearch import hosts, names
from splitbrain.systems.elasticsearch.nodes import in_container
from splitbrain.systems.elasticsearch.settings import SCHEMA, listed
from splitbrain.traces.characters import printable

_HOST_NAME = ("${metadata.name}", "${HOSTNAME}")
_ITSELF = "its own host name"


@frozen
class Bootstrap:
    """The bootstrap lists of a cluster.

    Attributes:
        lists: By node, in the model's notation.
        assumed, unmatched: Entries without a known node.
    """

    lists: Sequence[Numbers | None]
    assumed: Sequence[str]
    unmatched: Sequence[str]

    def warnings(self, setting: Setting) -> Iterator[Diagnostic]:
        """Warn about entries that match no node."""
        if self.unmatched:
            wrong = printable(", ".join(self.unmatched))
            message = f"{setting.name} lists {wrong}: not the node.name of exactly one voter"
            fix = "List the exact node names; host names are not resolved."
            yield Diagnostic(
                "elasticsearch/bootstrap-entry", "warning", setting.place, message, fix
            )


def setting_of(node: Node) -> Setting | None:
    """Return the bootstrap list. OpenSearch prefers its own name for it."""
    found = node.document.settings.get(names.INITIAL_MANAGERS, SCHEMA.find(node, names.INITIAL))
    require_variables([found] if found and not _lists_itself(node, found) else [])
    return found


def _lists_itself(node: Node, setting: Setting) -> bool:
    """Whether the list and the node's name are both its generated host name."""
    own = (setting, *SCHEMA.all(node, names.NAME))
    return in_container(node) and all(each.text in _HOST_NAME for each in own)


def entries(node: Node) -> tuple[str, ...]:
    """Return the entries of a node's list. Raises InputError."""
    setting = setting_of(node)
    if setting is None:
        return ()
    if _lists_itself(node, setting):
        return (_ITSELF,)
    require_filled(setting)
    found = listed(setting)
    if len({*found}) < len(found):
        raise InputError(
            setting.place, f"{setting.name} contains duplicates, so the node does not start"
        )
    return found


def match(voters: Sequence[Node], size: int) -> Bootstrap:
    """Number the entries. Nodes beyond `voters` have no file, and are assumed to be like the first."""
    wanted = dict.fromkeys(entry for node in voters for entry in entries(node))
    wanted.pop(_ITSELF, None)
    certain = _match_known_names(wanted, voters)
    ambiguous = {entry for entry, number in certain.items() if not number}
    numbered = dict(certain)
    for entry in wanted:
        if entry not in certain:
            numbered[entry] = _guess_node(entry, voters, size, taken=numbered.values())
    lists = [_list_of(node, number, numbered, ambiguous) for number, node in enumerate(voters, 1)]
    assumed = [entry for entry, number in numbered.items() if number and entry not in certain]
    unmatched = [entry for entry, number in numbered.items() if not number]
    without_file = size - len(voters)
    return Bootstrap(lists + lists[:1] * without_file, assumed, unmatched)


def _match_known_names(wanted: Iterable[str], voters: Sequence[Node]) -> dict[str, int]:
    """Return the number of the node for each entry that matches one; 0 if it matches several."""
    numbered = {}
    for entry in wanted:
        if found := [number for number, node in enumerate(voters, 1) if _matches(entry, node)]:
            numbered[entry] = found[0] if len(found) == 1 else 0
    return numbered


def _guess_node(entry: str, voters: Sequence[Node], size: int, taken: Collection[int]) -> int:
    """Return the number of the first remaining node that an entry may name, or 0."""
    free = (number for number in range(1, size + 1) if number not in taken)
    return next((n for n in free if n > len(voters) or _may_be(entry, voters[n - 1])), 0)


def _list_of(
    node: Node, number: int, numbered: Mapping[str, int], ambiguous: set[str]
) -> Numbers | None:
    """Return a node's list by number; None if it has no discovery setting and bootstraps itself."""
    if not any(SCHEMA.find(node, name) for name in (names.INITIAL, names.HOSTS, names.PROVIDERS)):
        return None
    own = tuple(numbered.get(entry, number) for entry in entries(node))
    # The server gives up if an entry matches two nodes, or a node matches two entries.
    if ambiguous & {*entries(node)} or any(n and own.count(n) > 1 for n in own):
        return (0,)
    return own


def _name(node: Node) -> str:
    return hosts.node_name(node) if SCHEMA.find(node, names.NAME) else node.workload.hostname


def _matches(entry: str, node: Node) -> bool:
    if entry == _name(node):
        return True
    host, port = parse_address(entry)
    on_port = port in ("", str(hosts.own_port(node)))
    return hosts.is_address(entry) and host in hosts.own_names(node) and on_port


def _may_be(entry: str, node: Node) -> bool:
    """Whether the files leave open that an entry names this node."""
    if hosts.is_address(entry) or entry.startswith("address_of_"):
        return not any(map(hosts.is_address, hosts.own_addresses(node)))
    if hosts.FACT.match(entry):
        if hosts.node_name(node):
            message = "whether node.name is the host name in the bootstrap list is not in the files"
            raise UnknownValueError(node.place, message, "Use one variable for both.")
        return True
    if in_container(node):
        # An unresolved name could decide, but no list can name a Deployment's pod.
        require_variables(s for s in SCHEMA.all(node, names.NAME) if s.text != _HOST_NAME[0])
        return False
    return not _name(node)
