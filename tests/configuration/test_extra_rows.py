"""Files beside a cluster that must neither add a row nor take its verdict."""

import pytest
import yaml

from tests.support.systems import audited, inventory, write
from tests.systems.redis.deployments import nodes_conf
from tests.systems.redis.services import compose
from tests.systems.zookeeper.deployments import ZOO

SHARDS = nodes_conf("11", "11", "11").replace("192.0.2.1", "127.0.0.1")
CONFIG_MAP = """apiVersion: v1
kind: ConfigMap
metadata: {name: c}
data:
  redis.conf: |
    cluster-enabled yes
    appendonly yes
"""
STATEFUL_SET = """apiVersion: apps/v1
kind: StatefulSet
metadata: {name: r}
spec:
  replicas: 6
  template:
    spec:
      containers:
      - {name: r, image: redis, args: [/c/redis.conf], volumeMounts: [{name: c, mountPath: /c}]}
      volumes: [{name: c, configMap: {name: c}}]
"""
SENTINEL = {
    "image": "redis",
    "entrypoint": ["tini", "--", "docker-entrypoint.sh"],
    "command": ["start.sh"],
    "env_file": ".env",
    "volumes": ["./start.sh:/usr/local/bin/start.sh"],
}
SERVICES = {
    "master": {"image": "redis"},
    "replica": {"image": "redis", "command": "redis-server --replicaof master 6379"},
    **{name: SENTINEL | {"profiles": [name]} for name in "abc"},
}
LAYOUTS = {
    "comment of another format": {"zoo.cfg": f"{ZOO};oraclePath=/o\n//forceSync=no\n"},
    "tests in the sources of a release": {
        "conf/zoo.cfg": ZOO,
        "bin/zkEnv.sh": "",
        "client/c/tests/quorum.cfg": ZOO.replace("=z", "=localhost"),
        "server/src/test/check.sh": "./edit zoo.cfg\nzkServer.sh start zoo.cfg\n",
    },
    "example": {
        "conf/sentinel.conf": "sentinel monitor m 192.0.2.1 6379 2\n",
        "sentinel-example.conf": "sentinel monitor other 6379 2\n",
    },
    "unused file on which no server starts": {
        **compose(n={"command": "redis-server --cluster-enabled yes", "scale": 6}),
        "replica.conf": "cluster-enabled yes\nslaveof n 6379\n",
    },
    "ConfigMaps that differ in the last line break": {
        "a.yaml": CONFIG_MAP,
        "b.yaml": CONFIG_MAP.rstrip(),
        "c.yaml": STATEFUL_SET,
    },
    "script behind the entry point, and profiles from a sample": {
        "compose.yml": yaml.dump({"services": SERVICES}),
        ".env.example": "COMPOSE_PROFILES=a,b,c\nQUORUM=2\n",
        "start.sh": 'echo "sentinel monitor m master 6379 $QUORUM" > /data/s.conf\n'
        "exec docker-entrypoint.sh redis-server /data/s.conf --sentinel\n",
    },
    "state file in a release": {
        "7010/redis.conf": "port 7010\ncluster-enabled yes\n",
        "7010/nodes.conf": SHARDS,
        "redis-5.0.5/nodes-7020.conf": SHARDS,
        "redis-5.0.5/runtest-sentinel": "",
        "redis-5.0.5/sentinel.conf": "port 26379\nsentinel monitor mymaster 127.0.0.1 6379 2\n",
    },
}


@pytest.mark.ci
@pytest.mark.parametrize("files", LAYOUTS.values(), ids=LAYOUTS)
def test_one_row_with_a_verdict(tmp_path, files):
    (row,) = audited(write(tmp_path, files))
    assert len({check.spec.model for check in row.checks}) == 1
    assert not inventory(tmp_path).found.problems


def test_a_dynamic_inventory_is_reported_with_its_playbook(tmp_path):
    files = {
        "ansible.cfg": "[defaults]\ninventory = ec2.py\n",
        "ec2.py": "#!/usr/bin/python\n# Also lists Redis.\n",
        "site.yml": "- hosts: all\n  tasks:\n  - apt: name=elasticsearch\n",
    }
    (problem,) = inventory(write(tmp_path, files)).found.problems
    assert problem.location.file.endswith("site.yml") and "ec2.py" in problem.message


def test_a_program_that_edits_a_settings_file_is_reported(tmp_path):
    files = {"zoo.cfg": ZOO, "stack.ts": "import 'aws-cdk-lib';\nedit(read('zoo.cfg'));\n"}
    (problem,) = inventory(write(tmp_path, files)).found.problems
    assert str(problem.location).endswith("stack.ts:2")


VALUES = {"cluster": {"nodes": 6, "replicas": 1}}


@pytest.mark.parametrize(
    ("kind", "spec"),
    [
        ("HelmRequest", {"chart": "bitnami/redis-cluster", "values": VALUES}),
        (
            "Release",
            {"forProvider": {"chart": {"name": "bitnami/redis-cluster"}, "values": VALUES}},
        ),
    ],
)
def test_releases_of_further_controllers(tmp_path, kind, spec):
    manifest = {"apiVersion": "a.io/v1", "kind": kind, "metadata": {"name": "r"}, "spec": spec}
    (row,) = audited(write(tmp_path, {"release.yaml": yaml.dump(manifest)}))
    assert row.checks[0].spec.size == 6


@pytest.mark.ci
@pytest.mark.parametrize(("name", "is_server"), [("api", False), ("broker-2", True)])
def test_an_application_may_share_a_brokers_variables(tmp_path, name, is_server):
    services = {
        "kafka": {"image": "wurstmeister/kafka", "env_file": "shared.env"},
        name: {"image": "acme/private", "env_file": "shared.env"},
    }
    files = {
        "compose.yml": yaml.dump({"services": services}),
        "shared.env": "KAFKA_ADVERTISED_HOST_NAME=kafka\nKAFKA_ZOOKEEPER_CONNECT=z:2181\n",
    }
    assert any(row.problems for row in audited(write(tmp_path, files))) == is_server


@pytest.mark.parametrize(("quorum", "decided"), [("2", True), ("$MASTER", False)])
def test_an_image_gets_the_variables_that_it_requires(tmp_path, quorum, decided):
    files = {
        "Dockerfile": 'FROM redis:7\nCOPY start.sh /\nENTRYPOINT ["/start.sh"]\n',
        "start.sh": 'if [ -z "$MASTER" ]; then\n  echo "required"\n  exit 1\nfi\n'
        f'echo "sentinel monitor m $MASTER 6379 {quorum}" > /data/s.conf\n'
        "exec redis-sentinel /data/s.conf\n",
    }
    (row,) = audited(write(tmp_path, files))
    assert bool(row.checks) == decided


def test_a_web_console_and_a_schema_are_no_servers(tmp_path):
    files = compose(console={"image": "lmenezes/elasticsearch-kopf"})
    files["config.schema.json"] = '{"properties": {"seed_hosts": {"type": "array"}}}'
    assert not inventory(write(tmp_path, files)).found


@pytest.mark.parametrize(("port", "rows"), [(2184, 1), (2181, 2)])
def test_local_servers_with_overlapping_lists_are_one_ensemble(tmp_path, port, rows):
    def settings(client_port, servers):
        lines = (f"server.{n}=127.0.0.1:288{n}:388{n}\n" for n in range(1, servers + 1))
        return f"dataDir=/d\ninitLimit=5\nsyncLimit=2\nclientPort={client_port}\n{''.join(lines)}"

    files = {f"zoo{n}.cfg": settings(2180 + n, 3) for n in (1, 2, 3)}
    assert len(audited(write(tmp_path, files | {"zoo4.cfg": settings(port, 5)}))) == rows


@pytest.mark.ci
@pytest.mark.parametrize("system", ["zookeeper", "kafka", "elasticsearch"])
def test_an_image_with_a_dotted_name_is_reported(tmp_path, system):
    (row,) = audited(write(tmp_path, compose(a={"image": f"acme/acme.{system}"})))
    assert row.problems


def test_an_absent_manifest_is_reported(tmp_path):
    files = {"up.sh": "kubectl create -f redis-sentinel-controller.yaml\n"}
    assert inventory(write(tmp_path, files)).found.problems


@pytest.mark.ci
def test_one_redis_cluster_in_a_folder_for_each_host(tmp_path):
    node = {"command": "redis-server --cluster-enabled yes"}
    files = {
        f"redis-cluster-{n}/compose.yml": compose(m=node, s=node)["compose.yml"] for n in "123"
    }
    (row,) = audited(write(tmp_path, files))
    assert row.checks[0].spec.size == 6
