"""Several checks for one question share the time that one may take."""

from types import SimpleNamespace
from typing import Any

import pytest

from splitbrain.checks.plan import Plan
from splitbrain.checks.reducing.default_reductions import with_default_reductions
from splitbrain.checks.report import EXIT
from splitbrain.failures import sweeping
from splitbrain.failures.sweeping import Case, Finding, Smaller, sweep
from splitbrain.loading.registry import find
from splitbrain.search.api import Limits
from splitbrain.search.monitor import Verdict


@pytest.mark.parametrize("smaller", [None, False, True], ids=["alone", "beside", "before"])
def test_all_searches_together_keep_the_limit_on_time(
    monkeypatch: pytest.MonkeyPatch, smaller: bool | None
) -> None:
    """Each takes all that it may, and leaves its question open."""
    now, given = 100.0, []

    def check(plan: Plan, progress: Any) -> Any:
        nonlocal now
        seconds = plan.request.limits.seconds
        assert seconds is not None
        given.append(seconds)
        now += seconds
        exploration = SimpleNamespace(interrupted=False)
        return SimpleNamespace(verdict=Verdict.UNDETERMINED, exploration=exploration, results=())

    monkeypatch.setattr(sweeping, "check", check)
    monkeypatch.setattr(sweeping, "monotonic", lambda: now)
    protocol = find("bully").protocol()
    plan = Plan(find("bully"), protocol, protocol.world(), ()).searched(limits=Limits(seconds=20.0))
    beside = None if smaller is None else Smaller(plan, smaller, "")
    # The command has begun two seconds ago.
    sweep((), [Case({"number": number}, plan, beside) for number in range(4)], None, now - 2)
    assert len(given) == (4 if smaller is None else 8)
    assert now == pytest.approx(118.0, abs=1) and min(given) > 1


def test_the_walks_of_a_huge_cluster_drop_the_default_reductions(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The planner refuses them for walks."""
    monkeypatch.setattr(Plan, "walkable_only", True)
    protocol = find("bully").protocol(nodes=2)
    plan = Plan(find("bully"), protocol, protocol.world(), protocol.properties[:1])
    plan = with_default_reductions(plan)
    (finding,) = sweep((), [Case({}, plan, Smaller(plan, proves=False, why=""))]).findings
    assert finding.report.plan.request.search == "random"


@pytest.mark.parametrize(
    ("verdicts", "expected"),
    [
        ({"invariant": "vacuous", "reachable": "holds"}, "holds"),
        ({"invariant": "vacuous", "reachable": "vacuous"}, "vacuous"),
        ({"invariant": "vacuous"}, "vacuous"),
        ({"invariant": "violated", "reachable": "holds"}, "violated"),
        ({"invariant": "undetermined", "reachable": "holds"}, "undetermined"),
    ],
)
def test_settings_are_not_blamed_for_the_limits_of_a_small_scope(
    verdicts: dict[str, str], expected: str
) -> None:
    """A cluster that elects and commits is not one of which nothing can be said."""
    results = [
        SimpleNamespace(property=SimpleNamespace(kind=kind), verdict=Verdict(verdict))
        for kind, verdict in verdicts.items()
    ]
    worst = max((result.verdict for result in results), key=list(Verdict).index)
    report: Any = SimpleNamespace(results=results, verdict=worst, exit_code=EXIT[worst])
    case: Any = Case({}, None)
    found = Finding(case, report)
    assert (str(found.verdict), found.exit_code) == (expected, EXIT[Verdict(expected)])
