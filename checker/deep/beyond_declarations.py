"""Shows a failing run that each declaration of the model rules out.

A declaration such as `links="reliable"`, `crash_mode="clean"`, `holds=` or `limits=` can hide a real
bug. This stage searches without the declaration, so that the failing run stays in the report as a known
limit.
"""

from collections.abc import Iterator
from typing import NamedTuple

from splitbrain.deep.coordinator import Coordinator
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.rows import DECLARATIONS, DeepRow
from splitbrain.deep.scope_claims import Names
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import Trial, TrialOutcome, evidence_in
from splitbrain.deep.variations import scope_with
from splitbrain.search.hunt.strategies.mix import hunt_seed
from splitbrain.search.sources import is_shipped
from splitbrain.semantics.environment import LOSS_RULES
from splitbrain.semantics.property_forms.forms import ALWAYS_SUFFIX
from splitbrain.spec.claims.majority import SUFFIX

#: A list of outages. Each entry has the name of a row, and how often the fault of that row occurs.
Outages = tuple[tuple[str, int], ...]

#: The outages that a declaration can make harmless, with the simplest outage first.
_SINGLE_OUTAGES: Outages = (("crashes", 1), ("partitions", 1), ("restarts", 1), ("pauses", 1))
_LOSSES_OF_MAJORITY: Outages = (
    ("crashes", 1),
    ("crashes", 2),
    ("crashes", 3),
    ("partitions", 1),
    ("partitions", 2),
)


class _Declaration(NamedTuple):
    #: The reason why a failure without the declaration is a known limit.
    reason: str
    #: The searches without the declaration.
    trials: list[Trial]


def search_beyond_declarations(space: Space, coordinator: Coordinator, work: int) -> None:
    """Add a row that has, for each declaration, the first failure without that declaration."""
    # The description of a shipped model explains its declarations.
    if coordinator.findings.has_failure() or is_shipped(space.model.protocol):
        return
    coordinator.progress.activity = "beyond the declarations"
    row = DeepRow(DECLARATIONS, "beyond declarations", is_claimed=False)
    kinds = _loss_rules, _excuses, _limits_of_repeated_faults
    for declaration in (each for kind in kinds for each in kind(space, coordinator, work)):
        if finding := _first_failure(coordinator, declaration):
            row.findings.append(finding)
    if row.findings:
        coordinator.rows.insert(row)


def _loss_rules(space: Space, coordinator: Coordinator, work: int) -> Iterator[_Declaration]:
    claims = _claims(space, coordinator, _SINGLE_OUTAGES)
    for rule, losing in LOSS_RULES.items():
        word = getattr(space.environment, rule)
        if word in ("auto", losing) or rule in space.rules:
            continue
        trials = [Trial(_with(space, each, rule), names, work) for each, names in claims.items()]
        trials = [trial for trial in trials if rule in trial.scope.losses]
        yield _Declaration(f'The model declares {rule}="{word}".', trials)


def _excuses(space: Space, coordinator: Coordinator, work: int) -> Iterator[_Declaration]:
    for prop in coordinator.claims.properties:
        if prop.holds == "with-all-nodes":
            suffix = SUFFIX
            outages = _SINGLE_OUTAGES
        elif prop.holds == "with-majority" and not prop.is_shipped:
            suffix = ALWAYS_SUFFIX
            outages = _LOSSES_OF_MAJORITY
        else:
            continue
        claims = _claims(space, coordinator, outages)
        scopes = [scope for scope, names in claims.items() if prop.name in names]
        trials = [Trial(scope, (prop.name + suffix,), work) for scope in scopes]
        yield _Declaration(f'It declares holds="{prop.holds}".', trials)


def _limits_of_repeated_faults(
    space: Space, coordinator: Coordinator, work: int
) -> Iterator[_Declaration]:
    """The known limits such as "crashes>1". They have no rows, so other stages may miss them."""
    shown = {(each.limit, each.name) for each in coordinator.findings}
    larger = coordinator.rows.larger_clusters()
    for reason, rules in coordinator.claims.claim.repeated_faults():
        trials = []
        for parameters in ({}, *(each.parameters for each in larger)):
            scope = space.scope(parameters, rules | space.implied_rules)
            names = [
                name
                for name in coordinator.claims.split(scope).unclaimed
                if (reason, name) not in shown
            ]
            names = [
                n
                for n in names
                if coordinator.claims.claim.declared_limit(space.plan(scope), n) == reason
            ]
            if names:
                trials.append(Trial(scope, tuple(names), work))
        yield _Declaration(reason, trials)


def _claims(space: Space, coordinator: Coordinator, outages: Outages) -> dict[TrialScope, Names]:
    """The scope of each outage, with the properties that the model claims in that scope."""
    variations = {each.name: each for each in coordinator.rows.by_variation if each.has_changes}
    scopes = [
        coordinator.claims.row_scope(variations[name])
        if count == 1
        else scope_with(space, count * [variations[name]])
        for name, count in outages
        if name in variations
    ]
    # The user's options may have fixed the faults, and a fixed fault has no row.
    scopes.append(space.scope({}, space.implied_rules))
    return {scope: names for scope in scopes if (names := coordinator.claims.split(scope).claimed)}


def _with(space: Space, scope: TrialScope, rule: str) -> TrialScope:
    return space.scope(dict(scope.parameters), dict(scope.rules) | {rule: LOSS_RULES[rule]})


def _first_failure(coordinator: Coordinator, declaration: _Declaration) -> DeepFinding | None:
    runner = coordinator.runner
    waiting = [trial._replace(seeks_suspect=True) for trial in declaration.trials]
    while waiting and not coordinator.runner.must_stop():
        trial = waiting.pop(0)
        result = runner.run(trial, waiting)
        if result is None:
            return None
        report = runner.report_of(trial) if result.has_run else None
        if report and (evidence := evidence_in(report)):
            return DeepFinding(trial, report, evidence, trial.scope, limit=declaration.reason)
        is_unusable = result.outcome in (TrialOutcome.REFUSED, TrialOutcome.ERROR)
        if not (result.is_complete or is_unusable or trial.takes_walks):
            waiting.append(trial._replace(search="hunt", seed=hunt_seed(0, restarts_first=True)))
    return None
