"""Faults put in on purpose: whatever fails, a search ends in the right word, or goes on to it later.

Random choices follow from `--seed`.
"""

import errno
import json
import os
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any

import attrs
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain import Budget, Environment
from splitbrain.cli.main import run
from splitbrain.errors import AssumptionError, SplitbrainError
from splitbrain.search.api import Limits
from splitbrain.search.checkpoints.model_code import ModelCode
from splitbrain.search.checkpoints.policy import CheckpointPolicy
from splitbrain.table.encoding.capacities import TINY
from splitbrain.table.native.buffer import Block
from splitbrain.table.search import checkpoint_files
from splitbrain.table.search.checkpoint_files import KINDS, Chain
from splitbrain.table.tabulate.tables import SystemTables
from tests.support.places import ROOT
from tests.support.strategies import PROPERTIES, drawn, environments
from tests.support.table_samples import ALL, Drawn, DrawnSeen, Question, told
from tests.tiers.markers import iterations

#: A search of a few hundred states, in which processes fall and come back.
FALLING = Question(
    Drawn(nodes=3, seed=3, fuel=1), Environment(budget=Budget(crashes=1, restarts=1)), ALL,
    until="explored",
)  # fmt: skip


#: Digested once for all searches here.
SOURCES = ModelCode(Drawn)


@pytest.fixture
def random(run_seed: int) -> Random:
    return Random(run_seed)


def answer(question: Question, directory: Path, every: float = 1e9, **more: Any) -> dict[str, Any]:
    """The result of the table engine with minimal capacities and with checkpoints."""
    policy = CheckpointPolicy(directory, {}, SOURCES, every, **more)
    directory.mkdir(exist_ok=True)
    found = told(attrs.evolve(question, checkpoints=policy, capacities=TINY).tables())
    # Entries filled ahead of an interrupted search may add names with a count of zero.
    return found | {"coverage": {name: times for name, times in found["coverage"].items() if times}}


def resumed(question: Question, directory: Path) -> dict[str, Any]:
    """The result after resuming from the checkpoint, or starting afresh if there is none."""
    return answer(question, directory, resume=CheckpointPolicy.part(directory, 0).exists())


# -- ended early, and gone on ----------------------------------------------------------------------


def go_on(question: Question, ends: list[int]) -> None:
    """A search that is ended at so many states each time ends like one that is not."""
    with TemporaryDirectory() as name:
        whole = answer(question, Path(name) / "whole")
        for states in sorted(ends):
            resumed(attrs.evolve(question, limits=Limits(states=states)), Path(name))
        assert resumed(question, Path(name)) == whole


ENDS = st.lists(st.integers(1, 400), min_size=1, max_size=3)


@pytest.mark.release
@settings(max_examples=8)
@given(drawn(), environments(), PROPERTIES, st.booleans(), ENDS)
def test_any_search_goes_on(
    protocol: Any, environment: Any, properties: Any, symmetry: bool, ends: list[int]
) -> None:
    limits = Limits(states=500)
    go_on(Question(protocol, environment, properties, limits=limits, symmetry=symmetry), ends)


@pytest.mark.release
def test_a_search_goes_on_where_a_component_was_out_of_reach() -> None:
    """That is written down as a local state that there is not."""
    protocol = DrawnSeen(nodes=2, seed=250, fuel=1, parts=75)
    world = Environment(budget=Budget(partitions=1))
    go_on(Question(protocol, world, (), limits=Limits(states=500)), [60])


# -- memory ----------------------------------------------------------------------------------------


@contextmanager
def refused(at: int) -> Iterator[list[int]]:
    """Memory for the block of this number is refused. Gives how many there were."""
    make, made = Block.__init__, [0]

    def refuse(self: Block, kind: str, *shape: int) -> None:
        made[0] += 1
        if made[0] == at:
            raise MemoryError
        make(self, kind, *shape)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Block, "__init__", refuse)
        yield made


@pytest.mark.release
@pytest.mark.parametrize("count", iterations(15, soak=150))
def test_any_allocation_may_be_refused(tmp_path: Path, random: Random, count: int) -> None:
    """The search says so, and a later one goes on to the right end."""
    whole = answer(FALLING, tmp_path / "whole")
    with refused(0) as made:
        answer(FALLING, tmp_path / "counted")
    numbers = range(1, made[0] + 1)
    for at in sorted(random.sample(numbers, count)):
        directory = tmp_path / str(at)
        with refused(at):
            found = answer(FALLING, directory)
        assert found["stopped"].kind == "memory", at
        assert resumed(FALLING, directory) == whole, at


@pytest.mark.release
def test_memory_may_run_out_before_rows_are_repacked(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The tables have a new layout by then, and the rows that are kept the old one."""
    flush, times, last = SystemTables.flush, 0, 0

    def refuse(self: SystemTables) -> bool:
        nonlocal times
        repack = flush(self)
        times += repack
        if repack and times == last:
            raise MemoryError
        return repack

    monkeypatch.setattr(SystemTables, "flush", refuse)
    whole = answer(FALLING, tmp_path / "whole")
    last, times = times, 0
    assert answer(FALLING, tmp_path)["stopped"].kind == "memory"
    assert resumed(FALLING, tmp_path) == whole


# -- the disk --------------------------------------------------------------------------------------


@contextmanager
def failing(place: Any, name: str, at: int) -> Iterator[None]:
    """This function of the system fails from its call of this number on, three times."""
    real, calls = getattr(place, name), 0

    def fail(*args: Any, **named: Any) -> Any:
        nonlocal calls
        calls += 1
        if at <= calls < at + 3:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        return real(*args, **named)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(place, name, fail)
        yield


@pytest.mark.release
@pytest.mark.parametrize(
    ("place", "name"),
    [(checkpoint_files, "_write"), (os, "fsync"), (Path, "replace"), (os, "open")],
    ids=["write", "fsync", "rename", "open"],
)
def test_a_disk_that_fails_takes_nothing_from_a_search(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], place: Any, name: str
) -> None:
    """The failure is reported, the search ends normally, and earlier and later checkpoints
    are valid."""
    whole = answer(FALLING, tmp_path / "whole")
    part = attrs.evolve(FALLING, limits=Limits(states=whole["distinct"] // 2))
    for at in (1, 5):
        directory = tmp_path / str(at)
        with failing(place, name, at):
            assert answer(part, directory, every=0)["stopped"].kind == "states"
        assert "no checkpoint can be written: No space left" in capsys.readouterr().err
        assert not list(directory.glob("*.part"))
        assert resumed(FALLING, directory) == whole


# -- damaged files ---------------------------------------------------------------------------------


@pytest.fixture
def kept(tmp_path: Path) -> Path:
    """A directory with a checkpoint of several files."""
    answer(attrs.evolve(FALLING, limits=Limits(states=60)), tmp_path, every=0)
    assert len(list(tmp_path.iterdir())) > 3
    return tmp_path


def damage(random: Random, files: list[Path]) -> None:
    """Flip a bit of a file, cut it off, make it longer, put another in its place, or take it away."""
    # No other file has the digest of the last one.
    at = random.choice([len(files) - 1, random.randrange(len(files))])
    file, good = files[at], files[at].read_bytes()
    byte = random.randrange(len(good))
    match random.randrange(6):
        case 0 | 1:
            file.write_bytes(good[:byte] + bytes([good[byte] ^ 1 << byte % 8]) + good[byte + 1 :])
        case 2:
            file.write_bytes(good[:byte])
        case 3:
            file.write_bytes(good + good[byte:])
        case 4:
            file.write_bytes(files[at - 1].read_bytes())
        case _:
            # Without the last file it would be an earlier checkpoint, and good.
            files[at - 1 if at == len(files) - 1 else at].unlink()


@pytest.mark.release
@pytest.mark.parametrize("count", iterations(150, soak=2_000))
def test_damage_is_found(kept: Path, random: Random, count: int) -> None:
    files = sorted(kept.iterdir(), key=lambda file: int(file.suffix[1:]))
    good = {file: file.read_bytes() for file in files}
    for _ in range(count):
        damage(random, list(good))
        with pytest.raises(AssumptionError, match="is damaged"):
            answer(FALLING, kept, resume=True)
        for file, data in good.items():
            file.write_bytes(data)
    assert answer(FALLING, kept, resume=True)["complete"]


@pytest.mark.release
def test_a_step_that_the_model_lacks_is_damage(kept, monkeypatch):
    """The search for such a step ends with StopIteration."""
    restore = "splitbrain.table.search.checkpoint.Checkpoint._restore"
    monkeypatch.setattr(restore, lambda *_: next(iter(())))
    with pytest.raises(AssumptionError, match="is damaged"):
        answer(FALLING, kept, resume=True)


#: Values to substitute into a file.
ODD = (None, True, -1, 0, 1, 61, 10**9, 10**12, 2**63, 2**70, 0.5, "", "x", "\ud800", [], [[]], {})


def mutate(random: Random, value: Any) -> None:
    """Put something odd in one place of nested lists and dicts."""
    while True:
        keys = list(value) if isinstance(value, dict) else range(len(value))
        key = random.choice(keys)
        inner = value[key]
        if not inner or not isinstance(inner, dict | list) or random.random() < 0.2:
            value[key] = random.choice(ODD)
            return
        value = inner


@pytest.mark.release
@pytest.mark.parametrize("count", iterations(80, soak=1_000))
def test_numbers_out_of_range_are_found(tmp_path: Path, random: Random, count: int) -> None:
    """Where somebody has made a file with the right digest: no fault, no crash and no endless search.

    Like any foreign file, a checkpoint may be untrue, but its numbers must refer to something."""
    answer(attrs.evolve(FALLING, limits=Limits(states=60)), tmp_path)
    good = CheckpointPolicy.part(tmp_path, 0).read_bytes()
    refusals = 0
    for _ in range(count):
        CheckpointPolicy.part(tmp_path, 0).write_bytes(good)
        # A resumed search that completes adds this part.
        CheckpointPolicy.part(tmp_path, 1).unlink(missing_ok=True)
        chain = Chain(tmp_path)
        (part,) = chain.read()
        chain.close()
        arrays = {name: part.numbers(name) for name in KINDS}
        meta = {
            k: v for k, v in part.meta.items() if k not in ("after", "arrays", "format", "order")
        }
        if random.random() < 0.5:
            mutate(random, meta)
        else:
            numbers = arrays[random.choice(list(KINDS))].flat
            most = 2 ** (8 * numbers.itemsize - 1)
            odd = random.choice([-1, 0, 1, 10**6, most - 1, -most, random.randrange(-most, most)])
            numbers[random.randrange(len(numbers))] = odd
        chain = Chain(tmp_path)
        chain.append(meta, arrays)
        chain.close()
        try:
            answer(FALLING, tmp_path, resume=True)
        except SplitbrainError as error:
            assert error.exit_code in (2, 10), error
            refusals += 1
    assert refusals


# -- killed ----------------------------------------------------------------------------------------


@pytest.mark.release
@pytest.mark.parametrize("count", iterations(4, soak=40))
def test_killed_at_any_moment_it_goes_on(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], random: Random, count: int
) -> None:
    model = [f"{ROOT}/benchmarks/models/raft_election.py:RaftElection", "--nodes", "4", "--json"]
    script = "from splitbrain.cli.main import main; main()"

    def outcome() -> dict[str, Any]:
        found: dict[str, Any] = json.loads(capsys.readouterr().out)
        names = ("verdict", "complete", "distinct", "transitions", "depth", "coverage")
        return {name: found[name] for name in names}

    run(["check", *model, "--engine", "table", "--no-reduce"])
    whole = outcome()
    for number in range(count):
        directory = tmp_path / str(number)
        for _ in range(2):
            how = "--resume" if CheckpointPolicy.part(directory, 0).exists() else "--checkpoint"
            command = [sys.executable, "-c", script, "check", *model, how, str(directory)]
            process = subprocess.Popen(
                [*command, "--checkpoint-every", "0.001"], stdout=subprocess.DEVNULL, cwd=ROOT
            )
            try:
                process.wait(random.uniform(0.2, 1.5))
            except subprocess.TimeoutExpired:
                process.send_signal(signal.SIGKILL)
                process.wait()
        how = "--resume" if CheckpointPolicy.part(directory, 0).exists() else "--checkpoint"
        run(["check", *model, how, str(directory)])
        assert outcome() == whole
        assert not list(directory.glob("*.part"))


# -- files of strangers ----------------------------------------------------------------------------

#: Settings of a cluster, each of which is put out of shape.
SETTINGS = {
    "cluster.name": "logs",
    "node.name": "a",
    "discovery.zen.ping.unicast.hosts": ["a", "b", "c"],
    "discovery.zen.minimum_master_nodes": 2,
}


def told_well(capsys: pytest.CaptureFixture[str], *args: str) -> None:
    """The command ends in a word about the file, never in a fault of ours."""
    code = run([*args])
    streams = capsys.readouterr()
    assert code in (0, 2, 10, 12, 13, 20, 21, 30), streams.err
    assert "Traceback" not in streams.err


#: Words to substitute into a text.
ODD_WORDS = (
    "",
    "-1",
    "0.5",
    "nan",
    "9" * 5000,
    "[" * 5000,
    "{}",
    '""',
    "\0",
    "\n\n",
    "1979-05-27",
    "←",
)


def scrambled(random: Random, text: str) -> str:
    """The text with one word or sign replaced by another of it, or by something odd."""
    words = re.findall(r"\w+|\s+|[^\w\s]", text)
    words[random.randrange(len(words))] = random.choice([*ODD_WORDS, *random.choices(words, k=12)])
    return "".join(words)


@pytest.mark.parametrize("count", iterations(12, soak=100))
def test_any_trace_is_replayed_or_refused(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], random: Random, count: int
) -> None:
    files = sorted(ROOT.glob("models/**/counterexamples/*.trace"))
    schedule, whole = tmp_path / "x.trace", tmp_path / "x.json"
    for _ in range(count):
        text = random.choice(files).read_text(encoding="utf-8")
        schedule.write_text(text, encoding="utf-8")
        told_well(capsys, "replay", str(schedule), "--out", str(whole))
        trace = json.loads(whole.read_bytes())
        mutate(random, trace)
        whole.write_text(json.dumps(trace))
        told_well(capsys, "replay", str(whole))
        for _ in range(3):
            schedule.write_text(scrambled(random, text), encoding="utf-8")
            told_well(capsys, "replay", str(schedule))


@pytest.fixture
def itf_file(tmp_path):
    file = tmp_path / "trace.json"
    stored = ROOT / "models/bully/counterexamples/leader-on-each-side.trace"
    assert run(["replay", str(stored), "--out", str(file)]) == 0
    return file


def test_a_chosen_parameter_without_a_value_is_ignored(itf_file):
    trace = json.loads(itf_file.read_bytes())
    trace["#meta"]["splitbrain"]["chosen"].append("absent")
    itf_file.write_text(json.dumps(trace))
    assert run(["replay", str(itf_file)]) == 0


@pytest.mark.parametrize(
    ("name", "value", "reason"),
    [("cuts", 1, "cuts: 1 is not a tuple"), ("nodes", 1_000_001, "more than 1,000,000")],
)
def test_an_impossible_scope_is_named(itf_file, command, name, value, reason):
    trace = json.loads(itf_file.read_bytes())
    trace["#meta"]["splitbrain"]["scope"][name] = value
    itf_file.write_text(json.dumps(trace))
    assert command("replay", itf_file) == 30
    assert reason in command.out


def places_in(value):
    """Each member of nested dicts, and the last item of each list, as a container and a key."""
    if not value or not isinstance(value, dict | list):
        return
    keys = list(value) if isinstance(value, dict) else [-1]
    for key in keys:
        yield value, key
        yield from places_in(value[key])


@pytest.mark.release
@pytest.mark.parametrize("odd", ODD, ids=ascii)
def test_each_member_of_an_itf_trace_may_be_odd(itf_file, capsys, odd):
    trace = json.loads(itf_file.read_bytes())
    for container, key in places_in(trace):
        original = container[key]
        container[key] = odd
        itf_file.write_text(json.dumps(trace))
        told_well(capsys, "replay", str(itf_file))
        container[key] = original


@pytest.mark.parametrize("count", iterations(12, release=40, soak=400))
def test_any_file_of_any_system_is_read_or_refused(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], random: Random, count: int
) -> None:
    """The small files of all systems, each with a few words out of place."""
    files = sorted((ROOT / "tests/systems").glob("*/*/**/*.*"))
    files = [file for file in files if file.is_file() and file.suffix not in (".py", ".pyc")]
    for _ in range(count):
        sample = random.choice(files)
        text = sample.read_text(encoding="utf-8")
        for _ in range(random.randint(1, 3)):
            text = scrambled(random, text) if text else "-"
        (tmp_path / sample.name).write_text(text, encoding="utf-8")
        file = str(tmp_path / sample.name)
        told_well(capsys, "audit", file, "--time-limit", "0", "--jobs", "1")


@pytest.mark.release
@pytest.mark.parametrize("count", iterations(20, soak=250))
def test_any_configuration_is_read_or_refused(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], random: Random, count: int
) -> None:
    for _ in range(count):
        found: dict[str, Any] = json.loads(json.dumps(SETTINGS))
        mutate(random, found)
        # JSON is YAML.
        (tmp_path / "elasticsearch.yml").write_text(json.dumps(found))
        file = str(tmp_path / "elasticsearch.yml")
        told_well(
            capsys,
            "check",
            "elasticsearch",
            "--config",
            file,
            "--max-states",
            "20",
            "--partitions",
            "1",
        )
