"""Turns the nodes of an inventory into a judgement for each cluster."""

from collections.abc import Callable, Collection, Iterator, Sequence
from functools import partial
from typing import Any

from attrs import evolve

from splitbrain.audit.judgement import EXIT, NO_VERDICT, Judgement, failure_code
from splitbrain.audit.rows import one_row_each
from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.diagnostics import Diagnostic, unknown
from splitbrain.configuration.discovery.inventory import Inventory
from splitbrain.configuration.grouping.clusters import group
from splitbrain.configuration.isolation import CHECK_FAILED, Isolation
from splitbrain.configuration.system import CheckSpec, SystemSpec
from splitbrain.errors import INTERRUPTED, SplitbrainError, UsageError
from splitbrain.failures.advice_order import in_safe_order
from splitbrain.failures.batch import ErrorListener, search_batch
from splitbrain.failures.damage import table_now
from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.preparation import (
    Prepared,
    Target,
    parse_option,
    prepare_within,
    without_secret_parameters,
)
from splitbrain.failures.searcher import Searcher
from splitbrain.failures.single_search import default_check, uses_reader
from splitbrain.failures.step_search import StepSearch
from splitbrain.failures.table import FailureTable


def prepare_all(
    inventory: Inventory,
    options: Sequence[tuple[str, str]] = (),
    accepted: Collection[str] = (),
    declare: Callable[[Prepared], Prepared] = lambda row: row,
) -> list[Prepared]:
    """Group and prepare the clusters, without clients and duplicates. Raises UsageError.

    The inventory keeps only the problems that belong to no cluster.

    Args:
        accepted: The real paths of the files that a baseline accepts without a verdict.
        declare: Applies the facts of the settings file.
    """
    systems = list(dict.fromkeys(system for system, _ in inventory.found.nodes))
    given = _given(systems, options)
    rows: list[Prepared] = []
    for system in systems:
        for cluster in inventory.apply(partial(group, system), system):
            row = Prepared(Target(system, cluster, given[system]))
            try:
                rows += _prepared(row, inventory, declare)
            except Exception as error:
                rows.append(_failed(row, inventory.isolation.problem(error, row.place)))
    rows = _merged(rows, inventory, accepted)
    rows = [without_secret_parameters(row, inventory.secrets) for row in rows]
    return [row for prepared in rows for row in _split(prepared)]


def _prepared(
    row: Prepared, inventory: Inventory, declare: Callable[[Prepared], Prepared]
) -> list[Prepared]:
    """Return the row of a cluster, or none for a client."""
    system = row.target.system
    cluster = row.target.cluster
    if cluster.replies or system.is_cluster(cluster):
        row = prepare_within(row.target, inventory.limits)
    else:
        inventory.found.problems += _guessed_apart(cluster, system)
    if not (row.checks or row.problems):
        message = f"only a client of {system.title}, or a server without failover"
        inventory.merged.append(unknown(cluster.place, message))
        return []
    row = declare(row)
    # Every later stage describes it, and none of them expects an exception.
    describe(row)
    return [row]


def _failed(row: Prepared, problem: Diagnostic) -> Prepared:
    return Prepared(row.target, problems=(problem,), has_failed=True)


def _merged(
    rows: Sequence[Prepared], inventory: Inventory, accepted: Collection[str]
) -> list[Prepared]:
    """Apply `one_row_each`. A row that has failed is neither merged nor stands for another."""
    unread = tuple(inventory.found.problems)
    reasons = tuple(inventory.merged)

    def merge(rows: Sequence[Prepared]) -> list[Prepared]:
        inventory.found.problems = [*unread]
        inventory.merged = [*reasons]
        return one_row_each(rows, inventory, accepted)

    intact = [row for row in rows if not row.has_failed]
    merged, problems = inventory.isolation.without_culprits(merge, intact)
    merged += (_failed(r, problems[r.place.file]) for r in intact if r.place.file in problems)
    return merged + [row for row in rows if row.has_failed]


def _guessed_apart(servers: Cluster, system: SystemSpec) -> Iterator[Diagnostic]:
    """Report three or more servers that form no cluster only according to a guess."""
    guessed = [node for node in servers.servers if Cluster((node,)).guesses]
    if len(guessed) > 2:
        message = f"these {system.title} servers form no cluster if {servers.guesses[0]}"
        fix = "Add the real file to the checked folder."
        yield unknown(guessed[0].place, message, fix, system=system.title)


def _split(prepared: Prepared) -> list[Prepared]:
    """Separate the checks that are clusters of their own."""
    names = dict.fromkeys(check.spec.name for check in prepared.checks) or ("",)
    return [
        evolve(prepared, checks=tuple(c for c in prepared.checks if c.spec.name == name))
        for name in names
    ]


def _given(
    systems: Sequence[SystemSpec], options: Sequence[tuple[str, str]]
) -> dict[SystemSpec, dict[str, Any]]:
    """Give each `--set` to the systems that take it. Raises UsageError if none does."""
    given: dict[SystemSpec, dict[str, Any]] = {system: {} for system in systems}
    for name, text in options:
        errors = []
        for system in systems:
            try:
                given[system] |= parse_option(Target(system, Cluster(())), name, text)
            except UsageError as error:
                errors.append(str(error))
        if errors and len(errors) == len(systems):
            raise UsageError(f"--set {name} applies to none of the clusters: {'; '.join(errors)}")
    return given


def systems_taking(systems: Sequence[SystemSpec], name: str, text: str) -> list[SystemSpec]:
    """Return the systems for which `--set NAME=TEXT` is valid."""
    try:
        return [system for system, given in _given(systems, [(name, text)]).items() if given]
    except UsageError:
        return []


def describe(prepared: Prepared) -> Judgement:
    """Return what is known about a cluster before any search."""
    cluster = prepared.target.cluster
    problems = prepared.problems
    system = prepared.target.system
    product = "" if prepared.has_failed else system.product(cluster)
    size = None if prepared.has_failed else system.size(cluster)
    judgement = Judgement(
        product or system.title,
        cluster.name,
        NO_VERDICT,
        cluster.place,
        version=cluster.version.text if cluster.version else "",
        nodes=str(size or ""),
        wrapping=(cluster.servers or cluster.nodes)[0].workload.wrapping,
        files=tuple(dict.fromkeys((*cluster.files, *(p.location.file for p in problems)))),
        diagnostics=(*problems, *prepared.warnings),
        notes=cluster.notes,
        family=system.title,
        guesses=tuple((guess.id, str(guess)) for guess in cluster.guesses),
        aliases=frozenset(node.workload.name for node in cluster.nodes),
    )
    if problems:
        first_problem = problems[0]
        return evolve(
            judgement,
            place=first_problem.location,
            answer=first_problem.text,
            failure=failure_code(first_problem),
        )
    first = prepared.checks[0]
    nodes, counted = _size(first.spec)
    return evolve(
        judgement,
        system=first.spec.title or first.rules.title or judgement.system,
        cluster=first.spec.name or cluster.name,
        place=first.spec.place,
        nodes=nodes or judgement.nodes,
        counted=counted,
    )


def _size(spec: CheckSpec) -> tuple[str, str]:
    """Return the number of nodes, or its range, and how it was determined."""
    for choice in spec.unspecified:
        if choice.knob == "nodes" and not spec.size:
            ends = dict.fromkeys((min(choice.values), max(choice.values)))
            return " to ".join(map(str, ends)), choice.why
    nodes = spec.parameters.get("nodes")
    size = spec.size or (nodes.value if nodes else 1 if spec.single else "")
    return str(size), str(nodes.origin) if nodes else ""


def judge(
    prepared: Prepared, searcher: Searcher, policy: Policy, on_error: ErrorListener | None = None
) -> Judgement:
    """Fill the failure tables of one cluster. `on_error` learns of the first error at once."""
    judgement = describe(prepared)
    if prepared.problems:
        return judgement
    policy = evolve(policy, require=(*policy.require, *prepared.target.require))
    searcher.start_cluster(policy.deep)
    with_table = [check for check in prepared.checks if not uses_reader(check)]
    search_batch(searcher, [Evaluator(check, searcher, policy) for check in with_table], on_error)
    tables = tuple(
        default_check(check, searcher.request)
        if uses_reader(check)
        else table_now(Evaluator(check, searcher, policy))
        for check in prepared.checks
    )
    verdict = min((str(table.verdict) for table in tables), key=list(EXIT).index)
    answers = dict.fromkeys(table.answer for table in tables if table.answer)
    check_step = StepSearch(tables, searcher)
    caution, tables = in_safe_order(_once(tables), check_step, policy.require, prepared.accepted)
    judgement = evolve(
        judgement, verdict=verdict, answer="; ".join(answers), tables=tables, caution=caution
    )
    errors = (f.diagnostic.location for f in judgement.findings if f.diagnostic.severity == "error")
    return evolve(judgement, place=next(errors, judgement.place))


def _once(tables: Sequence[FailureTable]) -> tuple[FailureTable, ...]:
    """Keep a finding that explains no cell only in the first table that has it."""
    seen: set[Diagnostic] = set()
    result = []
    for table in tables:
        findings = tuple(f for f in table.findings if f.cells or f.diagnostic not in seen)
        seen.update(finding.diagnostic for finding in findings)
        result.append(evolve(table, findings=findings))
    return tuple(result)


def judge_all(
    clusters: Sequence[Prepared],
    searcher: Searcher,
    policy: Policy,
    progress: Callable[[int, str], None],
    isolation: Isolation,
) -> list[Judgement]:
    """Judge each cluster. One that fails gets no verdict; after Ctrl-C the rest is undetermined."""
    judgements: list[Judgement] = []
    try:
        with searcher:
            for prepared in clusters:
                progress(len(judgements), prepared.target.cluster.name)
                try:
                    judgements.append(judge(prepared, searcher, policy))
                except SplitbrainError as error:
                    problem = Diagnostic(CHECK_FAILED, "error", prepared.place, str(error))
                    failed = describe(evolve(prepared, problems=(problem,)))
                    judgements.append(evolve(failed, failure=error.exit_code))
                except Exception as error:
                    problem = isolation.internal_error(error, prepared.place)
                    judgements.append(describe(_failed(prepared, problem)))
    except KeyboardInterrupt:
        judgements += [
            evolve(
                describe(rest),
                verdict="undetermined",
                answer="interrupted",
                failure=INTERRUPTED,
            )
            for rest in clusters[len(judgements) :]
        ]
    return judgements
