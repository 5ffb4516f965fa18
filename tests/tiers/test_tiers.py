"""CI's share is repeatable and bounded, and a resumed release run omits only what has passed."""

import json
import os
import shutil
import subprocess
import sys

import pytest

from tests.support.places import ROOT
from tests.support.systems import write
from tests.tiers.inputs import digests_of_inputs, files_of_clone
from tests.tiers.journal import read_entries
from tests.tiers.share import DURATIONS, SHARE_SECONDS, durations_of, share_of

CASES = [f"test_a[{number}]" for number in range(100)]
SUITE = """
import os
import pytest

@pytest.fixture
def bad_teardown():
    yield
    raise OSError

def test_passes(): pass
def test_fails(): assert False
def test_skips(): pytest.skip()
def test_bad_teardown(bad_teardown): pass

@pytest.mark.extended
def test_extended(): pass

@pytest.mark.extended
@pytest.mark.slow
def test_slow(): pass

def test_stops():
    if os.environ.get("STOP") == "interrupt":
        raise KeyboardInterrupt
    if os.environ.get("STOP") == "kill":
        os._exit(1)
    if os.environ.get("STOP") == "edit":
        os.utime(__file__, (0, 0))
"""


def test_a_share_depends_on_its_seed_and_not_on_the_order_of_cases():
    share = share_of(CASES, "a", {"test_a": 10})
    assert len(share) == SHARE_SECONDS // 10
    assert share == share_of(reversed(CASES), "a", {"test_a": 10})
    assert share != share_of(CASES, "b", {"test_a": 10})


def test_the_shares_of_many_seeds_cover_all_but_long_and_unmeasured_cases():
    durations = {"test_a": 10, "test_a[0]": 31}
    shares = [share_of([*CASES, "test_new"], seed, durations) for seed in range(200)]
    assert set().union(*shares) == set(CASES[1:])


def test_a_long_case_is_recorded_apart_and_a_skipped_one_not_at_all():
    results = [("passed", 1), ("passed", 3), ("passed", 100), ("skipped", 0)]
    entries = [
        {"id": CASES[number], "outcome": outcome, "seconds": seconds, "release_only": True}
        for number, (outcome, seconds) in enumerate(results)
    ]
    assert durations_of(entries) == {"test_a": 2, "test_a[2]": 100}


@pytest.mark.parametrize("outcome", ["failed", "skipped"])
def test_a_long_case_that_did_not_pass_does_not_get_the_duration_of_short_ones(outcome):
    short = {"id": CASES[0], "outcome": "passed", "seconds": 1, "release_only": True}
    long = {"id": CASES[1], "outcome": outcome, "seconds": 2000, "release_only": True}
    assert share_of(CASES[:2], "a", durations_of([short, long])) == {CASES[0]}


def test_each_recorded_duration_belongs_to_a_test():
    durations = json.loads(DURATIONS.read_text(encoding="utf-8"))
    assert durations
    for nodeid in durations:
        file, *_, name = nodeid.partition("[")[0].split("::")
        assert f"def {name}(" in (ROOT / file).read_text(encoding="utf-8"), nodeid


@pytest.fixture
def clone(tmp_path):
    if not shutil.which("git"):
        pytest.skip("git is not installed")
    files = {
        ".gitignore": "__pycache__\n.pytest_cache\njournal\n",
        "pytest.ini": "[pytest]\naddopts = --import-mode=importlib\n",
        "tests/test_code.py": SUITE,
        "tests/test_pages.py": "PAGE = 'README.md'\n",
    }
    write(tmp_path, files)
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    return tmp_path


@pytest.mark.parametrize(
    ("edited", "outdated"),
    [
        ("checker/engine.py", {"code", "pages"}),
        ("tests/support/toys.py", {"code", "pages"}),
        ("tests/conftest.py", {"code", "pages"}),
        ("tests/test_code.py", {"code", "pages"}),
        ("tests/test_other.py", {"pages"}),
        ("README.md", {"pages"}),
        ("journal", set()),
    ],
)
def test_an_edit_outdates_the_tests_that_can_read_it(clone, edited, outdated):
    before = digests_of_inputs(clone, files_of_clone(clone))
    write(clone, {edited: "edited"})
    after = digests_of_inputs(clone, files_of_clone(clone))
    changed = {name for name in before if before[name] != after[name]}
    assert changed == {f"tests/test_{name}.py" for name in outdated}


@pytest.mark.parametrize(
    ("edited", "outdated"),
    [
        ("tests/systems/files/zoo.cfg", {"systems", "importer", "reader", "indirect"}),
        ("tests/compatibility/releases/1/test_user.py", {"compatibility"}),
        ("tests/indirect/helper.py", {"indirect"}),
    ],
)
def test_an_edit_in_a_suite_outdates_only_its_users(clone, edited, outdated):
    files = {
        "tests/systems/test_it.py": "",
        "tests/compatibility/test_it.py": "",
        "tests/importer/test_it.py": "from tests.systems import outcomes",
        "tests/reader/test_it.py": 'FILES = ROOT / "tests/systems"',
        "tests/indirect/test_it.py": "",
        "tests/indirect/helper.py": 'FILES = ROOT.glob("tests/systems/*")',
    }
    write(clone, files)
    before = digests_of_inputs(clone, files_of_clone(clone))
    write(clone, {edited: "edited"})
    after = digests_of_inputs(clone, files_of_clone(clone))
    changed = {name for name in before if before[name] != after[name]}
    assert changed == {"tests/test_pages.py", *(f"tests/{name}/test_it.py" for name in outdated)}


def test_a_journal_without_git_is_an_error(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", "")
    with pytest.raises(pytest.UsageError, match="needs Git"):
        files_of_clone(tmp_path)


def run_suite(clone, *options, stop=""):
    """Run pytest with a journal. Return its exit code, and the names of the tests that ended."""
    journal = clone / "journal"
    journal.touch()
    start = journal.stat().st_size
    command = [sys.executable, "-m", "pytest", "-p", "tests.tiers.plugin", "--journal=journal"]
    settings = {"PYTHONPATH": str(ROOT), "STOP": stop, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    ended = subprocess.run([*command, *options], cwd=clone, env=os.environ | settings)
    lines = journal.read_bytes()[start:].strip().splitlines()
    return ended.returncode, {json.loads(line)["id"].partition("::test_")[2] for line in lines}


@pytest.mark.extended
@pytest.mark.parametrize(
    ("stop", "options"), [("interrupt", []), ("kill", ["-p", "xdist.plugin", "-n", "1"])]
)
def test_a_resumed_run_repeats_all_that_has_not_passed(clone, stop, options):
    run_suite(clone, *options, stop=stop)
    with (clone / "journal").open("a") as journal:
        journal.write('{"id": "half a li')
    assert run_suite(clone, *options) == (1, {"fails", "skips", "bad_teardown", "stops"})
    entries = read_entries(clone / "journal").values()
    release_only = [entry["id"] for entry in entries if entry["release_only"]]
    assert release_only == ["tests/test_code.py::test_slow"]


@pytest.mark.extended
def test_a_pass_is_kept_until_the_code_changes(clone):
    assert run_suite(clone, "-k", "test_passes") == (0, {"passes"})
    assert run_suite(clone, "-k", "test_passes") == (pytest.ExitCode.NO_TESTS_COLLECTED, set())
    write(clone, {"engine.py": ""})
    assert run_suite(clone, "-k", "test_passes") == (0, {"passes"})


@pytest.mark.extended
def test_no_pass_is_recorded_after_a_file_has_changed(clone):
    assert run_suite(clone, "-k", "test_stops", stop="edit") == (2, set())


@pytest.mark.extended
def test_ci_adds_the_extended_tests_to_its_share(clone):
    assert run_suite(clone, "--share", "1") == (0, {"extended"})
