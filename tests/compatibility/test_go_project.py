"""The Go starter of 0.7.0 still runs plans, and the findings from its plans keep their effect."""

import sys

import pytest

from tests.compatibility.frozen import archived
from tests.support.plans import take_no_stepwise_walks
from tests.support.toolchains import require, run

#: Only walks inside the driver have contributed to its two folders of findings.
FILES = archived("b48d6fca", "go-project.tar.xz")
HUNT = ("--search", "hunt", "--workers", 1, "--time-limit", 3600)

pytestmark = pytest.mark.release


@pytest.fixture(autouse=True)
def go_project(tmp_path, monkeypatch):
    for name, text in FILES.items():
        file = tmp_path / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")
    require(["go", "list", "slices"], tmp_path)
    monkeypatch.setenv("GOCACHE", run(["go", "env", "GOCACHE"], tmp_path).stdout.strip())
    monkeypatch.chdir(tmp_path)
    # `store.py` imports this name, which the starters of other tests have too.
    monkeypatch.delitem(sys.modules, "adapter", raising=False)


def test_an_accepted_finding_stays_accepted_in_plans(command, monkeypatch):
    take_no_stepwise_walks(monkeypatch)
    command("check", "adapter.py", *HUNT, "--walks", 200, "--findings", "findings")
    assert "the driver ran" in command.out
    assert "accepted findings that still occur: 1" in command.out


def test_open_findings_still_fail(command):
    options = ("--walks", 1, "--depth", 1, "--findings", "store-findings")
    properties = command.json("check", "store.py:Store", *HUNT, *options)["properties"]
    violated = {each["name"] for each in properties if each["verdict"] == "violated"}
    assert violated >= {"election_safety", "linearizable", "recovers", "recovers_2"}


@pytest.mark.parametrize("name", [name for name in FILES if name.endswith(".trace")])
def test_a_finding_replays(name, command):
    model = "store.py:Store" if name.startswith("store") else "adapter.py"
    result = command.json("replay", name, "--model", model)
    assert result["replays"], result["reason"]
