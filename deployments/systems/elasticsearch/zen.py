"""The parameters of the Zen model, for Elasticsearch before version 7."""

from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Choice, Origin
from splitbrain.configuration.diagnostics import (
    Diagnostic,
    Place,
)
from splitbrain.configuration.rules.assumptions import APART
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.settings import Setting, integer
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.systems.elasticsearch import hosts, names, wording
from splitbrain.systems.elasticsearch.facts import (
    QUORUM,
    ElasticsearchFacts,
    ZenFacts,
    read_zen_facts,
)
from splitbrain.systems.elasticsearch.names import MINIMUM
from splitbrain.systems.elasticsearch.nodes import ephemeral, placement
from splitbrain.systems.elasticsearch.releases import MISFIT, is_older_than, zen_version
from splitbrain.systems.elasticsearch.settings import SCHEMA
from splitbrain.systems.elasticsearch.voters import (
    MAX_VOTERS,
    Voters,
    count,
    quorum_warnings,
    voter_restarts_empty,
)

MODEL = "elasticsearch"


def check(facts: ElasticsearchFacts, given: Values) -> CheckSpec:
    """Return the check of a cluster. Raises InputError."""
    zen = read_zen_facts(facts, given)
    warnings: list[Diagnostic] = []
    minimums = [] if QUORUM in given else _minimums(zen, warnings)
    minimum = min(minimums, key=lambda value: value.value, default=derived(given.get(QUORUM), ""))
    place = minimum.place or zen.discovery_line
    size = _count(facts, given, warnings)
    if (largest := max(minimum.value, size.least)) > MAX_VOTERS:
        raise wording.too_many_voters(place, largest)
    version = zen_version(facts.nodes, warnings)
    sizes = _sizes(size, minimum.value)
    exact_size = size.least if isinstance(sizes, Value) else 0
    found = {QUORUM: minimum, "version": version, "nodes": sizes}
    found |= _per_node(minimums, exact_size, place)
    found |= _rejoin(facts.nodes, version, given)
    if storage := next(filter(None, map(ephemeral, zen.voters)), None):
        found["ephemeral"] = derived(
            True, f"the data path is on {storage.description}", storage.place
        )
        # Before version 7, the known limit of every failover can hide this loss in the table.
        if exact_size != 1 and "ephemeral" not in given:
            warnings += voter_restarts_empty(zen.voters)
    machines = placement(zen.voters, exact_size)
    if machines:
        most = max(machines.count(machine) for machine in machines if machine)
        found["voters_per_host"] = derived(most, "the most master-eligible nodes on one host")
    warnings += quorum_warnings(exact_size, machines, place)
    found = {name: value for name, value in found.items() if name not in given}
    return CheckSpec(
        MODEL,
        place,
        {name: value for name, value in found.items() if isinstance(value, Value)},
        tuple(value for value in found.values() if isinstance(value, Choice)),
        single=wording.SINGLE if exact_size == 1 and minimum.value <= 1 else "",
        assumptions=wording.ZEN_ASSUMPTIONS,
        diagnostics=tuple(dict.fromkeys([*warnings, *_lenient_booleans(facts.nodes, version)])),
        hosts=size.hosts,
    )


def _minimums(zen: ZenFacts, warnings: list[Diagnostic]) -> Sequence[Value]:
    """Return each voter's minimum_master_nodes."""
    if dynamic := zen.dynamic_minimum:
        warnings += _file_has_lower_minimum(zen, dynamic)
        return [Value(integer(dynamic), Origin("read", str(dynamic.place)), dynamic.place)]
    explicit = [value for value in zen.static_minimums if value.place]
    if zen.is_from_output and not explicit:
        raise wording.output_lacks_minimum(zen)
    if zen.voters:
        return zen.static_minimums
    # The only file is that of a data node, with `node.master: false`.
    if not explicit:
        raise wording.no_zen_voter(zen)
    warnings.append(wording.minimum_of_a_non_voter(zen))
    return explicit


def _file_has_lower_minimum(zen: ZenFacts, dynamic: Setting) -> Iterator[Diagnostic]:
    lowest = min(zen.static_minimums, key=lambda value: value.value)
    if lowest.value < integer(dynamic) and not zen.is_from_output:
        message = (
            f"{MINIMUM} is {lowest.value} here but {dynamic.text} at run time ({dynamic.place})."
            " After a restart a node uses its file until it has joined, and can elect itself"
        )
        place = lowest.place or zen.nodes[0].place
        fix = f"Set it to {dynamic.text} in every file."
        yield Diagnostic("elasticsearch/dynamic-minimum", "warning", place, message, fix)


def _per_node(minimums: Sequence[Value], size: int, place: Place) -> dict[str, Value]:
    """Return each node's own minimum if they differ. A value below 1 acts like 1."""
    if len({max(value.value, 1) for value in minimums}) <= 1:
        return {}
    text = ",".join(str(value.value) for value in minimums)
    if len(minimums) != size:
        raise wording.minimums_differ(place, text)
    return {"minimums": derived(text, f"{MINIMUM} differs between nodes", place)}


def _rejoin(nodes: Sequence[Node], version: Value | Choice, given: Values) -> dict[str, Value]:
    """Return `rejoin_on_master_gone` if it is off, which only releases 1.4 to 1.7 allow."""
    rejoin = SCHEMA.common(nodes, names.REJOIN)
    is_supported = isinstance(version, Value) and given.get("version", version.value) == "1.7"
    return {"rejoin_on_master_gone": rejoin} if is_supported and not rejoin.value else {}


def _count(facts: ElasticsearchFacts, given: Values, warnings: list[Diagnostic]) -> Voters:
    if stated := facts.stated_size(given):
        return stated
    warnings += hosts.seed_warnings(facts.nodes[0])
    return count(facts.nodes)


def _sizes(size: Voters, quorum: int) -> Value | Choice:
    """Return the size, or the possible sizes up to twice the quorum, from where all are unsafe."""
    if size.from_seeds and quorum > size.least:
        size = evolve(size, why=wording.too_few_seeds(size.least, quorum))
    elif size.least == size.most:
        return derived(size.least, size.why)
    quorum = max(quorum, 1)
    least = max(size.least, quorum)
    limit = size.most if size.most and size.most >= least else 3 * MAX_VOTERS
    most = min(max(least, 2 * quorum), limit)
    sizes = sorted({least, most - 1, most} - {least - 1}) if quorum > 3 else range(least, most + 1)
    beyond = wording.LARGER_SIZES_SPLIT if limit > most else ""
    return wording.any_size(sizes, size.why, beyond)


def _lenient_booleans(nodes: Sequence[Node], version: Value | Choice) -> Iterator[Diagnostic]:
    possible = version.values if isinstance(version, Choice) else [version.value]
    may_be_6 = "6.x" in possible and not all(is_older_than(node, (6,)) for node in nodes)
    denies = APART if may_be_6 else None
    for setting in (s for node in nodes for s in SCHEMA.all(node, names.MASTER)):
        if setting.value not in ("true", "false") and not setting.missing:
            message = f"{setting.name} is {setting.text!r}; version 6 accepts only true and false"
            yield Diagnostic(MISFIT, "warning", setting.place, message, denies=denies)
