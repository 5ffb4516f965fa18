"""The text report: its omissions, and its notes on operators, logs, code and assumptions."""

import json
from pathlib import Path

import pytest
from attrs import evolve
from rich.console import Console

from splitbrain.audit.judgement import Audit
from splitbrain.cli.reports.audit_report import print_audit
from splitbrain.cli.reports.table_report import TablePrinter
from splitbrain.configuration.settings import Guess
from tests.failures import conftest as plugin
from tests.failures.scripted import judged, ledger
from tests.support.systems import audited, write

project = plugin.project
ZOOKEEPER = """\
apiVersion: zookeeper.pravega.io/v1beta1
kind: ZookeeperCluster
metadata: {name: %s}
spec: {replicas: %d}
"""
PEER = """\
server.port={0}
eureka.instance.hostname=peer{0}
eureka.client.serviceUrl.defaultZone=http://peer{1}:{1}/eureka/
"""
FIRST, SECOND = PEER.format(8761, 8762), PEER.format(8762, 8761)


@pytest.fixture(autouse=True)
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def test_healthy_clusters_take_a_line_each_and_share_their_assumptions(command):
    write(Path(), {f"{name}/zk.yaml": ZOOKEEPER % (name, 3) for name in "abc"})
    assert command("audit", "--jobs", 1) == 0
    lines = command.out.splitlines()
    assert [line.split()[:2] for line in lines[:3]] == [["holds", name] for name in "abc"]
    assert len(lines) == len({*lines}) < 15 and "startup" not in command.out
    assert command("audit", "--jobs", 1, "--verbose") == 0
    assert command.out.count("  startup ") == 3
    assert command.out.count(lines[4]) == 1
    assert all(command.out.count(line) >= 3 for line in lines[5:-2])
    assert lines[-2].startswith("--verbose lists")


def test_a_verdict_on_a_custom_resource_excludes_the_steps_of_its_operator(command):
    write(Path(), {"a/zk.yaml": ZOOKEEPER % ("a", 1), "b/zoo.cfg": "clientPort=2181\ndataDir=/d\n"})
    assert command("audit") == 0 and "stop hooks are not modelled [ZooKeeper a]" in command.out
    command("audit", "--format", "json")
    clusters = json.loads(command.out)["clusters"]
    assert ["stop hooks" in str(cluster["assumptions"]) for cluster in clusters] == [True, False]


@pytest.mark.parametrize(
    ("files", "guess"),
    [
        ({"application.properties": f"{FIRST}#---\n{SECOND}"}, "members/overridden"),
        ({"application.properties": FIRST + SECOND}, "members/overridden"),
        ({"application.yml": f"{FIRST}---\n{SECOND}".replace("=", ": ")}, "members/overridden"),
        ({"application.properties": FIRST * 2}, None),
        ({"application.properties": FIRST, "application-b.properties": SECOND}, None),
        ({"values.yaml": "esMajorVersion: 8\n---\nreplicas: 2\n"}, "helm/first-document"),
        ({"values.yaml": "---\nesMajorVersion: 8\n---\n"}, None),
    ],
)
def test_a_file_that_contradicts_an_assumption_makes_it_a_guess(files, guess):
    (row,) = audited(write(Path(), files))
    assert [found.id for found in row.target.cluster.guesses] == [guess] * bool(guess)


def test_values_without_a_probe_contradict_the_assumed_gate():
    values = (
        "image: {repository: bitnami/etcd}\nreplicaCount: 3\nreadinessProbe: {enabled: false}\n"
    )
    (row,) = audited(write(Path(), {"values.yaml": values}))
    assert row.checks[0].values["gate"] == "started"


@pytest.mark.release
def test_a_cluster_that_is_undetermined_for_one_reason_takes_one_line(command):
    write(Path(), {"application.properties": FIRST + SECOND})
    assert command("audit", "--jobs", 1) == 20
    first, rest = command.out.split("\n", 1)
    assert "is configured elsewhere" in first and "startup" not in rest
    assert 'guess = "members/overridden"' in rest


@pytest.mark.parametrize(
    ("text", "hint"),
    [
        (
            "2024-01-01 01:00:00,000 [myid:1] - WARN org.apache.zookeeper.Peer - lost\n\tat a.B\n",
            "mntr",
        ),
        (
            '{"level":"warn","ts":"2024-01-01T01:00:00Z","caller":"etcdserver/a.go:1"}\n',
            "member list",
        ),
        ("1:X 01 Jan 2024 01:00:00.000 # +sdown master shop 10.0.0.1 6379\n", "commands to run"),
    ],
)
def test_a_log_leads_to_the_page_for_outages(command, text, hint):
    write(Path(), {"out.txt": text})
    assert command("audit", "out.txt") == 10
    assert "My cluster is broken" in command.out and hint in command.out
    assert "exclude" not in command.out


@pytest.mark.parametrize("name", ["build.gradle", "Main.java", "Makefile"])
def test_a_build_script_or_a_source_file_may_be_excluded(command, name):
    write(Path(), {name: 'start("--initial-cluster=a=http://a:2380,b=http://b:2380") // etcd\n'})
    assert command("audit", name) == 10
    assert (
        f'to resolve: Unless it deploys a cluster, add to splitbrain.toml: exclude = ["/{name}"]'
        in command.out
    )


@pytest.mark.release
@pytest.mark.parametrize(
    ("verbose", "rows"), [pytest.param(False, 3, marks=pytest.mark.ci), (True, 12)]
)
def test_clusters_that_share_a_guess_are_grouped_and_their_rows_wrap(
    project, capsys, verbose, rows
):
    clusters = []
    for number in range(12):
        guess = Guess(f"the operator of cluster {number} is old", "operator/version")
        clusters.append(evolve(judged(ledger(workload={"notes": (guess,)})), cluster=f"c{number}"))
    print_audit(Audit(clusters), TablePrinter(verbose, Console(width=80)))
    text = capsys.readouterr().out
    lines = text.partition("\n\n")[0].splitlines()
    assert sum(line.startswith("undetermined") for line in lines) == rows
    assert max(len(line.rstrip()) for line in lines) <= 80
    assert text.count("are not validated") == 1


@pytest.mark.parametrize(
    ("text", "hint"),
    [
        ("a  10.4.0.1:8301  alive   server  1.20.1  2  dc1  default  <all>\n", "consul members"),
        ("a  1f-2e  10.4.0.1:8300  leader  true  3\n", "list-peers"),
        ("$ curl elasticsearch:9200/_cat/nodes | cut -c1-8\n10.0.0.1\n", "_cat/nodes?v"),
    ],
)
def test_filtered_output_leads_to_the_command_to_paste(command, text, hint):
    write(Path(), {"out.txt": text})
    assert command("audit", "out.txt") == 10
    assert hint in command.out
