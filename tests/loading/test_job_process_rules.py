"""A process takes a job only if it has the model that its caller has."""

import sys
from contextlib import ExitStack

import pytest

from splitbrain import check
from splitbrain.checks.hunt_runner import hunting, side_workers
from splitbrain.loading.job_process import OTHER_MODEL
from splitbrain.loading.registry import find_all
from splitbrain.loading.transfer import MARK, TransferError
from splitbrain.search.hunt.modes import HUNT_IN_MODEL
from splitbrain.semantics.watchdog import Watchdog
from tests.support.idle_worker import refusal_of
from tests.support.places import ROOT
from tests.support.placing import PLACES, Placer
from tests.support.quorums import build_pings
from tests.tiers.markers import marked

STARTERS = ("go", "go_threads", "java", "python", "rust", "tokio")
ADAPTERS = [
    "server.py", "syncobj.py", "etcd_raft/etcd_raft.py",
    "etcd_raft/store/etcd_store.py", "hashicorp_raft/hashicorp_raft.py", "openraft/openraft.py",
    "raft_rs/raft_rs.py",
    *(f"starters/{name}/adapter.py" for name in STARTERS),
]  # fmt: skip
#: A node may take one of two terms, of which the second is too high if SLACK is negative.
TWO_TERMS = (
    "return Outcome(evolve(s, term=next_term(s)))",
    "return [Outcome(evolve(s, term=term)) for term in (1, 2 if s.id.number == 2 else 1)]",
), ("node.term < 2 + SLACK", "node.term < 3 + SLACK")  # fmt: skip


@pytest.fixture
def patched(tmp_path, monkeypatch):
    """A model that violates its property only in this process."""
    monkeypatch.delenv(MARK)
    model = Placer("file", tmp_path, monkeypatch).run(lambda cls: cls(), *TWO_TERMS)
    monkeypatch.setattr(sys.modules[type(model).__module__], "SLACK", -1)
    yield model
    Placer.unload()


@pytest.mark.ci
def test_a_patched_model_has_the_same_finding_with_two_workers(patched, monkeypatch, capsys):
    monkeypatch.setattr(hunting, "ALONE_SECONDS", 0)
    walk = hunting.Hunter.walk
    # Only the second walk, which is the worker's, may find anything.
    monkeypatch.setattr(
        hunting.Hunter,
        "walk",
        lambda self, number, *rest, **named: (
            walk(self, number, *rest, **named) if number % 2 else {}
        ),
    )
    one, two = (check(patched, search="hunt", walks=20, workers=count) for count in (1, 2))
    assert one.verdict == two.verdict == "violated"
    assert one.report.results[0].run == two.report.results[0].run
    assert capsys.readouterr().err == f"warning: the hunt has no workers: {OTHER_MODEL}\n"


@pytest.mark.ci
def test_the_hunt_beside_a_search_gets_no_walks_of_another_model(patched):
    plan = check(patched).report.plan
    with ExitStack() as stack:
        helpers = side_workers.SideWorkers(stack, plan.searched(workers=2), HUNT_IN_MODEL)
        helpers.order(range(1))
        assert helpers.summary(0, Watchdog()) is None


def test_a_model_that_cannot_be_compared_is_not_sent(tmp_path):
    model = build_pings(tmp_path, "settings = Locked()", "class Locked(dict):\n    items = None")
    with pytest.raises(TransferError, match="cannot be compared"):
        refusal_of(model)


@pytest.mark.release
@pytest.mark.parametrize("place", marked(PLACES, ci=["file", "namespace"]))
def test_a_process_takes_a_model_from_any_place(tmp_path, monkeypatch, place):
    try:
        assert Placer(place, tmp_path, monkeypatch).run(lambda cls: refusal_of(cls())) == ""
    finally:
        Placer.unload()


@pytest.mark.ci
def test_loggers_locks_and_late_imports_do_not_cost_the_workers(tmp_path):
    above = "import logging, threading\nLOG = logging.getLogger('pings')\nLOCK = threading.Lock()"
    body = """\
def is_quorum(self, count):
    import colorsys, csv
    with LOCK:
        LOG.debug("counting")
    return count > colorsys.ONE_THIRD"""
    model = build_pings(tmp_path, body, above)
    model.is_quorum(1)
    assert refusal_of(model) == ""


@pytest.mark.release
@pytest.mark.parametrize("file", marked(ADAPTERS, ci=["server.py"]))
def test_every_example_adapter_keeps_its_workers(file):
    if "syncobj" in file:
        pytest.importorskip("pysyncobj")
    for model in find_all(str(ROOT / "examples/implementations" / file)):
        assert refusal_of(model.build({})) == ""
