"""Reading RocketMQ deployments, without searching."""

import pytest

from splitbrain.errors import ConfigurationError
from tests.support.places import SHARED
from tests.support.systems import (
    audited,
    configured,
    family,
    inventory,
    needs_corpus,
    notable,
    write,
)
from tests.systems.rocketmq.deployments import (
    CONTROLLED,
    CONTROLLER,
    SLAVE,
    SYNC,
    checks,
    compose,
    conf,
    member,
    project,
)

IMAGE = "apache/rocketmq:4.9.8"
OPERATOR = """\
apiVersion: v1
kind: ConfigMap
metadata: {name: common}
data:
  broker-common.conf: |
    %s
---
apiVersion: rocketmq.apache.org/v1alpha1
kind: Broker
metadata: {name: mq}
spec:
  size: 2
  replicaPerGroup: 2
  storageMode: EmptyDir
  brokerImage: apacherocketmq/rocketmq-broker:4.5.0-alpine
  volumes: [{name: common, configMap: {name: common}}]
"""


def choices(check):
    return {choice.knob for choice in check.spec.unspecified}


@pytest.mark.ci
def test_layouts_in_sibling_folders_are_separate_and_grouped_by_name(tmp_path):
    files = {
        f"{role}/{name}{suffix}.properties": conf(f"brokerName={name}|{settings}")
        for role in ("ASYNC_MASTER", "SYNC_MASTER")
        for name in ("broker-a", "broker-b")
        for suffix, settings in (("", f"brokerRole={role}"), ("-s", SLAVE))
    }
    files["raft/broker.conf"] = conf(f"brokerName=broker-a|{member(0)}")
    found = [(c.spec.name, c.values["nodes"], choices(c)) for c in checks(tmp_path, files)]
    assert found == [
        ("broker-a", 2, set()),
        ("broker-b", 2, set()),
        ("broker-a", 2, {"version"}),
        ("broker-b", 2, {"version"}),
        ("broker-a", 3, {"version"}),
    ]


@pytest.mark.ci
def test_one_compose_project_per_host_forms_one_group(tmp_path):
    hosts = {"host1": compose(SYNC), "host2": compose(SLAVE)}
    files = {f"{host}/{name}": text for host in hosts for name, text in hosts[host].items()}
    assert [check.values["nodes"] for check in checks(tmp_path, files)] == [2]


@pytest.mark.parametrize(
    ("settings", "model", "unspecified"),
    [
        (SYNC, "rocketmq", {"nodes"}),
        (member(1), "rocketmq-dledger", {"version"}),
        (CONTROLLED, "rocketmq-controller", {"nodes", "version", "unclean_election"}),
    ],
)
def test_the_file_chooses_the_model_and_leaves_the_rest_open(
    tmp_path, settings, model, unspecified
):
    (check,) = configured("rocketmq", write(tmp_path, {"broker.conf": conf(settings)})).checks
    assert (check.spec.model, choices(check)) == (model, unspecified)


def test_a_single_broker_in_controller_mode(tmp_path):
    (check,) = checks(tmp_path, compose(CONTROLLED))
    assert check.spec.model == "rocketmq-controller"
    assert check.spec.single.startswith("a single broker")


def test_peer_lists_that_differ(tmp_path):
    (check,) = checks(tmp_path, compose(member(0), member(1, (0, 1)), member(2)))
    assert check.values["peer_lists"] == "1,2,3/1,2/1,2,3"


@pytest.mark.parametrize(
    ("options", "subjects"), [({}, ["group a", "controller quorum"]), ({"nodes": 3}, [""])]
)
def test_the_option_nodes_leaves_out_the_controllers(tmp_path, options, subjects):
    write(tmp_path, compose(CONTROLLED, CONTROLLED, controller=CONTROLLER))
    prepared = configured("rocketmq", tmp_path, **options)
    assert [check.spec.subject for check in prepared.checks] == subjects


def test_check_refuses_master_slave_groups_beside_other_modes(tmp_path):
    write(tmp_path, compose(SYNC, SLAVE, controller=CONTROLLER))
    with pytest.raises(ConfigurationError, match="mix master-slave groups with other modes"):
        configured("rocketmq", tmp_path / "compose.yaml")


def test_name_servers_dashboards_and_clients_are_no_cluster(tmp_path):
    files = project(
        names={"image": IMAGE, "command": "sh mqnamesrv -c /absent.conf"},
        role={"image": IMAGE, "command": "nameserver"},
        tagged={"image": "foxiswho/rocketmq:server"},
        proxy={"image": IMAGE, "command": "sh mqproxy"},
        admin={"image": IMAGE, "command": "sh mqadmin updateTopic -t orders"},
        dashboard={"image": "apacherocketmq/rocketmq-dashboard"},
    )
    files["application.properties"] = "rocketmq.name-server=names:9876\n"
    files["activemq/broker.properties"] = "brokerName=amq\n"
    files["knative.yaml"] = (
        "apiVersion: eventing.knative.dev/v1\nkind: Broker\nmetadata: {name: b}\n"
    )
    assert checks(tmp_path, files) == []


@pytest.mark.parametrize(
    "command",
    [
        "./mqbroker -n n:9876 --configFile ../conf/x.conf brokerRole=SLAVE",
        "broker -c ../conf/x.conf",
        ["sh", "mqbroker", "-c ../conf/x.conf"],
        "sh mqproxy -pm local -bc ../conf/x.conf",
        "sh mqbrokercontainer -b ../conf/x.conf",
        "sh -c 'sh mqbroker -c $$ROCKETMQ_HOME/conf/x.conf'",
        "java -cp lib org.apache.rocketmq.broker.BrokerStartup -c ../conf/x.conf",
    ],
)
def test_commands_that_name_the_file(tmp_path, command):
    (check,) = checks(tmp_path, compose(SYNC, SLAVE, command=command))
    assert (check.values["nodes"], check.values["broker_role"]) == (2, "SYNC_MASTER")


def test_a_mounted_file_has_no_effect_without_the_option(tmp_path):
    found = checks(tmp_path, compose(SYNC, SLAVE, command="sh mqbroker"))
    deployed = [check for check in found if check.spec.place.file.endswith("compose.yaml")]
    assert [bool(check.spec.single) for check in deployed] == [True, True]


def test_sample_files_inside_the_image(tmp_path):
    services = {
        name: {"image": IMAGE, "command": f"sh mqbroker -c ../conf/2m-2s-sync/{name}.properties"}
        for name in ("broker-a", "broker-a-s")
    }
    (check,) = checks(tmp_path, project(**services))
    assert check.values.items() >= {"nodes": 2, "masters": 1, "broker_role": "SYNC_MASTER"}.items()


@pytest.mark.ci
@pytest.mark.parametrize(
    ("line", "version", "parameter", "value", "warned"),
    [
        ("brokerRole=SYNC_MASTER ", "5.1.4", "broker_role", "ASYNC_MASTER", True),
        ("brokerRole=SYNC_MASTER ", "5.2.0", "broker_role", "SYNC_MASTER", False),
        ("brokerRole=SYNC_MASTER # safe", "5.2.0", "broker_role", "ASYNC_MASTER", True),
        ("flushDiskType=sync_flush", "5.2.0", "flush_disk_type", "ASYNC_FLUSH", True),
        ("inSyncReplicas=2 ", "5.2.0", "in_sync_replicas", 1, True),
        ("duplicationEnable=TRUE", "5.2.0", "duplication", True, False),
        ("brokerIP1=${brokerIP1}", "5.2.0", "nodes", 2, False),
        ("enableControllerMode=true", "4.9.8", "masters", 1, False),
    ],
)
def test_values_are_parsed_as_the_server_does(tmp_path, line, version, parameter, value, warned):
    (check,) = checks(tmp_path, compose(line, SLAVE, version=version))
    assert (check.values[parameter], bool(notable(check.spec.diagnostics))) == (value, warned)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("files", "problem"),
    [
        (compose(SYNC, "brokerRole=SLAVE"), "brokerId must be > 0"),
        (compose(SYNC, image="x/rocketmq", environment={"BROKER_ROLE": "SLAVE"}), "may apply"),
        (compose(SLAVE), "no master"),
        (compose("brokerRole=ROLE"), "b0.conf:2: brokerRole is 'ROLE'"),
        (compose("brokerRole=${ROLE}", environment={"ROLE": "SLAVE"}), "variable ROLE"),
        (compose("brokerrole=SLAVE"), "did you mean brokerRole"),
        (compose("enableDLedgerCommitLog=true"), "did you mean enableDLegerCommitLog"),
        (compose(f"{member(0)}|{CONTROLLED}"), "cannot both be true"),
        (compose(CONTROLLED, SLAVE), "another replication mode"),
        (compose(CONTROLLED, f"{CONTROLLED}|allAckInSyncStateSet=false"), "set it alike"),
        (compose(f"{CONTROLLED}|syncFromLastFile=true"), "not modelled"),
        (compose("enableControllerMode=true"), "controllerAddr is not set"),
        (compose(member(0), member(0), member(2)), "is used twice"),
        (compose(member(3)), "is not in dLegerPeers"),
        (compose(member(0)), "lists n1, n2"),
        (compose(f"{member(0)}|dLegerPeers=n0-a:1,n1-b:1"), "needs distinct entries"),
        (compose(SYNC, f"{SLAVE}|brokerName=a ", version="4.9.8"), "another group"),
        (compose(SYNC, command="sh mqbroker -c /absent.conf"), "which is not here"),
        (compose(SYNC, command="sh -c 'sh mqbroker $$(cat /options)'"), "compose.yaml:2"),
        (compose("", deploy={"replicas": "${COUNT}"}), "COUNT"),
        (project(b={"image": "example/rocketmq"}), "a script that is not in the files"),
        ({"tune.sh": "mqadmin updateBrokerConfig -k brokerRole -v SLAVE\n"}, "at run time"),
        ({"broker.conf": conf("brokerRole=SYNC_MASTER ")}, "ends in white space"),
        ({"broker.conf.j2": conf("brokerRole={{ role }}")}, "render it first"),
        ({"mq.yaml": OPERATOR % "brokerRole = SYNC_MASTER"}, "every broker would be a master"),
    ],
)
def test_no_verdict(tmp_path, files, problem):
    clusters = audited(write(tmp_path, files))
    assert problem in " ".join(str(found) for cluster in clusters for found in cluster.problems)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("line", "version", "options", "ephemeral"),
    [
        ("", "5.3.3", "", True),
        ("", "5.3.3", "-Duser.home=/data", False),
        ("storePathRootDir=/data", "4.9.4", "", False),
        ("storePathRootDir=/data", "4.9.3", "", True),
        ("storePathCommitLog=/data", "4.9.3", "", False),
    ],
)
def test_location_of_the_commit_log(tmp_path, line, version, options, ephemeral):
    service = {"tmpfs": ["/home/rocketmq/store"], "environment": {"JAVA_OPT_EXT": options}}
    (check,) = checks(tmp_path, compose(line, SLAVE, version=version, **service))
    assert check.values.get("ephemeral", False) == ephemeral


@pytest.mark.parametrize(("line", "masters"), [("brokerRole=SYNC_MASTER", 1), ("deleteWhen=04", 3)])
def test_operator(tmp_path, line, masters):
    found = checks(tmp_path, {"mq.yaml": OPERATOR % line})
    expected = {"nodes": 3, "masters": masters, "ephemeral": True, "version": "4.5.0"}
    assert [check.spec.name for check in found] == ["mq-0", "mq-1"]
    assert found[0].values.items() >= expected.items()


@pytest.mark.ci
def test_a_controller_in_another_folder_serves_every_group(tmp_path):
    files = {
        f"brokers/{name}{number}.conf": conf(f"brokerName={name}|{CONTROLLED}")
        for name in "ab"
        for number in (1, 2)
    }
    files["control/c.conf"] = f"{CONTROLLER}|enableElectUncleanMaster=true".replace("|", "\n")
    *brokers, controller = checks(tmp_path, files)
    assert [(c.values["nodes"], c.values["unclean_election"]) for c in brokers] == [(2, True)] * 2
    assert "single controller" in controller.spec.single


@pytest.mark.ci
def test_dledger_members_with_different_broker_names_are_one_group(tmp_path):
    files = compose(*(f"{member(number)}|brokerName=b{number}" for number in range(3)))
    assert [check.values["nodes"] for check in checks(tmp_path, files)] == [3]


@pytest.mark.ci
def test_sibling_projects_in_different_modes_are_separate(tmp_path):
    projects = {"fixed": compose(SYNC, SLAVE), "raft": compose(*map(member, range(3)))}
    files = {f"{to}/{name}": text for to in projects for name, text in projects[to].items()}
    assert [check.values["nodes"] for check in checks(tmp_path, files)] == [2, 3]


def test_carriage_returns_end_lines(tmp_path):
    (check,) = checks(tmp_path, {"broker.conf": conf(SYNC).replace("\n", "\r")})
    assert check.values["in_sync_replicas"] == 2


def test_the_file_of_a_sync_master_is_not_a_single_broker(tmp_path):
    write(tmp_path, {"broker.conf": conf("brokerRole=SYNC_MASTER")})
    (check,) = configured("rocketmq", tmp_path, version="5.3.3").checks
    assert choices(check) == {"nodes"}


def test_jraft_controllers(tmp_path):
    text = "controllerType=jRaft\njRaftInitConf=c-1:9880,c-2:9880\njRaftServerId=c-2:9880\n"
    (check,) = checks(tmp_path, {"controller.conf": text})
    assert [warning.rule for warning in notable(check.spec.diagnostics)] == ["quorum/two-voters"]


def test_a_master_without_slaves_or_a_volume_gets_a_storage_warning(tmp_path):
    text = (OPERATOR % "deleteWhen=04").replace("replicaPerGroup: 2", "replicaPerGroup: 0")
    specs = [check.spec for check in checks(tmp_path, {"mq.yaml": text})]
    assert all(spec.single for spec in specs)
    assert [spec.diagnostics[0].rule for spec in specs] == ["rocketmq/ephemeral-store"] * 2


@needs_corpus
def test_masters_without_slaves_are_single_brokers_with_a_storage_warning():
    clusters = audited(next(SHARED.rglob("07-k8s-rocketmq")))
    specs = [check.spec for cluster in clusters for check in cluster.checks if check.spec.single]
    assert [spec.diagnostics[0].rule for spec in specs] == ["rocketmq/ephemeral-store"] * 3


def test_a_controller_resource_decides_the_election_of_its_brokers(tmp_path):
    controller = (
        "  clusterMode: CONTROLLER\n---\napiVersion: rocketmq.apache.org/v1alpha1\n"
        "kind: Controller\nmetadata: {name: c}\nspec: {size: 3, storageMode: EmptyDir}\n"
    )
    text = (OPERATOR % "deleteWhen=04").replace("4.5.0", "5.3.0") + controller
    brokers, _, quorum = checks(tmp_path, {"mq.yaml": text})
    assert brokers.values["unclean_election"] is False
    assert quorum.values == {"nodes": 3, "ephemeral": True}


def test_helm_values(tmp_path):
    text = "broker:\n  size: {master: 2, replica: 1}\n  config: {flushDiskType: SYNC_FLUSH}\n"
    found = checks(tmp_path, {"values.yaml": text})
    assert [(c.values["nodes"], c.values["flush_disk_type"]) for c in found] == [
        (2, "SYNC_FLUSH")
    ] * 2
    text = "nameserver: {port: 1}\nbroker: {replicaCount: 1}\ncontroller: {replicas: 5}\n"
    broker, quorum = checks(tmp_path, {"values.yaml": text})
    assert broker.spec.single and quorum.values == {"nodes": 5, "ephemeral": True}


@pytest.mark.parametrize(
    "broker", ["{replicas: 3}", "{size: {master: 1}, master: {brokerRole: SYNC_MASTER}}"]
)
def test_helm_values_without_a_verdict(tmp_path, broker):
    write(tmp_path, {"values.yaml": f"nameserver: {{port: 1}}\nbroker: {broker}"})
    assert [problem.location.line for problem in inventory(tmp_path).found.problems] == [2]


@pytest.mark.parametrize(("host", "found"), [("127.0.0.1", True), ("b0", False)])
def test_loopback_between_containers(tmp_path, host, found):
    peers = [member(n).replace("b0", host) for n in range(3)]
    for name, brokers in {"a": peers, "b": (f"{SYNC}|brokerIP2={host}", SLAVE)}.items():
        (check,) = checks(tmp_path / name, compose(*brokers))
        assert ("network/unreachable" in {*map(family, check.spec.diagnostics)}) == found
