"""Memory figures from the kernel's files, compared with psutil's."""

import subprocess
import sys
from pathlib import Path

import numpy as np
import psutil
import pytest

from splitbrain.host import memory
from splitbrain.host.memory import available, group_room, peak, resident

MEGABYTE = 1 << 20


@pytest.mark.parametrize("statm", ["/proc/self/statm", "/nowhere"])
def test_resident_memory_agrees_with_psutil(statm: str) -> None:
    before = resident(Path(statm))
    assert abs(before - psutil.Process().memory_info().rss) < 4 * MEGABYTE
    block = np.ones(64 * MEGABYTE, dtype=np.int8)
    assert 60 * MEGABYTE < resident(Path(statm)) - before < 80 * MEGABYTE
    assert peak() > before + len(block) - 4 * MEGABYTE


@pytest.mark.parametrize("meminfo", ["/proc/meminfo", "/nowhere"])
def test_available_memory_agrees_with_psutil(meminfo: str) -> None:
    # Others take and give back memory meanwhile.
    assert available(Path(meminfo)) == pytest.approx(psutil.virtual_memory().available, rel=0.2)


def test_available_memory_is_read_from_meminfo(tmp_path: Path) -> None:
    told = tmp_path / "meminfo"
    told.write_text(
        "MemTotal: 9000 kB\nMemFree: 10 kB\nMemAvailable: 7000 kB\nHugePages_Total: 0\n"
    )
    assert available(told) == 7000 << 10


@pytest.mark.parametrize(
    "text",
    ["", "MemTotal: 9000 kB\n", "MemTotal: 9000 kB\nMemAvailable: 9001 kB\n", "no figures", "a: b\n",
     "MemTotal: 9000 kB\nMemAvailable: 0 kB\n", "MemTotal: many\nMemAvailable: few\n",
     "MemTotal:\nMemAvailable:\n"],
    ids=["empty", "old", "more than all", "no figures", "others", "nothing", "words", "blank"],
)  # fmt: skip
def test_psutil_is_the_fallback_for_an_unusable_meminfo(tmp_path: Path, text: str) -> None:
    told = tmp_path / "meminfo"
    told.write_text(text)
    assert available(told) > 9001 << 10


@pytest.mark.parametrize("text", ["", "12", "x y z"])
def test_the_resident_size_falls_back_to_psutil(tmp_path: Path, text: str) -> None:
    told = tmp_path / "statm"
    told.write_text(text)
    assert resident(told) > 20 * MEGABYTE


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
