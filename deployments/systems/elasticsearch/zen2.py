"""The parameters of the Zen2 model, for Elasticsearch 7 and later and for OpenSearch."""

from collections.abc import Iterator, Mapping, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.diagnostics import Diagnostic, InputError, Place, UnknownValueError
from splitbrain.configuration.rules.assumptions import APART, NO_KNOWN_EFFECT
from splitbrain.configuration.rules.quorum import Member, shared_hosts, voter_warnings
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.configuration.settings import Platform, boolean
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.models.elasticsearch_zen2.topology import format_lists, format_numbers
from splitbrain.models.systems.elasticsearch import bootstrap, hosts, names
from splitbrain.models.systems.elasticsearch.distribution import ANY_RELEASE
from splitbrain.models.systems.elasticsearch.layers import Layers
from splitbrain.models.systems.elasticsearch.nodes import (
    eligible,
    ephemeral,
    in_container,
    placement,
    standalone,
    storage,
    voting_only,
)
from splitbrain.models.systems.elasticsearch.releases import is_older_than, is_opensearch, release
from splitbrain.models.systems.elasticsearch.settings import SCHEMA, is_array_text, known
from splitbrain.models.systems.elasticsearch.voters import (
    MAX_VOTERS,
    SINGLE,
    VOTER,
    Voters,
    count,
    is_deployed,
    voter_restarts_empty,
)
from splitbrain.traces.characters import printable

MODEL = "elasticsearch-zen2"
LISTS = "initial_master_nodes"
ASSUMPTIONS = (
    "no timeout fires early, and no voting exclusion is in force",
    "indices have the default settings: one replica, and an fsync for each request",
)
_REMOVED_IN_8 = ("discovery.zen.", names.MASTER, "node.data", "node.ingest", names.VOTING_ONLY)


def validate(node: Node) -> None:
    """Raise InputError for deciding settings with which the server refuses to start."""
    for name, setting in node.document.settings.items():
        if release(node) >= (8,) and name.startswith(_REMOVED_IN_8):
            raise InputError(
                setting.place, f"{name} was removed in version 8, so the node does not start"
            )
    parses_arrays = node.workload.release >= ((3,) if is_opensearch(node) else (8, 2))
    if not parses_arrays:
        for name in (names.INITIAL, names.HOSTS):
            for setting in filter(is_array_text, SCHEMA.all(node, name)):
                message = f"older releases take the brackets in {setting.name} as part of the names"
                raise UnknownValueError(setting.place, message, "Write a,b,c.")
    generated = ANY_RELEASE in node.document.commented and not is_older_than(node, (8,))
    if generated and _has_seeds(node) and eligible(node) and not SCHEMA.find(node, names.INITIAL):
        message = f"since version 8 the package writes {names.INITIAL}, and the script keeps it"
        raise UnknownValueError(node.place, message, "Check the finished file.")
    if alone := standalone(node):
        if initial := SCHEMA.find(node, names.INITIAL):
            message = f"{initial.name} is not allowed with {alone.name}: {alone.text}"
            raise InputError(
                initial.place, f"{message}, so the node does not start", "Remove one of them."
            )
    elif (role := voting_only(node)) and not eligible(node):
        raise InputError(role.place, "a voting-only node must also have the master role")


def check(layers: Layers, given: Values) -> CheckSpec:
    """Return the check of a cluster. Raises InputError."""
    voters = [*filter(eligible, layers.nodes)]
    if not voters:
        fix = "Give the files of the master-eligible nodes."
        several = "none of these nodes has the master role, so they cannot elect a master"
        message = several if layers.nodes[1:] else "this is a node without a vote"
        raise UnknownValueError(layers.nodes[0].place, message, fix)
    size = _count(layers, voters, given)
    voters = voters[: size.least]
    exact = size.least == size.most
    lines = (
        s for name in (names.INITIAL, names.HOSTS) for n in voters for s in SCHEMA.all(n, name)
    )
    place = next(lines, voters[0]).place
    largest = size.most or max(size.least, 3)
    if largest > MAX_VOTERS:
        raise InputError(place, f"no cluster has {largest:,} master-eligible nodes")
    warnings = list(_warnings(voters)) if largest > 1 else []
    found = dict(_roles_and_storage(layers, voters, largest))
    if LISTS not in given:
        found |= _bootstrap(layers, voters, largest, place, warnings)
    if largest > 1 and (isolated := _isolation(layers.nodes, place)):
        found["discovery"] = isolated
    if exact:
        found["nodes"] = derived(size.least, size.why)
        machines = placement(voters, size.least)
        warnings += voter_warnings(
            [Member(at, "", place) for at in machines or [""] * largest], f"{VOTER}s"
        )
        if machines:
            groups = [format_numbers(group, largest) for group in shared_hosts(machines).values()]
            found["hosts"] = derived("/".join(groups) or "1", "the nodes that share a host")
    sizes = {n: str(n) for n in range(size.least, largest + 1)}
    return CheckSpec(
        MODEL,
        place,
        {name: value for name, value in found.items() if name not in given},
        () if exact else (Choice("nodes", sizes, size.why, "--nodes", VOTER),),
        single=SINGLE if largest == 1 and LISTS in found and not _never_forms(found) else "",
        assumptions=ASSUMPTIONS if largest > 1 else (),
        diagnostics=tuple(dict.fromkeys(warnings)),
        hosts=() if size.from_seeds else size.hosts,
    )


def _count(layers: Layers, voters: Sequence[Node], given: Values) -> Voters:
    """Count as for Zen. The bootstrap list is further evidence, since it names only voters."""
    if stated := layers.stated_size(given):
        return stated
    size = count(layers.nodes, closed=True)
    if size.most and is_deployed(layers.nodes):
        extends = _joins_other_services(layers.nodes)
        more = len(bootstrap.match(voters, size.least).unmatched) if extends else 0
        why = f"{size.why}, and {more} more in {names.INITIAL}"
        return Voters(size.least + more, size.most + more, why) if more else size
    listed = max(len(bootstrap.entries(node)) for node in voters)
    if listed > 1 and (listed > size.least or size.least != size.most):
        why = f"the entries of {names.INITIAL}" if listed >= size.least else size.why
        return Voters(max(listed, size.least), max(listed, size.least), why)
    replicated = in_container(voters[0]) and voters[0].workload.scope
    if len(layers.nodes) == 1 and not (_looks_elsewhere(voters[0]) or replicated):
        return size if size.most else Voters(1, 1, "no seed host names another node")
    others = 0 if size.most else len(bootstrap.match(voters, len(voters)).unmatched)
    return evolve(size, least=max(size.least, len(voters) + others))


def _joins_other_services(nodes: Sequence[Node]) -> bool:
    """Whether these services have only those of another Compose file as seed hosts."""
    seeds = {host for node in nodes for host, _ in hosts.seeds(node)}
    seeds = {hosts.FACT.sub("", host) for host in seeds}
    services = all(n.workload.replicas and n.workload.replicas.form == "implied" for n in nodes)
    here = any("." in host or hosts.reaches(host, node) for host in seeds for node in nodes)
    return bool(seeds) and services and not here


def _looks_elsewhere(node: Node) -> bool:
    own = {hosts.LOOPBACK, hosts.node_name(node).lower(), *hosts.own_addresses(node)}
    return bool(known(node, names.PROVIDERS) or {host for host, _ in hosts.seeds(node)} - own)


def _bootstrap(
    layers: Layers, voters: Sequence[Node], size: int, place: Place, warnings: list[Diagnostic]
) -> dict[str, Value]:
    """Return how the cluster forms."""
    if alone := standalone(voters[0]):
        why = f"{alone.name} is {alone.text} on every replica"
        return {LISTS: derived("self", why, alone.place)}
    matched = bootstrap.match(voters, size)
    setting = next(filter(None, map(bootstrap.setting_of, voters)), None)
    running = bool(layers.running) or voters[0].workload.platform is Platform.API
    text = "none" if running and not setting else format_lists(matched.lists)
    found = {
        LISTS: derived(text, setting.name if setting else f"{names.INITIAL} is not set", place)
    }
    if setting and size > 1 and (matched.assumed or len(voters) < size):
        claims = (
            [f"{printable(', '.join(matched.assumed))} can be master"] if matched.assumed else []
        )
        if len(voters) < size:
            claims.append(f"all nodes have the same {setting.name}")
        found[LISTS] = evolve(assumed(text, ", and ".join(claims)), place=place)
    if not setting and voters[0].fragment:
        found[LISTS] = assumed(text, "the nodes have persistent storage and no bootstrap list")
    if setting:
        warnings += matched.warnings(setting)
    if setting and setting.form == "operator":
        found["bootstrap_once"] = derived(True, "the operator bootstraps the cluster")
    if running or "bootstrap_once" in found:
        found["formed"] = derived(True, "the cluster is running, or has an operator")
    elif text == "none" and any(map(_outlives_edits, voters)):
        found["formed"] = assumed(True, f"the cluster formed before {names.INITIAL} was removed")
        if not any(map(_had_list, voters)) and not voters[0].fragment:
            message = (
                f"{names.INITIAL} is not set, so nodes with empty data paths never elect a master"
            )
            fix = "Set it for the first start. A cluster that has formed does not need it."
            # A plain file without the list is what the vendor advises for a running cluster.
            new = any(n.workload.platform or SCHEMA.find(n, names.MINIMUM) for n in voters)
            rule_id = "elasticsearch/never-forms"
            warnings.append(Diagnostic(rule_id, "warning" if new else "note", place, message, fix))
    return found


def _had_list(node: Node) -> bool:
    """Whether the bootstrap list is commented out, as the vendor advises once a cluster has formed."""
    commented = node.document.commented
    return ANY_RELEASE not in commented and any(
        name in commented for name in (names.INITIAL, names.INITIAL_MANAGERS)
    )


def _isolation(nodes: Sequence[Node], place: Place) -> Value | None:
    """Return `discovery=false` if the nodes cannot find each other."""
    if alone := standalone(nodes[0]):
        return derived(False, f"{alone.name} is {alone.text}", alone.place)
    if all(map(in_container, nodes)) and not any(map(_has_seeds, nodes)):
        return derived(False, f"{names.SEEDS} is not set", place)
    return None


def _never_forms(found: Mapping[str, Value]) -> bool:
    """Whether a lone voter waits for other nodes, or for a bootstrap list."""
    lists = found[LISTS].value
    return "0" in lists or (lists == "none" and "formed" not in found)


def _has_seeds(node: Node) -> bool:
    return any(
        (s := SCHEMA.find(node, name)) and s.value for name in (names.HOSTS, names.PROVIDERS)
    )


def _outlives_edits(node: Node) -> bool:
    """Whether the data survives a change of the settings, which replaces a container."""
    return not in_container(node) or storage(node).kind == "persistent"


def _roles_and_storage(
    layers: Layers, voters: Sequence[Node], size: int
) -> Iterator[tuple[str, Value]]:
    if size == 1:
        return
    roles = {number: role for number, node in enumerate(voters, 1) if (role := voting_only(node))}
    if layers.running and len(voters) < size:
        roles = {n: row for n, row in enumerate(layers.running[:size], 1) if "v" in row.text}
    if roles:
        yield (
            "voting_only",
            derived(format_numbers(roles, size), "node roles", roles[min(roles)].place),
        )
    if disks := {
        number: disk for number, node in enumerate(voters, 1) if (disk := ephemeral(node))
    }:
        first = disks[min(disks)]
        yield (
            "ephemeral",
            derived(format_numbers(disks, len(voters)), first.description, first.place),
        )
    if old := next((node for node in voters if is_older_than(node, (7, 9))), None):
        yield "disk_health_check", derived(False, "the release is older than 7.9", old.place)
    if shrink := layers.dynamic.get(names.AUTO_SHRINK):
        yield (
            "auto_shrink_voting_configuration",
            derived(boolean(shrink), shrink.name, shrink.place),
        )
    else:
        yield "auto_shrink_voting_configuration", SCHEMA.common(voters, names.AUTO_SHRINK)


def _warnings(voters: Sequence[Node]) -> Iterator[Diagnostic]:
    yield from _minimum_master_nodes_is_ignored(voters)
    yield from _voters_have_no_seed_hosts(voters)
    yield from voter_restarts_empty(voters)


@rule(NO_KNOWN_EFFECT)
def _minimum_master_nodes_is_ignored(voters: Sequence[Node]) -> Iterator[Diagnostic]:
    """The quorum is not the one that the file asks for."""
    if minimum := SCHEMA.find(voters[0], names.MINIMUM):
        message = f"{minimum.name} is ignored since version 7"
        yield Diagnostic("elasticsearch/version", "warning", minimum.place, message, "Remove it.")


@rule(APART)
def _voters_have_no_seed_hosts(voters: Sequence[Node]) -> Iterator[Diagnostic]:
    """Nodes on different machines do not find each other."""
    if not any(_has_seeds(node) or in_container(node) or node.fragment for node in voters):
        message = f"{names.SEEDS} is not set, so the nodes find each other only on one machine"
        yield Diagnostic("elasticsearch/seed-hosts", "warning", voters[0].place, message)
