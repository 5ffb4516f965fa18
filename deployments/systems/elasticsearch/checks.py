"""Decides from the facts of a cluster between Zen, Zen2 and a node that joins no other."""

from collections.abc import Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.health import facts_of
from splitbrain.configuration.schema import derived
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.systems.elasticsearch import data_nodes, wording, zen, zen2
from splitbrain.systems.elasticsearch.advice import one_voter
from splitbrain.systems.elasticsearch.facts import ElasticsearchFacts, read_facts
from splitbrain.systems.elasticsearch.nodes import standalone
from splitbrain.systems.elasticsearch.output import health_of
from splitbrain.systems.elasticsearch.releases import is_older_than


def checks(cluster: Cluster, given: Values) -> Sequence[CheckSpec]:
    """Choose the model by version, and derive its parameters."""
    facts = read_facts(cluster, given)
    is_zen2 = _is_zen2(facts, cluster.model)
    if is_zen2:
        for node in facts.nodes:
            zen2.validate(node)
    spec = None if "nodes" in given else _standalone(facts, is_zen2=is_zen2)
    if spec is None:
        spec = zen2.check(facts, given) if is_zen2 else zen.check(facts, given)
    if facts.assumes_stock_file:
        spec = evolve(spec, assumptions=(*spec.assumptions, wording.STOCK_FILE))
    size = spec.parameters["nodes"].value if "nodes" in spec.parameters else given.get("nodes", 0)
    if not spec.single:
        spec = data_nodes.with_data_nodes(spec, facts, size)
    health = health_of(facts_of(cluster), size, is_zen2)
    warnings = one_voter(facts.nodes) if spec.single else ()
    return [evolve(spec, diagnostics=(*spec.diagnostics, *warnings), health=health)]


def _is_zen2(facts: ElasticsearchFacts, requested_model: str) -> bool:
    """Raises InputError if the request or a node calls for Zen2, and some node is too old for it."""
    if requested_model != zen2.MODEL and not facts.has_zen2_node:
        return facts.has_zen2_roles
    for node in facts.nodes:
        if is_older_than(node, (7,)):
            raise wording.too_old_for_zen2(node)
    return True


def _standalone(facts: ElasticsearchFacts, *, is_zen2: bool) -> CheckSpec | None:
    """Return the check of a node that joins no other. Replicas of such a node are searched."""
    alone = next(filter(None, map(standalone, facts.nodes)), None)
    if alone is None or (is_zen2 and facts.are_replicas):
        return None
    if len(facts.nodes) > 1:
        raise wording.not_alone(alone, len(facts.nodes))
    reason = wording.joins_no_other(alone)
    size = {"nodes": derived(1, reason, alone.place)}
    return CheckSpec(zen2.MODEL if is_zen2 else zen.MODEL, alone.place, size, single=reason)
