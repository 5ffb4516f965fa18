"""The plugin that selects the tiers, on small suites of its own."""

import os
import re
import shlex
import subprocess
import sys
from fnmatch import fnmatch

import pytest

from tests.support.places import ROOT
from tests.support.systems import write
from tests.tiers.budgets import FAMILIES, TIER_SECONDS, BudgetReport, family_of
from tests.tiers.markers import Tier, marked
from tests.tiers.readme_files import PATTERNS

HEADER = "import pytest\nfrom tests.tiers.markers import marked\n"
MARKED = """
def test_plain(): pass

@pytest.mark.ci
def test_ci(): pass

@pytest.mark.release
def test_server(): pass

@pytest.mark.release
@pytest.mark.parametrize("n", marked(range(4), ci=[1], soak=[0, 3]))
def test_n(n): pass

@pytest.mark.parametrize("a", marked("xy", ci=["y"]))
@pytest.mark.parametrize("b", marked("xy", soak=["y"]))
def test_pair(a, b): pass
"""
SKIPPING = """
def test_package(): pytest.importorskip("no_such_package")

@pytest.mark.skipif(True, reason="needs a program")
def test_program(): pass

def test_kernel(): pytest.skip("not on this machine: needs another kernel")
"""
RANDOM = """
def test_fixed(): pass

@pytest.mark.parametrize("n", [0, pytest.param(1, marks=pytest.mark.soak)])
def test_n(n): pass

@pytest.mark.parametrize("name", ["it's odd"])
def test_seeded(name, run_seed):
    assert not run_seed, f"drew {run_seed}."
"""
DRAWING = """
from hypothesis import given, settings, strategies

@settings(max_examples=200)
@given(strategies.integers())
def test_draws(n): print(f"drew {n}.")
"""


@pytest.fixture
def suite(tmp_path):
    """Run pytest with the project's settings, on a file of the README's tier and one of CI's."""

    def run(source, *arguments, other=""):
        files = {
            "setup.cfg": (ROOT / "setup.cfg").read_text(encoding="utf-8"),
            "tests/test_some_rules.py": HEADER + source,
            "tests/test_other.py": HEADER + other,
        }
        write(tmp_path, files)
        command = [sys.executable, "-m", "pytest", "-p", "tests.tiers.plugin", "-rA", *arguments]
        return subprocess.run(
            command,
            cwd=tmp_path,
            env=os.environ | {"PYTHONPATH": str(ROOT)},
            capture_output=True,
            encoding="utf-8",
        )

    return run


def cases(result, outcome="PASSED"):
    return set(re.findall(rf"(?m)^(?:{outcome}) \S+::test_(\S+)", result.stdout))


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ("", "plain pair[x-x]"),
        ("tests", "plain pair[x-x] ci other n[1] pair[x-y]"),
        ("--tier release --after ci", "server n[2]"),
        ("--tier soak --after release", "n[0] n[3] pair[y-x] pair[y-y]"),
        ("tests/test_some_rules.py::test_n", "n[1] n[2]"),
        ("--tier ci tests/test_some_rules.py::test_n[2]", ""),
    ],
)
def test_each_case_has_one_first_tier(suite, arguments, expected):
    result = suite(MARKED, *arguments.split(), other="def test_other(): pass")
    assert cases(result) == set(expected.split())
    assert result.returncode == (0 if expected else pytest.ExitCode.NO_TESTS_COLLECTED)


def test_the_readme_tier_does_not_import_the_other_files(suite):
    assert suite(MARKED, other="import no_such_package").returncode == 0


def test_the_mark_of_a_test_overrides_that_of_its_module(suite):
    source = f"pytestmark = pytest.mark.soak\n{MARKED}"
    assert cases(suite(source, "--tier", "ci")) == {"ci", "n[1]", "pair[x-y]"}


def test_a_renamed_value_does_not_change_its_tier_in_silence():
    with pytest.raises(LookupError, match="paxos"):
        marked(["raft"], ci=["paxos"])


@pytest.mark.release
def test_strict_skips_fail_unless_the_machine_cannot_run_the_case(suite):
    assert suite(SKIPPING).returncode == 0
    assert cases(suite(SKIPPING, "--strict-skips"), "FAILED|ERROR") == {"package", "program"}


@pytest.mark.release
def test_strict_skips_reject_a_skipped_file(suite):
    result = suite(
        MARKED, "tests", "--strict-skips", other="pytest.importorskip('no_such_package')"
    )
    assert result.returncode == pytest.ExitCode.INTERRUPTED


@pytest.mark.release
def test_a_failure_of_the_soak_repeats_with_the_printed_command(suite):
    soak = suite(RANDOM, "--soak", "60", "-n", "1")
    assert cases(soak) == {"n[1]"}
    (arguments,) = re.findall("to repeat: python -m pytest (.*)", soak.stdout)
    repeated = suite(RANDOM, *shlex.split(arguments))
    assert re.search(r"drew \d+\.", soak.stdout)[0] in repeated.stdout


@pytest.mark.release
def test_the_soak_starts_no_case_after_its_time(suite):
    assert "2 skipped" in suite(RANDOM, "--soak", "0").stdout


@pytest.mark.release
def test_the_seed_decides_what_hypothesis_draws(suite):
    def drawn(*arguments):
        return re.findall(r"drew \S+", suite(DRAWING, *arguments).stdout)

    assert drawn() == drawn() != drawn("--seed", "1") == drawn("--seed", "1", "--soak", "60")


@pytest.mark.release
def test_hypothesis_draws_the_same_whatever_else_is_imported(suite, tmp_path):
    write(tmp_path, {"ports.py": f"PORTS = {list(range(73_500, 73_600))}"})
    alone = suite(DRAWING, "tests").stdout
    together = suite(DRAWING, "tests", other="import ports").stdout
    assert re.findall(r"drew \S+", alone) == re.findall(r"drew \S+", together) != []


def test_an_endless_test_fails(suite):
    result = suite("def test_endless():\n    while True: pass", "-ofaulthandler_timeout=0.01")
    assert result.returncode == 1
    assert "Timeout" in result.stderr


@pytest.mark.release
def test_the_report_counts_the_cpu_time_of_a_worker_and_not_its_waiting(suite):
    source = """
import time
def test_works_and_waits():
    end = time.process_time() + 1
    while time.process_time() < end: pass
    time.sleep(2)
"""
    assert re.search(r"(?m)^other +1 of", suite(source, "-n", "1").stdout)


def test_the_report_names_the_longest_test_of_a_family_over_its_budget():
    budget = family_of("tests/locks/test_a.py::test_long").budgets[Tier.CI]
    report = BudgetReport([Tier.CI])
    report.seconds["tests/locks/test_a.py::test_long"] = budget
    assert [line.split() for line in report.lines()] == [["locks", str(budget), "of", str(budget)]]
    report.seconds["tests/locks/test_a.py::test_short"] = 1
    (line,) = report.lines()
    assert line.endswith("over budget; its longest test is tests/locks/test_a.py::test_long")


def test_the_budgets_of_the_families_fit_into_their_tiers():
    for tier, seconds in TIER_SECONDS.items():
        assert sum(family.budgets[tier] for family in FAMILIES) <= seconds


def test_each_pattern_of_the_readme_tier_matches_a_file():
    tests = ROOT / "tests"
    files = [path.relative_to(tests).as_posix() for path in tests.rglob("test_*.py")]
    assert [each for each in PATTERNS if not any(fnmatch(file, each) for file in files)] == []
