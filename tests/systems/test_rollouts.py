"""The effect of a StatefulSet's probes and update strategy on a rollout."""

import json

import pytest

from splitbrain.failures.gates import parallel_rollout
from tests.support.systems import audited, judged, write
from tests.systems.etcd.deployments import chart, pods


def http(path, port=2379):
    return {"httpGet": {"path": path, "port": port}}


def shell(text):
    return {"exec": {"command": ["sh", "-c", text]}}


TCP = {"tcpSocket": {"port": 2379}}


def manifest(probe=None, sidecar=None, container=(), **spec):
    """Three etcd pods. The sidecar's container comes first."""
    keys = {"ports": [{"containerPort": 2379}], "readinessProbe": probe, **dict(container)}
    first, rest = pods(**keys)["a.yaml"].split("\n---\n")
    item = json.loads(first.partition("\n")[2])
    item["spec"] |= spec
    if sidecar:
        exporter = {"name": "exporter", "image": "example.org/tools:1", "readinessProbe": sidecar}
        item["spec"]["template"]["spec"]["containers"].insert(0, exporter)
    return {"a.yaml": f"{json.dumps(item, indent=1)}\n---\n{rest}"}


def prepared(tmp_path, files):
    (row,) = audited(write(tmp_path, files))
    assert not row.problems
    return row


def gates(row):
    return [values["gate"] for values in row.checks[0].cases()]


def is_deadlocked(row):
    return any(d.rule == "probe/readiness-deadlock" for d in row.checks[0].spec.diagnostics)


@pytest.mark.parametrize(
    ("probe", "needs_leader"),
    [
        (http("/readyz?verbose"), True),
        (http("/readyz?exclude=data_corruption"), True),
        (http("/readyz/linearizable_read"), True),
        (http("/health?exclude=NOSPACE"), True),
        (shell("curl -sf localhost:2379/health"), True),
        (http("/readyz?exclude=linearizable_read"), False),
        (http("/readyz?verbose&exclude=linearizable_read"), False),
        (http("/readyz/serializable_read"), False),
        (http("/health?exclude=NOSPACE&serializable=true"), False),
        ({"grpc": {"port": 2379}}, False),
    ],
)
def test_a_probe_that_needs_a_leader_gates_rollouts_and_blocks_the_first_pod(
    tmp_path, probe, needs_leader
):
    row = prepared(tmp_path, manifest(probe))
    assert gates(row) == ["rejoined" if needs_leader else "started"]
    assert is_deadlocked(row) == needs_leader


@pytest.mark.parametrize(
    "text", ["etcdctl endpoint health || true", "curl -s localhost:2379/health"]
)
def test_a_command_that_always_passes_gates_nothing(tmp_path, text):
    assert gates(prepared(tmp_path, manifest(shell(text)))) == ["started"]


def test_an_unknown_probe_is_checked_with_both_gates(tmp_path):
    row = prepared(tmp_path, manifest(shell("/opt/ready.sh")))
    assert gates(row) == ["rejoined", "started"]


@pytest.mark.parametrize(
    ("own", "sidecar", "gate", "deadlock"),
    [
        (http("/readyz"), {"tcpSocket": {"port": 9100}}, "rejoined", True),
        (TCP, http("/health", 9100), "started", False),
        (None, http("/health", 9100), "started", False),
        (TCP, shell("curl -f localhost:9100/health"), "started", False),
        (TCP, http("/readyz"), "started", True),
        (TCP, shell("etcdctl endpoint health"), "started", True),
    ],
)
def test_a_sidecar_counts_only_if_it_probes_the_server(tmp_path, own, sidecar, gate, deadlock):
    row = prepared(tmp_path, manifest(own, sidecar))
    assert (gates(row), is_deadlocked(row)) == ([gate], deadlock)


def rolling(limit, **keys):
    return {"updateStrategy": {"rollingUpdate": {"maxUnavailable": limit}, **keys}}


@pytest.mark.parametrize(
    ("files", "parallel"),
    [
        (manifest(TCP, **rolling(2)), True),
        (manifest(TCP, **rolling("50%")), True),
        (manifest(TCP, **rolling("${LIMIT}")), True),
        (chart(json.dumps(rolling(2))[1:-1]), True),
        (manifest(TCP, **rolling(1)), False),
        (manifest(TCP, **rolling("33%")), False),
        (manifest(TCP, **rolling(2, type="OnDelete")), False),
        (chart("pdb: {maxUnavailable: 2}"), False),
    ],
)
def test_an_update_may_stop_several_pods(tmp_path, files, parallel):
    assert bool(parallel_rollout(prepared(tmp_path, files).target.cluster)) == parallel


def test_nothing_holds_in_a_rollout_that_was_not_searched(tmp_path):
    (table,) = judged(prepared(tmp_path, chart(json.dumps(rolling(2))[1:-1]))).tables
    undetermined = [cell for cell in table.cells if cell.verdict == "undetermined"]
    assert [cell.scenario for cell in undetermined] == ["rolling-restart"] * 3
    assert "maxUnavailable" in undetermined[0].reason and str(table.verdict) == "undetermined"


@pytest.mark.parametrize(("port", "gate"), [(8080, "rejoined"), (9200, "started")])
def test_the_readiness_port_of_elasticsearch_opens_only_with_a_master(tmp_path, port, gate):
    settings = {
        "node.name": "$(POD)",
        "discovery.seed_hosts": "e",
        "cluster.initial_master_nodes": "e-0,e-1,e-2",
        "readiness.port": "8080",
    }
    server = {
        "image": "docker.elastic.co/elasticsearch/elasticsearch:8.15.0",
        "command": None,
        "env": [{"name": name, "value": value} for name, value in settings.items()],
    }
    row = prepared(tmp_path, manifest({"tcpSocket": {"port": port}}, container=server))
    assert (gates(row), is_deadlocked(row)) == ([gate], gate == "rejoined")
