"""A grace period is earned, and a verdict rests on evidence or on a declaration, not on a guess."""

import threading
import time
from contextlib import suppress

import pytest
from attrs import frozen

from splitbrain import Contenders, check, invariant
from splitbrain.errors import ModelError, UsageError
from splitbrain.stores import Plain, Redis
from tests.locks.support import SMALLEST, Lease, keep_rows, program

FOREVER = 10**9
DAY = 86_400

pytestmark = pytest.mark.usefixtures("short_trials")


def work(node, seconds=1):
    with node.holding():
        time.sleep(seconds)


def result(main, name="taken_over", runs_once=None, **parameters):
    model = program(main, {"db": Plain(Lease()), "stamp": Plain(Lease())}, **parameters)
    type(model).runs_once = runs_once
    (only,) = check(model, properties=[name]).report.results
    return only


@pytest.mark.ci
@pytest.mark.parametrize("fault", ["pauses", "slow_calls"])
def test_a_long_overlap_after_a_short_delay_is_a_violation(fault):
    def main(node):
        node.db().get()
        time.sleep({"n1": 1, "n2": 1.1}[node.name])
        if not node.db().get():
            node.db().put(node.name, 30)
            work(node, 5)

    assert result(main, "exclusive", **{fault: 1}).verdict == "violated"


@pytest.mark.release
@pytest.mark.parametrize("fault", ["pauses", "slow_calls"])
def test_a_short_final_overlap_after_a_short_delay_is_tolerated(fault):
    def main(node):
        while not node.db().take(node.name, 4):
            time.sleep(1)
        work(node, 3.5)
        node.db().release(node.name)

    bounds = {fault: 1, "tick_ms": 1000, "seconds": 6}
    assert result(main, "strictly_exclusive", **bounds).verdict == "violated"
    assert result(main, "exclusive", **bounds).verdict == "holds"


def keeps_the_lock(node):
    if node.db().take(node.name, 3):
        work(node)
        node.db().put("finished", FOREVER)


def never_releases(node):
    if node.db().take(node.name, FOREVER):
        work(node)


def stuck_behind_a_stamp(node):
    if node.stamp().get():
        return
    if node.db().take(node.name, 3):
        work(node)
        node.db().put("finished", FOREVER)
        node.stamp().put("today", DAY)


@pytest.mark.ci
@pytest.mark.parametrize("main", [keeps_the_lock, never_releases, stuck_behind_a_stamp])
def test_a_lock_that_stays_taken_needs_a_declaration(main):
    undeclared = result(main)
    assert undeclared.verdict == "undetermined"
    assert "`runs_once = True`" in undeclared.reason
    assert result(main, runs_once=True).verdict == "holds"
    assert result(main, runs_once=False).verdict == "violated"


def stamped_job(stamp_seconds, final_lease=3):
    def main(node):
        if node.stamp().get():
            return
        if node.db().take(node.name, 3):
            work(node)
            node.stamp().put("done", stamp_seconds)
            node.db().renew(node.name, final_lease)
            node.db().release(node.name)

    return main


@pytest.mark.ci
def test_a_branch_for_finished_work_shows_that_it_runs_once():
    assert result(stamped_job(FOREVER)).verdict == "holds"
    assert result(stamped_job(FOREVER), runs_once=False).verdict == "violated"


@pytest.mark.ci
def test_a_periodic_job_must_run_again_after_a_fault():
    assert result(stamped_job(DAY), crashes=1).verdict == "holds"
    assert result(stamped_job(DAY, final_lease=FOREVER)).verdict == "holds"
    assert result(stamped_job(DAY, final_lease=FOREVER), crashes=1).verdict == "violated"


def backs_off(node, lease=3):
    delay = 2
    while not node.db().take(node.name, lease):
        time.sleep(delay)
        delay = 60
    work(node)
    node.db().release(node.name)


@pytest.mark.ci
def test_a_waiter_may_back_off_unless_there_is_a_deadline():
    model = program(backs_off, crashes=1, lease=3)
    report = check(model).report
    assert report.verdict == "holds"
    assert any("takeover = SECONDS" in note for note in report.notes)
    assert any("a waiter can sleep for more than" in note for note in report.notes)
    assert result(backs_off, crashes=1, lease=3, takeover=10).verdict == "violated"


@pytest.mark.ci
def test_a_waiter_that_polls_often_is_not_said_to_sleep_through_a_long_wait():
    def main(node):
        while not node.db().take(node.name, 5.9):
            time.sleep(1.4)
        work(node)
        node.db().release(node.name)

    notes = check(program(main, crashes=1, lease=3)).report.notes
    assert any("the lock can be unused for more than 6 s" in note for note in notes)
    assert not any("sleep" in note for note in notes)


@pytest.mark.release
@pytest.mark.parametrize("retries", [pytest.param(True, marks=pytest.mark.ci), False])
def test_the_end_of_a_long_wait_is_not_a_stuck_lock(retries):
    def main(node):
        try:
            is_taken = node.db().take(node.name, 3)
        except OSError:
            time.sleep(20)
            is_taken = retries and node.db().take(node.name, 3)
        if is_taken:
            work(node)
            node.db().release(node.name)

    # Late contenders let the search branch in the instant in which the wait ends.
    model = program(main, nodes=3, late_starts=2, repeats=2, lease=3, seconds=30, lost_calls=1)
    report = check(model, properties=["taken_over"]).report
    assert report.verdict == "holds"
    graph = report.plan.protocol.state_graph
    overdue = [graph.states[key] for key in graph.wait_causes]
    assert overdue
    assert not any(each.holds for state in overdue for each in state.contenders)


@pytest.mark.ci
def test_a_waiter_may_back_off_from_work_that_is_done():
    def main(node):
        delay = 2
        while not node.db().take(node.name, 3):
            time.sleep(delay)
            delay = 60
        if not node.stamp().get():
            work(node)
            node.stamp().put("done", FOREVER)
        node.db().release(node.name)

    assert result(main, runs_once=True, crashes=1, lease=3).verdict == "holds"


@pytest.mark.parametrize(("first_lease", "verdict"), [(FOREVER, "violated"), (3, "holds")])
def test_a_newcomer_follows_a_waiter_that_gives_up_only_after_a_fault(first_lease, verdict):
    def main(node):
        while not node.db().take(node.name, first_lease):
            if node.stamp().get() != node.db().get():
                return
            time.sleep(1)
        node.db().renew(node.name, 3)
        node.stamp().put(node.name, 3)
        work(node)
        node.db().release(node.name)

    assert result(main, crashes=1, lease=3).verdict == verdict


@pytest.mark.ci
def test_a_last_sleep_does_not_hide_that_refusals_renew_an_orphan():
    def main(node):
        db = node.db()
        if db.set("job", node.name, nx=True, ex=6):
            work(node)
            db.delete("job")
        else:
            db.expire("job", 6)
            time.sleep(4)

    model = program(main, {"db": Redis()}, crashes=1)
    assert check(model, properties=["taken_over"]).verdict == "violated"


def loser_serves(node, lease=3):
    if node.db().take(node.name, lease):
        work(node)
        node.db().release(node.name)
    threading.Event().wait()


@pytest.mark.ci
def test_a_waiter_that_has_given_up_needs_a_declaration(monkeypatch):
    keep_rows(monkeypatch, "clock skew")
    table = program(loser_serves).check_faults(**SMALLEST)
    assert table.exit_code == 20
    for row in table.rows.values():
        assert "`takeover = 6`" in row.cells["taken_over"].reason
    assert result(loser_serves, takeover=6).verdict == "violated"


@pytest.mark.ci
@pytest.mark.parametrize("main", [backs_off, loser_serves])
def test_an_orphaned_lock_is_a_bug_whatever_the_waiters_do(main):
    assert result(lambda node: main(node, FOREVER), crashes=1, lease=3).verdict == "violated"


@pytest.mark.ci
def test_a_late_takeover_needs_a_deadline():
    def main(node):
        while not node.db().take(node.name, 20):
            time.sleep(1)
        node.db().renew(node.name, 3)
        work(node)
        node.db().release(node.name)

    assert result(main, crashes=1).verdict == "undetermined"
    assert result(main, crashes=1, takeover=25).verdict == "holds"


def test_one_line_declares_a_deadline():
    class Undecorated(Contenders):
        takeover = 30

    @frozen
    class Decorated(Undecorated):
        takeover = 40

    assert Undecorated().takeover == 30
    assert Undecorated(takeover=5).takeover == 5
    assert Decorated().takeover == 40
    with pytest.raises(ModelError, match="whole seconds"):
        type("Fractional", (Contenders,), {"takeover": 0.5})


def test_a_table_refuses_a_property_without_a_column():
    @invariant
    def added(views):
        return False

    model = program(backs_off)
    type(model).properties = (*Contenders.properties, added)
    with pytest.raises(UsageError, match="no column for added"):
        model.check_faults()
    assert check(model).verdicts["added"] == "violated"


@pytest.mark.ci
def test_a_misspelt_declaration_is_named():
    model = program(backs_off, lease=3)
    type(model).take_over = 10
    hints = [note for note in check(model).report.notes if "did you mean" in note]
    assert hints == ["splitbrain does not read take_over: did you mean takeover?"]


def test_a_missing_name_in_the_work_is_an_error_although_the_code_catches_it():
    def main(node):
        if node.db().take(node.name, 3):
            with suppress(Exception), node.holding():
                time.slep(6)

    with pytest.raises(ModelError, match="slep"):
        check(program(main))
