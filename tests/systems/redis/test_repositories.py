"""Layouts of public repositories: each gives one row for each cluster."""

import json

import pytest

from splitbrain.configuration.settings import Guess
from tests.support.systems import inventory, with_unread, write
from tests.systems.redis.deployments import (
    assert_values,
    checks_in,
    errors,
    nodes_conf,
    problems_in,
    sentinel,
)
from tests.systems.redis.services import COPY, compose

MONITOR = "sentinel monitor m master 6379 2\n"
SENTINELS = {"command": COPY, "volumes": ["./s.conf:/etc/s.conf"], "scale": 3}
NODE = "redis-server --cluster-enabled yes --port"


def script(*commands):
    return {"command": ["sh", "-c", "; ".join(commands)]}


def test_replicas_from_add_node(tmp_path):
    nodes = {f"n{n}": {"command": f"{NODE} 6379"} for n in range(6)}
    added = (f"redis-cli --cluster add-node n{n}:6379 n0:6379 --cluster-slave" for n in (3, 4, 5))
    create = script("redis-cli --cluster create n0:6379 n1:6379 n2:6379", *added)
    (check,) = checks_in(tmp_path, compose(**nodes, create=create))
    assert_values(check, nodes=3, replicas=1)


def test_a_container_makes_itself_a_replica(tmp_path):
    replica = script("redis-server & redis-cli slaveof master 6379", "wait")
    files = compose(master={}, a=replica, b=replica, sentinel=SENTINELS)
    (check,) = checks_in(tmp_path, files | {"s.conf": MONITOR})
    assert not check.spec.unspecified
    assert_values(check, replicas=2)


def test_an_image_keeps_its_own_create_command(tmp_path):
    start = f"for p in 1 2 3 4 5 6; do {NODE} 700$p & done\n"
    start += "redis-cli --cluster create 127.0.0.1:700{1..6} --cluster-replicas"
    files = {
        "Dockerfile": 'FROM redis:7.2\nCOPY entry.sh /\nCMD ["bash", "/entry.sh"]',
        "entry.sh": f"#!/bin/bash\n{start} 0",
        "local.sh": f"#!/bin/bash\n{start} 1",
    }
    checks = checks_in(tmp_path, files)
    assert sorted((c.values["nodes"], c.values["replicas"]) for c in checks) == [(3, 1), (6, 0)]


@pytest.mark.release
def test_unused_settings_for_deployed_containers(tmp_path):
    replica = {"command": "redis-server --replicaof master 6379"}
    files = compose(master={}, replica=replica, sentinel=SENTINELS) | {"s.conf": MONITOR}
    unused = {"conf/sentinel.conf": MONITOR + "sentinel resolve-hostnames yes"}
    assert len(checks_in(tmp_path / "same", files | unused)) == 1
    elsewhere = {"conf/sentinel.conf": "sentinel monitor m db.example.org 6379 2"}
    assert len(checks_in(tmp_path / "other", files | elsewhere)) == 2


def test_windows_folders_share_an_include_and_have_service_copies(tmp_path):
    files = {"base.conf": "appendonly yes", "node1/redis.conf": "include base.conf\nport 6379"}
    files["node2/redis.conf"] = "include ..\\base.conf\nport 6380\nslaveof 127.0.0.1 6379"
    for n in "123":
        lines = f"port 2638{n}\nsentinel monitor m 127.0.0.1 6379 2"
        files |= {f"node{n}/sentinel.conf": lines, f"node{n}/sentinel.service.conf": lines}
    (check,) = checks_in(tmp_path, files)
    assert_values(check, nodes=3, appendonly=True)


def test_argo_cd_values_from_the_same_repository(tmp_path):
    source = {"repoURL": "registry-1.docker.io/bitnamicharts", "chart": "redis"}
    source["helm"] = {"valueFiles": ["$values/redis/values.yml"]}
    application = {"apiVersion": "argoproj.io/v1alpha1", "kind": "Application"}
    application |= {"metadata": {"name": "r"}, "spec": {"sources": [source]}}
    values = "replica:\n  replicaCount: 5\nsentinel:\n  enabled: true\n"
    files = {"apps/redis.json": json.dumps(application, indent=1), "redis/values.yml": values}
    (check,) = checks_in(tmp_path, files)
    assert_values(check, nodes=5)


@pytest.mark.release
def test_no_write_is_ever_accepted(tmp_path):
    assert errors(sentinel(tmp_path, both="min-replicas-to-write 3", replicas=2)) == {
        "min-replicas"
    }


@pytest.mark.parametrize(
    ("variables", "resolved"),
    [
        ("DIR=.", True),
        ('DIR="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"', True),
        ('DIR="$(cd "$(dirname "$0")/.." && pwd)"', False),
        ("DIR=.\n[ -n $1 ] && DIR=prod", False),
        ("DIR=.\nread -r DIR", False),
    ],
)
def test_helm_values_named_by_variables(tmp_path, variables, resolved):
    command = 'FILE=$DIR/values.yaml\nhelm install r bitnami/redis -f "${FILE}"'
    values = "replica:\n  replicaCount: 3\nsentinel:\n  enabled: true\n"
    files = {"install.sh": f"#!/bin/bash\n{variables}\n{command}", "values.yaml": values}
    assert bool(problems_in(tmp_path, files)) != resolved


def test_a_host_script_assigns_the_roles(tmp_path):
    lines = """#!/bin/bash
    for p in 6379 6380 6381; do redis-server --port $p & done
    for p in 6380 6381; do redis-cli -p $p replicaof 127.0.0.1 6379; done
    for p in 1 2 3; do
      printf "port 2638$p\\nsentinel monitor m 127.0.0.1 6379 2\\n" > $p.conf
      redis-sentinel $p.conf &
    done"""
    failback = "#!/bin/bash\nredis-cli -p 6379 replicaof 127.0.0.1 6380"
    (check,) = checks_in(tmp_path, {"run.sh": lines, "demote.sh": failback})
    assert_values(check, nodes=3, replicas=2)


def test_creation_beside_a_sentinel(tmp_path):
    create = "redis-cli --cluster create --password pw 127.0.0.1:700{1..6}\nredis-sentinel s.conf"
    start = f"for p in 1 2 3 4 5 6; do {NODE} 700$p & done"
    files = {"create.sh": create, "start.sh": start, "s.conf": MONITOR}
    assert 6 in [check.values.get("nodes") for check in checks_in(tmp_path, files)]


@pytest.mark.parametrize(
    ("install", "path"),
    [
        ("apt-get install -y redis-server", "/etc/redis/redis.conf"),
        ("tar xzf redis-5.0.5.tar.gz", "redis-5.0.5/redis.conf"),
    ],
)
def test_edits_of_the_stock_file(tmp_path, install, path):
    edits = "s/# cluster-enabled yes/cluster-enabled yes/; s/^appendonly no/appendonly yes/"
    lines = f"#!/bin/bash\n{install}\nsed -i '{edits}' {path}\nredis-server {path}"
    (check,) = checks_in(tmp_path, {"setup.sh": lines})
    assert (check.spec.model, check.values["appendonly"]) == ("redis-cluster", True)


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ("bitnami/redis-cluster", [(3, 1)]),
        ("bitnami/valkey-cluster --set cluster.nodes=8", [(4, 1)]),
        ("bitnami/redis --set sentinel.enabled=true", [(3, 2)]),
        ("dandydev/redis-ha --set replicas=5", [(5, 4)]),
        ("bitnami/redis --set auth.enabled=false", []),
    ],
)
def test_charts_with_few_values(tmp_path, arguments, expected):
    checks = checks_in(tmp_path, {"install.sh": f"#!/bin/bash\nhelm install r {arguments}"})
    assert [(check.values["nodes"], check.values["replicas"]) for check in checks] == expected


def test_the_original_of_rewritten_sentinel_files(tmp_path):
    files = {"sentinel.conf": MONITOR}
    for own in "123":
        known = (f"sentinel known-sentinel m 192.0.2.{n} 26379 {n * 40}" for n in "123" if n != own)
        files[f"sentinel{own}.conf"] = "\n".join((MONITOR, f"sentinel myid {own * 40}", *known))
    (check,) = checks_in(tmp_path, files)
    assert_values(check, nodes=3)


def test_an_image_named_after_the_path_of_its_dockerfile(tmp_path):
    files = compose(master={}, sentinel={"image": "acme/redis-sentinel", "scale": 3})
    recipe = 'FROM redis:7.2\nCOPY s.conf /\nCMD ["redis-sentinel", "/s.conf"]'
    files |= {"redis/sentinel/Dockerfile": recipe, "redis/sentinel/s.conf": MONITOR}
    files["other/sentinel/Dockerfile"] = "FROM alpine"
    (check,) = checks_in(tmp_path, files)
    assert_values(check, nodes=3)


def test_slots_assigned_by_a_long_range(tmp_path):
    lines = (
        f"for p in 1 2 3; do {NODE} 700$p & done\nredis-cli -p 7001 cluster addslots {{0..5461}}"
    )
    (check,) = checks_in(tmp_path, {"start.sh": lines})
    assert_values(check, nodes=3, replicas=0)


def test_a_script_beyond_the_limits_is_reported(tmp_path):
    lines = f"for p in 1 2 3; do {NODE} 700$p & done\necho {{1..99}}{{1..99}}"
    assert "exceeds the limits" in problems_in(tmp_path, {"start.sh": lines})


def test_a_local_chart_is_reported_once(tmp_path):
    files = {"redis-ha/Chart.yaml": "name: redis-ha", "redis-ha/values.yaml": "image: redis"}
    files["install.sh"] = "helm install r ./redis-ha -f $VALUES"
    assert [p.location.line for p in inventory(write(tmp_path, files)).found.problems] == [1]


def test_the_templates_of_a_role_are_listed(tmp_path):
    unit = "[Service]\n{% if x %}\nExecStart=/usr/bin/redis-server {{ conf }}\n{% endif %}"
    files = {"templates/redis.conf.j2": "cluster-enabled yes\nappendonly {{ log }}\n"}
    rows, unread = with_unread(write(tmp_path, files | {"templates/redis.service.j2": unit}))
    assert not rows and "redis.conf.j2" in str(unread) and "redis.service.j2" in str(unread)


def test_creation_beside_a_cache(tmp_path):
    files = {f"700{n}/redis.conf": f"port 700{n}\ncluster-enabled yes" for n in range(4)}
    files["cache/redis.conf"] = "appendonly no"
    files["create.sh"] = "redis-cli --cluster create 127.0.0.1:700{0..3}"
    (check,) = checks_in(tmp_path, files)
    assert_values(check, nodes=4, replicas=0)


def test_members_joined_by_a_command(tmp_path):
    nodes = {f"n{n}": {"command": f"{NODE} 6379"} for n in range(6)}
    create = "redis-cli --cluster create $(list-pods):6379 --cluster-replicas 1"
    (check,) = checks_in(tmp_path, compose(**nodes) | {"create.sh": create})
    assert_values(check, nodes=3, replicas=1)


def test_committed_data_folders(tmp_path):
    nodes = {f"n{n}": {"command": f"{NODE} 70{n}0"} for n in "1234"}
    state = {"data/redis/n1/nodes.conf": nodes_conf(*"1234")}
    (check,) = checks_in(tmp_path, compose(**nodes) | state)
    assert check.spec.parameters["nodes"].origin.text.startswith("the list of members")


def test_an_unused_file_for_the_same_master(tmp_path):
    monitor = "sentinel monitor m 192.0.2.1 6379 2\n"
    replica = {"command": "redis-server --replicaof 192.0.2.1 6379"}
    files = compose(master={}, replica=replica, sentinel=SENTINELS) | {"s.conf": monitor}
    unused = {"conf/sentinel.conf": monitor + "sentinel resolve-hostnames yes"}
    assert len(checks_in(tmp_path, files | unused)) == 1


def test_roles_assigned_through_docker_exec(tmp_path):
    files = compose(master={}, a={}, b={}, sentinel=SENTINELS) | {"s.conf": MONITOR}
    files["init.sh"] = "for n in a b; do docker exec $n redis-cli replicaof master 6379; done"
    (check,) = checks_in(tmp_path, files)
    assert not check.spec.unspecified
    assert_values(check, replicas=2)


CREATE = "redis-cli --cluster create n0:6379 n1:6379 n2:6379\n"


@pytest.mark.parametrize(
    ("file", "command", "replicas"),
    [
        ("add.sh", "redis-cli --cluster add-node n3:6379 n0:6379 --cluster-slave", 1),
        ("README.md", "    redis-cli -h n3 CLUSTER REPLICATE <id>", 1),
        ("add.sh", "redis-cli --cluster add-node n3:6379 n0:6379", 0),
    ],
)
def test_replicas_that_another_file_attaches_are_a_guess(tmp_path, file, command, replicas):
    nodes = {f"n{n}": {"command": f"{NODE} 6379"} for n in range(6)}
    (check,) = checks_in(tmp_path, compose(**nodes) | {"create.sh": CREATE, file: command})
    assert_values(check, nodes=3, replicas=replicas)
    assert check.spec.size == 3 + 3 * replicas
    assert any(isinstance(note, Guess) for note in check.spec.assumptions) == bool(replicas)


@pytest.mark.parametrize(("files", "guessed"), [(1, True), (6, False), (9, True)])
def test_plain_files_imply_replicas_only_if_there_are_six(tmp_path, files, guessed):
    texts = {f"{n}/redis.conf": f"cluster-enabled yes\nport 700{n}" for n in range(files)}
    (check,) = checks_in(tmp_path, texts)
    assert any(isinstance(note, Guess) for note in check.spec.assumptions) == guessed


def test_numbered_programs_of_supervisord(tmp_path):
    programs = """[supervisord]
environment=MASTER="6379"
[program:master]
command=redis-server --port 6379
[program:replica]
command=sh -c "redis-server --port 70%(process_num)02d --replicaof 127.0.0.1 $MASTER"
numprocs=2
[program:sentinel]
command=redis-sentinel %(here)s/%(program_name)s%(process_num)d.conf
numprocs=3
numprocs_start=1
"""
    monitor = "sentinel monitor m 127.0.0.1 6379 2\nport 2637"
    files = {f"conf/sentinel{n}.conf": monitor + n for n in "123"}
    files |= compose(all={"command": "supervisord -c /c/all.conf", "volumes": ["./conf:/c"]})
    (check,) = checks_in(tmp_path, files | {"conf/all.conf": programs})
    assert_values(check, nodes=3, replicas=2)
