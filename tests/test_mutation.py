"""The benchmark that plants faults."""

import ast
import re
from pathlib import Path

import pytest

import splitbrain
from benchmarks.mutation import trials
from benchmarks.mutation.faults import GRANTS, draw, mutations_of
from tests.support.places import ROOT
from tests.support.systems import write

PACKAGE = Path(splitbrain.__file__).parent
QUORUM = """
def leads(votes, is_up):
    return "→" and votes > 1 and is_up

def unused(votes):
    return not votes
"""
TESTS = """
from toy.quorum import leads

def test_one_vote_is_too_few(): assert not leads(1, True)
def test_fails_anyway(): assert leads(0, False)
"""


def test_the_faults_cover_the_table_of_the_architecture():
    page = (ROOT / "ARCHITECTURE.md").read_text(encoding="utf-8")
    table = page.partition("| result | granted in |")[2].partition("\n\n")[0]
    for name in re.findall(r"`([\w/]+\.py)", table):
        assert any(file.endswith(name) for file in GRANTS), name
    for file, functions in GRANTS.items():
        source = (PACKAGE / file).read_text(encoding="utf-8")
        assert all(f"def {function}(" in source for function in functions), file


@pytest.mark.release
def test_a_seed_gives_the_same_faults_and_each_changes_its_file():
    mutations = draw(PACKAGE, 40, seed=0)
    assert len(set(mutations)) == 40
    assert mutations == draw(PACKAGE, 40, seed=0) != draw(PACKAGE, 40, seed=1)
    for mutation in mutations:
        source = (PACKAGE / mutation.file).read_bytes()
        assert ast.dump(ast.parse(mutation.planted(source))) != ast.dump(ast.parse(source))


@pytest.mark.release
def test_only_a_test_that_passes_without_a_fault_can_catch_it(tmp_path, monkeypatch):
    monkeypatch.delenv("PYTEST_XDIST_WORKER", raising=False)
    package = write(tmp_path / "toy", {"quorum.py": QUORUM})
    checkout = write(tmp_path / "checkout", {"test_toy.py": TESTS})
    mutations = list(mutations_of(package, "quorum.py"))
    covering, failing = trials.measure_coverage(package, mutations, checkout, [])
    assert failing == ["test_toy.py::test_fails_anyway"]
    fates = {
        mutation.faulty: trials.try_fault(package, mutation, checkout, covering[mutation], [])[0]
        for mutation in mutations
    }
    assert fates == {
        "votes > 1 and is_up": "survived",
        "'→' and is_up": "caught",
        "'→' and votes > 1": "survived",
        "votes >= 1": "caught",
        "votes": "unreached",
    }
    failing_anyway = trials.try_fault(package, mutations[0], checkout, failing, [])
    assert failing_anyway == ("unreliable", failing[0])
