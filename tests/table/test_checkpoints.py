"""An interrupted and resumed search has the result of an uninterrupted one."""

import json
import os
import signal
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from splitbrain.cli.main import run
from splitbrain.search.checkpoints.model_code import ModelCode
from splitbrain.table.encoding.schema import JOIN
from splitbrain.table.search import base as searching
from splitbrain.table.search.checkpoint_files import KINDS, Chain
from tests.support.places import ROOT
from tests.support.processes import HUNG
from tests.support.table_arrays import array_of

RAFT = "benchmarks/models/raft_election.py:RaftElection"
#: The keys that may differ between two runs.
CHANGING = ("seconds", "seconds_in", "states_per_second", "peak_memory_bytes", "stored_bytes")


def checked(capsys: pytest.CaptureFixture[str], *args: Any) -> dict[str, Any]:
    run(["check", RAFT, "--json", *map(str, args)])
    found: dict[str, Any] = json.loads(capsys.readouterr().out)
    return {name: value for name, value in found.items() if name not in CHANGING}


def error(capsys: pytest.CaptureFixture[str], *args: Any, code: int = 2) -> str:
    assert run(["check", RAFT, *map(str, args)]) == code
    return capsys.readouterr().err


@pytest.mark.release
@pytest.mark.parametrize(
    ("states", "broken", "symmetry"),
    [
        (1, "false", "--no-symmetry"),
        (400, "true", "--no-symmetry"),
        (2000, "false", "--no-symmetry"),
        (400, "false", "--symmetry"),
        (2000, "true", "--symmetry"),
    ],
)
def test_a_resumed_search_ends_like_an_uninterrupted_one(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, states: int, broken: str, symmetry: str
) -> None:
    scope = ("--set", f"broken={broken}", symmetry, "--engine", "table")
    whole = checked(capsys, *scope)
    part = checked(capsys, *scope, "--max-states", states, "--checkpoint", tmp_path)
    if part["stopped_by"] == "states":
        assert part["distinct"] < whole["distinct"]
        assert (
            checked(capsys, *scope, "--resume", tmp_path, "--workers", 1)
            | {"workers": whole["workers"]}
            == whole
        )
    else:
        assert part == whole


@pytest.mark.release
@pytest.mark.parametrize("symmetry", ["--symmetry", "--no-symmetry"])
def test_a_search_with_two_word_states_resumes_to_the_same_result(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, symmetry: str
) -> None:
    scope = ("--nodes", 4, symmetry, "--engine", "table")
    whole = checked(capsys, *scope, "--max-states", 3500)
    checked(capsys, *scope, "--max-states", 2500, "--checkpoint", tmp_path)
    chain = Chain(tmp_path)
    (part,) = chain.read()
    chain.close()
    assert part.numbers("rows").shape[1] == 2
    assert checked(capsys, *scope, "--max-states", 3500, "--resume", tmp_path) == whole


@pytest.mark.release
def test_temporary_files_of_a_killed_search_are_removed_without_a_new_write(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    dead = subprocess.Popen([sys.executable, "-c", ""])
    dead.wait()
    left_over, others = (tmp_path / f"checkpoint.0.{pid}.part" for pid in (dead.pid, os.getpid()))
    left_over.touch()
    others.touch()
    # A search that has decided all its properties writes no checkpoint.
    decided = "--set", "broken=true", "--property", "election_safety"
    checked(capsys, *decided, "--checkpoint", tmp_path)
    assert [*tmp_path.iterdir()] == [others]


@pytest.mark.release
def test_a_search_may_be_interrupted_again_and_again(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    whole = checked(capsys, "--engine", "table")
    kept = ("--checkpoint", tmp_path)
    for states in range(100, 2800, 700):
        part = checked(capsys, "--max-states", states, *kept)
        assert states <= part["distinct"] < states + 100
        kept = ("--resume", tmp_path)
    assert checked(capsys, *kept) == whole


SLOW = '''\
from pathlib import Path
from signal import raise_signal

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes, Protocol, timeout
from splitbrain.spec.properties import invariant


@frozen
class Node:
    id: Id
    n: int = 0


@invariant()
def counts_up(views):
    """Nothing is below zero."""
    return all(v.n >= 0 for v in views)


@frozen
class Slow(Protocol):
    properties = (counts_up,)

    def initial(self, id: Id) -> Node:
        return Node(id)

    @timeout(when=lambda s: s.n < 300)
    def count(self, s: Node) -> Outcomes:
        if s.n == 100 and (request := Path(__file__).with_name("signal")).exists():
            number = int(request.read_text())
            request.unlink()
            raise_signal(number)
        return Outcome(evolve(s, n=s.n + 1))

    def view(self, s: Node) -> Node:
        return s
'''


@pytest.mark.release
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP])
def test_a_signal_leaves_a_checkpoint(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, number: signal.Signals
) -> None:
    (tmp_path / "slow.py").write_text(SLOW)
    (tmp_path / "signal").write_text(str(int(number)))
    model, kept = f"{tmp_path / 'slow.py'}:Slow", tmp_path / "kept"
    command = [sys.executable, "-c", "from splitbrain.cli.main import main; main()", "check", model]
    process = subprocess.Popen(
        [*command, "--nodes", "1", "--checkpoint", str(kept), "--json"],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        # The test runner's parent may ignore some signals, as `nohup` does.
        preexec_fn=lambda: signal.signal(number, signal.SIG_DFL),
    )
    out, err = process.communicate(timeout=HUNG)
    assert process.returncode == 130
    assert "Traceback" not in out + err
    part = json.loads(out)
    assert part["stopped_by"] == "interrupted" and 100 <= part["distinct"] < 300
    assert run(["check", model, "--nodes", "1", "--json", "--resume", str(kept)]) == 0
    found = json.loads(capsys.readouterr().out)
    assert (found["distinct"], found["transitions"], found["depth"]) == (301, 300, 300)


@pytest.mark.release
@pytest.mark.parametrize(("depth", "symmetry"), [(0, "--no-symmetry"), (4, "--symmetry")])
def test_a_search_resumes_from_its_depth_limit(capsys, tmp_path, depth, symmetry):
    scope, resumed = (symmetry, "--engine", "table"), ("--resume", tmp_path)
    assert run(["check", RAFT, *scope, "--depth", str(depth), f"--checkpoint={tmp_path}"]) == 20
    advice = f"to resume: splitbrain check {RAFT} {' '.join(scope)} --resume {tmp_path}\n"
    assert capsys.readouterr().err.endswith(advice)
    for limit in (("--depth", depth), ("--depth", 6)):
        assert checked(capsys, *scope, *limit, *resumed) == checked(capsys, *scope, *limit)
    assert "its depth is 6, here it is 5" in error(capsys, *scope, "--depth", 5, *resumed)
    assert checked(capsys, *scope, *resumed) == checked(capsys, *scope)


@pytest.mark.release
def test_another_search_is_refused(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    checked(capsys, "--max-states", 500, "--checkpoint", tmp_path)
    resumed = ("--resume", tmp_path)
    assert "its scope: nodes is 3, here it is 4" in error(capsys, *resumed, "--nodes", 4)
    assert "its parameters: max_term is 2, here it is 3" in error(
        capsys, *resumed, "--set", "max_term=3"
    )
    assert "its properties is" in error(
        capsys, "--resume", tmp_path, "--property", "election_safety"
    )
    assert "its list of reductions is [], here it is ['symmetry']" in error(
        capsys, *resumed, "--symmetry"
    )
    assert "its depth is None, here it is 3" in error(capsys, *resumed, "--depth", 3)


def rewritten(directory: Path, change: Callable[[dict[str, Any], dict[str, Any]], None]) -> None:
    """Rewrite a one-file checkpoint with changed content and correct digests."""
    chain = Chain(directory)
    (part,) = chain.read()
    chain.close()
    arrays = {name: part.numbers(name) for name in KINDS}
    change(part.meta, {name: array_of(block) for name, block in arrays.items()})
    chain = Chain(directory)
    chain.append({k: v for k, v in part.meta.items() if k not in ("after", "arrays")}, arrays)
    chain.close()


def test_another_version_is_refused(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    resumed = ("--resume", tmp_path)
    checked(capsys, "--max-states", 500, "--checkpoint", tmp_path)
    file = tmp_path / "checkpoint.0"
    content = file.read_bytes()
    rewritten(tmp_path, lambda meta, _: meta.update(format="splitbrain checkpoint 4"))
    for option in ("--resume", "--checkpoint"):
        assert "upgrade splitbrain" in error(capsys, option, tmp_path)
    file.write_bytes(content)
    rewritten(tmp_path, lambda meta, _: meta.update(names=["something"]))
    assert "the model behaves differently" in error(capsys, *resumed)


def test_an_event_that_nobody_joins_is_reported_as_damage(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    """The log of misses names such an event, with a correct digest and numbers in range."""
    checked(capsys, "--max-states", 500, "--checkpoint", tmp_path)

    def join(meta: dict[str, Any], arrays: dict[str, Any]) -> None:
        arrays["log"][-5:] = JOIN, 0, 1, 1, 0

    rewritten(tmp_path, join)
    assert "is damaged" in error(capsys, "--resume", tmp_path, code=10)


COUNTING = """
from attrs import evolve, frozen
import promises
from splitbrain import Id, Outcome, Protocol, timeout
from splitbrain.spec.properties import invariant

@frozen
class Node:
    id: Id
    n: int = 0

@invariant()
def small(views):
    "Nobody has the forbidden number."
    import numbers_allowed
    return promises.fine(views) and numbers_allowed.fine(views)

@frozen
class Count(Protocol):
    properties = (small,)

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: s.n < 30)
    def count(self, s):
        return Outcome(evolve(s, n=s.n + 1))
"""
FINE = "def fine(views): return True\n"
UNFINE = "def fine(views): return sum(v.n for v in views) != 3\n"


@pytest.mark.release
def test_a_changed_helper_module_is_reported(tmp_path: Path) -> None:
    """The model imports promises.py and that rules.py; its property imports the other when called."""
    helpers = "rules.py", "numbers_allowed.py"
    (tmp_path / "count.py").write_text(COUNTING)
    (tmp_path / "promises.py").write_text("from rules import fine\n")
    for name in helpers:
        (tmp_path / name).write_text(FINE)
    command = [sys.executable, "-c", "from splitbrain.cli.main import main; main()", "check"]
    command += [f"{tmp_path / 'count.py'}:Count", "--nodes", "2"]

    def ended(*args: str) -> tuple[int, str]:
        # A function may import only what is beside the working directory.
        environment = {**os.environ, "PYTHONPATH": f"{ROOT}:{tmp_path}"}
        found = subprocess.run([*command, *args], capture_output=True, text=True, env=environment)
        return found.returncode, found.stderr

    assert ended("--max-states", "300", "--checkpoint", str(tmp_path / "kept"))[0] == 20
    for helper in helpers:
        (tmp_path / helper).write_text(UNFINE)
        code, told = ended("--resume", str(tmp_path / "kept"))
        assert code == 12 and f"{helper} has changed" in told
        (tmp_path / helper).write_text(f'"A docstring."\n# A comment.\n{FINE}')
    assert ended("--resume", str(tmp_path / "kept")) == (0, "")


def test_a_missing_or_damaged_checkpoint_is_reported(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    assert "there is no checkpoint" in error(capsys, "--resume", tmp_path)
    (tmp_path / "checkpoint.0").write_text("nonsense")
    assert "is damaged" in error(capsys, "--resume", tmp_path, code=10)
    (tmp_path / "file").touch()
    assert "cannot create the directory" in error(capsys, "--checkpoint", tmp_path / "file" / "x")
    for option in (("--search", "dfs"), ("--engine", "reference")):
        assert "breadth-first search can be stored" in error(
            capsys, "--checkpoint", tmp_path, *option
        )
    assert "omit --checkpoint" in error(
        capsys, "--checkpoint", tmp_path / "a", "--resume", tmp_path
    )


def test_nothing_is_left_beside_the_checkpoint(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    checked(capsys, "--max-states", 500, "--checkpoint", tmp_path)
    assert [file.name for file in tmp_path.iterdir()] == ["checkpoint.0"]


LOPSIDED = """\
from typing import Any

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, timeout
from splitbrain.spec.properties import invariant


@frozen
class Node:
    id: Id
    count: int = 0


@invariant()
def the_second_is_not_first(views: Any) -> bool:
    \"\"\"The second process does not begin to count before the first.\"\"\"
    return [v.count for v in views] != [0, 1]


@frozen
class Lopsided(Protocol):
    nodes: int = 2
    properties = (the_second_is_not_first,)

    def symmetric(self) -> Any:
        return (self.processes(),)

    def initial(self, id: Id) -> Node:
        return Node(id)

    @timeout(limit=lambda self, s: s.count < 40)
    def tick(self, s: Node) -> Outcome:
        return Outcome(evolve(s, count=s.count + 1))
"""


def test_symmetry_is_checked_on_calls_from_before_the_checkpoint(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    """Only the first states of this search show that the property singles out a process."""
    (tmp_path / "lopsided.py").write_text(LOPSIDED)
    kept = tmp_path / "kept"
    scope = ["check", f"{tmp_path}/lopsided.py:Lopsided", "--symmetry", "--engine", "table"]
    for more in (["--max-states", "400", "--checkpoint"], ["--resume"]):
        assert run([*scope, *more, str(kept)]) == 22
        assert "property the_second_is_not_first" in capsys.readouterr().err


def test_a_checkpoint_of_the_same_search_is_not_replaced(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A user who forgets --resume would lose hours of work. Once the model has changed, nobody can
    go on from it."""
    checked(capsys, "--max-states", 500, "--checkpoint", tmp_path)
    before = (tmp_path / "checkpoint.0").read_bytes()
    told = error(capsys, "--max-states", 300, "--checkpoint", tmp_path)
    assert "use --resume instead of --checkpoint" in told
    assert (tmp_path / "checkpoint.0").read_bytes() == before
    monkeypatch.setattr(ModelCode, "find_change", lambda self, *_: Path("model.py"))
    checked(capsys, "--max-states", 300, "--checkpoint", tmp_path)
    assert (tmp_path / "checkpoint.0").read_bytes() == before
    assert (tmp_path / "restarted/checkpoint.0").exists()


def test_another_search_there_is_neither_overwritten_nor_disturbed(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    checked(capsys, "--max-states", 500, "--checkpoint", tmp_path)
    before = (tmp_path / "checkpoint.0").read_bytes()
    told = error(capsys, "--nodes", 4, "--checkpoint", tmp_path)
    assert "the checkpoint of another search: its scope: nodes is 3, here it is 4" in told
    running = Chain(tmp_path)
    assert "another running search" in error(capsys, "--all-properties", "--resume", tmp_path)
    running.close()
    assert (tmp_path / "checkpoint.0").read_bytes() == before


@pytest.mark.release
def test_states_end_before_their_numbers_do(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(searching, "MOST_STATES", 1000)
    assert checked(capsys, "--engine", "table")["stopped"] == "state limit 1000"
