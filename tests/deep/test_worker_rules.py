"""What becomes of a violation that a worker finds before the check asks for it."""

import json
from types import SimpleNamespace

import pytest

from splitbrain import deep_check
from splitbrain.deep import workers
from splitbrain.deep.space import Scope
from splitbrain.deep.trials import Resources, Trial, as_tuples
from splitbrain.loading.registry import find
from splitbrain.loading.transfer import MARK
from tests.support.places import ROOT


class InstantWorker:
    """Runs each trial in this process, as soon as it is sent."""

    has_ended = False

    def __init__(self, stack, module, space):
        self._space = space
        self._answers = []
        self.pipes = SimpleNamespace(send=self._run)

    def _run(self, line):
        (scope, *rest), *_ = as_tuples(json.loads(line))
        trial = Trial(Scope(*scope), *rest)
        result, _ = workers.run_trial(self._space, trial, Resources(), lambda: None)
        self._answers = [json.dumps(result)]

    def lines(self, seconds):
        return self._answers


@pytest.mark.parametrize(("time_limit", "count"), [(None, 0), (3600, 1)])
def test_an_early_violation_counts_only_with_a_time_limit(monkeypatch, time_limit, count):
    def ask_for_one_of_two(schedule, base):
        scopes = [schedule._space.scope({}, {"crashes": 1, "restarts": n}) for n in (0, 1)]
        harmless, failing = (Trial(scope, ("one_leader",), 40_000) for scope in scopes)
        assert schedule._ledger.run(harmless, [failing]).is_complete

    monkeypatch.setattr("splitbrain.deep.schedule._Schedule._search_variations", ask_for_one_of_two)
    monkeypatch.setattr(workers, "JobProcess", InstantWorker)
    monkeypatch.setattr(workers, "MARK", f"{MARK}_UNSET")
    model = find(str(ROOT / "examples/tutorial.py")).build({})
    report = deep_check(model, workers=2, max_memory=64 << 30, time_limit=time_limit)
    summaries = [each.summary for each in report.violations]
    assert summaries == count * ["one_leader fails with a crash and a restart"]
