"""A deep check passes only if it has tried each claimed fault, and has no evidence of a problem."""

import shlex
from contextlib import ExitStack

import pytest

from splitbrain import deep_check
from splitbrain.deep import workers
from splitbrain.deep.coordinator import Coordinator, Effort
from splitbrain.deep.progress import DeepListener
from splitbrain.deep.shrinking import GUESS_WORK
from splitbrain.deep.trials import Resources, Trial, TrialOutcome, TrialResult, run_trial
from splitbrain.errors import ModelError
from tests.support.counting import engines
from tests.support.elections import space_of
from tests.support.quorums import ALL, CLIENTS, RETRIES, WITNESS, build_pings, write_pings

CRASHES = {"restarts": 0, "partitions": 0, "pauses": 0, "drops": 0, "workers": 1}
OPTIONS = ["--deep", *(f"--{name}={value}" for name, value in CRASHES.items())]
SMALL = '@tolerates({}bounds={{"nodes": ()}})'


@pytest.fixture(autouse=True)
def no_walks(monkeypatch):
    """The exhaustive searches decide these models."""
    monkeypatch.setattr("splitbrain.deep.walks.Walks.search", lambda *arguments: None)


@pytest.mark.ci
@pytest.mark.parametrize("kind", ["recoverable", "eventually"])
def test_a_suspected_violation_is_no_pass_and_has_its_run(tmp_path, command, kind):
    kind = f"shipped({kind})"
    right = write_pings(tmp_path / "right", RETRIES, SMALL.format(""), kind)
    assert command("check", right, *OPTIONS) == 0
    model = write_pings(tmp_path / "all", RETRIES + ALL, SMALL.format(""), kind)
    trace = tmp_path / "run.trace"
    result = command.json("check", model, *OPTIONS, "--out", trace)
    [finding] = result["findings"]
    assert (result["exit_code"], finding["summary"]) == (20, "goal may fail with a crash")
    assert command(*shlex.split(finding["command"])[1:]) == 20
    assert command("replay", trace, "--model", model) == 0


@pytest.mark.ci
@engines
@pytest.mark.parametrize(
    ("skips_suspects", "expected"),
    [(False, (TrialOutcome.SUSPECTED, "goal")), (True, (TrialOutcome.NOTHING_FOUND, ""))],
)
def test_a_skipped_suspect_is_undetermined(tmp_path, engine, skips_suspects, expected):
    space = space_of(write_pings(tmp_path, RETRIES + ALL, SMALL.format(""), "recoverable"))
    scope = space.scope({}, {"crashes": 1})
    trial = Trial(scope, ("goal",), 10_000, seeks_suspect=not skips_suspects)
    trial = trial._replace(skips_suspects=skips_suspects)
    result, _ = run_trial(space, trial, Resources(engine), lambda: None)
    assert (result.outcome, result.property_name) == expected
    assert [each.verdict for each in result.undecided] == ["undetermined"]


@pytest.mark.ci
def test_a_suspicion_beyond_the_claim_does_not_count(tmp_path):
    above = SMALL.format('limits={"crashes": "Why."}, ')
    assert deep_check(build_pings(tmp_path, RETRIES + ALL, above, "recoverable"), **CRASHES)


@pytest.mark.ci
def test_a_goal_that_counts_on_restarts_is_not_suspected_without_them(tmp_path):
    model = build_pings(tmp_path, ALL, SMALL.format(""), 'recoverable(after=["restart"])')
    report = deep_check(model, **CRASHES)
    assert report
    assert "Not checked: crash (undetermined)" in repr(report)


@pytest.mark.parametrize(
    ("environment", "implied"),
    [
        ('Environment(network="fifo")', {"detector", "requests"}),
        ("Environment(budget=Budget(crashes=1))", {"detector", "requests"}),
        ('evolve(Environment(), network="fifo")', {"detector", "requests"}),
        ('Environment(detector="none")', {"requests"}),
        ('evolve(Environment(), detector="eventually-perfect")', {"requests"}),
        ("Environment(budget=Budget(requests=0))", {"detector"}),
    ],
)
def test_a_rule_is_implied_unless_the_author_has_set_it(tmp_path, environment, implied):
    body = f"""\
environment = {environment}
@request
def write(self, s):
    return Outcome(s)
@upon(Suspect)
def notice(self, s, peer):
    return Outcome(s)"""
    assert space_of(write_pings(tmp_path, body)).implied_rules.keys() == {
        "links",
        "crash_mode",
        *implied,
    }


@pytest.mark.ci
def test_a_fault_that_is_claimed_by_name_always_has_a_row(tmp_path):
    above = SMALL.format('"rollouts", "failed_disks", "drifts", "pauses", "reordering", ')
    grades = deep_check(build_pings(tmp_path, ALL, above), crashes=0, **CRASHES).grades
    assert (grades["rollouts"], grades["failed_disks"]) == ("bug", "bug")
    assert (grades["drifts"], grades["pauses"]) == ("refused", "refused")
    assert grades["reordering"] == "holds"


@pytest.mark.ci
@pytest.mark.parametrize(
    ("body", "voters", "verdict"),
    [
        (WITNESS, None, "undetermined"),
        (WITNESS, ("data", "witness"), "passed"),
        (WITNESS, ("data1", "data2"), "violated"),
        (WITNESS + ALL, None, "violated"),
        (CLIENTS, None, "undetermined"),
        (CLIENTS, ("server",), "passed"),
        ("pass", (), "violated"),
    ],
)
def test_a_finding_that_depends_on_guessed_voters_is_undetermined(tmp_path, body, voters, verdict):
    model = build_pings(tmp_path, body, SMALL.format(f"{voters=}, "), "shipped(at_rest)")
    report = deep_check(model, **CRASHES)
    assert report.verdict == verdict
    assert (report.grades["crashes"] == "undetermined") == (verdict == "undetermined")


@pytest.mark.ci
def test_a_run_that_depends_on_the_voters_hides_none_that_does_not(tmp_path):
    # Two crashes end the first search. With a majority up, it fails only after three attempts.
    body = f"""{WITNESS}
@poll(reply=Election.votes, when=lambda s: s.id.kind == "witness" and s.tries < 3)
def give_up(self, s, replies):
    tries = s.tries + (len(replies) == 1)
    return Outcome(evolve(s, tries=tries, is_broken=tries == 3))"""
    space = space_of(write_pings(tmp_path, body, kind="shipped(at_rest)"))
    trial = Trial(space.scope({}, {"crashes": 2}), ("goal",), 40_000)
    with ExitStack() as stack:
        coordinator = Coordinator(stack, space, Effort(Resources(), workers=1), DeepListener())
        coordinator.findings.add_failure(
            coordinator.rows.combinations, trial, coordinator.run(trial)
        )
    assert coordinator.findings.has_failure()


@pytest.mark.ci
def test_a_suspicion_that_depends_on_the_voters_only_leaves_its_row_undetermined(tmp_path):
    model = build_pings(tmp_path, WITNESS + RETRIES, kind="shipped(recoverable)")
    report = deep_check(model, **CRASHES)
    assert (report.verdict, report.grades["crashes"]) == ("passed", "undetermined")


@pytest.mark.ci
@pytest.mark.parametrize(
    ("voters", "message"), [(["witnes"], 'did you mean "witness"'), ("data", "write a tuple")]
)
def test_invalid_voters_are_an_error_with_its_location(tmp_path, voters, message):
    with pytest.raises(ModelError, match=rf"(?s)election\.py:\d+.*{message}"):
        deep_check(build_pings(tmp_path, WITNESS, f"@tolerates({voters=})"))


@pytest.mark.ci
def test_an_error_during_shrinking_is_reported(tmp_path, monkeypatch):
    def run_trial(space, trial, *others, run=workers.run_trial):
        if trial.work == GUESS_WORK:
            return TrialResult(TrialOutcome.ERROR, reason="planted"), None
        return run(space, trial, *others)

    monkeypatch.setattr(workers, "run_trial", run_trial)
    monkeypatch.setattr("splitbrain.deep.shrinking.Shrinker.add_complete", lambda *arguments: None)
    model = build_pings(tmp_path, ALL, SMALL.format('limits={"crashes": "Why."}, '))
    assert deep_check(model, **CRASHES).verdict == "error"
