"""A pass needs a trial of the polls that the search has skipped, and of jobs beyond the horizon."""

import time
from contextlib import suppress
from itertools import count

import pytest

from splitbrain import check
from splitbrain.locks import calibration, long_jobs, polling, skipped_polls
from splitbrain.locks.long_jobs import LongRun, follow_jobs
from splitbrain.locks.program import Program
from splitbrain.locks.runtime.calls import Failure
from splitbrain.locks.runtime.histories import close_processes
from splitbrain.locks.runtime.sandbox import sandbox
from splitbrain.locks.skipped_polls import Finding, SkippedPolls, Waiter
from splitbrain.locks.state import Timing
from splitbrain.locks.trials import LockTrial
from splitbrain.spec.real_code.harness import NEWEST_LOCKS
from splitbrain.stores import Plain
from tests.locks.support import SMALLEST, Lease, keep_rows, program, violations

LEASE = 100
TIMING = Timing(lease_ms=100_000, takeover_ms=110_000, horizon_ms=5000)
N2 = Waiter(1, None)
EVERY_POLL = Finding(needs_every_poll=True)


@pytest.fixture(autouse=True)
def small_trials(monkeypatch):
    """The trial before the search sees no count, and the other trials are cheap."""
    monkeypatch.setattr(polling, "MAX_ATTEMPTS", 1)
    monkeypatch.setattr(polling, "MAX_FAILED_ATTEMPTS", 1)
    monkeypatch.setattr(skipped_polls, "MAX_SEARCHED_ATTEMPTS", 50)
    monkeypatch.setattr(skipped_polls, "MAX_TRIAL_ATTEMPTS", 500)
    yield
    with sandbox():
        close_processes()


def waiter(between=lambda node, attempt, seconds: None, job_seconds=60, lease=LEASE):
    """A contender that polls each second. It works without the lock if `between` returns True."""

    def main(node):
        start = time.monotonic()
        for attempt in count(1):
            with suppress(OSError):
                if node.db().take(node.name, lease):
                    break
            if between(node, attempt, time.monotonic() - start):
                break
            time.sleep(1)
        with node.holding():
            time.sleep(job_seconds)
        node.db().release(node.name)

    return main


def after(attempts):
    return lambda node, attempt, seconds: attempt == attempts


def exits_by_count(node, attempt, seconds):
    if attempt == 30:
        raise SystemExit


def fails_by_count(node, attempt, seconds):
    assert attempt < 40


def exits_by_deadline(node, attempt, seconds):
    if seconds > 30:
        raise SystemExit


def writes_by_deadline(node, attempt, seconds):
    if seconds > 30:
        node.db().put("nobody", LEASE)


def counts_after_a_deadline(node, attempt, seconds):
    if seconds > 20:
        node.db().get()
    exits_by_count(node, attempt, seconds)


def backs_off(node, attempt, seconds):
    time.sleep(attempt)


def exits_early(node, attempt, seconds):
    if attempt == 10:
        raise SystemExit


def finding(main, seconds, who=N2, *, has_deadline=False):
    with sandbox():
        code = Program(main, {"db": Plain(Lease())}, NEWEST_LOCKS)
        polls = SkippedPolls(code, 2, (0, 1), TIMING, has_deadline=has_deadline)
        return polls.test(who, 1000 * seconds)


@pytest.mark.parametrize(
    "between",
    [
        after(30),
        exits_by_count,
        exits_early,
        writes_by_deadline,
        counts_after_a_deadline,
        lambda node, attempt, seconds: seconds > 30,
    ],
)
def test_polls_matter_only_if_the_wait_reaches_a_change(between):
    assert finding(waiter(between), 8) == Finding()
    assert finding(waiter(between), 40) == EVERY_POLL


def test_a_deadline_after_which_a_waiter_exits_needs_no_further_poll():
    assert finding(waiter(exits_by_deadline), 40) == Finding()


def test_failed_attempts_are_counted_too():
    assert finding(waiter(after(30)), 40, Waiter(1, Failure.RESET)) == EVERY_POLL


def test_each_contender_has_its_own_trial():
    main = waiter(lambda node, attempt, seconds: node.name == "n1" and attempt == 30)
    assert finding(main, 40) == Finding()
    assert finding(main, 40, Waiter(0, None)) == EVERY_POLL


def test_growing_sleeps_matter_only_with_a_deadline_for_the_takeover():
    assert finding(waiter(backs_off), 60) == Finding()
    assert finding(waiter(backs_off), 60, has_deadline=True) == EVERY_POLL


def test_a_lease_that_the_waiter_reads_does_not_end_its_trial():
    def main(node):
        while (node.db().get_end() or 0) > time.time():
            time.sleep(5)
        node.db().put(node.name, LEASE)
        with node.holding():
            time.sleep(1)

    with sandbox():
        code = Program(main, {"db": Plain(ReadableLease())}, NEWEST_LOCKS)
        polls = SkippedPolls(code, 2, (0, 1), TIMING, has_deadline=False)
        assert polls.test(N2, 150_000) == Finding()


class ReadableLease(Lease):
    def get_end(self):
        return self.end


def test_a_count_that_is_too_high_to_search_prevents_a_pass():
    assert "n2 acts differently after 60 polls" in finding(waiter(after(61)), 70).doubt


def test_a_wait_that_is_too_long_to_try_prevents_a_pass():
    assert "n2 can poll for 600 s" in finding(waiter(), 600).doubt


def test_a_trial_begins_again_after_its_process_was_closed():
    with sandbox():
        code = Program(waiter(after(30)), {"db": Plain(Lease())}, NEWEST_LOCKS)
        polls = SkippedPolls(code, 2, (0, 1), TIMING, has_deadline=False)
        assert polls.test(N2, 20_000) == Finding()
        close_processes()
        assert polls.test(N2, 20_000) == Finding()
        assert polls.test(N2, 28_000) == Finding()
        assert polls.test(N2, 40_000) == EVERY_POLL
        assert polls.test(N2, 20_000) == Finding()


def long_run(main):
    with sandbox():
        code = Program(main, {"db": Plain(Lease())}, NEWEST_LOCKS)
        solo = LockTrial(code, 2)
        solo.acquires(0)
        together = LockTrial(code, 2)
        together.acquires(0)
        together.acquires(1, max_steps=10)
        return follow_jobs(solo, together, TIMING)


def test_the_run_without_faults_continues_through_a_long_job(monkeypatch):
    assert long_run(waiter(job_seconds=30)) == LongRun()
    assert long_run(waiter(after(20), job_seconds=30)) == LongRun(violation_ms=19_000)
    monkeypatch.setattr(long_jobs, "MAX_CALLS", 20)
    assert "a job takes 30 s" in long_run(waiter(job_seconds=30)).doubt


@pytest.mark.ci
@pytest.mark.parametrize(
    ("between", "verdict"),
    [(after(40), "violated"), (after(55), "undetermined"), (after(70), "holds")],
)
def test_the_search_takes_the_polls_that_matter(between, verdict):
    assert check(program(waiter(between), lease=LEASE)).verdict == verdict


@pytest.mark.ci
def test_a_correct_waiter_with_a_count_holds():
    assert check(program(waiter(exits_by_count), lease=LEASE)).verdict == "holds"


@pytest.mark.ci
def test_a_count_that_only_a_fault_reaches_is_found_and_replays(command, tmp_path):
    file = tmp_path / "impatient.py"
    file.write_text(
        "from splitbrain import Contenders\n"
        "from splitbrain.stores import Plain\n"
        f"from {__name__} import Lease, fails_by_count, waiter\n"
        "class Impatient(Contenders):\n"
        "    stores = {'db': Plain(Lease())}\n"
        "    def main(self, node):\n"
        "        waiter(fails_by_count, job_seconds=5)(node)\n",
        encoding="utf-8",
    )
    trace = tmp_path / "run.trace"
    options = ["--nodes", "2", "--set", f"lease={LEASE}", "--set", "races=0"]
    assert command.json("check", file, *options, "--crashes", "0")["verdict"] == "holds"
    result = command.json("check", file, *options, "--crashes", "1", "--out", trace)
    assert result["verdict"] == "violated"
    assert "skips no poll" in trace.read_text(encoding="utf-8")
    assert command.json("replay", trace, "--model", file)["replays"]


@pytest.mark.ci
def test_a_table_without_evidence_is_undetermined_and_asks_for_no_declaration(monkeypatch):
    keep_rows(monkeypatch)
    table = program(waiter(after(55)), lease=LEASE).check_faults(**SMALLEST)
    assert table.exit_code == 20
    for cell in table.rows["no fault"].cells.values():
        assert "acts differently" in cell.reason
        assert not cell.needs_declaration


@pytest.mark.ci
def test_a_waiter_that_gives_up_after_the_horizon_is_found_within_a_job(monkeypatch):
    monkeypatch.setattr(calibration, "MAX_QUIET_STEPS", 0)
    monkeypatch.setattr(calibration, "MAX_TRIAL_LEASES", 1)
    monkeypatch.setattr(calibration, "MAX_OUTAGE_STEPS", 1)
    model = program(waiter(after(40)), lease=2)
    assert model.calibration.timing.horizon_ms < 39_000
    assert violations(model) == {"exclusive": "n1 and n2 both hold the lock at 39 s"}
    monkeypatch.setattr(long_jobs, "MAX_CALLS", 20)
    assert check(program(waiter(), lease=2)).verdict == "undetermined"
