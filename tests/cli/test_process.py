"""The command as a process of its own: signals, pipes, hash seeds, encodings."""

import json
import os
import resource
import shlex
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from tests.support.cli_samples import write_model
from tests.support.processes import HUNG, wait_for

SPLITBRAIN = [sys.executable, "-c", "from splitbrain.cli.main import main; main()"]
#: Counts for ever. At 20 it creates the file `begun`, and consumes `interrupt` to press Ctrl-C itself.
ENDLESS = """\
import signal
from pathlib import Path

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes, Protocol, timeout
from splitbrain.properties.election import a_leader_is_elected, one_leader
from splitbrain.properties.views.leaders import LeaderView


@frozen
class Node:
    id: Id
    n: int = 0


@frozen
class Endless(Protocol):
    most: int = 1_000_000_000

    properties = (a_leader_is_elected, one_leader)

    def initial(self, id: Id) -> Node:
        return Node(id)

    @timeout(limit=lambda self, s: s.n < self.most)
    def count(self, s: Node) -> Outcomes:
        if s.n == 20:
            Path(__file__).with_name("begun").touch()
            if (request := Path(__file__).with_name("interrupt")).exists():
                request.unlink()
                signal.raise_signal(signal.SIGINT)
        return Outcome(evolve(s, n=s.n + 1))

    def view(self, s: Node) -> LeaderView:
        return LeaderView(id=s.id, leads=s.n == 3)
"""


def start(*args: Any, **more: Any) -> subprocess.Popen[str]:
    """The command, begun; a shell in the background may have turned SIGINT off, which is undone."""
    return subprocess.Popen(
        [*SPLITBRAIN, *map(str, args)],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.default_int_handler),
        **more,
    )


@pytest.mark.release
@pytest.mark.parametrize("as_json", [False, True])
def test_ctrl_c_prints_the_results_so_far_and_exits_with_130(tmp_path: Path, as_json: bool) -> None:
    (tmp_path / "endless.py").write_text(ENDLESS)
    model = f"{tmp_path / 'endless.py'}:Endless"
    (tmp_path / "interrupt").touch()
    process = start("check", model, "--nodes", 1, *["--json"] * as_json)
    out, err = process.communicate(timeout=HUNG)
    assert process.returncode == 130
    assert "Traceback" not in out + err
    if as_json:
        found = json.loads(out)
        assert (found["stopped_by"], found["exit_code"]) == ("interrupted", 130)
        assert [p["verdict"] for p in found["properties"]] == ["holds", "undetermined"]
        assert found["distinct"] > 20
    else:
        assert "undetermined  one_leader" in out
        assert "interrupted: results are partial" in out


@pytest.mark.release
def test_ctrl_c_ends_a_run_of_rows(tmp_path: Path) -> None:
    (tmp_path / "endless.py").write_text(ENDLESS)
    row = '[[scope]]\nname = "{}"\nstory = "Counts."\nset = {{nodes = 1, most = {}}}\n'
    # The worker of the first row has nothing left to do when the signal comes.
    rows = row.format("one", 3), row.format("two", 1_000_000_000)
    (tmp_path / "endless.toml").write_text("".join(rows))
    model = f"{tmp_path / 'endless.py'}:Endless"
    process = start("regress", "--model", model, "--jobs", 2, start_new_session=True)
    wait_for(tmp_path / "begun", process)
    os.killpg(process.pid, signal.SIGINT)
    out, err = process.communicate(timeout=HUNG)
    assert process.returncode == 130
    assert "Traceback" not in out + err and "interrupted" in err


@pytest.mark.release
def test_the_hash_seed_changes_nothing(tmp_path: Path) -> None:
    found = []
    for seed in ("0", "1"):
        files = [tmp_path / "x.json", tmp_path / "x.trace"]
        options = (
            "--set",
            "quorum=off",
            "--all-properties",
            "--json",
            *(f"--out={f}" for f in files),
        )
        environ = {**os.environ, "PYTHONHASHSEED": seed}
        out, err = start("check", "bully", *options, env=environ).communicate(timeout=HUNG)
        result = json.loads(out)
        for changing in ("seconds", "seconds_in", "states_per_second", "peak_memory_bytes"):
            del result[changing]
        found.append((result, [file.read_text() for file in files], err))
    assert found[0] == found[1]
    assert found[0][0]["verdict"] == "violated"
    # No progress line either: the search is short and there is no terminal.
    assert found[0][2] == ""


@pytest.mark.release
def test_ctrl_c_says_how_to_go_on_from_a_checkpoint(tmp_path: Path) -> None:
    (tmp_path / "endless.py").write_text(ENDLESS)
    directory = tmp_path / "kept here"
    options = (
        "--nodes",
        1,
        f"--checkpoint={directory}",
        "--set",
        "most=1000",
        "--time-limit",
        HUNG,
    )
    (tmp_path / "interrupt").touch()
    process = start("check", f"{tmp_path / 'endless.py'}:Endless", *options)
    _, err = process.communicate(timeout=HUNG)
    assert process.returncode == 130
    (line,) = (line for line in err.splitlines() if line.startswith("to resume: splitbrain "))
    words = shlex.split(line.removeprefix("to resume: splitbrain "))
    assert words[-2:] == ["--resume", str(directory)]
    # It goes on: the states that are there are not counted anew, and the rest is met.
    out, err = start(*words, "--json").communicate(timeout=HUNG)
    assert json.loads(out)["distinct"] == 1_001, err


@pytest.mark.release
@pytest.mark.parametrize(
    ("options", "code"), [pytest.param([], 0, marks=pytest.mark.ci), (["--set", "keep=true"], 12)]
)
def test_a_reader_that_goes_away_takes_nothing_from_the_verdict(
    tmp_path: Path, options: list[str], code: int
) -> None:
    process = start("check", write_model(tmp_path), *options)
    assert process.stdout is not None and process.stderr is not None
    process.stdout.close()
    err = process.stderr.read()
    process.stderr.close()
    assert (process.wait(HUNG), err) == (code, "")


@pytest.mark.release
def test_rows_stop_when_the_output_pipe_closes(tmp_path: Path) -> None:
    (tmp_path / "endless.py").write_text(ENDLESS)
    row = '[[scope]]\nname = "{}"\nstory = "Counts."\nset = {{nodes = 1, most = {}}}\n'
    rows = row.format("one", 3), row.format("two", 1_000_000_000)
    (tmp_path / "endless.toml").write_text("".join(rows))
    process = start("regress", "--model", f"{tmp_path / 'endless.py'}:Endless", "--jobs", 1)
    assert process.stdout is not None
    process.stdout.close()
    assert process.wait(HUNG) == 141


@pytest.mark.release
@pytest.mark.parametrize(("options", "code"), [([], 2), (["--set", "keep=true"], 12)])
@pytest.mark.parametrize("place", [">/dev/full", ">&-"])
def test_a_result_that_cannot_be_written_is_told_and_does_not_hide_the_verdict(
    tmp_path: Path, place: str, options: list[str], code: int
) -> None:
    command = shlex.join([*SPLITBRAIN, "check", write_model(tmp_path), *options])
    done = subprocess.run(["sh", "-c", f"{command} {place}"], capture_output=True, text=True)
    assert done.returncode == code
    assert done.stderr.startswith("error: the result cannot be written to stdout: ")
    assert "fault" not in done.stderr


@pytest.mark.release
def test_a_picture_for_which_the_disk_has_no_room_does_not_hide_the_verdict(
    command, tmp_path: Path
) -> None:
    file = tmp_path / "x.json"
    assert command("check", write_model(tmp_path), "--set", "keep=true", "--out", file) == 12
    # Files may have 100 bytes: that fails as a full disk does.
    process = subprocess.run(
        [
            *SPLITBRAIN,
            "check",
            write_model(tmp_path),
            "--set",
            "keep=true",
            "--json",
            "--out",
            file,
        ],
        capture_output=True,
        text=True,
        # The limit would also truncate the bytecode of modules, which later tests would then read.
        env={**os.environ, "PYTHONDONTWRITEBYTECODE": "1"},
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (100, 100)),
    )
    found = json.loads(process.stdout)
    assert (process.returncode, found["exit_code"], found["verdict"]) == (12, 12, "violated")
    (failure,) = found["not_written"]
    assert (failure["kind"], failure["file"]) == ("usage", str(file))
    assert f"error: {file}: cannot be written: " in process.stderr
    assert f"{file} is from an earlier run, and left unchanged" in process.stderr


@pytest.mark.release
def test_an_encoding_without_arrows_is_no_fault(tmp_path: Path) -> None:
    ring = write_model(tmp_path)
    environ = {**os.environ, "PYTHONIOENCODING": "ascii"}
    process = start("check", ring, "--set", "keep=true", env=environ)
    out, err = process.communicate(timeout=HUNG)
    assert (process.returncode, err) == (12, "")
    assert "? n2 Token" in out


@pytest.mark.release
@pytest.mark.parametrize(
    ("words", "offered"),
    [
        ("splitbrain check bul", "plain,bully"),
        ("splitbrain check bully --time", "plain,--time-limit"),
    ],
)
def test_shell_completion_offers_matching_words(words: str, offered: str) -> None:
    environ = {"COMP_WORDS": words, "COMP_CWORD": str(len(words.split()) - 1)}
    environ |= {"_SPLITBRAIN_COMPLETE": "bash_complete", **os.environ}
    process = start(env=environ)
    out, err = process.communicate(timeout=HUNG)
    assert (process.returncode, err) == (0, "")
    assert offered in out.splitlines()
