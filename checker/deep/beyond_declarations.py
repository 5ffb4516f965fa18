"""Shows a run that each declaration of the model rules out.

The report advises `links="reliable"`, `crash_mode="clean"` and `holds="with-all-nodes"`, and an author
may paste one over a real bug. The run then stays in the report, as a limit.
"""

from collections.abc import Iterator
from typing import NamedTuple

from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.ledger import Ledger
from splitbrain.deep.rows import DECLARATIONS, DeepRow
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import Trial, violation_in
from splitbrain.search.hunt.strategies.mix import hunt_seed
from splitbrain.search.sources import is_shipped
from splitbrain.semantics.environment import LOSS_RULES
from splitbrain.spec.majority import SUFFIX

#: The rows whose faults a declaration can make harmless, the simplest first.
_OUTAGES = ("crashes", "partitions", "restarts", "pauses")


class _Declaration(NamedTuple):
    #: Why a failure is a limit.
    reason: str
    #: The searches without it.
    trials: list[Trial]


def search_beyond_declarations(space: Space, ledger: Ledger, work: int) -> None:
    """Add a row with the first failure without each declaration, if there is any."""
    # The description of a shipped model explains its declarations.
    if ledger.has_failure() or is_shipped(space.model.protocol):
        return
    ledger.activity = "beyond the declarations"
    row = DeepRow(DECLARATIONS, "beyond declarations", is_claimed=False)
    for declaration in _declarations(space, ledger, work):
        if finding := _first_failure(ledger, declaration):
            row.findings.append(finding)
    if row.findings:
        ledger.insert_row(row)


def _declarations(space: Space, ledger: Ledger, work: int) -> Iterator[_Declaration]:
    variations = {each.name: each for each in ledger.rows if each.has_changes}
    scopes = [ledger.row_scope(variations[name]) for name in _OUTAGES if name in variations]
    # The options may have fixed the faults, so that they have no rows.
    scopes = [*scopes, space.scope({}, space.implied_rules)]
    claims = {scope: names for scope in scopes if (names := ledger.split(scope).claimed)}
    for rule, losing in LOSS_RULES.items():
        word = getattr(space.environment, rule)
        if word in ("auto", losing) or rule in space.rules:
            continue
        trials = [Trial(_with(space, each, rule), names, work) for each, names in claims.items()]
        trials = [trial for trial in trials if rule in trial.scope.losses]
        yield _Declaration(f'The model declares {rule}="{word}".', trials)
    for prop in ledger.claim.properties(space.plan(TrialScope())):
        if prop.holds == "with-all-nodes":
            form = (prop.name + SUFFIX,)
            trials = [
                Trial(each, form, work) for each, names in claims.items() if prop.name in names
            ]
            yield _Declaration('It declares holds="with-all-nodes".', trials)


def _with(space: Space, scope: TrialScope, rule: str) -> TrialScope:
    return space.scope(dict(scope.parameters), dict(scope.rules) | {rule: LOSS_RULES[rule]})


def _first_failure(ledger: Ledger, declaration: _Declaration) -> DeepFinding | None:
    runner = ledger.runner
    waiting = [*declaration.trials]
    while waiting and not ledger.is_over():
        trial = waiting.pop(0)
        result = runner.run(trial, waiting)
        if result is None:
            return None
        report = runner.report_of(trial) if result.violated else None
        if report and (violation := violation_in(report)):
            return DeepFinding(trial, report, violation, trial.scope, limit=declaration.reason)
        if not (result.is_complete or result.refusal or result.error or trial.takes_walks):
            waiting.append(trial._replace(search="hunt", seed=hunt_seed(0, restarts_first=True)))
    return None
