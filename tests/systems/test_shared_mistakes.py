"""One mistake has one result on every system, unless the system's table of exceptions says why not."""

import pytest
import yaml

from splitbrain.audit.baseline import Accepted, accept
from splitbrain.configuration.rules.causes import SHARED
from splitbrain.configuration.rules.spelling import Spelling
from tests.support.systems import SYSTEMS, audited, judged, write
from tests.systems.projects import SERVICES, each, project


def read(tmp_path, files):
    (row,) = audited(write(tmp_path, files))
    assert row.checks, row.problems
    return row


def findings(row):
    found = (d for check in row.checks for d in check.spec.diagnostics)
    return {(d.rule, d.severity) for d in found if d.rule in SHARED or d.severity == "error"}


MISTAKES = {
    "storage/shared-directory": ({"volume": "all"}, "error"),
    "storage/read-only": ({"volume": "v#:ro"}, "error"),
    "storage/no-volume": ({"volume": ""}, "warning"),
    "network/unknown-peer": ({"third": "n3x"}, "error"),
    "network/separate-networks": ({"networks": ["net#"]}, "error"),
    "network/default-bridge": ({"network_mode": "bridge"}, "error"),
    "startup/container-name": ({"container_name": "server"}, "error"),
}
#: One seed host is enough for these.
SEEDS = ("Consul", "Elasticsearch")


def test_every_shipped_system_is_covered_and_explains_its_exceptions():
    assert {system.title for system in SYSTEMS} == {*SERVICES}
    for system in SYSTEMS:
        assert system.exempt.keys() <= SHARED.keys() and all(system.exempt.values())


@pytest.mark.parametrize("system", SERVICES)
def test_the_correct_project_has_no_finding(tmp_path, system):
    row = read(tmp_path, project(system))
    assert not findings(row) and not row.target.cluster.guesses


@pytest.mark.release
@pytest.mark.parametrize("system", SERVICES)
@pytest.mark.parametrize("rule", MISTAKES)
def test_a_mistake_is_found_on_every_system(tmp_path, system, rule):
    options, severity = MISTAKES[rule]
    (row,) = audited(write(tmp_path, project(system, **options)))
    if rule in row.target.system.exempt:
        assert row.checks and not findings(row)
    else:
        optional = rule == "network/unknown-peer" and system in SEEDS
        assert findings(row) == {(rule, "warning" if optional else severity)}


@pytest.mark.parametrize("system", SERVICES)
def test_one_published_port_for_all_is_a_guess(tmp_path, system):
    row = read(tmp_path, project(system, ports=["8000:8000"]))
    assert [guess.id for guess in row.target.cluster.guesses] == ["compose/shared-port"]


@pytest.mark.parametrize("system", ["MongoDB", "ZooKeeper"])
def test_a_published_port_does_not_hide_a_misspelt_name(tmp_path, system):
    files = project(system, third="n3x", ports=["2701#:27017", "288#:2888"])
    files["compose.yml"] = files["compose.yml"].replace("27011", "27017").replace("2881", "2888")
    assert findings(read(tmp_path, files)) == {("network/unknown-peer", "error")}


def test_a_shared_volume_in_a_swarm_may_be_on_several_hosts(tmp_path):
    files = project("ZooKeeper", volume="all", deploy={"endpoint_mode": "dnsrr"})
    assert findings(read(tmp_path, files)) == {("storage/shared-directory", "warning")}


def alone(image, **keys):
    service = {"image": image, **keys}
    return {"compose.yml": yaml.safe_dump({"services": {"n1": service}}, width=999)}


CONSUL = "agent -server -bootstrap -encrypt "
BROKER = {"KAFKA_BROKER_ID": "3", "KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://n1:9092"}
ZOOKEEPER = BROKER | {
    "KAFKA_ZOOKEEPER_CONNECT": "zk:2181",
    "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "1",
    "KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR": "1",
    "KAFKA_TRANSACTION_STATE_LOG_MIN_ISR": "1",
}
ETCD = "quay.io/coreos/etcd:v3.5.17"
MANUAL = {"KAFKA_DEFAULT_REPLICATION_FACTOR": "3", "KAFKA_AUTO_CREATE_TOPICS_ENABLE": "false"}
SINGLE_NODES = [
    (
        "writes/too-few-replicas",
        alone(
            "wurstmeister/kafka", environment=ZOOKEEPER | MANUAL | {"KAFKA_CREATE_TOPICS": "t:1:2"}
        ),
    ),
    (
        "writes/too-few-replicas",
        alone(
            "confluentinc/cp-kafka:7.6.0",
            environment=ZOOKEEPER | {"KAFKA_DEFAULT_REPLICATION_FACTOR": "3"},
        ),
    ),
    ("", alone("consul:1.15", command=f"{CONSUL}cg8StVXbQJ0gPvMd9o7yrg==")),
    ("", alone("confluentinc/cp-kafka:7.6.0", environment=ZOOKEEPER)),
    ("startup/invalid-key", alone("consul:1.15", command=f"{CONSUL}my-secret-key")),
    ("startup/invalid-key", alone("consul:1.15", command=f"{CONSUL}MTIzNDU2Nzg5MDEyMzQ1Njc4OTA=")),
    ("startup/no-coordinator", alone("confluentinc/cp-kafka:8.1.0", environment=BROKER)),
    ("startup/no-coordinator", alone("confluentinc/cp-kafka:8.1.0", environment=ZOOKEEPER)),
    ("startup/no-coordinator", alone("confluentinc/cp-kafka:7.6.0", environment=BROKER)),
    ("startup/no-password", alone("bitnami/etcd:3.5")),
    (
        "startup/listeners-disagree",
        alone(ETCD, command="etcd --listen-client-urls http://0.0.0.0:2379"),
    ),
    (
        "security/no-certificate",
        alone(ETCD, command="etcd --listen-peer-urls https://0.0.0.0:2380"),
    ),
    ("storage/read-only", alone("zookeeper:3.9", volumes=["./data:/data:ro"]) | {"data/myid": "1"}),
    (
        "writes/too-few-replicas",
        alone(
            "confluentinc/cp-kafka:7.4.0",
            environment=ZOOKEEPER | {"KAFKA_MIN_INSYNC_REPLICAS": "2"},
        ),
    ),
]


@pytest.mark.parametrize(("rule", "files"), SINGLE_NODES)
def test_a_single_node_holds_only_if_it_starts_and_accepts_writes(tmp_path, rule, files):
    row = read(tmp_path, files)
    assert {id for id, severity in findings(row) if severity == "error"} == {rule} - {""}
    assert judged(row).verdict == ("undetermined" if rule else "holds")


@pytest.mark.parametrize(
    ("rules", "accepted"),
    [
        (["startup/no-password"], True),
        (["network/unreachable"], True),
        (["startup/invalid-key"], False),
    ],
)
def test_a_baseline_accepts_one_cause_or_the_former_id_of_all(tmp_path, rules, accepted):
    judgement = judged(read(tmp_path, alone("bitnami/etcd:3.5")))
    entry = Accepted("compose.yml", judgement.cluster, "undetermined", "known", rules)
    (marked,), _ = accept([judgement], tmp_path / "baseline.toml", [entry])
    assert bool(marked.accepted) is accepted


@pytest.mark.parametrize(
    ("then", "directory"), [("", "/bitnami/etcd/data"), ("export ETCD_DATA_DIR=/v;", "/v")]
)
@pytest.mark.parametrize("key", ["entrypoint", "command"])
def test_sourcing_bitnamis_variables_moves_the_data_directory(tmp_path, key, then, directory):
    script = f". /opt/bitnami/scripts/etcd-env.sh; {then} exec etcd"
    files = alone(
        "bitnami/etcd:3.5", environment={"ETCD_DATA_DIR": "/v"}, **{key: ["bash", "-c", script]}
    )
    (node,) = read(tmp_path, files).target.cluster.servers
    assert node.document.settings["data-dir"].text == directory


@pytest.mark.parametrize(
    ("system", "edit", "text", "expected"),
    [
        ("Redis", ("7.2", "4.0"), "set min-replicas-to-write 1", "set min-slaves-to-write 1"),
        ("Redis", ("", ""), "set min-replicas-to-write 1", "set min-replicas-to-write 1"),
        (
            "Redis",
            ("appendonly yes", "min-slaves-to-write 1"),
            "min-replicas-to-write",
            "min-slaves-to-write",
        ),
        (
            "Elasticsearch",
            ("", ""),
            "Set discovery.zen.ping.unicast.hosts.",
            "Set discovery.seed_hosts.",
        ),
        (
            "Kafka",
            ("", ""),
            "Raise min.insync.replicas.",
            "Raise min.insync.replicas (KAFKA_MIN_INSYNC_REPLICAS).",
        ),
    ],
)
def test_a_fix_has_the_name_of_the_file_and_the_version(tmp_path, system, edit, text, expected):
    files = {name: content.replace(*edit) for name, content in project(system).items()}
    target = read(tmp_path, files).target
    assert Spelling(target.system, target.cluster).apply(text) == expected


def test_a_finding_names_the_arbiter_behind_the_default_write_concern(tmp_path):
    files = project("MongoDB")
    files["compose.yml"] = files["compose.yml"].replace("_id:3,", "_id:3,arbiterOnly:true,")
    assert "an arbiter makes w: 1" in judged(read(tmp_path, files)).reason


def run(options, third="n3"):
    """A script that starts three ZooKeeper servers. third: the name under which they list n3."""
    servers = each("server.#=n#:2888:3888;2181", " ").replace("n3", third)
    line = f"docker run --name n# {options} -e ZOO_MY_ID=# -e 'ZOO_SERVERS={servers}' zookeeper:3.9"
    return {"run.sh": each(line, "\n")}


def errors(tmp_path, files):
    return {rule for rule, severity in findings(read(tmp_path, files)) if severity == "error"}


def test_a_network_alias_has_no_case(tmp_path):
    assert not errors(tmp_path, run("--net n --network-alias Peer#", third="peer3"))


@pytest.mark.parametrize(
    ("options", "expected"),
    [("", {"network/unknown-peer"}), ("--add-host far:10.0.0.3", set()), ("--link n3:far", set())],
)
def test_docker_resolves_an_added_name(tmp_path, options, expected):
    assert errors(tmp_path, run(f"--net n {options}", third="far")) == expected


@pytest.mark.parametrize("system", ["etcd", "MongoDB", "ZooKeeper"])
@pytest.mark.parametrize(
    "keys", [{"extra_hosts": ["far:10.0.0.3"]}, {"external_links": ["other:far"]}]
)
def test_compose_resolves_an_added_name(tmp_path, system, keys):
    assert not errors(tmp_path, project(system, third="far", **keys))


def test_another_service_is_no_member(tmp_path):
    files = project("ZooKeeper", third="web")
    files["compose.yml"] = files["compose.yml"].replace(
        "services:", "services:\n  web: {image: nginx}"
    )
    (check,) = read(tmp_path, files).checks
    (error,) = (d for d in check.spec.diagnostics if d.severity == "error")
    assert error.message == "web is listed, but that container is none of these servers"


def test_a_client_agent_is_a_seed_host(tmp_path):
    command = "agent -server -bootstrap-expect 3 -retry-join client"
    services = {f"n{n}": {"image": "consul:1.15", "command": command} for n in "123"}
    services["client"] = {"image": "consul:1.15", "command": "agent -retry-join n1"}
    assert not errors(tmp_path, {"compose.yml": yaml.safe_dump({"services": services})})


@pytest.mark.parametrize(
    ("network", "expected"),
    [
        ("", {"network/default-bridge"}),
        ('networks_advanced {\nname = "n"\n}', set()),
        ("networks_advanced {\nname = docker_network.n.id\n}", set()),
        ('links = ["c0"]', set()),
    ],
)
def test_terraform_attaches_containers_to_their_network(tmp_path, network, expected):
    text = f"""
        resource "docker_network" "n" {{ name = "n" }}
        resource "docker_container" "c" {{
          count = 3
          name = "c${{count.index}}"
          image = "consul:1.15"
          command = ["agent", "-server", "-bootstrap-expect=3", "-retry-join=c0"]
          {network}
        }}
    """
    assert errors(tmp_path, {"main.tf": text}) == expected


@pytest.mark.parametrize(
    ("hosts", "expected"),
    [
        ("_local_,_site_", set()),
        ("localhost,_eth0_", set()),
        ("_local_", {"network/loopback-advertised"}),
    ],
)
def test_elasticsearch_publishes_loopback_only_without_another_address(tmp_path, hosts, expected):
    environment = SERVICES["Elasticsearch"][2] | {"network.publish_host": hosts}
    assert errors(tmp_path, project("Elasticsearch", environment=environment)) == expected


def test_a_finding_names_the_image_behind_a_default(tmp_path):
    services = {f"n{n}": {"image": "bitnami/consul:1.21"} for n in "123"}
    (check,) = read(tmp_path, {"compose.yml": yaml.safe_dump({"services": services})}).checks
    assert any("the image's default retry_join" in d.message for d in check.spec.diagnostics)


@pytest.mark.parametrize(
    ("keys", "expected"),
    [
        ({"network_mode": "none"}, {"network/separate-networks"}),
        ({"network_mode": "bridge", "dns": "10.0.0.2"}, set()),
    ],
)
def test_the_network_mode_decides_whether_names_resolve(tmp_path, keys, expected):
    assert errors(tmp_path, project("Consul", **keys)) == expected


@pytest.mark.parametrize(
    ("suffix", "key", "expected"),
    [
        ("KEY", "cg8StVXbQJ0gPvMd9o7yrg==", set()),
        ("KEY_FILE", "/run/secrets/key", set()),
        ("KEY", "secret", {"startup/invalid-key"}),
        ("KEY", "cg#StVXbQJ0gPvMd9o7yrg==", {"security/key-mismatch"}),
        ("KEY", "", {"security/key-mismatch"}),
    ],
)
def test_bitnamis_variables_give_the_gossip_key(tmp_path, suffix, key, expected):
    environment = {
        "CONSUL_BOOTSTRAP_EXPECT": "3",
        "CONSUL_RETRY_JOIN_ADDRESS": "n1",
        "CONSUL_GOSSIP_ENCRYPTION": "yes",
        f"CONSUL_GOSSIP_ENCRYPTION_{suffix}": key,
    }
    files = project("Consul", image="bitnami/consul:1.20", command=None, environment=environment)
    assert errors(tmp_path, files) == expected
