"""Both engines agree with a naive oracle on liveness under random fairness."""

from contextlib import suppress
from itertools import count, islice
from pathlib import Path
from random import Random

import pytest
from attrs import evolve

import splitbrain as sb
from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan, change_environment
from splitbrain.loading.registry import Model
from splitbrain.search.api import Limits
from splitbrain.search.hunt.strategies.mix import hunt_seed
from splitbrain.search.request import SearchRequest
from tests.oracle import fairness
from tests.oracle.interpreter import Interpreter, TooLargeError
from tests.oracle.random_models import (
    RandomModel,
    Rule,
    signed,
    with_abrupt_crashes,
    with_assumption,
    with_dead_senders,
    with_healing,
    with_lossy_links,
)
from tests.tiers.markers import iterations, marked

MOST_STATES = 120
KINDS = ("eventually", "leads_to", "infinitely_often", "eventually_always")
#: These keep the state space finite.
UNLIMITED = ("crashes", "restarts", "pauses", "partitions", "drops", "suspicions")


class FairModel(RandomModel):
    def __init__(self, seed):
        self.chance = Random(f"fair {seed}")
        self.fairness, self.groups = {}, []
        self.has_loops, self.loses_replies = seed % 3 == 1, seed % 5 == 2
        super().__init__(seed)
        for name in UNLIMITED if self.chance.random() < 0.4 else ():
            self.scope[name] = self.scope[name] and "unlimited"
        for _ in range(self.chance.choice((0, 0, 1, 2))):
            rules = self.chance.sample(sorted(self.fairness), self.chance.choice((0, 1, 2)))
            processes = self.chance.choice((None, self.ids[:1], self.ids[1:]))
            self.groups.append((self.chance.random() < 0.4, rules, processes))
        conditions = tuple(
            (sb.strong if is_strong else sb.weak)(*rules, processes=processes)
            for is_strong, rules, processes in self.groups
        )
        type(self.model).fairness = lambda _: conditions
        self.goals = [self._goal(kind) for kind in KINDS]

    def _scope(self):
        scope = super()._scope()
        if self.has_loops:
            scope |= {"timing": self.chance.choice(("synchronous", "synchronous", "asynchronous"))}
        if self.loses_replies:
            scope |= {"network": "bag", "drops": "unlimited"}
        return scope

    def extended(self, rules, timing):
        if not self.loses_replies or any(rule.kind == "poll" for rule in rules):
            return rules
        return [*rules, Rule("poll", "on_poll", **timing)]

    def _outcome(self, rule, s, *event):
        """In a model with loops, most deliveries pass a message on."""
        outcome = super()._outcome(rule, s, *event)
        if not (self.has_loops and rule.kind == "deliver" and self.draw("loop", s, event) % 5):
            return outcome
        return evolve(outcome, sends=sb.Send(self.pick(self.ids, "next", s, event), event[0]))

    def fairness_of(self, rule):
        fairness = self.chance.choice(("weak",) * 4 + ("strong", "strong", "none"))
        return self.fairness.setdefault(rule.name, fairness)

    def is_limited(self):
        return self.seed % 4 == 0

    def _goal(self, kind):
        def predicate(name, rarity):
            def holds(views):
                return self.draw(name, [(view.memory, view.disk) for view in views]) % 6 < rarity

            return signed(holds, name, ["views"])

        goal = predicate(kind, self.chance.choice((2, 3, 4, 5)))
        cause = predicate("cause", 2) if kind == "leads_to" else None
        fields = self.chance.choice((None, ["memory", "disk"]))
        return kind, goal, cause, getattr(sb, kind)(*filter(None, [cause]), fields=fields)(goal)


def solved(first_seed, kind=FairModel):
    for seed in count(first_seed):
        case = kind(seed)
        with suppress(TooLargeError):
            oracle = fairness.Liveness(
                Interpreter(case.model, case.scope), case.fairness, case.groups, MOST_STATES
            )
            yield case, [oracle.verdict(*goal[:3]) for goal in case.goals]


def results(case, engine, workers=1):
    """`check` tests each lasso on a new system before it reports it."""
    model, environment = Model("random", type(case.model)), change_environment(None, case.scope)
    request = SearchRequest(engine=engine, until="decided", workers=workers, may_be_idle=True)
    report = check(Plan(model, case.model, environment, tuple(g[3] for g in case.goals), request))
    return [result.verdict for result in report.results], [len(r.run or ()) for r in report.results]


def assert_agreement(first_seed, models, kind=FairModel):
    for case, expected in islice(solved(first_seed, kind), models):
        verdicts, lengths = results(case, "reference")
        assert verdicts == expected, f"seed {case.seed}"
        for workers in (1, 2):
            assert results(case, "table", workers) == (verdicts, lengths), f"seed {case.seed}"


@pytest.fixture(autouse=True)
def deterministic(monkeypatch):
    """These models are, and asking them again would take half of the time."""
    monkeypatch.setattr(
        "splitbrain.checks.confirmation.confirm.ask_again", lambda system, monitor: None
    )


def test_a_seeded_share():
    assert_agreement(0, 15)


@pytest.mark.soak
@pytest.mark.parametrize("batch", marked(range(1, 301), ci=[1], release=range(2, 6)))
def test_batches_of_random_models(batch, run_seed):
    assert_agreement(run_seed + batch * 2_000, 10)


def test_the_oracle_imports_nothing_from_the_checker():
    assert "splitbrain" not in Path(fairness.__file__).read_text()


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(3, release=8, soak=150))
def test_restricted_healing(models, run_seed):
    assert_agreement(run_seed + models * 1_000, models, with_healing(FairModel))


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(3, release=8, soak=150))
@pytest.mark.usefixtures("endless_reports_are_allowed")
def test_lossy_links(models, run_seed):
    assert_agreement(run_seed + models * 1_000, models, with_lossy_links(FairModel))


@pytest.mark.parametrize("models", iterations(3, release=20, soak=400))
def test_a_hunt_refutes_only_what_the_oracle_refutes(models):
    seed = hunt_seed(0, restarts_first=True)
    request = SearchRequest("hunt", seed=seed, until="decided", limits=Limits(walks=1, work=5_000))
    refuted = 0
    for case, expected in islice(solved(0), models):
        model = Model("random", type(case.model))
        goals = tuple(goal[3] for goal in case.goals)
        report = check(
            Plan(model, case.model, change_environment(None, case.scope), goals, request)
        )
        for result, verdict in zip(report.results, expected, strict=True):
            assert result.verdict == "undetermined" or result.verdict == verdict == "violated"
            refuted += result.verdict == "violated"
    assert refuted


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(3, release=8, soak=150))
@pytest.mark.usefixtures("endless_reports_are_allowed")
def test_abrupt_crashes(models, run_seed):
    assert_agreement(run_seed + models * 1_000, models, with_abrupt_crashes(FairModel))


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(6, release=15, soak=300))
def test_random_assumptions(models, run_seed):
    assert_agreement(run_seed + models * 1_000, models, with_assumption(FairModel))


@pytest.mark.release
@pytest.mark.parametrize("crash_mode", ["abrupt", "fading"])
@pytest.mark.parametrize("models", iterations(15, soak=150))
@pytest.mark.usefixtures("endless_reports_are_allowed")
def test_messages_of_dead_nodes(models, crash_mode, run_seed):
    assert_agreement(run_seed + models * 1_000, models, with_dead_senders(FairModel, crash_mode))
