"""Programs that import the top-level packages of release 34e2fff."""

import subprocess
import sys

import pytest

from splitbrain import Id
from splitbrain.migrations.modules import MODULES, RENAMED
from splitbrain.migrations.view import View, ballots_never_fall


@pytest.fixture
def release():
    return "34e2fff"


def python(source):
    """The output of a program, run in a new interpreter."""
    done = subprocess.run([sys.executable, "-c", source], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


def test_a_script_needs_one_import(project):
    (project / "models").mkdir()
    everything = "".join(f"from {name} import *\n" for name in MODULES)
    assert python(f"import splitbrain.migrations.imports, script\n{everything}") == "violated"


def test_lazy_moved_and_renamed_names_are_found(project):
    names = ["checker.invariant", "traces.story.action_text", *RENAMED]
    imports = "".join("from {} import {}\n".format(*name.rsplit(".", 1)) for name in names)
    assert (
        python(f"import splitbrain.migrations.imports\n{imports}print(Cell.__name__)") == "LaneCell"
    )


def test_the_users_own_modules_win(project):
    (project / "checker.py").write_text("OWNER = 'user'\n")
    (project / "models").mkdir()
    (project / "models/__init__.py").touch()
    source = "import splitbrain.migrations.imports, checker, importlib.util as util\n"
    assert python(source + "print(checker.OWNER, util.find_spec('models.raft'))") == "user None"


@pytest.mark.parametrize("release", ["9680424"])
def test_ordinary_runs_do_not_load_compat(project):
    source = "import sys; from splitbrain.cli.main import run\n"
    source += (
        "assert run('check examples/lease.py'.split()) == run(['replay', 'leaders.json']) == 0\n"
    )
    assert python(source + "print('splitbrain.migrations' in sys.modules)").endswith("False")


def test_the_trace_of_a_subclass_records_removed_values(project, command):
    options = "--set", "one_vote=false", "--property", "one_vote_per_term", "--out", "new.trace"
    assert command("check", "own_raft.py", *options) == 12
    assert "import from splitbrain.models" in command.err
    assert command("replay", "new.trace", "--model", "own_raft.py") == 0
    assert command("show", "own_bully.py") == command("lint", "own_bully.py") == 0
    assert command("show", "multi-paxos:AcceptQuorum1+LeavesHoles") == 0


def test_an_override_without_effect_is_rejected(project, command):
    file = project / "own_raft.py"
    file.write_text(file.read_text().replace("up_to_date", "may_count"))
    assert command("check", file) == 75 and "AnyLog.may_count" in command.err


def test_consensus_properties_read_the_old_fields():
    high, low = ((View(id=Id("n", 1), term=term),) for term in (2, 1))
    assert ballots_never_fall.function(low, high) is True
    assert ballots_never_fall.function(high, low) is not True
    assert not ballots_never_fall.is_local, "a cache keyed by `ballot` would miss changes of `term`"


def test_a_plan_takes_search_options(project):
    script = (project / "script.py").read_text().replace("]))", "]), 'dfs', limits=Limits(2))")
    imports = "import splitbrain.migrations.imports\nfrom checker.reference import Limits\n"
    assert python(imports + script) == "undetermined"


def test_the_configure_hook_reads_settings(project, command):
    (project / "ring.yml").write_text("ring:\n  size: 2\n  quorum: 'off'\n")
    report = command.json("check", "configured.py:Configured", "--config", "ring.yml")
    assert (report["scope"]["nodes"], report["knobs"]["quorum"]) == (2, "off")
