"""Valkey gets the report of Redis. `conftest.py` compares the deployments that other tests write."""

from pathlib import Path

import pytest

from tests.support.systems import audited, write
from tests.systems.pitfalls import CASES
from tests.systems.redis.saved_files import project
from tests.systems.redis.services import compose
from tests.systems.redis.valkey import differences, files_at

HERE = Path(__file__).parent
CHECKED_IN = sorted([*HERE.glob("contract/*"), *HERE.glob("files/*/*")])
PITFALLS = [files for pair in CASES.values() for files in pair if "redis" in str(files)]
CLUSTER = "redis-server --cluster-enabled yes"
TLS_ONLY = f"{CLUSTER} --port 0 --tls-port 6379"
POD = """apiVersion: apps/v1
kind: StatefulSet
metadata: {name: r}
spec:
  replicas: 6
  template:
    spec:
      containers:
        - name: r
          image: redis:7.2
          %s: [redis-server, --cluster-enabled, "yes"]
          envFrom: [{secretRef: {name: absent}}]
"""
STOCK_EDIT = "sed -i 's/# cluster-enabled yes/cluster-enabled yes/' /etc/redis/redis.conf"
#: One for each place in which the readers tell the products apart.
SAMPLES = {
    "working-directory": project(s={"command": "redis-sentinel redis.conf"}),
    "changing-addresses": compose(n={"command": CLUSTER, "scale": 6, "volumes": ["/data"]}),
    "tls": compose(n={"command": TLS_ONLY, "scale": 6}),
    "replaced-entry-point": {"r.yaml": POD % "command"},
    "private-image": compose(**{f"redis{n}": {"image": "example/redis-ready"} for n in range(3)}),
    "package": {
        "setup.sh": f"apt-get install redis-server\n{STOCK_EDIT}\nredis-server /etc/redis/redis.conf\n"
    },
}


@pytest.mark.parametrize("name", SAMPLES)
def test_valkey_gets_the_report_of_redis(name):
    assert differences(SAMPLES[name], ["."]) == []


@pytest.mark.release
@pytest.mark.parametrize("path", CHECKED_IN, ids=lambda path: f"{path.parent.name}/{path.name}")
def test_every_checked_in_deployment_has_the_same_report(path):
    assert differences(*files_at([path])) == []


@pytest.mark.parametrize("files", PITFALLS)
def test_every_pitfall_has_the_same_report(files):
    assert differences(files, ["."]) == []


def test_only_valkeys_entry_point_takes_options_from_a_variable(tmp_path):
    manifest = (POD % "args").replace("redis:", "valkey/valkey:")
    (row,) = audited(write(tmp_path, {"r.yaml": manifest}))
    assert "absent" in str(row.problems)


@pytest.mark.parametrize(
    ("values", "is_unknown"),
    [
        ("image: {tag: 9.0.1}", True),
        ("image: {tag: 9.0.1, repository: bitnami/valkey}", False),
        ("image: {tag: 9.0.1}\nprimary: {count: 1}", False),
    ],
)
def test_the_values_of_valkeys_chart_name_its_own_releases(tmp_path, values, is_unknown):
    text = f"architecture: replication\nsentinel: {{enabled: true}}\n{values}\n"
    (row,) = audited(write(tmp_path, {"values.yaml": text}))
    rules = {finding.rule for finding in row.checks[0].spec.diagnostics}
    assert ("version/unknown-release" in rules) == is_unknown
