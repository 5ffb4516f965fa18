"""splitbrain recognises its own files, and no others."""

import os
import shutil
import struct
import zlib
from pathlib import Path

import pytest

from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats.files import remove_own, require_expendable, write_whole
from splitbrain.traces.formats.signatures import is_signed
from tests.compatibility.frozen import archived
from tests.support.places import ROOT

TEXT_FORMATS = [".svg", ".html", ".mmd", ".dot", ".txt", ".trace", ".json"]
RUN = archived("130c6fc9", "runs.tar.xz")["cluster.trace"].encode()
needs_graphviz = pytest.mark.skipif(not shutil.which("dot"), reason="Graphviz is not installed")


def written(command, folder, suffixes, *arguments):
    files = [folder / f"run{suffix}" for suffix in suffixes]
    assert command(*arguments, *(f"--out={file}" for file in files)) in (0, 12), command.err
    return {file.suffix: file.read_bytes() for file in files}


@pytest.mark.release
@pytest.mark.parametrize(
    "arguments",
    [
        "check bully/leader-on-each-side",
        "simulate raft --nodes 1",
        "check examples/nightly_job.py --set pauses=1 --workers 1",
        "replay tests/errata/runs/one-ballot.trace --model examples/errata/epaxos.py:OneBallot",
    ],
)
def test_a_run_is_ours_until_the_user_adds_to_it(arguments, command, tmp_path, monkeypatch):
    monkeypatch.chdir(ROOT)
    for suffix, content in written(command, tmp_path, TEXT_FORMATS, *arguments.split()).items():
        assert is_signed(content), suffix
        assert is_signed(content.replace(b"\n", b"\r\n")), suffix
        assert not is_signed(content + b"# my notes\n"), suffix
        assert not is_signed(b"# my notes\n" + content), suffix


@pytest.mark.parametrize("lease", ["lease 4 s (seen by the store)", "the lock never expires"])
def test_the_text_of_a_lock_from_0_11_0_is_ours(lease):
    head = f"job.py:Job\n{lease}, grace 4 s, takeover 8 s\n3 contenders over 26 s; no faults\n"
    assert is_signed(f"{head}\ntime  holders  event\n 0 s  n1       holds the lock\n".encode())


@needs_graphviz
def test_the_pictures_of_graphviz_are_signed_and_stay_valid(command, ring, tmp_path):
    files = written(command, tmp_path, [".png", ".pdf"], "check", ring, "--set", "keep=true")
    assert all(map(is_signed, files.values()))
    kinds = []
    rest = files[".png"][8:]
    while rest:
        end = 8 + struct.unpack_from(">I", rest)[0]
        assert struct.unpack_from(">I", rest, end) == (zlib.crc32(rest[4:end]),)
        kinds.append(rest[4:8])
        rest = rest[end + 4 :]
    assert (kinds[0], kinds[1], kinds[-1]) == (b"IHDR", b"tEXt", b"IEND")
    offset = int(files[".pdf"].split()[-2])
    first_words = files[".pdf"][offset:].split()[:3]
    assert b"xref" in first_words or b"obj" in first_words


@pytest.mark.parametrize(
    ("release", "archive"),
    [("34e2fff", "traces.tar.xz"), ("9680424", "traces.tar.xz"), ("130c6fc9", "runs.tar.xz")],
)
def test_the_runs_of_earlier_releases_are_ours(release, archive):
    runs = archived(release, archive)
    assert runs and all(is_signed(text.encode()) for text in runs.values())


@pytest.mark.parametrize(
    "content",
    [
        b"",
        b"notes\n3 nodes fail, says splitbrain\n",
        b'{"#meta": {"format": "ITF", "source": "Raft.tla"}, "vars": [], "states": []}\n',
        b'<svg xmlns="http://www.w3.org/2000/svg" width="9pt" height="9pt" viewBox="0 0 9 9"></svg>\n',
        b'<!doctype html>\n<html lang="en">\n<head>\n<title>splitbrain</title>\n</html>\n',
        b"digraph trace {\n\ta -> b\n}\n",
        b"sequenceDiagram\n    participant p1 as n1\n    p1->>p1: vote\n",
        b'model = "raft"\n\n 1  n1 election_timeout\n',
        b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR" + bytes(40),
        b"%PDF-1.5\nstartxref\n9\n%%EOF\n",
        b"(set-logic ALL)\n(check-sat)\n",
    ],
)
def test_another_file_of_the_same_format_is_neither_replaced_nor_removed(content, tmp_path):
    file = tmp_path / "file"
    file.write_bytes(content)
    assert not remove_own(file)
    with pytest.raises(TraceError, match="splitbrain did not write it"):
        write_whole(file, RUN)
    assert file.read_bytes() == content


def test_a_link_is_the_users_wherever_it_points(tmp_path):
    (tmp_path / "run.trace").write_bytes(RUN)
    for target in ("run.trace", "absent"):
        link = tmp_path / f"to-{target}"
        link.symlink_to(target)
        assert not remove_own(link) and link.is_symlink()
    assert remove_own(tmp_path / "run.trace")
    assert not remove_own(tmp_path / "run.trace")


def test_a_file_that_cannot_be_read_stays(tmp_path, monkeypatch):
    def refuse(*arguments):
        raise PermissionError

    (tmp_path / "run.trace").write_bytes(RUN)
    monkeypatch.setattr(Path, "open", refuse)
    assert not remove_own(tmp_path / "run.trace")


def test_a_pipe_is_neither_read_nor_replaced(tmp_path):
    os.mkfifo(tmp_path / "pipe")
    assert not remove_own(tmp_path / "pipe")
    with pytest.raises(TraceError, match="a device or a pipe"):
        write_whole(tmp_path / "pipe", RUN, is_named=True)


def test_an_input_that_is_absent_hides_no_other(tmp_path):
    file = tmp_path / "run.trace"
    file.write_bytes(RUN)
    with pytest.raises(TraceError, match="also an input"):
        require_expendable(file, ["absent", "", "a\0b", file])
