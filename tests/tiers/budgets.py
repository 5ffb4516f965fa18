"""The time that each family of tests may take, and the report of its use.

The seconds of the README's tier are those of a 2 GHz Xeon, and the others those of an AMD EPYC that is
about twice as fast. A budget is never a test, because machines differ. If your change takes a family
over its budget, run fewer cases of some test in that tier. Raise a budget only by lowering another.
"""

from collections import Counter
from fnmatch import fnmatch

from attrs import frozen

from tests.tiers.markers import Tier

#: What the budgets of a tier may add up to. The rest of its time goes to the other steps.
TIER_SECONDS = {Tier.README: 175, Tier.CI: 905, Tier.RELEASE: 7_900}


@frozen
class Family:
    name: str
    #: The seconds of cases that the README's, CI's and the release tier each add.
    budgets: tuple[int, int, int]
    #: Beginnings of test ids below tests/, with wildcards. The first family that matches has the test.
    patterns: str


FAMILIES = (
    Family("real servers", (1, 10, 3300), "reproduce/"),
    Family("catalogue rows", (4, 10, 550), "catalogue/"),
    Family("released files", (0, 45, 350), "compatibility/"),
    Family("catalogue sweeps", (2, 10, 170), "*::*catalogue"),
    Family("fault injection", (0, 15, 80), "test_fault_injection"),
    Family("random models", (5, 70, 200), "oracle/ table/test_random"),
    Family("published counts", (0, 40, 300), "errata/ published/"),
    Family("engines", (11, 90, 300), "search/ table/"),
    Family("semantics and models", (18, 30, 150), "spec/ semantics/ properties/ models/"),
    Family("checks and commands", (57, 135, 230), "checks/ cli/ deep/ loading/ runs/"),
    Family("deployments", (42, 170, 750), "audit/ configuration/ failures/ systems/"),
    Family("real code", (3, 65, 700), "implementation/"),
    Family("locks", (15, 65, 300), "locks/"),
    Family("proofs", (13, 55, 130), "proofs/"),
    Family("manual", (2, 30, 290), "manual/ test_guide test_readme"),
    Family("other", (1, 65, 100), "*"),
)


def family_of(function):
    name = function.removeprefix("tests/")
    return next(
        family
        for family in FAMILIES
        if any(fnmatch(name, f"{pattern}*") for pattern in family.patterns.split())
    )


class BudgetReport:
    """Prints each family's seconds beside its budget for the tiers that ran."""

    def __init__(self, tiers):
        self.tiers = tiers
        self.seconds = Counter()

    def pytest_runtest_logreport(self, report):
        self.seconds[report.nodeid.partition("[")[0]] += report.duration

    def pytest_terminal_summary(self, terminalreporter):
        if self.seconds:
            terminalreporter.section("seconds of each family")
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
