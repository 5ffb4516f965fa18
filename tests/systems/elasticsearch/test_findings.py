"""Causes of reported incidents that no search covers, and scripts that edit the stock file."""

from pathlib import Path

import pytest

from splitbrain.systems.elasticsearch.names import INITIAL, SEEDS
from tests.support.systems import audited, inventory, write
from tests.systems.elasticsearch.reading import check_of, compose

TLS, SECURITY = "xpack.security.transport.ssl.enabled", "xpack.security.enabled"
DATA = "/usr/share/elasticsearch/data"
HOSTS = f"network.host: 0.0.0.0\n{SEEDS}: [a, b, c]\n"
PODS = """apiVersion: apps/v1
kind: StatefulSet
metadata: {name: es}
spec:
  serviceName: es
  replicas: 3
  volumeClaimTemplates: [{metadata: {name: data}}]
  template:
    spec:
      containers:
        - name: es
          image: elasticsearch:8.15.0
          volumeMounts: [{name: data, mountPath: /usr/share/elasticsearch/data}]
          env:
            - {name: cluster.initial_master_nodes, value: "es-0,es-1,es-2"}
            - {name: discovery.seed_hosts, value: "%s"}
"""
BRIDGED = f"""services:
  a:
    image: elasticsearch:8.15.0
    volumes: ["data:{DATA}"]
    environment: {{node.name: a, {SEEDS}: "10.0.0.2,10.0.0.3", {INITIAL}: "a,b,c"%s}}
"""


def stored(every=(), last=(), **keys):
    return compose(every, last, **{"volumes": [f"data-@:{DATA}"], **keys})


@pytest.mark.parametrize(
    ("text", "severity", "phrase"),
    [
        (stored({SEEDS: "@"}), "error", "lists only itself"),
        (stored({"transport.port": "9301", SEEDS: "a:9300,b:9300"}), "error", "listens on 9301"),
        (stored({SEEDS: "x,y,z"}), "error", "no container has that name"),
        (stored({SEEDS: "x,y,z"}, ports=["9300:9300"]), "warning", "no container has that name"),
        (PODS % "es-0,es-1", "error", "bare pod names"),
        (PODS % "es-0.other,es-1.other", "error", "not the serviceName"),
        (stored({"network.publish_host": "a"}), "warning", "address of another node"),
        (BRIDGED % "", "warning", "publish_host is not set"),
        (stored({SECURITY: "true"}), "warning", "fails a bootstrap check"),
        (stored(last={TLS: "true"}), "error", "only on some nodes"),
        (stored({"gateway.recover_after_data_nodes": "4"}), "warning", "exceeds the 3 nodes"),
        (stored({"index.number_of_replicas": "0"}), "warning", "one copy"),
        (compose(), "warning", "no named volume"),
        (stored(volumes=[f"./data:{DATA}"]), "error", "the same data directory"),
        (
            stored({"node.roles": "data", INITIAL: "c"}, {"node.roles": "master"}),
            "warning",
            "one of",
        ),
        (HOSTS, "note", f"{INITIAL} is not set"),
        (stored({INITIAL: ""}), "warning", f"{INITIAL} is not set"),
        (stored({SEEDS: "a"}), "warning", "lists one of 3"),
        (f"{SEEDS}: [a, b, c]\n{INITIAL}: [a, b, c]", "warning", "network.host is not set"),
        (f"{HOSTS}discovery.type: single-node", "warning", "ignores its seed hosts"),
        ("clusterName: logs\nnodeGroup: hot", "warning", "logs-master-headless"),
    ],
)
def test_cause_is_named(text, severity, phrase):
    found = {(d.severity, phrase in d.message) for d in check_of(text).spec.diagnostics}
    assert found == {(severity, True)}


@pytest.mark.parametrize(
    "text",
    [
        stored(),
        stored({SEEDS: "a,b"}),
        stored({SECURITY: "true", TLS: "true", "network.publish_host": "@"}),
        PODS % "es-0.es,es-1.es",
        PODS % "es",
        BRIDGED % ", network.publish_host: 10.0.0.1",
        f"{HOSTS}#{INITIAL}: [a, b, c]",
        "clusterName: logs\nnodeGroup: hot\nmasterService: logs-hot",
    ],
)
def test_no_false_alarm(text):
    assert not check_of(text).spec.diagnostics


FILE = "/etc/elasticsearch/elasticsearch.yml"
APPENDS = f"echo '{SEEDS}: [a, b, c]' >> {FILE}\n"
REPLACES = f"sed -i 's/^#{INITIAL}:.*/{INITIAL}: [a, b, c]/' {FILE}\n"


def test_script_completes_the_stock_file():
    write(Path(), {"setup.sh": APPENDS + REPLACES})
    ((check,),) = (prepared.checks for prepared in audited("."))
    assert (check.values["nodes"], check.values["initial_master_nodes"]) == (3, "all")


@pytest.mark.parametrize("script", [APPENDS, f"echo 'cluster.name: logs' >> {FILE}"])
def test_stock_file_may_decide(script):
    write(Path(), {"setup.sh": f"set -e\n{script}"})
    (prepared,) = audited(".")
    assert prepared.problems and not prepared.checks


def test_script_that_installs_one_node():
    install = "apt-get install elasticsearch=7.17.0"
    write(Path(), {"setup.sh": f"{install}\necho 'discovery.type: single-node' >> {FILE}"})
    ((check,),) = (prepared.checks for prepared in audited("."))
    assert check.spec.single and not check.spec.assumptions


def test_hosts_with_one_node_name():
    text = f"node.name: a\n{SEEDS}: [10.0.0.1, 10.0.0.2, 10.0.0.3]\n{INITIAL}: [a, b, c]\n"
    write(Path(), {f"n{n}/elasticsearch.yml": f"{text}network.host: 10.0.0.{n}" for n in "123"})
    ((check,),) = (prepared.checks for prepared in audited("."))
    assert [d.rule for d in check.spec.diagnostics] == ["elasticsearch/bootstrap-entry"]


@pytest.mark.parametrize(
    "files",
    [
        {"start.sh": "bin/elasticsearch -d"},
        {
            "site.yml": "- hosts: all\n  tasks:\n    - apt: {name: elasticsearch}",
            "inventory": "[all]\na",
        },
        {"crd.jsonnet": "{\n  name: 'agents.agent.k8s.elastic.co',\n}"},
    ],
)
def test_no_row_beside_the_settings(files):
    write(Path(), {"conf/a/elasticsearch.yml": f"{HOSTS}{INITIAL}: [a, b, c]", **files})
    assert len(audited(".")) == 1
    assert not inventory(".").found.problems


def test_archive_with_copied_settings():
    dockerfile = """FROM debian
RUN curl -O https://example.org/elasticsearch-7.17.0.tar.gz && tar xf elasticsearch-7.17.0.tar.gz
COPY settings /elasticsearch-7.17.0/config/elasticsearch.yml
CMD /elasticsearch-7.17.0/bin/elasticsearch
"""
    write(Path(), {"Dockerfile": dockerfile, "settings": f"{HOSTS}{INITIAL}: [a, b, c]"})
    ((check,),) = (prepared.checks for prepared in audited("."))
    assert check.values["nodes"] == 3


@pytest.mark.parametrize(
    ("files", "size"),
    [
        ({"values.yaml": "extraEnvs: [{name: OPENSEARCH_JAVA_OPTS, value: -Xmx1g}]"}, 3),
        ({"up.sh": "helm install logs bitnami/elasticsearch"}, 2),
        ({"up.sh": "helm install logs elastic/elasticsearch"}, 3),
        ({"up.sh": "helm install logs opensearch/opensearch --set replicas=5"}, 5),
    ],
)
def test_release_with_default_values(files, size):
    write(Path(), files)
    ((check,),) = (prepared.checks for prepared in audited("."))
    assert check.values["nodes"] == size


def test_notes_are_no_compose_file():
    write(Path(), {"notes.txt": f"first try\n\n{stored()}", "compose.yml": stored()})
    assert not inventory(".").found.problems
