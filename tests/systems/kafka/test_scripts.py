"""Start commands, and the scripts beside a cluster's files."""

import pytest
import yaml

from tests.support.systems import audited, inventory, write
from tests.systems.kafka.deployments import PROPERTIES, brokers, compose, replication, values

START = "kafka-server-start.sh /opt/k/config/server.properties\n"


@pytest.mark.parametrize(("name", "starts"), [("broker.jks", True), ("setup.sh", False)])
def test_a_guard_for_a_file_that_is_not_in_the_tree(tmp_path, name, starts):
    script = f"if [ ! -f /secrets/{name} ]; then exit 1; else /etc/confluent/docker/run; fi"
    keys = {"command": ["bash", "-c", script], "volumes": ["./secrets:/secrets"]}
    services = brokers(image="confluentinc/cp-kafka:7.9.0", **keys)
    prepared = compose(tmp_path, services, {"secrets/README": ""})
    assert replication(prepared) == [(3, 2)] if starts else prepared.problems


@pytest.mark.parametrize(("name", "known"), [("kafka", True), ("consumer", False)])
def test_a_new_file_in_a_release(tmp_path, name, known):
    path = f"/k/config/{name}.properties"
    dockerfile = (
        "FROM alpine\nRUN wget https://a/kafka_2.13-3.6.0.tgz && mkdir /k"
        " && tar xf kafka_2.13-3.6.0.tgz --strip-components 1 -C /k\nCOPY s /s\n"
        f"CMD cat /s >> {path}; /k/bin/kafka-server-start.sh {path}\n"
    )
    files = {
        "Dockerfile": dockerfile,
        "s": PROPERTIES.replace("broker.id=1", "zookeeper.connect=z"),
    }
    prepared = compose(tmp_path, {f"b{n}": {"build": "."} for n in "123"}, files)
    assert replication(prepared) == [(3, 2)] if known else prepared.problems


@pytest.mark.parametrize(
    ("script", "rows"),
    [
        (START, 1),
        ("vi /opt/k/config/server.properties\n" + START, 1),
        (START.strip() + " --override min.insync.replicas=1\n", 2),
    ],
)
def test_a_script_that_starts_a_copy_of_the_file(tmp_path, script, rows):
    files = {"bin/start.sh": script, "broker/server.properties": PROPERTIES}
    found = audited(write(tmp_path, files))
    assert len(found) == rows
    assert ("starts this server.properties" in str(found[0].target.cluster.notes)) == (rows == 1)


@pytest.mark.parametrize(
    ("option", "expected"),
    [
        ("--from-env-file=kafka.vars", [(3,)]),
        ('--from-literal=A="a b" --from-literal KAFKA_DEFAULT_REPLICATION_FACTOR="2"', [(2,)]),
        ("--from-literal=KAFKA_DEFAULT_REPLICATION_FACTOR=$N", None),
    ],
)
def test_variables_from_a_created_config_map(tmp_path, option, expected):
    container = {"name": "kafka", "image": "confluentinc/cp-kafka:7.9.0"}
    container["envFrom"] = [{"configMapRef": {"name": "settings"}}]
    container["env"] = [{"name": "KAFKA_ZOOKEEPER_CONNECT", "value": "zk:2181"}]
    pods = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "kafka"}}
    pods["spec"] = {"replicas": 3, "template": {"spec": {"containers": [container]}}}
    files = {
        "kafka.yaml": yaml.dump(pods),
        "kafka.vars": "KAFKA_DEFAULT_REPLICATION_FACTOR=3\n",
        "up.sh": f"kubectl create configmap settings {option}\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert values(prepared, "nodes") == expected if expected else prepared.problems


@pytest.mark.parametrize(
    ("names", "value"),
    [
        ('"${!KAFKA_@}"', "${!name}"),
        ("${!KAFKA_*}", "$(printenv $name)"),
        ("$(compgen -e | grep ^KAFKA_)", "${!name}"),
        ("$(compgen -v KAFKA_)", "${!name}"),
    ],
)
def test_a_loop_over_variables(tmp_path, names, value):
    script = (
        f'for name in {names}; do key=$(echo ${{name#KAFKA_}} | tr A-Z_ a-z.); echo "$key={value}"'
        "; done > /tmp/s.properties; kafka-server-start.sh /tmp/s.properties"
    )
    services = brokers(command=["bash", "-c", script.replace("$", "$$")])
    assert replication(compose(tmp_path, services)) == [(3, 2)]


@pytest.mark.parametrize(
    ("edit", "known"),
    [
        ("sed -i /KAFKA_ZOOKEEPER_CONNECT/d /etc/confluent/docker/configure", True),
        ("echo export KAFKA_MIN_INSYNC_REPLICAS=1 >> /etc/confluent/docker/bash-config", False),
    ],
)
def test_an_edit_of_the_images_start_script(tmp_path, edit, known):
    command = ["sh", "-c", f"{edit}; /etc/confluent/docker/run"]
    prepared = compose(tmp_path, brokers(image="confluentinc/cp-kafka:7.3.0", command=command))
    assert replication(prepared) == [(3, 2)] if known else prepared.problems


def test_overrides_of_the_stock_file(tmp_path):
    command = (
        "kafka-server-start.sh /opt/kafka/config/kraft/server.properties --override node.id={}"
        " --override controller.quorum.voters=1@b1:9093,2@b2:9093,3@b3:9093"
    )
    services = {
        f"b{n}": {"image": "apache/kafka:3.8.0", "command": command.format(n)} for n in "123"
    }
    assert values(compose(tmp_path, services), "nodes", model="kraft") == [(3,)]


def test_a_pods_name_as_id(tmp_path):
    (problem,) = compose(tmp_path, brokers(variables={"KAFKA_BROKER_ID": "kafka-0"})).problems
    assert "no integer" in problem.message


def test_a_bare_tilde(tmp_path):
    command = ["bash", "-c", "cd ~; kafka-server-start.sh s.properties"]
    services = brokers(variables={"HOME": "/h"}, volumes=["./s:/h/s.properties"], command=command)
    files = {"s": PROPERTIES.replace("broker.id=1", "zookeeper.connect=z")}
    assert replication(compose(tmp_path, services, files)) == [(3, 2)]


def test_a_placeholder_for_the_voters(tmp_path):
    text = "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=_VOTERS_\n"
    (prepared,) = audited(write(tmp_path, {"server.properties": text}))
    assert [problem.rule for problem in prepared.problems] == ["input/unknown"]


def test_a_program_that_configures_a_broker(tmp_path):
    files = {"main.go": 'var kafka = map[string]any{\n"broker.id":    0,\n}\n'}
    (problem,) = inventory(write(tmp_path, files)).found.problems
    assert "was not read" in problem.message


def test_a_release_that_is_downloaded_unless_it_is_there(tmp_path):
    script = (
        "K=kafka_2.13-3.6.1\n[ -d $K ] || curl -s https://a/$K.tgz | tar xz\nfor i in 1 2 3; do\n"
        'sed "s/broker.id=0/broker.id=$i/" $K/config/server.properties > $i.properties\n'
        "$K/bin/kafka-server-start.sh -daemon $i.properties\ndone\n"
    )
    (prepared,) = audited(write(tmp_path, {"up.sh": script}))
    assert replication(prepared) == [(1, 1)]


def test_a_script_that_edits_an_absent_file_puts_its_copy_in_doubt(tmp_path):
    script = "sed -i s/2/1/ /opt/k/config/server.properties\n" + START
    files = {"bin/start.sh": script, "broker/server.properties": PROPERTIES}
    (row,) = audited(write(tmp_path, files))
    assert "start.sh changes no deciding setting" in row.target.cluster.doubt


def test_a_group_that_names_a_setting_which_the_stock_file_lacks(tmp_path):
    script = (
        "K=kafka_2.13-3.6.1\ncurl -s https://a/$K.tgz | tar xz\nfor i in 1 2 3; do\n"
        'sed -r "s/(broker.id)=(.*)/\\1=$i/;s/(log.retention.ms)=(.*)/\\1=9/" '
        "$K/config/server.properties > $i.properties\n"
        "$K/bin/kafka-server-start.sh -daemon $i.properties\ndone\n"
    )
    (prepared,) = audited(write(tmp_path, {"up.sh": script}))
    assert replication(prepared) == [(1, 1)]


def test_a_mistyped_build_context_does_not_hide_a_broker(tmp_path):
    service = (
        "  n%d:\n    build: ./%s\n    image: own\n    environment:\n"
        "      - KAFKA_BROKER_ID=%d\n      - KAFKA_ZOOKEEPER_CONNECT=zk:2181\n"
    )
    services = (service % (n, folder, n) for n, folder in enumerate(("a", "b", "b"), 1))
    files = {"compose.yaml": "services:\n" + "".join(services)}
    files["a/Dockerfile"] = "FROM confluentinc/cp-kafka:7.5.0\n"
    (prepared,) = audited(write(tmp_path, files))
    assert len(prepared.target.cluster.nodes) == 3
    assert not prepared.problems
