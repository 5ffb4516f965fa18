"""A cluster gets one row of the right size, whatever else in the tree refers to it."""

import pytest

from splitbrain.audit.checking import describe
from tests.support.systems import audited, write

SETTINGS = "dataDir=/data\nclientPort=2181\ninitLimit=5\nsyncLimit=2\nforceSync=no\n"
SERVERS = "".join(f"server.{n}=zk{n}:2888:3888\n" for n in (1, 2, 3))


def services(template, names="123"):
    return "services:\n" + "".join(f"  {template}\n".replace("#", name) for name in names)


def only_row(folder, files):
    (row,) = audited(write(folder, files))
    assert not row.problems
    return row


@pytest.mark.ci
def test_a_mount_follows_the_links_of_the_image(tmp_path):
    files = {
        "Dockerfile": "FROM debian\nRUN ln -s /opt/zookeeper-3.8.4 /opt/zk\n"
        "CMD zkServer.sh start-foreground /opt/zk/conf/zoo.cfg\n",
        "compose.yaml": services("zk#: {build: ., volumes: ['./conf:/opt/zk/conf']}"),
        "conf/zoo.cfg": SETTINGS + SERVERS,
    }
    row = only_row(tmp_path, files)
    assert row.target.cluster.name == "zk1, zk2, zk3"
    assert row.checks[0].values["force_sync"] is False


def test_a_rendered_compose_file_does_not_repeat_its_template(tmp_path):
    variables = f"[ZOO_MY_ID=#, 'ZOO_SERVERS={' '.join(SERVERS.split())}']"
    files = {
        "template.yml": services(f"zk#: {{image: zookeeper, environment: {variables}}}"),
        "up.sh": "envsubst < template.yml > compose.yaml\n",
    }
    assert only_row(tmp_path, files).checks[0].values["nodes"] == 3


def test_a_creation_script_belongs_to_the_containers_that_it_names(tmp_path):
    members = " ".join(f"r{n}:6379" for n in "123456")
    files = {
        "compose.yaml": services("r#: {image: redis, command: --cluster-enabled yes}", "123456"),
        "scripts/create.sh": f"redis-cli --cluster create {members} --cluster-replicas 0\n",
        "scripts/backup.sh": "docker run --name backup redis\n",
    }
    values = only_row(tmp_path, files).checks[0].values
    assert (values["nodes"], values["replicas"]) == (6, 0)


@pytest.mark.ci
def test_a_port_that_cannot_exist_adds_no_eureka_server(tmp_path):
    lists = {8761: (8762, 8763), 8762: (8761, 8763), 8763: (8761, 87622)}
    files = {
        f"application-{port}.properties": f"server.port={port}\n"
        "eureka.server.enable-self-preservation=true\neureka.client.serviceUrl.defaultZone="
        + ",".join(f"http://localhost:{peer}/eureka" for peer in peers)
        for port, peers in lists.items()
    }
    assert describe(only_row(tmp_path, files)).nodes == "3"


@pytest.mark.ci
def test_a_playbook_computes_server_ids(tmp_path):
    files = {
        "hosts": "[zk]\nzk1 id=1\nzk2 id=2\nzk3 id=3\n",
        "site.yml": "- hosts: zk\n  tasks:\n"
        "  - template: {src: zoo.cfg.j2, dest: /etc/zookeeper/conf/zoo.cfg}\n",
        "zoo.cfg.j2": SETTINGS + "{% for h in groups.zk %}\n"
        "server.{{ hostvars[h].id | int | abs }}={{ h }}:2888:3888\n{% endfor %}\n",
    }
    assert only_row(tmp_path, files).checks[0].values["nodes"] == 3


def test_an_invalid_replica_does_not_end_the_audit(tmp_path):
    files = {
        "a/compose.yaml": services("r#: {image: redis, command: --cluster-enabled yes}", "123456"),
        "b/compose.yaml": services("r#: {image: redis, command: --replicaof}", "1"),
    }
    assert only_row(tmp_path, files).checks[0].values["nodes"] == 3


@pytest.mark.ci
def test_a_profile_named_scale_is_no_count(tmp_path):
    files = {
        "compose.yaml": services("r#: {image: redis, command: --cluster-enabled yes}", "123456"),
        "grow.sh": "docker compose --profile scale up -d r6\n",
    }
    assert only_row(tmp_path, files).target.cluster.size == 6


@pytest.mark.ci
def test_a_version_variable_in_camel_case_gives_the_release(tmp_path):
    files = {
        "hosts": "[zk]\nzk1\nzk2\nzk3\n",
        "site.yml": "- hosts: zk\n  vars: {zookeeperVersion: 3.8.4}\n  tasks:\n"
        "  - copy: {src: zoo.cfg, dest: '/opt/zookeeper-{{ zookeeperVersion }}/conf/zoo.cfg'}\n",
        "zoo.cfg": SETTINGS + SERVERS,
    }
    assert only_row(tmp_path, files).target.cluster.version.text == "3.8.4"


def test_an_autoscaled_node_set_has_its_minimum_size(tmp_path):
    policy = '{"policies": [{"roles": ["data"], "resources": {"nodeCount": {"min": 2}}}]}'
    manifest = f"""apiVersion: elasticsearch.k8s.elastic.co/v1
kind: Elasticsearch
metadata:
  name: logs
  annotations:
    elasticsearch.alpha.elastic.co/autoscaling-spec: '{policy}'
spec:
  version: 8.12.0
  nodeSets:
  - {{name: voters, count: 1, config: {{node.roles: [master]}}}}
  - {{name: shards, config: {{node.roles: [data]}}}}
"""
    assert only_row(tmp_path, {"logs.yaml": manifest}).target.cluster.size == 3


def test_a_topic_that_a_playbook_creates_keeps_its_name(tmp_path):
    create = "kafka-topics.sh --create --topic orders --replication-factor 3"
    files = {
        "hosts": "[kafka]\nk1 id=1\nk2 id=2\nk3 id=3\n",
        "site.yml": "- hosts: kafka\n  tasks:\n"
        "  - template: {src: server.j2, dest: /etc/kafka/server.properties}\n"
        f"  - command: {create} --bootstrap-server k1:9092\n    run_once: true\n",
        "server.j2": "broker.id={{ id }}\nzookeeper.connect=zk:2181\n",
    }
    (check,) = only_row(tmp_path, files).checks
    assert "topic orders" in repr(check.spec)
