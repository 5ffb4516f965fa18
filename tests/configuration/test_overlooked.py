"""Input that is not read, or only guessed at, never leads to "holds"."""

import pytest

from tests.support.systems import audited, inventory, judged, write

PROGRAM = 'import pulumi\n\nenv = {"discovery.seed_hosts": peers}\n'
SINGLE = (
    "services:\n  es: {image: 'elasticsearch:8.9.0', environment: [discovery.type=single-node]}\n"
)
SERVERS = "".join(f"server.{n}=zk{n}:2888:3888\n" for n in (1, 2, 3))
ZOO_CFG = f"dataDir=/data\nclientPort=2181\ninitLimit=5\nsyncLimit=2\n{SERVERS}"


@pytest.mark.parametrize("name", ["infra/__main__.py", "stack.ts", "site.cue", "es.yml.jinja"])
@pytest.mark.parametrize("others", [{}, {"compose.yaml": SINGLE}])
def test_a_cluster_in_any_format_is_reported(tmp_path, name, others):
    (problem,) = inventory(write(tmp_path, {name: PROGRAM, **others})).found.problems
    assert str(problem.location) == f"{tmp_path}/{name}:3"
    assert "cluster of Elasticsearch, and was not read" in problem.message


@pytest.mark.parametrize(
    "files",
    [
        {"guide.md": PROGRAM},
        {"es_test.go": PROGRAM},
        {"main.py": PROGRAM.replace("env", "# env")},
        {"main.py": PROGRAM, ".gitignore": "*.py"},
        {
            "main.py": PROGRAM.replace("pulumi", "client"),
            "elasticsearch.yml": "discovery.seed_hosts: [a, b, c]\n",
        },
    ],
)
def test_other_mentions_are_not_reported(tmp_path, files):
    assert not inventory(write(tmp_path, files)).found.problems


@pytest.mark.parametrize(
    ("tag", "verdict"),
    [
        ("example/zk:2", "holds"),
        ("example/zk:$VERSION", "holds"),
        ("example/zk:1", "undetermined"),
        ("other/zk:2", "undetermined"),
        ("unrelated", "undetermined"),
    ],
)
def test_an_image_holds_only_if_its_build_is_stated(tmp_path, tag, verdict):
    files = {
        "compose.yaml": "services:\n  zk: {image: 'example/zk:2'}\n",
        "Makefile": f"zookeeper:\n\tdocker build -t {tag} zk\n",
        "zk/Dockerfile": "FROM zookeeper\nCOPY zoo.cfg /conf/\n",
        "zk/zoo.cfg": ZOO_CFG.replace(SERVERS, ""),
    }
    (row,) = audited(write(tmp_path, files))
    assert judged(row).verdict == verdict


@pytest.mark.release
@pytest.mark.parametrize(
    ("line", "verdict"),
    [
        ("", "holds"),
        ("ssl.keyStore.password={{ store_password }}", "holds"),
        ("forceSync={{ sync | default('yes') }}", "undetermined"),
        ("forceSync={{ force }}", "undetermined"),
    ],
)
@pytest.mark.parametrize("encrypted", [False, True])
def test_an_unread_file_of_secrets_may_set_any_variable(tmp_path, encrypted, line, verdict):
    files = {
        "hosts": "[zk]\nzk1\nzk2\nzk3\n[zk:vars]\nforce=yes\n",
        "site.yml": f"- hosts: zk\n  vars_files: [{'' if encrypted else 'secrets.yml'}]\n  tasks:\n"
        "  - template: {src: zoo.cfg.j2, dest: /etc/zookeeper/zoo.cfg}\n",
        "templates/zoo.cfg.j2": f"{ZOO_CFG}{line}\n",
        **({"group_vars/zk.yml": "$ANSIBLE_VAULT;1.1;AES256\n3132\n"} if encrypted else {}),
    }
    (row,) = audited(write(tmp_path, files))
    result = judged(row)
    assert result.verdict == verdict
    assert any(cell.verdict == "holds" for cell in result.tables[0].cells) == (verdict == "holds")


def test_a_file_that_is_read_for_one_system_is_searched_for_the_others(tmp_path):
    broker = "  mq: {image: example/queue, command: run --controller.quorum.voters=1@mq:9093}\n"
    (problem,) = inventory(write(tmp_path, {"compose.yaml": SINGLE + broker})).found.problems
    assert problem.location.line == 3 and "Kafka" in problem.message


def test_a_eureka_profile_on_localhost_is_the_peer_of_that_name(tmp_path):
    url = "eureka.client.service-url.defaultZone=http://%s:8761/eureka/\n"
    files = {
        "application.properties": "spring.application.name=eureka\n"
        "eureka.instance.hostname=localhost\n",
        "application-peer1.properties": "server.port=8761\n" + url % "localhost",
        "application-peer2.properties": "server.port=8861\neureka.instance.hostname=peer2\n"
        + url % "peer1",
    }
    (row,) = audited(write(tmp_path, files))
    assert [check.values["nodes"] for check in row.checks] == [2]


@pytest.mark.ci
@pytest.mark.parametrize(("library", "doubted"), [("aws_cdk", True), ("json", False)])
def test_infrastructure_code_may_change_a_settings_file(tmp_path, library, doubted):
    files = {"conf/zoo.cfg": ZOO_CFG, "app.py": f'import {library}\n\nopen("conf/zoo.cfg")\n'}
    (row,) = audited(write(tmp_path, files))
    assert bool(row.target.cluster.doubt) is doubted
