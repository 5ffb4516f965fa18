"""Hunts whose steps a real driver takes. test_starters.py compares each harness with Python."""

import json
import shutil
from pathlib import Path

import pytest

from splitbrain.cli.commands.projects import harness_files
from splitbrain.loading.transfer import MARK
from tests.support.places import ROOT
from tests.support.plans import take_no_stepwise_walks
from tests.support.toolchains import require, run

STARTERS = ROOT / "examples/implementations/starters"
BUGS = """
	if term == 9 {
		switch harness.Decode[map[string]any](n.cx.Parameters)["bug"] {
		case "exit":
			harness.Fail("out of terms")
		case "panic":
			panic("out of terms")
		}
	}
	n.disk.voted = voted
"""


def test_both_harnesses_for_go_have_the_same_interpreter():
    plain, threaded = (
        {
            path.name: text
            for path, text in harness_files(kind, Path()).items()
            if path.match("plan_*.go")
        }
        for kind in ("go", "go-threads")
    )
    assert plain
    assert plain == threaded
    assert not any(STARTERS.glob("go_threads/harness/plan_*.go"))


@pytest.fixture(scope="module")
def adapter(tmp_path_factory):
    folder = tmp_path_factory.mktemp("plans") / "go"
    shutil.copytree(STARTERS / "go", folder, ignore=shutil.ignore_patterns("driver"))
    require(["go", "list", "slices"], folder)
    source = folder / "driver.go"
    source.write_text(source.read_text().replace("n.disk.voted = 0", BUGS))
    result = run(["go", "build", "-o", "driver", "."], folder)
    assert result.returncode == 0, result.stderr
    path = folder / "adapter.py"
    path.write_text(path.read_text() + '\n    bug: str = ""\n    build_command = ()\n')
    return path


@pytest.fixture
def hunt(adapter, command, monkeypatch):
    monkeypatch.setattr("splitbrain.search.hunt.findings.EXTRA_WALKS", 0)

    def hunt(*options, walks=80, workers=1):
        limits = f"--walks={walks}", f"--workers={workers}", "--time-limit=3600"
        code = command("check", adapter, "--search=hunt", "--ci", *limits, *options)
        return code, " ".join((command.out + command.err).split())

    return hunt


@pytest.fixture
def only_samples(monkeypatch):
    take_no_stepwise_walks(monkeypatch)


@pytest.mark.release
@pytest.mark.usefixtures("only_samples")
def test_a_driver_that_exits_in_a_plan_is_reported_with_its_inputs(hunt):
    code, output = hunt("--set=bug=exit")
    assert code == 75
    assert "driver: out of terms" in output
    assert "inputs of n" in output
    assert hunt("--set=bug=exit", "--set=terms=8")[0] == 0


@pytest.mark.release
@pytest.mark.usefixtures("only_samples")
def test_a_panic_in_a_plan_can_be_accepted(hunt, tmp_path):
    options = "--set=bug=panic", f"--findings={tmp_path}"
    assert hunt(*options)[0] == 12
    assert hunt(*options, "--accept")[0] == 0
    code, output = hunt(*options, "--seed=1")
    assert code == 0
    assert "accepted findings that still occur: 1" in output


@pytest.mark.release
def test_workers_sample_their_walks_too(hunt, monkeypatch):
    monkeypatch.setattr("splitbrain.checks.hunt_runner.hunting.ALONE_SECONDS", 0)
    monkeypatch.delenv(MARK)
    # This process then samples none.
    monkeypatch.setattr("splitbrain.search.hunt.sampling.shares.FIRST_STEPWISE_WALKS", 100)
    code, output = hunt("--depth=20", workers=2)
    assert code == 0
    assert "the driver ran" in output


@pytest.mark.release
@pytest.mark.usefixtures("only_samples")
def test_a_driver_offers_plans_only_if_the_checker_asks(hunt, adapter, monkeypatch):
    request = {"id": "n1", "nodes": ["n1"], "parameters": {}, "inputs": [{"type": "start"}]}
    reply = json.loads(run(["./driver"], adapter.parent, json.dumps(request)).stdout)
    assert "view" in reply
    assert "plans" not in reply
    assert "the driver ran" in hunt(walks=8)[1]
    monkeypatch.setenv("SPLITBRAIN_PLANS", "0")
    assert "the driver ran" not in hunt(walks=8)[1]
