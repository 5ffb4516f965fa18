"""A file is replaced whole or not at all, and no other file is harmed.

`click.open_file(atomic=True)` installs half a file after an interrupt. `boltons.fileutils.atomic_save`
replaces the wrong file behind a linked folder, leaves its part on a full disk, and writes nothing on a
file system without `fsync` or `chmod`.
"""

import errno
import os
import stat
import sys

import pytest

from splitbrain.traces.formats.replacing import replacing

pytestmark = pytest.mark.skipif(
    sys.platform == "win32",
    reason="not on this machine: it has no modes and no limit on file sizes",
)


@pytest.fixture
def target(tmp_path):
    (tmp_path / "out").write_bytes(b"old")
    return tmp_path / "out"


def write(target, **options):
    with replacing(target, "out.part", **options) as file:
        file.write(b"new content")


def contents(folder):
    return {file.name: file.read_bytes() for file in folder.iterdir()}


def test_an_interrupt_leaves_the_old_file(target):
    with pytest.raises(KeyboardInterrupt), replacing(target, "out.part") as file:
        file.write(b"half")
        raise KeyboardInterrupt
    assert contents(target.parent) == {"out": b"old"}


def test_a_full_disk_leaves_only_the_old_file(target):
    import resource

    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    with pytest.raises(OSError, match="too large"):
        try:
            resource.setrlimit(resource.RLIMIT_FSIZE, (4, limits[1]))
            write(target)
        finally:
            resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    assert contents(target.parent) == {"out": b"old"}


def test_the_parent_of_a_linked_folder_is_not_confused_with_that_of_the_link(target, tmp_path):
    (tmp_path / "far/inner").mkdir(parents=True)
    (tmp_path / "link").symlink_to("far/inner")
    write(tmp_path / "link/../out")
    assert target.read_bytes() == b"old"
    assert (tmp_path / "far/out").read_bytes() == b"new content"


def test_a_link_is_replaced_and_not_followed(target, tmp_path):
    (tmp_path / "link").symlink_to(target)
    write(tmp_path / "link")
    assert contents(tmp_path) == {"out": b"old", "link": b"new content"}


@pytest.mark.parametrize("call", ["fsync", "chmod"])
def test_a_file_system_may_lack_a_call(monkeypatch, target, call):
    def unsupported(*args):
        raise OSError(errno.ENOTSUP, "not supported")

    with monkeypatch.context() as patch:
        patch.setattr(os, call, unsupported)
        write(target)
    assert contents(target.parent) == {"out": b"new content"}


@pytest.mark.parametrize(
    ("umask", "options", "mode"),
    [
        (0o002, {}, 0o664),
        (0, {"permissions": 0o644}, 0o644),
        (0o077, {"permissions": 0o644}, 0o600),
    ],
)
def test_the_umask_restricts_the_permissions(target, umask, options, mode):
    target.chmod(0o777)
    before = os.umask(umask)
    try:
        write(target, **options)
    finally:
        os.umask(before)
    assert stat.S_IMODE(target.stat().st_mode) == mode
