"""Counts and places the data nodes, which decide how many copies a shard can have."""

from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Denial, InputError
from splitbrain.configuration.rules.runner import unchecked
from splitbrain.configuration.scenarios import TWO_DOWN
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.system import CheckSpec
from splitbrain.systems.elasticsearch import wording
from splitbrain.systems.elasticsearch.facts import ElasticsearchFacts
from splitbrain.systems.elasticsearch.nodes import eligible, ephemeral, holds_data

#: all_copies_fail: the rows in which every data node can be down, as in "host-down,two-down".
FACTS = {"shard_copies": 2, "ephemeral_copies": 0, "all_copies_fail": ""}
_COPY_SURVIVES = Denial(wording.ONE_COPY, ("data-loss", "availability"))


def with_data_nodes(spec: CheckSpec, facts: ElasticsearchFacts, voters: int) -> CheckSpec:
    """Add the facts about data nodes to the check of a cluster.

    Args:
        voters: 0 if that is unspecified.
    """
    found: dict[str, Value] = {}
    small = False
    diagnostics = spec.diagnostics
    try:
        data = [*filter(holds_data, facts.nodes)]
        small = bool(data) and 0 < voters <= 3 and all(map(eligible, data))
        if lost := [*filter(None, map(ephemeral, data))]:
            found["ephemeral_copies"] = derived(
                min(len(lost), 2), lost[0].description, lost[0].place
            )
        counted = all(node.count or not node.workload.replicas for node in data)
        if counted and sum(map(eligible, facts.nodes)) == voters and not facts.running:
            found |= _from_files(facts, data, operated="bootstrap_once" in spec.parameters)
    except InputError as error:
        diagnostics += (unchecked("a fault takes every copy of a shard", _COPY_SURVIVES, error),)
    if facts.running and len(facts.data) < 2:
        place = [*facts.data, *facts.running][0].place
        found["shard_copies"] = derived(len(facts.data), "the data nodes in _cat/nodes", place)
    assumed = () if small or "shard_copies" in found else (wording.ONE_COPY,)
    return evolve(
        spec,
        parameters={**spec.parameters, **found},
        assumptions=(*spec.assumptions, *assumed),
        diagnostics=diagnostics,
    )


def _from_files(
    facts: ElasticsearchFacts, data: Sequence[Node], *, operated: bool
) -> Iterator[tuple[str, Value]]:
    # Other formats often deploy the data nodes from files of their own.
    if not data and (operated or facts.are_services):
        yield "shard_copies", derived(0, "no node has a data role", facts.nodes[0].place)
    elif len(data) == 1:
        yield "shard_copies", derived(1, "there is one data node", data[0].place)
    elif data:
        hosts = {node.workload.host for node in data}
        rows = ["host-down"] if len(hosts) == 1 and "" not in hosts else []
        if len(data) == 2 and all(map(eligible, data)):
            rows.append(TWO_DOWN)
        if rows:
            yield "all_copies_fail", derived(",".join(rows), "the data nodes", data[0].place)
