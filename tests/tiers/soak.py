"""`--soak MINUTES` runs the cases that no gate runs, and the random tests with another seed."""

import shlex
from collections import Counter
from random import Random
from time import monotonic

import pytest


def is_seeded(case):
    """Whether another seed gives a case other inputs."""
    return "run_seed" in case.fixturenames or case.get_closest_marker("hypothesis") is not None


def rotated(cases, seed):
    """A random order in which the tests take turns, so that no cross product gets all the time."""
    shuffled = Random(seed).sample(cases, len(cases))
    counts = Counter()
    turns = {}
    for case in shuffled:
        function = case.nodeid.partition("[")[0]
        turns[case] = counts[function]
        counts[function] += 1
    return sorted(shuffled, key=turns.get)


class Soak:
    """Starts no case after the given time, and says how to repeat each failure."""

    def __init__(self, minutes, seed):
        self.deadline = monotonic() + 60 * minutes
        self.seed = seed
        self.failed = set()

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self):
        if monotonic() >= self.deadline:
            pytest.skip("not applicable: the soak's time is over")

    def pytest_runtest_logreport(self, report):
        if report.failed:
            self.failed.add(report.nodeid)

    def pytest_terminal_summary(self, terminalreporter):
        terminalreporter.section(f"soak with the seed {self.seed}")
        timeout = terminalreporter.config.getini("faulthandler_timeout")
        command = (
            f"python -m pytest --tier soak --seed {self.seed} -o faulthandler_timeout={timeout}"
        )
        for nodeid in sorted(self.failed):
            terminalreporter.line(f"to repeat: {command} {shlex.quote(nodeid)}")
