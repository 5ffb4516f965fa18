"""The parameters of the Zen model, for Elasticsearch before version 7."""

from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Choice, Origin
from splitbrain.configuration.diagnostics import (
    ContradictionError,
    Diagnostic,
    InputError,
    Place,
    UnknownValueError,
)
from splitbrain.configuration.rules.quorum import Member, voter_warnings
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.settings import integer, require_variables
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.models.systems.elasticsearch import hosts, names
from splitbrain.models.systems.elasticsearch.layers import Layers
from splitbrain.models.systems.elasticsearch.names import MINIMUM
from splitbrain.models.systems.elasticsearch.nodes import eligible, ephemeral, placement
from splitbrain.models.systems.elasticsearch.releases import zen_version
from splitbrain.models.systems.elasticsearch.settings import SCHEMA
from splitbrain.models.systems.elasticsearch.voters import (
    MAX_VOTERS,
    SINGLE,
    VOTER,
    Voters,
    count,
    voter_restarts_empty,
)

QUORUM = "minimum_master_nodes"
ASSUMPTIONS = (
    "every node discovers the others, no timeout fires early, and a ping round is atomic",
    "a write is a cluster state update, such as creating an index template",
)


def check(layers: Layers, given: Values) -> CheckSpec:
    """Return the check of a cluster. Raises InputError."""
    nodes = layers.nodes
    _require_resolved(nodes, given)
    voters = nodes if {"nodes", QUORUM} <= given.keys() else [*filter(eligible, nodes)]
    warnings: list[Diagnostic] = []
    minimums = [] if QUORUM in given else _minimums(layers, voters, warnings)
    minimum = min(minimums, key=lambda value: value.value, default=derived(given.get(QUORUM), ""))
    place = minimum.place or _discovery_line(voters or nodes)
    size = _count(layers, given, warnings)
    if (largest := max(minimum.value, size.least)) > MAX_VOTERS:
        raise InputError(place, f"no cluster has {largest:,} master-eligible nodes")
    found = {
        QUORUM: minimum,
        "version": zen_version(nodes, warnings),
        "nodes": _sizes(size, minimum.value),
    }
    exact = size.least if isinstance(found["nodes"], Value) else 0
    if len({max(value.value, 1) for value in minimums}) > 1:
        found["minimums"] = _per_node(minimums, exact, place)
    version = found["version"]
    rejoin = SCHEMA.common(nodes, names.REJOIN)
    if (
        not rejoin.value
        and isinstance(version, Value)
        and given.get("version", version.value) == "1.7"
    ):
        found["rejoin_on_master_gone"] = rejoin
    if storage := next(filter(None, map(ephemeral, voters)), None):
        found["ephemeral"] = derived(
            True, f"the data path is on {storage.description}", storage.place
        )
        # Before version 7, the known limit of every failover can hide this loss in the table.
        if exact != 1 and "ephemeral" not in given:
            warnings += voter_restarts_empty(voters)
    if machines := placement(voters, exact):
        most = max(machines.count(machine) for machine in machines if machine)
        found["voters_per_host"] = derived(most, "the most master-eligible nodes on one host")
    warnings += voter_warnings(
        [Member(at, "", place) for at in machines or [""] * exact], f"{VOTER}s"
    )
    found = {name: value for name, value in found.items() if name not in given}
    return CheckSpec(
        "elasticsearch",
        place,
        {name: value for name, value in found.items() if isinstance(value, Value)},
        tuple(value for value in found.values() if isinstance(value, Choice)),
        single=SINGLE if exact == 1 and minimum.value <= 1 else "",
        assumptions=ASSUMPTIONS,
        diagnostics=tuple(dict.fromkeys([*warnings, *_lenient_booleans(nodes)])),
        hosts=size.hosts,
    )


def _require_resolved(nodes: Sequence[Node], given: Values) -> None:
    """Report all missing variables at once."""
    needed = [] if QUORUM in given else [names.MASTER, names.CLIENT, MINIMUM]
    if "nodes" not in given:
        needed += [names.MASTER, names.CLIENT, names.HOSTS]
    require_variables(s for node in nodes for name in needed for s in SCHEMA.all(node, name))


def _discovery_line(nodes: Sequence[Node]) -> Place:
    """Return the line at which a missing setting would be added."""
    return next((s.place for node in nodes for s in SCHEMA.all(node, names.HOSTS)), nodes[0].place)


def _minimums(layers: Layers, voters: Sequence[Node], warnings: list[Diagnostic]) -> list[Value]:
    """Return each voter's minimum_master_nodes."""
    first = layers.nodes[0]
    static = [SCHEMA.value(node, MINIMUM) for node in voters or layers.nodes]
    if dynamic := layers.dynamic.get(MINIMUM):
        lowest = min(static, key=lambda value: value.value)
        if lowest.value < integer(dynamic) and not first.fragment:
            message = (
                f"{MINIMUM} is {lowest.value} here but {dynamic.text} at run time ({dynamic.place})."
                " After a restart a node uses its file until it has joined, and can elect itself"
            )
            place = lowest.place or first.place
            fix = f"Set it to {dynamic.text} in every file."
            warnings.append(
                Diagnostic("elasticsearch/dynamic-minimum", "warning", place, message, fix)
            )
        return [Value(integer(dynamic), Origin("read", str(dynamic.place)), dynamic.place)]
    explicit = [value for value in static if value.place]
    if first.fragment and not explicit:
        fix = "Also give a node's file, or the output of GET _cluster/settings?include_defaults."
        raise UnknownValueError(first.place, f"this output does not show {MINIMUM}", fix)
    if voters:
        return static
    role = SCHEMA.find(first, names.MASTER) or SCHEMA.find(first, names.CLIENT) or first
    message = "this is a node without a vote"
    fix = "Give the file of a master-eligible node."
    if not explicit:
        raise UnknownValueError(role.place, message, fix)
    message += f"; the master-eligible nodes are assumed to have the same {MINIMUM}"
    warnings.append(Diagnostic("elasticsearch/no-vote", "warning", role.place, message, fix))
    return explicit


def _per_node(minimums: Sequence[Value], size: int, place: Place) -> Value:
    text = ",".join(str(value.value) for value in minimums)
    if len(minimums) != size:
        message = f"{MINIMUM} differs between nodes ({text}), and there is not one file per node"
        raise ContradictionError(message, place)
    return derived(text, f"{MINIMUM} differs between nodes", place)


def _count(layers: Layers, given: Values, warnings: list[Diagnostic]) -> Voters:
    if stated := layers.stated_size(given):
        return stated
    warnings += hosts.seed_warnings(layers.nodes[0])
    return count(layers.nodes)


def _sizes(size: Voters, quorum: int) -> Value | Choice:
    """Return the size, or the possible sizes up to twice the quorum, from where all are unsafe."""
    if size.from_seeds and quorum > size.least:
        why = f"the {size.least} seed hosts are only some of the nodes: an election needs {quorum}"
        size = evolve(size, why=why)
    elif size.least == size.most:
        return derived(size.least, size.why)
    quorum = max(quorum, 1)
    least = max(size.least, quorum)
    limit = size.most if size.most and size.most >= least else 3 * MAX_VOTERS
    most = min(max(least, 2 * quorum), limit)
    sizes = sorted({least, most - 1, most} - {least - 1}) if quorum > 3 else range(least, most + 1)
    beyond = (
        "with more nodes, each side of a partition can also elect a master" if limit > most else ""
    )
    return Choice("nodes", {n: str(n) for n in sizes}, size.why, "--nodes", VOTER, beyond)


def _lenient_booleans(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    for setting in (s for node in nodes for s in SCHEMA.all(node, names.MASTER)):
        if setting.value not in ("true", "false") and not setting.missing:
            message = f"{setting.name} is {setting.text!r}; version 6 accepts only true and false"
            yield Diagnostic("elasticsearch/version", "warning", setting.place, message)
