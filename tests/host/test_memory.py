"""The memory that this process uses, and that it may still obtain."""

import mmap
import os
import subprocess
import sys
from pathlib import Path

import numpy as np
import psutil
import pytest

from splitbrain.host import memory
from splitbrain.host.memory import available, group_room, peak, resident

MEGABYTE = 1 << 20


def test_resident_memory_follows_an_allocation() -> None:
    # `malloc` could reuse resident memory that an earlier test has freed.
    block = np.frombuffer(mmap.mmap(-1, 64 * MEGABYTE), dtype=np.int8)
    before = resident()
    block.fill(1)
    assert 60 * MEGABYTE < resident() - before < 80 * MEGABYTE
    assert peak() > before + len(block) - 4 * MEGABYTE


def test_a_simulated_process_id_is_not_measured(monkeypatch: pytest.MonkeyPatch) -> None:
    """The sandbox of a lock replaces `os.getpid`."""
    monkeypatch.setattr("os.getpid", lambda: 1 << 30)
    monkeypatch.setattr(memory, "peak", lambda: 0)
    memory._process.cache_clear()
    assert resident() > MEGABYTE


@pytest.mark.skipif(sys.platform != "linux", reason="not on this machine: there is no /proc")
@pytest.mark.parametrize("text", [None, "", "no figures", "MemTotal: many\nMemAvailable: few\n"])
def test_an_unusable_proc_gives_the_defaults(monkeypatch, tmp_path: Path, text: str | None) -> None:
    folder = tmp_path / str(os.getpid())
    if text is not None:
        folder.mkdir()
        for file in (tmp_path / "meminfo", folder / "stat", folder / "statm"):
            file.write_text(text)
    monkeypatch.setattr(psutil, "PROCFS_PATH", str(tmp_path))
    monkeypatch.setattr(memory, "_process", memory._process.__wrapped__)
    monkeypatch.setattr(memory, "peak", lambda: 7)
    assert (resident(), available()) == (7, 0)


@pytest.mark.parametrize(
    ("line", "root", "limit", "used"),
    [
        ("0::/box/inner\n", "", "memory.max", "memory.current"),
        ("3:cpu:/\n4:memory:/box/inner\n", "memory", "memory.limit_in_bytes", "memory.usage_in_bytes"),
    ],
    ids=["v2", "v1"],
)  # fmt: skip
def test_limits_of_all_groups_around_it_count(
    tmp_path: Path, line: str, root: str, limit: str, used: str
) -> None:
    """A group's file cache does not count as used memory."""
    (tmp_path / "own").write_text(line)
    box = tmp_path / root / "box"
    (box / "inner").mkdir(parents=True)
    for group, most in ((box, "5000"), (box / "inner", "max")):
        (group / limit).write_text(f"{most}\n")
        (group / used).write_text("3000\n")
    (box / "memory.stat").write_text("anon 2000\ninactive_file 700\nactive_file 300\n")
    assert list(group_room(tmp_path / "own", tmp_path)) == [3000]
    assert list(group_room(tmp_path / "nothing", tmp_path)) == []


@pytest.mark.skipif(sys.platform == "win32", reason="not on this machine: there is no ulimit")
def test_a_limit_on_the_process_counts() -> None:
    """Asked of a process of its own, for the limit cannot be taken back."""
    script = (
        "import resource; from splitbrain.host.memory import obtainable;"
        f"resource.setrlimit(resource.RLIMIT_AS, ({400 * MEGABYTE},) * 2); print(obtainable())"
    )
    told = subprocess.run(
        [sys.executable, "-c", script], capture_output=True, text=True, check=True
    )
    assert 200 * MEGABYTE < int(told.stdout) < 400 * MEGABYTE


def test_all_available_memory_is_obtainable_without_any_limit(monkeypatch):
    monkeypatch.setattr(memory, "available", lambda: 5 * MEGABYTE)
    monkeypatch.setattr(memory, "group_room", lambda: iter(()))
    monkeypatch.setattr(memory, "_address_space", lambda: iter(()))
    assert memory.obtainable() == 5 * MEGABYTE
