"""`check --spill` and the validation of `--cluster`, on the command line and from Python."""

import errno
import os
import re
import signal
import sys
from contextlib import contextmanager
from functools import partial

import pytest

import splitbrain
from benchmarks.models import two_phase
from splitbrain.checks import long_search
from splitbrain.errors import UsageError
from splitbrain.models.two_phase_commit.bugs import UnderFairness
from splitbrain.search.checkpoints.sharding import Sharding
from splitbrain.table.search.state_store import NoRoomError, StateStore
from splitbrain.table.shards.coordinator import Coordinator
from splitbrain.table.shards.storage import File, ScratchFile

CHECK = (
    "check", f"{two_phase.__file__}:TwoPhase", "--nodes", 4, "--property", "consistent",
    "--engine", "table", "--workers", 1,
)  # fmt: skip
STATES = 6**4 + 4**4 + 2**4


@pytest.fixture
def early(monkeypatch):
    """Leave memory after 50 states."""
    monkeypatch.setattr(long_search, "Sharding", partial(Sharding, threshold=50, shards=2))


@contextmanager
def at_level(level, action):
    """Call `action(coordinator, monkeypatch)` between the expansion of a level and its commit."""
    commit = Coordinator._commit

    def act_and_commit(self, waves):
        if self.place.level == level:
            action(self, patch)
        commit(self, waves)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Coordinator, "_commit", act_and_commit)
        yield


def contents(directory):
    return {file: file.read_bytes() for file in directory.rglob("*") if file.is_file()}


def assert_resumes(command, directory, after):
    found = command.json(*CHECK, "--spill", directory.parent, "--resume", directory)
    assert (found["verdict"], found["distinct"], found["depth"]) == ("holds", STATES, 13)
    assert f"after {after:,} states" in command.err


def states_within(command, depth):
    return command.json(*CHECK, "--depth", depth)["distinct"]


@pytest.mark.release
@pytest.mark.parametrize("depth", [1, 5], ids=["in memory", "on disk"])
def test_a_depth_limit_leaves_a_checkpoint(command, tmp_path, early, depth):
    saved = tmp_path / "saved"
    assert command(*CHECK, "--spill", tmp_path, "--checkpoint", saved, "--depth", depth) == 20
    assert "to resume: " in command.err
    found = command.json(*CHECK, "--spill", tmp_path, "--resume", saved)
    assert (found["verdict"], found["distinct"], found["depth"]) == ("holds", STATES, 13)


def test_a_full_memory_suggests_spilling_which_completes(command, tmp_path, monkeypatch):
    make_room = StateStore.make_room

    def refuse(self, more, **options):
        if len(self.rows) and self.size > 500:
            raise NoRoomError
        make_room(self, more, **options)

    monkeypatch.setattr(StateStore, "make_room", refuse)
    assert command(*CHECK, "--no-reduce") == 20
    assert "add --spill DIR" in command.err
    found = command.json(*CHECK, "--spill", tmp_path / "new" / "folder")
    assert (found["verdict"], found["distinct"]) == ("holds", STATES)
    assert found["stored_bytes"] == 20 * STATES


@pytest.mark.release
def test_files_of_the_user_stay(command, tmp_path, early):
    for name in ("checkpoint.0", "checkpoint.0.4194999.part", f"splitbrain-old/states.{0:016}"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(name)
    expected = contents(tmp_path)

    def add_note(coordinator, patch):
        note = coordinator.search._temporary / "states.txt"
        note.write_bytes(expected.setdefault(note, b"mine"))

    with at_level(6, add_note):
        assert command(*CHECK, "--spill", tmp_path) == 0
    assert (contents(tmp_path), len(expected)) == (expected, 4)


@pytest.mark.release
@pytest.mark.parametrize("kind", [pytest.param(File, marks=pytest.mark.ci), ScratchFile])
def test_a_full_disk_keeps_the_last_level(command, tmp_path, early, kind):
    opened = kind.opened

    def full(self, mode):
        if "+" in mode:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        return opened(self, mode)

    with at_level(6, lambda _, patch: patch.setattr(kind, "opened", full)):
        found = command.json(*CHECK, "--spill", tmp_path)
    (kept,) = tmp_path.iterdir()
    assert (found["exit_code"], found["stopped_by"]) == (20, "disk")
    assert found["stopped"].startswith(f"cannot write to disk: {tmp_path}")
    assert found["stopped"].endswith(f"is kept: continue with --resume {kept}")
    assert_resumes(command, kept, states_within(command, 6))


def test_tables_that_outgrow_memory_keep_the_last_level(command, tmp_path, early):
    def grow(coordinator, patch):
        patch.setattr("splitbrain.semantics.watchdog.POLL_INTERVAL_SECONDS", 0)
        patch.setattr("splitbrain.semantics.watchdog.resident", lambda: 1 << 60)

    with at_level(6, grow):
        assert command(*CHECK, "--spill", tmp_path) == 20
    (kept,) = tmp_path.iterdir()
    assert f"--resume {kept}" in command.err and "raise --max-memory" in command.err
    assert_resumes(command, kept, states_within(command, 6))


@pytest.mark.release
def test_a_damaged_shard_keeps_the_last_level(command, tmp_path, early):
    def damage(coordinator, patch):
        with coordinator.fleet._hosts[0]._shards[0]._file.opened("r+b") as stream:
            stream.seek(0)
            stream.write(b"damage")

    with at_level(6, damage):
        assert command(*CHECK, "--spill", tmp_path) == 10
    assert "a temporary file is damaged" in command.err
    assert_resumes(command, *tmp_path.iterdir(), states_within(command, 6))


@pytest.mark.release
@pytest.mark.parametrize(
    ("ending", "why"), [pytest.param(b"", "truncated", marks=pytest.mark.ci), (b"x", "checksum")]
)
def test_damaged_states_name_the_intact_levels(command, tmp_path, early, ending, why):
    saved, spill = tmp_path / "saved", ("--spill", tmp_path)
    assert command(*CHECK, *spill, "--checkpoint", saved, "--max-states", 1000) == 20
    file = max(saved.glob("states.*"), key=os.path.getsize)
    data = file.read_bytes()
    file.write_bytes(data[:6000] + ending * (len(data) - 6000))
    before = contents(saved)
    assert command(*CHECK, *spill, "--resume", saved) == 10
    assert f"{file}: this file of states is damaged" in command.err and why in command.err
    assert contents(saved) == before
    first = int(re.search(r"remove checkpoint\.(\d+)", command.err)[1])
    for part in saved.glob("checkpoint.*"):
        if int(part.suffix[1:]) >= first:
            part.unlink()
    assert_resumes(command, saved, states_within(command, 5))


@pytest.mark.release
def test_a_newer_checkpoint_is_rejected_and_kept(command, tmp_path, early):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("splitbrain.table.search.checkpoint_files.FORMAT", "splitbrain checkpoint 99")
        command(*CHECK, "--spill", tmp_path, "--checkpoint", tmp_path, "--max-states", 300)
    before = contents(tmp_path)
    assert command(*CHECK, "--spill", tmp_path, "--resume", tmp_path) == 2
    assert "99" in command.err and contents(tmp_path) == before


@pytest.mark.release
def test_an_interrupt_keeps_only_a_requested_checkpoint(command, tmp_path, early):
    with at_level(6, lambda *_: signal.getsignal(signal.SIGTERM)(signal.SIGTERM, None)):
        assert command(*CHECK, "--spill", tmp_path) == 130
        assert not list(tmp_path.iterdir())
        assert command(*CHECK, "--spill", tmp_path, "--checkpoint", tmp_path / "saved") == 130
    assert f"--spill {tmp_path} --resume {tmp_path / 'saved'}" in command.err
    assert_resumes(command, tmp_path / "saved", states_within(command, 6))


@pytest.mark.release
def test_progress_counts_the_states_on_disk(command, tmp_path, early, monkeypatch):
    seen = []
    monkeypatch.setattr("splitbrain.table.search.clock.REPORT_INTERVAL_SECONDS", 0)
    monkeypatch.setattr(
        "splitbrain.cli.reports.progress.Ticker.tick",
        lambda _, counts: seen.append(counts.distinct),
    )
    assert command(*CHECK, "--spill", tmp_path) == 0
    assert seen == sorted(seen) and seen[-1] == STATES


@pytest.mark.release
def test_recoverability_is_undetermined_only_after_leaving_memory(tmp_path, request):
    model = two_phase.TwoPhase(nodes=3)
    check = partial(splitbrain.check, model, all_properties=True, go_on=True, engine="table")
    expected = check().verdicts
    assert "undetermined" not in expected.values()
    assert check(spill=str(tmp_path)).verdicts == expected
    request.getfixturevalue("early")
    found = check(spill=tmp_path)
    open_ = [r for r in found.report.results if r.property.kind == "recoverable"]
    assert found.verdicts == expected | {r.property.name: "undetermined" for r in open_}
    assert "needs all states in memory" in open_[0].reason


@pytest.mark.release
def test_liveness_is_undetermined_after_leaving_memory(tmp_path, early):
    found = splitbrain.check(UnderFairness(nodes=3), engine="table", spill=tmp_path)
    assert found.verdicts == {"every_wait_ends": "undetermined"}
    assert "needs all states in memory" in found.report.results[0].reason


@pytest.mark.release
def test_python_saves_and_resumes(tmp_path, early):
    check = partial(
        splitbrain.check, two_phase.TwoPhase(nodes=4), properties=("consistent",), spill=tmp_path
    )
    assert not check(checkpoint=tmp_path, max_states=700).complete
    assert check(resume=tmp_path).distinct == STATES
    with pytest.raises(UsageError, match="spill: True is not the path"):
        check(spill=True)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--spill new --cluster local", "cannot be combined"),
        ("--spill new --search dfs", "breadth-first search can be stored"),
        ("--cluster local --engine reference", "breadth-first search can be stored"),
        ("--spill file/new", "cannot write to this directory"),
        ("--cluster ray://head:10001", "is not local, auto or the HOST:PORT"),
        ("--cluster head:70000", "is not local, auto or the HOST:PORT"),
        ("--cluster=", "is not local, auto or the HOST:PORT"),
        ("--cluster local", "pip install ray"),
    ],
)
def test_invalid_options(command, tmp_path, monkeypatch, options, message):
    monkeypatch.setitem(sys.modules, "ray", None)
    monkeypatch.chdir(tmp_path)
    (tmp_path / "file").touch()
    assert command("check", "raft", *options.split()) == 2
    assert message in command.err
    assert os.listdir() == ["file"]
