"""The audit of whole deployments."""

import re

import pytest

from tests.support.places import ROOT, SHARED
from tests.support.systems import audited, inventory, needs_corpus

#: Model-labelled: each cluster's system, its number of servers, and whether the files allow a verdict.
DEPLOYMENTS = {
    "01-swarm-es5": [("Elasticsearch", 3, False), ("Elasticsearch", None, True)],
    "02-compose-es7": [("Elasticsearch", 3, False)],
    "03-swarm-sentinel": [("Redis", 6, False)],
    "04-k8s-mongodb": [("MongoDB", 3, True)],
    "05-compose-mongodb": [("MongoDB", 3, True)],
    "06-pods-etcd": [("etcd", 3, True), ("etcd", 3, True)],
    "08-vagrant-es6": [("Elasticsearch", None, True)],
    "09-compose-es8": [("Elasticsearch", 2, True)],
}


@needs_corpus
@pytest.mark.parametrize("folder", DEPLOYMENTS)
def test_a_deployment(folder):
    found = audited(SHARED / "deployments" / folder)
    seen = [(p.target.system.title, p.target.cluster.size, bool(p.checks)) for p in found]
    assert seen == DEPLOYMENTS[folder]


@needs_corpus
@pytest.mark.parametrize(
    "folder", sorted(SHARED.glob("deployments/*/")), ids=lambda path: path.name
)
def test_no_deployment_goes_unreported(folder):
    assert audited(folder) or inventory(folder).found.problems


@pytest.mark.release
def test_the_page_shows_the_diagram_that_the_command_draws(command, tmp_path, monkeypatch):
    page = (ROOT / "docs/operators/check-my-cluster.md").read_text(encoding="utf-8")
    (tmp_path / "examples").symlink_to(ROOT / "examples")
    monkeypatch.chdir(tmp_path)
    (line,) = re.findall(r"^splitbrain (audit examples/.* --out .*)", page, re.MULTILINE)
    assert command(*line.split()) == 12
    assert (tmp_path / "found/search.svg").read_text() == (
        ROOT / "docs/images/audit.svg"
    ).read_text()


@needs_corpus
def test_an_unknown_etcd_image_is_a_guess():
    compose, _ = audited(SHARED / "deployments/06-pods-etcd")
    assert "elcolio/etcd passes its settings" in compose.target.cluster.doubt
