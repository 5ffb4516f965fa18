"""Kernels on disk: compiled by other processes, kept until a source changes, loaded and called."""

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from shutil import copytree, ignore_patterns
from typing import Any

import llvmlite.binding as llvm
import numpy as np
import pytest

from splitbrain.errors import SplitbrainError
from splitbrain.table.encoding import schema as arrays
from splitbrain.table.native import cache as compiling
from splitbrain.table.native import fingerprint, kernel_cache
from splitbrain.table.native.buffer import Block
from splitbrain.table.native.compiler import file_name, kernels, object_code
from splitbrain.table.native.kernel import Kernel
from splitbrain.table.native.translation import translate
from tests.support.cli_samples import write_model
from tests.support.places import ROOT
from tests.support.table_arrays import array_of

KERNEL = "schema.memo_put"
#: The functions that cache facts about files and the machine.
REMEMBERED = kernel_cache.folders, compiling._list, fingerprint.platform


#: The translations of all kernels. They take seconds, so they are made where a test needs them.
texts = cache(lambda: {name: str(translate(kernel)) for name, kernel in kernels().items()})


def forget() -> None:
    """Clear this process's caches of files."""
    for remembered in REMEMBERED:
        remembered.cache_clear()
    compiling._contents.clear()


@pytest.fixture
def place(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[Path]:
    """An empty folder for compiled code, and one kernel that is needed."""
    forget()
    folder = tmp_path / "kernels"
    monkeypatch.setattr(kernel_cache, "folders", lambda: (folder,))
    monkeypatch.setattr(compiling, "is_needed", lambda kernel, search: kernel == KERNEL)
    yield folder
    monkeypatch.undo()
    forget()


def put(folder: Path) -> Path:
    """Compile the one kernel into the folder, and list all."""
    folder.mkdir(mode=0o755, exist_ok=True)
    names = {name: file_name(name, text) for name, text in texts().items()}
    kernel_cache.write(folder, compiling._list(), "\n".join(names.values()).encode())
    kernel_cache.write(folder, names[KERNEL], object_code(texts()[KERNEL]))
    return folder / names[KERNEL]


def is_there() -> bool:
    compiling._contents.clear()
    return compiling.compiled()


def test_a_damaged_file_counts_as_missing(place: Path) -> None:
    assert not is_there()
    file = put(place)
    for name in (file, place / compiling._list()):
        whole = name.read_bytes()
        assert is_there()
        bits = [*range(0, len(whole), 97), len(whole) - 1]
        flipped = [whole[:at] + bytes([whole[at] ^ 4]) + whole[at + 1 :] for at in bits]
        for damaged in [b"", b"\n", whole[:-1], whole + b"\0", whole[:40], *flipped]:
            name.write_bytes(damaged)
            assert not is_there()
        name.write_bytes(whole)
    # The code of another kernel, whole.
    other = place / "schema.memo_move-0123456789abcdef.kernel"
    kernel_cache.write(place, other.name, b"code")
    other.replace(file)
    assert not is_there()


def test_code_that_others_may_have_written_is_not_read(
    monkeypatch: pytest.MonkeyPatch, place: Path
) -> None:
    file = put(place)
    assert is_there()
    for changed, mode in ((file, 0o644), (place, 0o755)):
        for others in (0o020, 0o002):
            changed.chmod(mode | others)
            assert not is_there()
        changed.chmod(mode)
        assert is_there()
    monkeypatch.setattr(os, "geteuid", lambda: os.getuid() + 1)
    assert is_there() == (os.getuid() == 0)


@pytest.mark.skipif(
    os.name != "posix" or os.geteuid() != 0,
    reason="not on this machine: only root gives files away",
)
def test_code_of_another_user_is_not_read(place: Path) -> None:
    file = put(place)
    for planted in (file, place):
        os.chown(planted, 4321, -1)
        assert not is_there() and (planted == file or kernel_cache.writable_folder() is None)
        os.chown(planted, 0, -1)
        assert is_there()


def test_the_kernel_cache_avoids_unsuitable_folders(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    beside = Path(kernel_cache.__file__).parent / "__pycache__/kernels"

    def folders() -> list[Path]:
        kernel_cache.folders.cache_clear()
        return list(kernel_cache.folders())

    try:
        monkeypatch.setenv("HOME", str(tmp_path))
        monkeypatch.setenv("XDG_CACHE_HOME", "relative/path")
        at_home = tmp_path / ".cache/splitbrain/kernels"
        assert folders() == [beside, at_home]
        monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "x"))
        assert folders() == [beside, tmp_path / "x/splitbrain/kernels"]
        monkeypatch.delenv("XDG_CACHE_HOME")
        monkeypatch.delenv("HOME")
        monkeypatch.setattr("pwd.getpwuid", lambda uid: {}[uid])
        assert folders() == [beside]
    finally:
        kernel_cache.folders.cache_clear()


@pytest.mark.release
@pytest.mark.skipif(
    os.name != "posix" or os.geteuid() != 0,
    reason="not on this machine: only root gives files away",
)
def test_where_nothing_can_be_kept_code_serves_one_run(tmp_path: Path) -> None:
    for folder in ("checker", "deployments", "properties", "traces"):
        place = tmp_path / "splitbrain" / (folder if folder in ("properties", "traces") else "")
        copytree(ROOT / folder, place, ignore=ignore_patterns("__pycache__"), dirs_exist_ok=True)
    planted = tmp_path / "splitbrain/table/native/__pycache__/kernels"
    planted.mkdir(parents=True)
    os.chown(planted, 4321, -1)
    (tmp_path / "tmp").mkdir()
    env = {**os.environ, "PYTHONPATH": str(tmp_path), "XDG_CACHE_HOME": "/dev/null"}
    command = [sys.executable, "-c", LOADED, "check", write_model(tmp_path)]
    done = subprocess.run(
        [*command, "--engine", "table", "--json"], capture_output=True, text=True, check=True,
        env={**env, "TMPDIR": str(tmp_path / "tmp")}, cwd=tmp_path,
    )  # fmt: skip
    assert json.loads(done.stdout)["engine"] == "table" and "bfs.expand_block" in done.stderr
    assert not list(planted.iterdir()) and not list((tmp_path / "tmp").iterdir())


def test_compiling_can_be_ended(place: Path) -> None:
    with compiling.Compilation("all") as compilation:
        assert not compilation.is_done()
    assert compilation._process.returncode == -signal.SIGKILL and not list(place.glob("*.part"))


def test_a_compilation_failure_is_reported(monkeypatch: pytest.MonkeyPatch, place: Path) -> None:
    monkeypatch.setattr(compiling, "_list", lambda: "0123456789abcdef.kernels")
    with pytest.raises(SplitbrainError, match="source changed during compilation"):
        compiling.compile_all()
    assert not list(place.iterdir())


def test_files_that_another_version_uses_stay(place: Path) -> None:
    """Foreign files stay too: only our own unused files are removed."""
    place.mkdir()
    old = time.time() - 31 * 24 * 3600
    kernel_cache.write(place, "used.kernels", b"shared-1.kernel theirs-1.kernel\n")
    kernel_cache.write(place, "unused.kernels", b"shared-1.kernel stale-1.kernel\n")
    names = ["shared-1.kernel", "theirs-1.kernel", "stale-1.kernel", "left.kernel.7.part"]
    for name in [*names, "my.thesis-final.o"]:
        (place / name).touch()
        os.utime(place / name, (old, old))
    os.utime(place / "unused.kernels", (old, old))
    (place / "new-1.kernel").touch()
    kernel_cache.remove_unused(place)
    assert {file.name for file in place.iterdir()} == {
        "used.kernels", "shared-1.kernel", "theirs-1.kernel", "new-1.kernel", "my.thesis-final.o"
    }  # fmt: skip


def test_a_list_that_is_read_counts_as_used(place: Path) -> None:
    place.mkdir()
    kernel_cache.write(place, "a.kernels", b"")
    os.utime(place / "a.kernels", (0, 0))
    assert kernel_cache.read("a.kernels") == b""
    assert (place / "a.kernels").stat().st_mtime > time.time() - 24 * 3600


CPUINFO = """\
processor\t: 0
vendor_id\t: GenuineIntel
cpu family\t: 6
model\t\t: 106
model name\t: Intel(R) Xeon(R)
stepping\t: 6
cpu MHz\t\t: {mhz}
flags\t\t: fpu avx2 {flags}
power management:

processor\t: 1
vendor_id\t: GenuineIntel
"""


def test_processors_with_different_features_are_distinguished(tmp_path: Path) -> None:
    def told(text: str) -> tuple[str, ...]:
        (tmp_path / "cpuinfo").write_text(text)
        return fingerprint.processor(tmp_path / "cpuinfo")

    one = told(CPUINFO.format(mhz=2000, flags="avx512f"))
    assert one == told(CPUINFO.format(mhz=3100, flags="avx512f"))
    assert one != told(CPUINFO.format(mhz=2000, flags=""))
    assert one != told(CPUINFO.format(mhz=2000, flags="avx512f").replace("106", "107"))


@pytest.mark.parametrize(
    "text",
    ["", "Features\t: fp asimd\n", CPUINFO.partition("flags")[0], CPUINFO.partition("power")[0],
     CPUINFO.replace("flags", "flags" * 1000), "\xff"],
    ids=["nothing", "another processor", "no flags", "cut off", "longer than a page", "no text"],
)  # fmt: skip
def test_llvm_describes_the_processor_if_cpuinfo_does_not(
    tmp_path: Path, text: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "cpuinfo").write_bytes(text.encode("latin-1"))
    found = fingerprint.processor(tmp_path / "cpuinfo")
    monkeypatch.setattr(fingerprint, "processor", lambda: found)
    *_, name, features = fingerprint.platform.__wrapped__()
    assert name == llvm.get_host_cpu_name() and features == fingerprint.features()


def test_another_processor_has_other_files(monkeypatch: pytest.MonkeyPatch, place: Path) -> None:
    before = compiling._list(), file_name(KERNEL, texts()[KERNEL])
    monkeypatch.setattr(fingerprint, "processor", lambda: ("another",))
    forget()
    after = compiling._list(), file_name(KERNEL, texts()[KERNEL])
    assert before[0] != after[0] and before[1] != after[1]


@pytest.mark.release
@pytest.mark.parametrize("search", ["bfs", "dfs", "random"])
def test_a_search_loads_only_kernels_that_it_needs(tmp_path: Path, search: str) -> None:
    """Others would be compiled while it waits."""
    command = [sys.executable, "-c", LOADED, "check", write_model(tmp_path)]
    command += ["--engine", "table", "--search", search, "--workers", "1", "--json"]
    done = subprocess.run(command, capture_output=True, text=True, check=True)
    loaded = done.stderr.split()
    assert len(loaded) > 5
    assert all(compiling.is_needed(kernel, search) for kernel in loaded)
    assert ("random_walks.walk" in loaded) == (search == "random")


#: Runs the command, then names the kernels that this loaded.
LOADED = """\
import sys
from splitbrain.cli.main import run
from splitbrain.table.native import cache as compiling
run(sys.argv[1:])
print(*compiling._loaded, file=sys.stderr)
"""


def test_a_kernel_is_given_arrays_as_they_are() -> None:
    memo = Block("int64", 8, 2)
    for key in (5, 13, 2**62 - 1):
        arrays.memo_put(memo, key, -key)
    found = array_of(memo)
    assert sorted(map(tuple, found[found[:, 0] != 0].tolist())) == [
        (5, -5), (13, -13), (2**62 - 1, 1 - 2**62)
    ]  # fmt: skip
    assert [arrays.memo_get(found, key) for key in (5, 13, 2**62 - 1, 6)] == [
        -5,
        -13,
        1 - 2**62,
        -1,
    ]


@pytest.mark.parametrize(
    "memo",
    [Block("int32", 8, 2), Block("int64", 16), np.zeros((8, 2), dtype=np.int64), []],
    ids=["type", "axes", "not a block", "no array"],
)
def test_an_array_of_the_wrong_type_is_refused(memo: Any) -> None:
    put = Kernel(arrays.memo_put.function)
    with pytest.raises(TypeError, match=r"memo_put: combinations must be an array of int64 with 2"):
        put(memo, 1, 1)
