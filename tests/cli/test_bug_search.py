"""`splitbrain bugs` with a system, a release and words."""

import re

import pytest

from tests.support.places import ROOT


def names(command, *terms):
    return {bug["name"] for bug in command.json("bugs", *terms)["bugs"]}


@pytest.mark.parametrize(
    ("terms", "models"),
    [
        (["ZooKeeper"], {"zab"}),
        (["--model", "zookeeper"], {"zab"}),
        (["redis"], {"redis-cluster", "redis-sentinel"}),
        (["opensearch", "2.8"], {"elasticsearch-zen2", "elasticsearch-shards"}),
        (["search", "elasticsearch", "6.8"], {"elasticsearch", "elasticsearch-shards"}),
    ],
)
def test_a_system_has_its_usual_name(command, terms, models):
    assert {name.partition("/")[0] for name in names(command, *terms)} == models


@pytest.mark.parametrize(
    ("release", "listed"),
    [("3.4", True), ("3.8.4", True), ("3.8.5", False), ("3.9.1", True), ("v3.10.0", False)],
)
def test_a_release_omits_the_bugs_that_it_has_fixed(command, release, listed):
    assert ("zab/epoch-written-before-history" in names(command, "zk", release)) == listed


def test_all_words_must_match_and_each_bug_takes_one_line(command):
    assert command("bugs", "zookeeper", "4643", "currentepoch") == 0
    first, *_, total = command.out.splitlines()
    assert first.startswith("zab/epoch-written-before-history ") and "fixed in 3.8.5" in first
    assert total.startswith(f"{len(command.out.splitlines()) - 1} bug")
    assert not names(command, "zookeeper", "4643", "sentinel")


def test_a_release_needs_its_system(command):
    assert command("bugs", "3.5.2") == 2 and "its system" in command.err


def test_the_rows_on_the_page_for_outages_exist(command):
    page = (ROOT / "docs/operators/broken-cluster.md").read_text(encoding="utf-8")
    cited = {*re.findall(r"`([a-z\d-]+/[a-z\d-]+)`", page)}
    assert len(cited) > 25 and cited <= names(command)
