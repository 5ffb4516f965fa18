"""A proof ignores `@assumes`, so a run that the assumption rules out is no counterexample."""

import pytest

from splitbrain.proofs import Verdict, prove
from tests.proofs.support import load

MODEL = """
from attrs import frozen
from splitbrain import Id, Protocol, assumes, invariant

@frozen
class Cache:
    id: Id
    has_copy: bool = False

@invariant
def kept(nodes):
    return any(node.has_copy for node in nodes)

@frozen
class Copies(Protocol[Cache]):
    properties = (kept,)

    def initial(self, id):
        return Cache(id, True)

    def boot(self, id):
        return Cache(id)

@frozen
class Assuming(Copies):
    @assumes()
    def few_failures(self, nodes):
        return 2 * sum(not node.has_copy for node in nodes) < len(nodes)
"""


@pytest.mark.parametrize(
    ("name", "verdict"), [("Copies", Verdict.VIOLATED), ("Assuming", Verdict.NOT_PROVED)]
)
def test_a_run_beyond_an_assumption_violates_nothing(tmp_path, name, verdict):
    report = prove(getattr(load(tmp_path, MODEL), name)(), "kept")
    assert report.verdict is verdict
    assert ("@assumes" in report.reason) == (name == "Assuming")
