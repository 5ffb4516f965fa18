"""Applies the facts, accepted guesses and accepted findings of a settings file."""

import re
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from itertools import product

from attrs import evolve

from splitbrain.audit.acceptance import with_accepted_errors
from splitbrain.audit.checking import describe
from splitbrain.audit.judgement import Judgement
from splitbrain.audit.rows import noting, with_cluster
from splitbrain.audit.settings_file import Acceptance, AuditSettings, DeclaredScope
from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.conclusions import Origin
from splitbrain.configuration.declared import declaration
from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.discovery.inventory import Inventory
from splitbrain.configuration.settings import Guess, Platform
from splitbrain.errors import UsageError
from splitbrain.failures.preparation import Prepared, parse_option, prepare_within
from splitbrain.failures.table import Finding
from splitbrain.host.ospath import Path


def _covers(scope: DeclaredScope, row: Prepared) -> bool:
    known = describe(row)
    names = {row.target.cluster.name, *(check.spec.name for check in row.checks)}
    return scope.covers(evolve(known, aliases=known.aliases | names))


def with_facts(settings: AuditSettings, inventory: Inventory, row: Prepared) -> Prepared:
    """Prepare a row again with the declared parameters. `--set` takes precedence."""
    target = row.target
    applying = [
        facts
        for facts in settings.facts
        if (facts.values or facts.require) and _covers(facts.scope, row)
    ]
    values = {}
    places: dict[str, Place] = {}
    notes = {}
    for name, (text, place) in (item for facts in applying for item in facts.values.items()):
        with suppress(UsageError):  # It is a parameter of another system.
            for parameter, value in parse_option(target, name, text).items():
                if parameter not in target.given:
                    values[parameter] = value
                    places[parameter] = place
                    notes[parameter] = declaration(place, f"{name} = {text}")
    for check in row.checks:
        for parameter in values.keys() & check.spec.parameters.keys():
            shown = check.spec.parameters[parameter]
            if shown.place and shown.value != values[parameter]:
                message = f"{notes[parameter]}, but the files give {shown.value} here"
                fix = "Correct the declaration, or restrict it to other clusters."
                problem = Diagnostic("input/contradiction", "error", shown.place, message, fix)
                return noting(Prepared(target, problems=(problem,)), notes[parameter])
    require = tuple(column for facts in applying for column in facts.require)
    if values or require:
        origins = {
            parameter: Origin("option", f"{place} (declared)")
            for parameter, place in places.items()
        }
        target = evolve(target, given=values | {**target.given}, origins=origins, require=require)
        target = evolve(target, cluster=_without_guesses_of_checks(row))
        row = prepare_within(target, inventory.limits)
    return noting(row, *notes.values(), *_variable_notes(settings, inventory, row))


def _without_guesses_of_checks(row: Prepared) -> Cluster:
    """Return a row's cluster without what its checks guessed before they had the declared values."""
    stale = {n for check in row.checks for n in check.spec.assumptions if isinstance(n, Guess)}
    return _without_notes(row.target.cluster, stale)


def _variable_notes(settings: AuditSettings, inventory: Inventory, row: Prepared) -> Iterator[str]:
    """Yield the declared variables that the files of a row, or the files beside them, refer to."""
    cluster = row.target.cluster
    folders = {Path(file).parent for file in cluster.files} if settings.variables else set()
    text = "\n".join(s.text for s in inventory.sources if folders & {*Path(s.file).parents[:2]})
    composed = any(node.workload.platform is Platform.COMPOSE for node in cluster.nodes)
    for name, variable in settings.variables.items():
        if re.search(rf"\b{re.escape(name)}\b", text) or (composed and name.startswith("COMPOSE_")):
            yield declaration(variable.place, f"the variable {name}")


def without_accepted_guesses(
    settings: AuditSettings, row: Prepared, used: set[Acceptance]
) -> Prepared:
    """Turn the guesses that the settings file accepts into assumptions. `used` receives the entries."""
    cluster = row.target.cluster
    accepted: dict[str, str] = {}
    for guess, entry in product(cluster.guesses, settings.accepted):
        if guess.id == entry.guess and _covers(entry.scope, row):
            accepted[guess] = declaration(entry.scope.place, f"that {guess} ({entry.reason})")
            used.add(entry)
    cluster = _without_notes(cluster, accepted)
    notes = (*cluster.notes, *accepted.values())
    return with_cluster(row, evolve(cluster, notes=notes)) if accepted else row


def without_accepted_denials(settings: AuditSettings, row: Prepared) -> Prepared:
    """Let cells hold beside the warnings that the settings file accepts."""
    rules = {e.finding for e in settings.accepted if e.finding and _covers(e.scope, row)}

    def accepted(finding: Diagnostic) -> Diagnostic:
        if finding.severity == "warning" and finding.rule in rules:
            return evolve(finding, denies=())
        return finding

    checks = []
    for check in row.checks:
        spec = evolve(check.spec, diagnostics=tuple(map(accepted, check.spec.diagnostics)))
        health = evolve(spec.health, notices=tuple(map(accepted, spec.health.notices)))
        checks.append(evolve(check, spec=evolve(spec, health=health)))
    return evolve(row, checks=tuple(checks), accepted=frozenset(rules))


def _without_notes(cluster: Cluster, removed: Collection[str]) -> Cluster:
    def others(notes: Sequence[str]) -> tuple[str, ...]:
        return tuple(note for note in notes if note not in removed)

    nodes = (
        evolve(n, workload=evolve(n.workload, notes=others(n.workload.notes)))
        for n in cluster.nodes
    )
    return evolve(cluster, nodes=tuple(nodes), notes=others(cluster.notes)) if removed else cluster


def with_accepted_findings(settings: AuditSettings, judgement: Judgement) -> Judgement:
    """Accept the errors if the settings file names them all, and turn accepted warnings into notes."""
    entries = (entry for entry in settings.accepted if entry.scope.covers(judgement))
    reasons = {e.finding: f"{e.reason} ({e.scope.place})" for e in entries if e.finding}
    findings = [finding.diagnostic for finding in judgement.findings]

    def noted(finding: Diagnostic) -> Diagnostic:
        if finding.severity != "warning" or finding.rule not in reasons:
            return finding
        return evolve(finding, severity="note", fix=f"Accepted: {reasons[finding.rule]}")

    def without_advice(finding: Finding) -> Finding:
        diagnostic = noted(finding.diagnostic)
        if diagnostic is finding.diagnostic:
            return finding
        return evolve(finding, diagnostic=diagnostic, procedures=())

    tables = (evolve(t, findings=tuple(map(without_advice, t.findings))) for t in judgement.tables)
    errors = dict.fromkeys(finding.rule for finding in findings if finding.severity == "error")
    diagnostics = tuple(map(noted, judgement.diagnostics))
    judgement = evolve(judgement, tables=tuple(tables), diagnostics=diagnostics)
    if judgement.failure or not errors or errors.keys() - reasons.keys():
        return judgement
    return with_accepted_errors(judgement, reasons, "; ".join(reasons[rule] for rule in errors))
