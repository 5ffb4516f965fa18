"""The Elasticsearch drivers. Only the release tests need a server."""

import os
from functools import partial
from types import SimpleNamespace

import pytest

from splitbrain.checks.plan import requested_environment
from splitbrain.errors import UsageError
from splitbrain.models.elasticsearch.driver import ZenDriver
from splitbrain.models.elasticsearch.model import Elasticsearch
from splitbrain.models.elasticsearch_zen2.driver import Zen2Driver, two_clusters
from splitbrain.models.elasticsearch_zen2.model import ElasticsearchZen2
from splitbrain.reproduce import servers, symptoms, waiting
from splitbrain.reproduce.client import Client
from splitbrain.reproduce.jobs import prepare
from splitbrain.reproduce.sandbox import run_isolated
from splitbrain.reproduce.script import Milestone
from splitbrain.semantics.system import System
from tests.reproduce import samples
from tests.reproduce.prediction import Input, Prediction
from tests.support.places import ROOT
from tests.support.servers import require

ZEN = Elasticsearch(established=1, minimum_master_nodes=2)
ZEN2 = ElasticsearchZen2(established=1)


def steps(name):
    return prepare(samples.bug(name)[0]).script.steps


def placed(driver):
    address = {node: node for node in driver.nodes()}
    driver.hosts = SimpleNamespace(address=address, running=address.get)
    return driver


def executable(path):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.touch(0o755)


@pytest.fixture
def unpack(tmp_path, monkeypatch):
    """Empty PATH, and return a function that appends the skeleton of a release to it."""
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(servers, "check_platform", lambda: None)
    monkeypatch.setattr(servers, "find_spec", lambda name: True)
    monkeypatch.setattr(servers, "Hosts", lambda *arguments: None)

    def create(version, without=""):
        home = tmp_path / version
        files = "bin/elasticsearch", f"lib/elasticsearch-{version}.jar", "jdk/bin/java"
        for name in (*files, "modules/transport-netty4/netty.jar"):
            if name.partition("/")[0] != without:
                executable(home / name)
        os.environ["PATH"] += f"{os.pathsep}{home / 'bin'}"
        return str(home / "bin/elasticsearch")

    return create


def test_each_model_finds_its_own_major_version(unpack):
    six, seven = unpack("6.8.23"), unpack("7.17.28")
    assert [servers.locate(driver.server) for driver in (ZenDriver, Zen2Driver)] == [six, seven]
    assert servers.attach(Zen2Driver(ZEN2), seven) == "Elasticsearch 7.17.28"


def test_without_a_server_the_message_says_how_to_get_one(unpack, command, monkeypatch):
    monkeypatch.setattr(servers.shutil, "which", lambda *arguments, **options: None)
    assert command("reproduce", "elasticsearch/minimum-not-set") == 2
    assert "mvn dependency:unpack" in command.err and "elasticsearch:6.8.23:zip" in command.err


@pytest.mark.parametrize(
    ("version", "without", "message"),
    [
        ("7.17.28", "", "needs version 6; unpack release 6.8.23"),
        ("5.6.16", "", "put version 6.8 or later"),
        ("6.8.23", "lib", "no server jar in"),
        ("6.8.23", "modules", "lacks modules/transport-netty4"),
        ("6.8.23", "jdk", "needs Java 17 on PATH"),
    ],
)
def test_an_unusable_release_is_rejected(version, without, message, unpack):
    with pytest.raises(UsageError, match=message):
        servers.attach(ZenDriver(ZEN), unpack(version, without))


def test_each_node_gets_its_own_minimum_and_an_unset_one_is_omitted():
    driver = placed(ZenDriver(Elasticsearch(minimums="2,1,-1")))
    name = "discovery.zen.minimum_master_nodes"
    assert [driver.discovery(node).get(name) for node in driver.nodes()] == [2, 1, None]
    assert driver.profile("n1") != driver.profile("n2")


def test_each_node_gets_its_own_bootstrap_list():
    driver = placed(Zen2Driver(ElasticsearchZen2(initial_master_nodes="1,0,0/none/all")))
    assert [driver.discovery(n)["cluster.initial_master_nodes"] for n in driver.nodes()] == [
        ["n1", "unknown1", "unknown2"],
        [],
        ["n1", "n2", "n3"],
    ]
    with pytest.raises(UsageError, match="automatic bootstrapping"):
        steps("elasticsearch-zen2/automatic-bootstrap")


def test_a_node_starts_with_its_first_step_unless_the_cluster_is_established():
    found = steps("elasticsearch-zen2/each-node-bootstraps-itself")
    assert {step.number: step.starts for step in found if step.starts} == {
        1: ("n1",),
        2: ("n2",),
        6: ("n3",),
    }
    assert not any(step.starts for step in steps("elasticsearch/minimum-not-set"))


def test_nodes_without_a_step_start_before_the_client_looks_for_an_outage():
    script = prepare(samples.bug("elasticsearch-zen2/names-do-not-match")[0]).script
    assert not script.steps and script.restarts == ("n1", "n2", "n3")


def test_the_survivor_is_hidden_until_the_empty_nodes_have_a_master():
    found = steps("elasticsearch-zen2/bootstrap-list-left-in-place")
    assert [step.number for step in found if ("n1", "n3") in step.silenced] == [*range(3, 11)]
    assert not any(("n1", "n2") in step.silenced for step in found)
    assert found[9].milestones == (Milestone("n1", "leads", rivals=("n2",)),)


def test_both_masters_drop_the_other_side_before_the_heal():
    found = steps("elasticsearch/healed-cluster-stays-split")
    assert [step.number for step in found if step.delay] == [4, 5] and found[5].input == "heal"


@pytest.mark.parametrize("driver", [ZenDriver(ZEN), Zen2Driver(ZEN2)])
def test_conformance_follows_a_write_through_both_phases(driver):
    environment = requested_environment(driver.model, {"partitions": 0, "requests": 1})
    prediction = Prediction(System(driver.model, environment), driver)
    prediction.narrow({"n1": []}, [])
    prediction.apply(Input("write", "n1"), "key")
    assert prediction.allowed(["key"]) == [{"n1": ["key"]}]


@pytest.mark.parametrize(
    ("reply", "acknowledged"),
    [({"acknowledged": True}, True), ({"acknowledged": False}, False), (None, False)],
)
def test_a_write_counts_only_if_it_is_acknowledged(reply, acknowledged, monkeypatch):
    monkeypatch.setattr(ZenDriver, "call", lambda *arguments: reply)
    assert ZenDriver(ZEN).write("n1", "key") is acknowledged


@pytest.mark.parametrize(
    ("uuids", "observed"), [("a b a", True), ("a a a", False), ("a _na_ -", False)]
)
def test_a_node_without_a_uuid_or_a_reply_is_no_second_cluster(uuids, observed, monkeypatch):
    slept, driver = [], placed(Zen2Driver(ZEN2))
    monkeypatch.setattr(waiting, "monotonic", lambda: sum(slept))
    for module in (waiting, symptoms):
        monkeypatch.setattr(module, "sleep", slept.append)
    replies = zip(driver.nodes(), uuids.split(), strict=True)
    states = {node: {"cluster_uuid": uuid} for node, uuid in replies if uuid != "-"}
    driver.state = lambda node, metrics: states.get(node)
    assert bool(two_clusters(Client(driver))) is observed


@pytest.mark.release
def test_the_counterexample_of_the_readme_reproduces(command, tmp_path):
    require("elasticsearch")
    file, trace = ROOT / "examples/elasticsearch-unsafe.yml", tmp_path / "split-brain.trace"
    assert command("check", "elasticsearch", "--config", file, "--out", trace) == 12
    assert command("reproduce", trace) == 12, command.out
    assert command("reproduce", trace, "--set", "minimum_master_nodes=2") == 0, command.out


@pytest.mark.release
@pytest.mark.parametrize(
    ("model", "driver"),
    [
        ("elasticsearch", ZenDriver(ZEN)),
        pytest.param("elasticsearch-zen2", Zen2Driver(ZEN2), marks=pytest.mark.soak),
    ],
)
def test_the_majority_accepts_writes_if_the_master_is_cut_off(model, driver):
    require(model)
    cut = {(0, 1), (0, 2), (1, 0), (2, 0)}
    outage, loss = run_isolated(partial(samples.under_cut, driver, cut))
    assert not outage and not loss, (outage, loss)
