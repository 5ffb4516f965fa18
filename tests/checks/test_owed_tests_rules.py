"""No sequence of outcomes gives a pass while a test is owed.

The test keeps its own account of what each search has shown, and knows nothing of jobs and purposes.
"""

from collections import Counter
from random import Random

import pytest
from attrs import evolve

from splitbrain.checks.reducing.shortcuts import WrongShortcutError
from splitbrain.checks.revision import revised
from splitbrain.errors import NotApplicableError
from splitbrain.search.request import DEAD_MESSAGES, REDUCTIONS, SET_NETWORK
from splitbrain.semantics.calls.merged_views import WrongGuessError
from tests.support.agendas import (
    DEAD,
    HOLDS,
    UNDETERMINED,
    VACUOUS,
    VIOLATED,
    agenda_for,
    conditional,
    dead_senders_by_reason,
    finished,
    give_way,
    goal,
    refute,
    result,
    safe,
    verdicts,
    witnessed,
)
from tests.tiers.markers import iterations

PROPERTIES = safe, conditional, witnessed, goal
ERRORS = (
    NotApplicableError(DEAD_MESSAGES, "refuted"),
    WrongGuessError("safe", None),
    WrongShortcutError({"safe"}),
)
STOPS = *[None] * 8, "time", "states", "interrupted", "decided"


class Evidence:
    def __init__(self, own):
        self._own = own
        #: (name, whether it is a form for crashed nodes, environment, result)
        self._passes = []

    def add(self, report):
        for each in report.results:
            is_witness = each.property.kind == "reachable"
            if each.verdict is HOLDS and (each.run if is_witness else report.exploration.complete):
                is_form = each.property.origin is not None
                self._passes.append((each.property.name, is_form, report.plan.environment, each))

    def _passes_of(self, name, *, is_form):
        """Those that need no second copy."""
        return [
            (environment, found)
            for other, of_form, environment, found in self._passes
            if (other, of_form) == (name, is_form)
            if found.property.kind != "recoverable"
            or environment.network != "set"
            or environment.crash_mode == "fading"
            or not found.has_second_copies
        ]

    def _is_shown(self, prop, *, is_form):
        passes = self._passes_of(prop.name, is_form=is_form)
        if any(environment.network == self._own.network for environment, _ in passes):
            return True
        precondition = f"the precondition of {prop.name}"
        return bool(passes) and (
            not prop.about or any(precondition in each for each in self._passes)
        )

    def suffices(self, prop):
        if not self._is_shown(prop, is_form=False):
            return False
        first = [
            found for name, is_form, _, found in self._passes if name == prop.name and not is_form
        ]
        is_blind = prop.kind == "invariant" and any(each.reset_readers == () for each in first)
        needs_form = self._own.budget.crashes and prop.kind != "reachable" and not is_blind
        return not needs_form or self._is_shown(prop, is_form=True)


def random_result(random, prop):
    """It may claim a pass after an incomplete search, or a witness without a run."""
    verdict = random.choice([*[HOLDS] * 7, VACUOUS, UNDETERMINED, VIOLATED])
    found = result(
        prop,
        verdict,
        DEAD if prop.is_progress and verdict is VIOLATED and random.random() < 0.7 else "",
        has_second_copies=random.random() < 0.8,
        reset_readers=random.choice([None, None, ()]),
    )
    return evolve(found, run=None) if verdict is HOLDS and random.random() < 0.2 else found


def random_agenda(random):
    return agenda_for(
        *random.sample(PROPERTIES, random.randint(1, 3)),
        network=random.choice(["bag", "set"]),
        crashes=random.randint(0, 1),
        until=random.choice(["decided", "violated"]),
        **{random.choice(["reduce", "reduce_when_large"]): frozenset(REDUCTIONS)},
    )


def after_random_outcome(random, agenda, evidence):
    job = agenda.next_job()
    search = job.next_search()
    results = [random_result(random, prop) for prop in search.properties]
    is_safety = DEAD_MESSAGES in search.reductions and goal.name not in (p.name for p in job.open)
    may_attempt = is_safety and SET_NETWORK in job.method.reduce and job.method.turns
    may_attempt = may_attempt and job.plan.environment.network == "bag"
    if (job.method.reduce_when_large or may_attempt) and random.random() < 0.5:
        return give_way(agenda, *results)
    if random.random() < 0.1:
        return refute(agenda, random.choice(ERRORS))
    stops = (*STOPS, "large") if job.purpose == "attempt" else STOPS
    outcome = finished(agenda, *results, stopped=random.choice(stops))
    evidence.add(outcome.report)
    return revised(agenda, outcome)


@pytest.mark.parametrize("checks", iterations(300, release=3_000, soak=100_000))
def test_no_sequence_of_outcomes_gives_a_pass_while_a_test_is_owed(checks, monkeypatch):
    dead_senders_by_reason(monkeypatch)
    seen = Counter()
    for seed in range(checks):
        random = Random(seed)
        agenda = random_agenda(random)
        evidence = Evidence(agenda.plan.environment)
        while job := agenda.next_job():
            seen[job.purpose] += 1
            agenda = after_random_outcome(random, agenda, evidence)
            granted = verdicts(agenda) if agenda.report else {}
            for prop in agenda.plan.properties:
                if granted.get(prop.name) is HOLDS:
                    seen["passes"] += 1
                    assert evidence.suffices(prop), f"seed {seed}: {prop.name}"
    assert len(seen) == 7, seen
