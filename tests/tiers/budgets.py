"""The time that each family of tests may take, and the report of its use.

The seconds are CPU seconds of an AMD EPYC, including those of child processes that have ended. A budget
is never a test, because machines differ. If your change takes a family over its budget, move a case to
a later tier. Raise a budget only by lowering another.
"""

import os
from collections import Counter
from fnmatch import fnmatch

import pytest
from attrs import frozen

from tests.tiers.markers import Tier

#: What the budgets of a tier may add up to. The rest of its time goes to the other steps.
TIER_SECONDS = {Tier.README: 57, Tier.CI: 815, Tier.RELEASE: 7_450}


@frozen
class Family:
    name: str
    #: The seconds of cases that the README's, CI's and the release tier each add.
    budgets: tuple[int, int, int]
    #: Beginnings of test ids below tests/, with wildcards. The first family that matches has the test.
    patterns: str


FAMILIES = (
    Family("real servers", (1, 8, 1300), "reproduce/"),
    Family("catalogue rows", (1, 10, 550), "catalogue/"),
    Family("released files", (0, 35, 280), "compatibility/"),
    Family("catalogue sweeps", (0, 8, 190), "*::*catalogue"),
    Family("fault injection", (0, 4, 60), "test_fault_injection"),
    Family("random models", (1, 30, 300), "oracle/ table/test_random"),
    Family("published counts", (0, 10, 600), "errata/ published/"),
    Family("engines", (5, 75, 440), "search/ table/"),
    Family("semantics and models", (7, 45, 220), "spec/ semantics/ properties/ models/"),
    Family("checks and commands", (10, 255, 560), "checks/ cli/ deep/ loading/ runs/"),
    Family("deployments", (23, 170, 1100), "audit/ configuration/ failures/ systems/"),
    Family("real code", (1, 20, 850), "implementation/"),
    Family("locks", (4, 40, 290), "locks/"),
    Family("proofs", (2, 50, 230), "proofs/"),
    Family("manual", (1, 10, 230), "manual/ test_guide test_readme"),
    Family("other", (1, 45, 250), "*"),
)


def family_of(function):
    name = function.removeprefix("tests/")
    return next(
        family
        for family in FAMILIES
        if any(fnmatch(name, f"{pattern}*") for pattern in family.patterns.split())
    )


def cpu_seconds():
    times = os.times()
    return times.user + times.system + times.children_user + times.children_system


class BudgetReport:
    """Prints each family's seconds beside its budget for the tiers that ran."""

    def __init__(self, tiers):
        self.tiers = tiers
        self.seconds = Counter()
        self.counted_seconds = 0

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self):
        self.counted_seconds = cpu_seconds()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self):
        """A worker measures each phase of its cases, and sends the time with the report."""
        report = yield
        report.cpu_seconds = cpu_seconds() - self.counted_seconds
        self.counted_seconds += report.cpu_seconds
        return report

    def pytest_runtest_logreport(self, report):
        # The report of a worker that has died has no time.
        self.seconds[report.nodeid.partition("[")[0]] += getattr(report, "cpu_seconds", 0)

    def pytest_terminal_summary(self, terminalreporter):
        if self.seconds:
            terminalreporter.section("CPU seconds of each family")
            for line in self.lines():
                terminalreporter.line(line)

    def lines(self):
        used = Counter()
        longest_test = {}
        for function, seconds in self.seconds.most_common():
            family = family_of(function)
            used[family] += seconds
            longest_test.setdefault(family, function)
        for family, seconds in used.most_common():
            line = f"{family.name:<22}{seconds:6.0f}"
            if Tier.SOAK not in self.tiers:
                budget = sum(family.budgets[tier] for tier in self.tiers)
                line += f" of {budget:4}"
                if round(seconds) > budget:
                    line += f"  over budget; its longest test is {longest_test[family]}"
            yield line
