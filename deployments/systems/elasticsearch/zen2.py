"""The parameters of the Zen2 model, for Elasticsearch 7 and later and for OpenSearch."""

from collections.abc import Iterator, Mapping, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, InputError, Place, UnknownValueError
from splitbrain.configuration.rules.assumptions import APART, NO_KNOWN_EFFECT
from splitbrain.configuration.rules.quorum import shared_hosts
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.schema import Value, assumed, choice, derived
from splitbrain.configuration.settings import boolean
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.models.elasticsearch_zen2.topology import format_lists, format_numbers
from splitbrain.systems.elasticsearch import bootstrap, names, wording
from splitbrain.systems.elasticsearch.distribution import ANY_RELEASE
from splitbrain.systems.elasticsearch.facts import (
    ElasticsearchFacts,
    Zen2Facts,
    read_zen2_facts,
)
from splitbrain.systems.elasticsearch.nodes import (
    eligible,
    ephemeral,
    in_container,
    placement,
    standalone,
    voting_only,
)
from splitbrain.systems.elasticsearch.releases import is_older_than, is_opensearch, release
from splitbrain.systems.elasticsearch.settings import SCHEMA, is_array_text
from splitbrain.systems.elasticsearch.voters import (
    MAX_VOTERS,
    quorum_warnings,
    voter_restarts_empty,
)

MODEL = "elasticsearch-zen2"
LISTS = "initial_master_nodes"
_REMOVED_IN_8 = ("discovery.zen.", names.MASTER, "node.data", "node.ingest", names.VOTING_ONLY)


def validate(node: Node) -> None:
    """Raise InputError for deciding settings with which the server refuses to start."""
    for name, setting in node.document.settings.items():
        if release(node) >= (8,) and name.startswith(_REMOVED_IN_8):
            raise InputError(
                setting.place, f"{name} was removed in version 8, so the node does not start"
            )
    kind = SCHEMA.find(node, names.TYPE)
    if kind and kind.text == "zen" and release(node) >= (9,):
        message = f"{kind.name}: zen was removed in version 9, so the node does not start"
        raise InputError(kind.place, message, "Remove it: multi-node is the default.")
    if kind and not kind.missing:
        choice("multi-node", "single-node", "zen")(kind)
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


def check(facts: ElasticsearchFacts, given: Values) -> CheckSpec:
    """Return the check of a cluster. Raises InputError."""
    zen2 = read_zen2_facts(facts, given)
    if zen2 is None:
        raise wording.no_zen2_voter(facts)
    if zen2.largest > MAX_VOTERS:
        raise wording.too_many_voters(zen2.place, zen2.largest)
    has_peers = zen2.largest > 1
    warnings = list(_warnings(zen2.voters)) if has_peers else []
    found = dict(_roles_and_storage(facts, zen2.voters, zen2.largest))
    if LISTS not in given:
        found |= _bootstrap(zen2, warnings)
    if has_peers and (isolated := _isolation(facts.nodes, zen2.place)):
        found["discovery"] = isolated
    size = zen2.size
    open_values = []
    if zen2.is_size_open:
        open_values.append(wording.any_size(range(size.least, zen2.largest + 1), size.why))
    else:
        found["nodes"] = derived(size.least, size.why)
        machines = placement(zen2.voters, size.least)
        warnings += quorum_warnings(zen2.largest, machines, zen2.place)
        if machines:
            found["hosts"] = _host_groups(machines)
    is_single = zen2.largest == 1 and LISTS in found and not _never_forms(found)
    return CheckSpec(
        MODEL,
        zen2.place,
        {name: value for name, value in found.items() if name not in given},
        tuple(open_values),
        single=wording.SINGLE if is_single else "",
        assumptions=wording.ZEN2_ASSUMPTIONS if has_peers else (),
        diagnostics=tuple(dict.fromkeys(warnings)),
        hosts=() if size.from_seeds else size.hosts,
    )


def _host_groups(machines: Sequence[str]) -> Value:
    """Return the voters that fail together, given the host of each."""
    groups = [format_numbers(group, len(machines)) for group in shared_hosts(machines).values()]
    return derived("/".join(groups) or "1", "the nodes that share a host")


def _bootstrap(zen2: Zen2Facts, warnings: list[Diagnostic]) -> dict[str, Value]:
    """Return how the cluster forms."""
    # A chart with three replicas has `discovery.type: single-node` in its extraEnvs.
    if alone := standalone(zen2.voters[0]):
        why = f"{alone.name} is {alone.text} on every replica"
        return {LISTS: derived("self", why, alone.place)}
    matched = bootstrap.match(zen2.voters, zen2.largest)
    found = {LISTS: _lists(zen2, matched)}
    setting = zen2.bootstrap_list
    if setting:
        warnings += matched.warnings(setting)
    has_operator = setting is not None and setting.form == "operator"
    if has_operator:
        found["bootstrap_once"] = derived(True, "the operator bootstraps the cluster")
    if zen2.is_running or has_operator:
        found["formed"] = derived(True, "the cluster is running, or has an operator")
    elif found[LISTS].value == "none" and zen2.data_outlives_edits:
        # Compose services have seed hosts and a volume for their data, but no list.
        found["formed"] = assumed(True, wording.FORMED_EARLIER)
        warnings += _empty_nodes_never_elect(zen2)
    return found


def _lists(zen2: Zen2Facts, matched: bootstrap.Bootstrap) -> Value:
    """Return the bootstrap lists, as an assumption if the input does not show all of them."""
    setting = zen2.bootstrap_list
    if setting is None:
        text = "none" if zen2.is_running else format_lists(matched.lists)
        if zen2.is_from_output:
            return assumed(text, wording.NO_LIST_IN_OUTPUT)
        return derived(text, f"{names.INITIAL} is not set", zen2.place)
    text = format_lists(matched.lists)
    # One elasticsearch.yml lists a, b and c, and stands for all three.
    if zen2.largest > 1 and (matched.assumed or zen2.has_absent_voters):
        assumption = wording.guessed_lists(zen2, setting, matched.assumed)
        return evolve(assumed(text, assumption), place=zen2.place)
    return derived(text, setting.name, zen2.place)


def _empty_nodes_never_elect(zen2: Zen2Facts) -> Iterator[Diagnostic]:
    """Warn about files without a bootstrap list, unless they show that they had one."""
    if zen2.had_bootstrap_list or zen2.is_from_output:
        return
    message = f"{names.INITIAL} is not set, so nodes with empty data paths never elect a master"
    fix = "Set it for the first start. A cluster that has formed does not need it."
    # A plain file without the list is what the vendor advises for a running cluster.
    may_be_new = any(n.workload.platform or SCHEMA.find(n, names.MINIMUM) for n in zen2.voters)
    rule_id = "elasticsearch/never-forms"
    yield Diagnostic(rule_id, "warning" if may_be_new else "note", zen2.place, message, fix)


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


def _roles_and_storage(
    facts: ElasticsearchFacts, voters: Sequence[Node], size: int
) -> Iterator[tuple[str, Value]]:
    if size == 1:
        return
    roles = {number: role for number, node in enumerate(voters, 1) if (role := voting_only(node))}
    if facts.running and len(voters) < size:
        roles = {n: row for n, row in enumerate(facts.running[:size], 1) if "v" in row.text}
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
    if shrink := facts.dynamic.get(names.AUTO_SHRINK):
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
