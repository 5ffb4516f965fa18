"""`deep_check` with each argument, and each member of its report."""

import pytest
from tickets import AdmitsOverflow, ClaimsLostDisks, Tickets, never_falls

from splitbrain import deep_check
from splitbrain.deep.api import DeepReport, Violation
from splitbrain.errors import UsageError


def test_pass():
    report = deep_check(Tickets(), workers=1, max_memory=2 << 30, partitions=0, pauses=0)
    assert isinstance(report, DeepReport)
    assert report
    assert report.verdict == "passed"
    assert report.grades["restarts"] == "holds"
    assert report.grades["lost_disks"] == "limit"
    assert all(violation.limit for violation in report.violations)
    report.assert_passes()


def test_violation():
    report = deep_check(ClaimsLostDisks(), properties=[never_falls], workers=1, partitions=0)
    assert not report
    assert report.verdict == "violated"
    assert report.grades["lost_disks"] == "bug"
    violation = report.violations[0]
    assert isinstance(violation, Violation)
    assert violation.property == "never_falls"
    assert violation.limit == ""
    assert violation.summary
    assert "--lost-disks" in violation.command
    assert violation.trace.steps
    with pytest.raises(AssertionError, match="never_falls"):
        report.assert_passes()


def test_declared_limit():
    report = deep_check(AdmitsOverflow(), time_limit=None, workers=1, crashes=0, partitions=0)
    assert report.verdict == "passed"
    assert report.grades["tickets=4"] == "limit"
    assert any("The counter has two bits." in each.limit for each in report.violations)


def test_all_properties():
    report = deep_check(Tickets(tickets=4), all_properties=True, workers=1, crashes=0)
    assert report.verdict == "violated"
    assert report.violations[0].property == "fits_two_bits"


def test_invalid_argument():
    with pytest.raises(UsageError):
        deep_check(Tickets(), workers=0)
