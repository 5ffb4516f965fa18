"""A delay must end at the instant at which it does the most harm and excuses the least."""

import threading
import time

import pytest

from splitbrain.stores import Plain
from tests.locks.support import Lease, program, violations

LEASE = 10


@pytest.mark.release
@pytest.mark.parametrize("fault", ["pauses", "slow_calls"])
@pytest.mark.parametrize(("operation", "is_bug"), [("put", True), ("renew", False)])
def test_a_delay_ends_just_after_an_expiry_that_no_store_shows(fault, operation, is_bug):
    def main(node):
        db = node.db()
        if not db.take(node.name, LEASE):
            return
        with node.holding():
            time.sleep(8)
        if db.get() == node.name and getattr(db, operation)(node.name, LEASE):
            with node.holding():
                time.sleep(6)

    model = program(main, late_starts=1, **{fault: 1})
    assert ("exclusive" in violations(model)) == is_bug


@pytest.mark.release
@pytest.mark.parametrize(("lease", "attempts"), [(10.001, 1), (10.1, 1), (10, 5)])
@pytest.mark.parametrize(("operation", "is_bug"), [("put", True), ("renew", False)])
def test_an_expiry_is_not_rounded_to_a_second_or_a_poll(lease, attempts, operation, is_bug):
    def main(node):
        db = node.db()
        for _ in range(attempts):
            if db.take(node.name, lease):
                break
            time.sleep(3)
        else:
            return
        with node.holding():
            time.sleep(9)
        if db.get() == node.name and getattr(db, operation)(node.name, lease):
            with node.holding():
                time.sleep(1.8)

    assert ("exclusive" in violations(program(main, late_starts=1, pauses=1))) == is_bug


class ClearedLease(Lease):
    """An expired owner stays until a contender clears it."""

    def insert(self, name):
        return self.owner is None and self.put(name, LEASE)

    def clear(self):
        self.owner = self.get()


def clear_and_wait(db):
    db.clear()
    time.sleep(3)


def wait_and_clear(db):
    time.sleep(3)
    db.clear()


def clear_between_waits(db):
    time.sleep(1.3)
    db.clear()
    time.sleep(1.7)


@pytest.mark.release
@pytest.mark.parametrize("attempts", [2, pytest.param(7, marks=pytest.mark.soak)])
@pytest.mark.parametrize(
    ("retry", "work"), [(clear_and_wait, 4.2), (wait_and_clear, 1.2), (clear_between_waits, 2.9)]
)
@pytest.mark.parametrize(("operation", "is_bug"), [("put", True), ("renew", False)])
def test_an_expiry_is_exact_if_a_takeover_needs_a_retry(attempts, retry, work, operation, is_bug):
    def main(node):
        db = node.db()
        for _ in range(attempts):
            if db.insert(node.name):
                break
            retry(db)
        else:
            return
        with node.holding():
            time.sleep(9)
        if db.get() == node.name and getattr(db, operation)(node.name, LEASE):
            with node.holding():
                time.sleep(work)

    model = program(main, {"db": Plain(ClearedLease())}, late_starts=1, pauses=1)
    assert ("exclusive" in violations(model, properties=["exclusive"])) == is_bug


def test_a_delay_ends_just_before_an_expiry_that_no_store_shows():
    def main(node):
        db = node.db()
        end = time.monotonic() + LEASE
        if not db.take(node.name, LEASE):
            return
        with node.holding(end - time.monotonic()):
            time.sleep(4)
        if time.monotonic() < end - 5:
            is_owner = db.get() == node.name
            assert not (is_owner and end - 1 < time.monotonic() < end), "in the last second"
        db.release(node.name)

    assert "in the last second" in violations(program(main, slow_calls=1))["no_error"]


@pytest.mark.release
@pytest.mark.parametrize("retry", [clear_between_waits, clear_and_wait, wait_and_clear])
def test_a_delay_ends_just_before_an_expiry_if_a_takeover_needs_a_retry(retry):
    def main(node):
        db = node.db()
        for _ in range(2):
            end = time.monotonic() + LEASE
            if db.insert(node.name):
                break
            retry(db)
        else:
            return
        with node.holding(end - time.monotonic()):
            time.sleep(4)
        if time.monotonic() < end - 5:
            is_owner = db.get() == node.name
            assert not (is_owner and end - 0.5 < time.monotonic() < end), "about to expire"
        db.release(node.name)

    model = program(main, {"db": Plain(ClearedLease())}, slow_calls=1)
    assert "about to expire" in violations(model)["no_error"]


@pytest.mark.release
def test_a_short_pause_does_not_excuse_a_long_overlap_of_two_threads():
    def main(node):
        db = node.db()
        is_busy = False

        def job():
            nonlocal is_busy
            if not is_busy and (db.take(node.name, LEASE) or db.renew(node.name, LEASE)):
                is_busy = True
                with node.holding():
                    time.sleep(5)
                db.release(node.name)

        thread = threading.Thread(target=job)
        thread.start()
        time.sleep(0.1)
        job()
        thread.join()

    assert "exclusive" not in violations(program(main))
    assert "another thread" in violations(program(main, pauses=1))["exclusive"]
