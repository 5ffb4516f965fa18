"""With `--strict-skips`, a case that lacks a program or a package fails."""

import pytest

#: A skip is accepted only if its reason begins in one of these ways. The first is for a case that
#: makes no sense, and the second for what no installation can supply, such as another kernel.
ACCEPTED = ("not applicable: ", "not on this machine: ")


def fail_unless_accepted(report):
    if not report.skipped or hasattr(report, "wasxfail"):
        return report
    file, line, message = report.longrepr
    reason = message.removeprefix("Skipped: ")
    if not reason.startswith(ACCEPTED):
        report.outcome = "failed"
        report.longrepr = f"{file}:{line}: --strict-skips rejects this skip: {reason}"
    return report


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport():
    return fail_unless_accepted((yield))


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report():
    return fail_unless_accepted((yield))
