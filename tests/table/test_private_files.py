"""A cached file is read only if it is whole, and no other user can have written it."""

import os

import pytest

from splitbrain.table.native import private_files

pytestmark = pytest.mark.skipif(os.name == "nt", reason="Windows has no such permissions")


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    folder = private_files.user_folder()
    assert private_files.make_folder(folder)
    private_files.write(folder, "file", b"content")
    assert private_files.read(folder, "file") == b"content"
    return folder


def test_the_folder_belongs_to_this_user(folder, tmp_path):
    assert folder == tmp_path / "splitbrain"
    assert folder.stat().st_mode & 0o777 == 0o700


def test_a_damaged_file_is_missing(folder):
    whole = (folder / "file").read_bytes()
    for damaged in (b"", whole[:-1], whole + b"\0", whole.replace(b"content", b"contest")):
        (folder / "file").write_bytes(damaged)
        assert private_files.read(folder, "file") is None


@pytest.mark.parametrize(("name", "mode"), [("file", 0o666), (".", 0o777)])
def test_a_file_that_others_can_write_is_missing(folder, name, mode):
    (folder / name).chmod(mode)
    assert private_files.read(folder, "file") is None


def test_the_file_of_another_user_is_missing(folder):
    if os.geteuid():
        pytest.skip("only root can give a file away")
    os.chown(folder / "file", 4321, -1)
    assert private_files.read(folder, "file") is None
