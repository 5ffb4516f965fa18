"""Checkpoints and verified scopes depend on a model's code, but not on its comments or layout."""

import copy
from pathlib import Path

import pytest

from splitbrain.migrations import checkpoints
from splitbrain.models.raft import model as raft
from splitbrain.search.checkpoints.code_digest import code_digest, text_digest
from splitbrain.search.reductions import verified
from tests.compatibility.digests import record_same_transitions

#: The syntax for which `ast.dump` differs between versions of Python.
SAMPLE = b"""
class Node:
    def show(self, *, width, fill=None):
        match fill:
            case None:
                return f"{self!r:>{width}}" "" f"{width=}", [], {**vars()}
        return
"""
RAFT = Path(raft.__file__).read_bytes()
COMMENTED = b"# A comment.\n\n" + RAFT.replace(b'"""', b'"""Reworded. ', 1)
EDITED = RAFT + b"LIMIT = 1\n"
#: The text digests of the Raft model in two releases.
RAFT_0_2_0 = "451b9bbeb73594627270cfe0b24c51ab4d235315b6b6005774a377ce8c8318a4"
RAFT_0_5_0 = "58d24fa4af89a60802bae528e7c7eac6b3877ceada5ab145be74d1e05738073a"


@pytest.fixture
def raft_file(tmp_path, monkeypatch):
    """A file that stands for the source of the Raft model."""
    file = tmp_path / "model.py"
    monkeypatch.setattr(raft, "__file__", str(file))
    return file


def resumes(digest, **parameters):
    stored = {f"splitbrain:{raft.__name__}": [digest]}
    return checkpoints.ReleasedCode(raft.Raft, parameters).find_change(stored) is None


@pytest.mark.smoke
def test_every_python_gives_the_digest_that_0_5_0_stored_on_python_3_11():
    assert code_digest(SAMPLE) == "10317bc8c650b2a3a7bb7ba207f8ca0d61b342bc2e2e39c9c0b6d4a6bc671cf2"


def test_different_code_has_different_digests():
    sources = [b"x = 1", b"x = 1.0", b"x = True", b"x = '1'", b"x = None", b"x = ''", b"\0", b"("]
    sources += [b"x[1:]", b"x[:1]", b"f'{x}'", b"f'{x} '", b"if x:\n a\n b", b"if x:\n a\nb"]
    assert len({code_digest(source) for source in sources}) == len(sources)


@pytest.mark.release
@pytest.mark.parametrize(
    "digest", [RAFT_0_2_0, RAFT_0_5_0, code_digest(RAFT), checkpoints.digest_of_0_5_0(RAFT)]
)
def test_only_an_edit_of_code_outdates_a_checkpoint(raft_file, digest):
    raft_file.write_bytes(COMMENTED)
    assert resumes(digest)
    raft_file.write_bytes(EDITED)
    assert not resumes(digest)


def test_a_checkpoint_from_before_the_correction_of_check_quorum_is_outdated(raft_file):
    raft_file.write_bytes(COMMENTED)
    assert not resumes(RAFT_0_2_0, check_quorum="True")
    assert resumes(code_digest(RAFT), check_quorum="True")


@pytest.mark.release
def test_an_edit_recorded_as_having_the_same_transitions_resumes(raft_file, monkeypatch):
    digests = copy.deepcopy(checkpoints._released_digests())
    monkeypatch.setattr(checkpoints, "_released_digests", lambda: digests)
    record_same_transitions(digests["modules"][raft.__name__], RAFT, EDITED)
    raft_file.write_bytes(EDITED)
    assert resumes(RAFT_0_2_0)
    assert resumes(RAFT_0_5_0)
    assert not resumes(text_digest(b"never released"))


def test_only_an_edit_of_code_outdates_a_verified_scope(raft_file):
    def digests(source):
        raft_file.write_bytes(source)
        return verified._source.__wrapped__(raft.__name__)

    assert digests(COMMENTED) == digests(RAFT)
    assert digests(EDITED) != digests(RAFT)
