"""The drivers of Eureka and RocketMQ, without their servers."""

from io import BytesIO
from types import SimpleNamespace

import pytest

from splitbrain.checks.plan import requested_environment
from splitbrain.errors import UsageError
from splitbrain.models.eureka import driver as eureka
from splitbrain.models.eureka import instance
from splitbrain.models.eureka.model import Eureka
from splitbrain.models.rocketmq.driver import MasterSlaveDriver
from splitbrain.models.rocketmq.model import RocketMQ
from splitbrain.reproduce import jvm, servers
from splitbrain.reproduce.client import Client
from splitbrain.reproduce.jobs import prepare
from splitbrain.reproduce.script import Milestone
from splitbrain.reproduce.waiting import DivergedError
from splitbrain.semantics.system import System
from tests.reproduce.prediction import Input, Prediction
from tests.reproduce.samples import bug
from tests.support import toolchains

KEY = "instance (version 1)"
LISTED = 200, b'{"application": {"instance": [{"metadata": {"key": "k"}}]}}'


def placed(driver, folder=None):
    address = {node: node for node in driver.nodes()}
    driver.hosts = SimpleNamespace(address=address, running=address.get, folder=lambda _: folder)
    driver.patience = driver.settle = 0
    return driver


def predicted(world, *inputs, **parameters):
    """Return the servers that may list the instance after these inputs."""
    model = Eureka(sticky=True, timestamps=1, **parameters)
    system = System(model, requested_environment(model, world))
    prediction = Prediction(system, eureka.EurekaDriver(model), leaderless=True)
    for input in inputs:
        prediction.apply(input)
    return {" ".join(n for n in found if found[n]) for found in prediction.allowed([KEY])}


def test_a_leaderless_prediction_covers_every_running_server():
    assert predicted({}) == {"server1 server2"}
    assert predicted({}, peers_found=False) == {"server1", "server2"}
    assert predicted({"crashes": "server=1"}, Input("crash", "server1")) == {"server2"}


@pytest.mark.parametrize("preserves", [True, False])
def test_a_copy_from_a_skipped_peer_lasts_only_under_self_preservation(preserves):
    world = {"crashes": "server=1", "restarts": "server=1"}
    inputs = Input("crash", "server2"), Input("restart", "server2")
    listing = predicted(world, *inputs, peers_found=False, enable_self_preservation=preserves)
    assert listing == {"server1 server2" if preserves else "server1"}


@pytest.mark.parametrize(
    ("driver", "advice"),
    [(eureka.EurekaDriver, "eureka/assemble"), (MasterSlaveDriver, "rocketmq.apache.org")],
)
def test_a_missing_server_is_explained(driver, advice, tmp_path, monkeypatch):
    monkeypatch.setattr(servers, "check_platform", lambda: None)
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(UsageError, match=advice):
        servers.locate(driver.server)


def test_a_distribution_without_jars_or_a_jdk_is_explained(tmp_path, monkeypatch):
    monkeypatch.setattr(jvm, "search_path", lambda: str(tmp_path))
    program = str(tmp_path / "bin/mqbroker")
    assert "JDK 17" in jvm.missing_jdk()
    assert jvm.jars(program, "*.jar").startswith("no *.jar in")
    (tmp_path / "lib").mkdir()
    assert jvm.jars(program, "*.jar").startswith("no *.jar in")
    (tmp_path / "lib/a-1.jar").touch()
    assert jvm.jars(program, "*.jar") == "a-1.jar"


@pytest.mark.release
def test_the_warnings_of_a_jvm_stay_out_of_its_replies(tmp_path):
    toolchains.require(["java", "--version"], tmp_path)
    (tmp_path / "classes.jsa").write_text("not an archive")
    result = toolchains.run(jvm.java(str(tmp_path / "bin/mqbroker"), "Absent"), tmp_path)
    assert result.stdout == ""
    assert "shared archive" in result.stderr


@pytest.mark.parametrize(
    ("name", "changes", "message"),
    [
        ("rocketmq/async-master", {"version": "4.9.8"}, "before 5.0.0"),
        ("rocketmq/async-flush", {}, "power_loss=True cannot be staged"),
        ("rocketmq-controller/expansion-response-lost", {}, "before 5.1.1"),
        ("eureka/override-not-told", {}, "drops=1 cannot be staged"),
    ],
)
def test_rejections(name, changes, message):
    with pytest.raises(UsageError, match=message):
        prepare(bug(name)[0], changes)


def test_a_slow_slave_is_blocked_until_its_master_is_replaced():
    steps = prepare(bug("rocketmq-controller/unclean-election")[0]).script.steps
    assert [step.silenced for step in steps] == [{("n1", "n2")}] * 5 + [set()] * 2
    milestones = [milestone for step in steps for milestone in step.milestones]
    assert milestones == [Milestone("n2", "is out of sync"), Milestone("n2", "leads")]


def test_only_send_ok_acknowledges_and_a_dead_client_is_no_outage(tmp_path):
    driver = placed(MasterSlaveDriver(RocketMQ()), tmp_path)
    replies = b"ok SEND_OK\nok FLUSH_SLAVE_TIMEOUT\nerror timeout\nok true\nerror timeout\n"
    driver._client = SimpleNamespace(stdin=BytesIO(), stdout=BytesIO(replies))
    assert [driver.write("n1", "key") for _ in range(3)] == [True, False, False]
    assert driver.stores("n1", "key") is None
    with pytest.raises(DivergedError, match="client has exited"):
        driver.leads("n1")


def test_a_silent_registry_is_not_an_empty_one(monkeypatch):
    client = Client(placed(eureka.EurekaDriver(Eureka())))
    replies = iter([LISTED, LISTED, LISTED, (404, b""), LISTED, (0, b"")])
    monkeypatch.setattr(eureka, "call", lambda *_: next(replies))
    monkeypatch.setattr(eureka, "sleep", lambda _: None)
    assert not eureka.different_listings(client)
    assert eureka.different_listings(client)
    with pytest.raises(DivergedError, match="answers a lookup"):
        eureka.different_listings(client)


def test_the_instance_registers_after_404_and_leaves_a_silent_server(monkeypatch):
    statuses, calls = [404, 204, 200, 0, 200], []

    def call(server, method, *_):
        calls.append(f"{method} {server}")
        return statuses.pop(0), b""

    monkeypatch.setattr(instance, "call", call)
    monkeypatch.setattr(instance, "sleep", lambda _: None)
    with pytest.raises(IndexError):
        instance.keep_renewing(instance.Lease("i", 1, 3, 9), ["a", "b"])
    assert calls == ["PUT a", "POST a", "PUT a", "PUT a", "PUT b", "PUT b"]
