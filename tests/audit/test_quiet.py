"""Omissions, summaries and explanations in the audit of a large project."""

import json
import re
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.configuration.discovery.relevance import script_filter
from splitbrain.configuration.scanning import contains
from splitbrain.configuration.sources import Source
from tests.support.systems import SYSTEMS, audited, inventory, write

ALONE = "services:\n  zk: {image: 'zookeeper:3.9'}\n"
SERVERS = "".join(f"server.{n}=zk{n}:2888:3888\n" for n in "123")
ENSEMBLE = f"dataDir=/data\nclientPort=2181\ninitLimit=5\nsyncLimit=2\n{SERVERS}"
RESOURCE = "apiVersion: redis.redis.opstreelabs.in/v1beta2\nkind: %s\nmetadata: {name: a}\n"
POD = "apiVersion: apps/v1\nkind: StatefulSet\nspec:\n{%% if a %%}\n  containers:\n  - image: %s\n"


@pytest.fixture(autouse=True)
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    "folder", ["test", "a/testdata", "e2e-kuttl", "functionaltests", "fixtures"]
)
def test_a_test_folder_counts_only_if_it_is_named(folder):
    write(Path(), {f"{folder}/x/compose.yml": ALONE})
    assert not audited(".") and [*inventory(".").omitted] == [Path(folder)]
    assert len(audited(folder)) == len(audited(f"{folder}/x")) == 1


def test_an_environment_named_test_is_checked():
    write(Path(), {f"{folder}/compose.yml": ALONE for folder in ("test", "prod", "latest")})
    assert len(audited(".")) == 3


def test_a_resource_with_only_a_status_counts_only_if_it_is_named():
    write(Path(), {"a.yaml": RESOURCE % "RedisCluster" + "status: {state: Ready}\n"})
    assert not inventory(".").found
    assert "deploys nothing" in inventory("a.yaml").found.problems[0].message


@pytest.mark.parametrize(
    ("text", "reported"),
    [
        (POD % "{{ a }}/azuredisk-csi", False),
        (POD % "{{ a }}/consultant", False),
        (POD % "{{ redisImage }}", True),
        (POD % "{{ a }}/mongodb_{{ b }}", True),
        (RESOURCE % "OpensearchRole" + "spec: {a: b}", False),
        (RESOURCE % "OpensearchNode" + "spec: {a: b}", True),
    ],
)
def test_only_the_name_of_a_server_makes_a_file_count(text, reported):
    assert bool(inventory(write(Path(), {"a.yaml": text})).found.problems) == reported


@pytest.mark.parametrize(
    ("template", "values"),
    [
        ("image: {{ .Values.a.b }}", "a:\n  b: zookeeper:3.9\n"),
        ("image: {{ .Values.image.name }}", "image:\n  name: zookeeper\n"),
        ("replicas: {{ .Values.zookeeper.count }}", "image: corp/all\n"),
    ],
)
def test_a_chart_that_may_run_a_server_has_no_verdict(template, values):
    files = {"Chart.yaml": "name: a", "templates/a.yaml": f"kind: StatefulSet\n  {template}\n"}
    (problem,) = inventory(write(Path(), files | {"values.yaml": values})).found.problems
    assert problem.rule == "input/chart"


@pytest.mark.parametrize(
    "values",
    [
        "replicaCount: 2\nkraft: {enabled: true}\ndefaultReplicationFactor: 3\n",
        "replicaCount: 2\nimage: {repository: bitnami/zookeeper, tag: 3.9.1}\n",
        "replicaCount: 2\nimage: {repository: bitnami/etcd, tag: 3.5.9}\n",
        "replicaCount: 2\narchitecture: replicaset\nimage: {repository: bitnami/mongodb}\n",
        "replicas: 2\nclusterName: a\nnodeGroup: master\nimageTag: 7.17.3\nesConfig: {}\n",
        "global: {name: consul}\nserver: {replicas: 2, bootstrapExpect: 2}\n",
    ],
)
def test_values_files_are_not_added_up(values):
    one = {len(r.target.cluster.servers) for r in audited(write(Path(), {"values-a.yaml": values}))}
    two = {len(r.target.cluster.servers) for r in audited(write(Path(), {"values-b.yaml": values}))}
    assert one and two == one


def test_a_fragment_may_extend_a_fragment():
    files = {
        "compose.yml": "services:\n  app: {image: a}\n",
        "compose.zk.yml": ALONE + "  app: {environment: [A=b]}\n",
        "compose.zk.two.yml": "services:\n  zk: {scale: 2}\n",
    }
    found = inventory(write(Path(), files)).found
    assert not found.problems and len(found.nodes) == 1 + 2


@pytest.mark.parametrize(("target", "guessed"), [("/tls/a.pem", False), ("/conf/zoo.cfg", True)])
def test_a_guessed_mount_counts_only_if_it_can_decide(target, guessed):
    files = {"compose.yml": ALONE.replace("}", f", volumes: ['./a.cfg:{target}']}}")}
    (row,) = audited(write(Path(), files | {"a.cfg.example": "dataDir=/data\n"}))
    assert row.checks and bool(row.target.cluster.guesses) == guessed


def test_a_sample_of_another_service_is_no_guess():
    member = "  db#: {image: 'mongo:7', command: --replSet a}\n"
    services = "".join(member.replace("#", n) for n in "123") + "  web: {image: 'a:${TAG}'}\n"
    members = ", ".join(f"{{_id: {n}, host: 'db{n}'}}" for n in "123")
    files = {"compose.yml": f"services:\n{services}", ".env.example": "TAG=1"}
    (row,) = audited(
        write(Path(), files | {"a.js": f"rs.initiate({{_id: 'a', members: [{members}]}})"})
    )
    assert row.checks and not row.target.cluster.guesses


@pytest.mark.parametrize(("image", "counts"), [("corp/kv", True), ("corp/kv-exporter", False)])
def test_an_unknown_image_with_a_servers_settings_withdraws_the_verdict(image, counts):
    other = f"  b: {{image: {image}, volumes: ['./zoo.cfg:/etc/zoo.cfg']}}\n"
    write(Path(), {"compose.yml": ALONE + other, "zoo.cfg": ENSEMBLE})
    assert any(row.problems for row in audited(".")) == counts


def brokers(**variables):
    variables |= {"KAFKA_CFG_ZOOKEEPER_CONNECT": "z:2181"}
    broker = {"image": "bitnami/kafka:3.4.0", "environment": variables, "scale": 3}
    return write(Path(), {"compose.yml": json.dumps({"services": {"k": broker}})})


@pytest.mark.parametrize(("automatic", "factor"), [("false", 3), ("true", 1)])
def test_the_replicas_of_topics_that_applications_create_are_a_guess(automatic, factor):
    (row,) = audited(brokers(KAFKA_AUTO_CREATE_TOPICS_ENABLE=automatic))
    assert row.checks[0].values["nodes"] == factor
    assert [g.id for g in row.target.cluster.guesses] == ["client/topic-settings"] * (factor > 1)


def test_bitnami_takes_the_listener_name_without_its_prefix():
    (row,) = audited(brokers(KAFKA_INTER_BROKER_LISTENER_NAME="INNER"))
    assert (
        row.target.cluster.nodes[0].document.settings["inter.broker.listener.name"].text == "INNER"
    )


@pytest.mark.parametrize(("mapping", "applies"), [("annotations", True), ("labels", False)])
def test_a_patch_may_add_the_first_annotation(mapping, applies):
    patch = f"target: {{name: a}}, patch: '[{{op: add, path: /metadata/{mapping}/a, value: b}}]'"
    files = {
        "kustomization.yaml": f"resources: [a.yaml]\npatches: [{{{patch}}}]",
        "a.yaml": RESOURCE % "RedisCluster" + "spec: {clusterSize: 3}\n",
    }
    assert any(row.checks for row in audited(write(Path(), files))) == applies


@pytest.mark.parametrize(("name", "followed"), [("zookeeper", True), ("all", False)])
def test_a_large_playbook_is_not_followed_for_a_distribution_of_etcd(name, followed):
    files = {
        "hosts.ini": "[kube_control_plane]\nzk1\nzk2\nzk3\n[etcd]\nzk1\nzk2\nzk3\n",
        "site.yml": f"- hosts: all\n  name: {name}\n  roles: [a]\n",
        "roles/a/defaults/main.yml": f"# {'-' * 300_000}\na: b\n",
        "roles/a/tasks/main.yml": "- copy: {src: zoo.cfg, dest: /etc/zookeeper/zoo.cfg}\n",
        "roles/a/files/zoo.cfg": ENSEMBLE,
    }
    rows = audited(write(Path(), files))
    assert any(row.problems for row in rows)
    assert any(row.target.cluster.size == 3 for row in rows) == followed


def test_unread_files_are_summarised_by_cause(command):
    files = {f"jobs/{n}/a.nomad": 'job "a" {\n  image = "zookeeper:3.8"\n}\n' for n in range(5)}
    write(Path(), files | {"broken.yml": "discovery.zen.ping.unicast.hosts: [a\n"})
    assert command("audit") == 10
    assert command.out.count("no verdict") == 2 and 'exclude = ["/jobs/"]' in command.out
    assert command("audit", "--verbose") == 10 and command.out.count("no verdict") == 6
    command("audit", "--format", "json")
    assert sorted(e["cause"] for e in json.loads(command.out)["unread"]) == [
        *["format"] * 5,
        "invalid",
    ]


def test_many_clusters_get_a_line_each_and_the_worst_get_details(command):
    files = {f"{n}/compose.yml": ALONE for n in range(7)}
    write(Path(), files | {"x/compose.yml": ALONE.replace("zookeeper", "corp/zookeeper")})
    command("audit")
    assert command.out.count("compose.yml:2") >= 8
    assert re.findall(r"(?m)^ZooKeeper zk  (\w)", command.out) == ["x", "0"]


def test_verbose_says_why_a_file_has_no_row(command):
    mounting = "  zk#: {image: 'zookeeper:3.9', volumes: ['./zoo.cfg:/conf/zoo.cfg']}\n"
    files = {
        "compose.yml": "services:\n" + "".join(mounting.replace("#", n) for n in "123"),
        "zoo.cfg": ENSEMBLE,
        "image/a/zoo.cfg": ENSEMBLE.replace(SERVERS, "").replace("=5", "=9"),
        "cache/compose.yml": "services:\n  a: {image: redis}\n",
        "client.yml": "zookeeper: a",
    }
    write(Path(), files)
    command("audit", "--list", "--verbose")
    reasons = dict(re.findall(r"(?m)^(?:no row|skipped): (\S+):\d+: (.*)", command.out))
    assert reasons["image/a/zoo.cfg"].count(" compose.yml:2, so it is ") == 1
    assert "without failover" in reasons["cache/compose.yml"]
    assert "mentions ZooKeeper" in reasons["client.yml"]


@pytest.mark.parametrize(
    ("script", "followed"),
    [
        ("make release", False),
        ("lint deploy.yaml", False),
        ("sed -i s/3/2/ deploy.yaml", True),
        ("N=2 docker compose up", True),
        ("echo N=2 > vars.env", True),
        ("./start.sh", True),
        ("for f in site/*; do sed -i 1d $f; done", True),
    ],
)
def test_a_script_is_followed_only_if_it_can_concern_a_system(script, followed):
    files = {
        "a.sh": script,
        "start.sh": "zkServer.sh start",
        "site/a.cfg": ENSEMBLE,
        "compose.yml": ALONE.replace("}", ", env_file: vars.env}"),
        "deploy.yaml": RESOURCE % "Redis",
    }
    sources = [Source(name, text) for name, text in files.items()]
    assert script_filter(sources, SYSTEMS)(sources[0]) == followed


@pytest.mark.release
@given(st.lists(st.sampled_from([*"abcdefghi|. \n", "De", "x.y"]), max_size=8).map("".join))
def test_the_scan_of_long_texts_agrees_with_re(text):
    for pattern in (r"ab?c|\bde*f|g{0,2}h[|]i", "(?m)^a|b$", r"x\.y|(?:a|b) c+|\bd(?!e)", "a|"):
        assert contains(pattern, " " * 1000 + text) == bool(re.search(pattern, f" {text}", re.I))
