"""Causes of reported incidents that the failure table alone does not name."""

import json

import pytest

from tests.support.systems import notable
from tests.systems.redis.deployments import (
    assert_values,
    checks_in,
    cluster,
    errors,
    problems_in,
    sentinel,
)
from tests.systems.redis.services import COPY, compose

MONITOR = "sentinel monitor m 192.0.2.1 6379 2\n"
COPY_ONCE = "sh -c 'cp -n /etc/s.conf /data/ && redis-sentinel /data/s.conf'"
USER = "user w on >pw"
CREDENTIALS = "sentinel auth-user orders w\nsentinel auth-pass orders pw"


def reported(checks):
    found = (d for check in checks for d in notable(check.spec.diagnostics))
    found = (d for d in found if d.rule != "quorum/shared-host" and d.severity != "note")
    return "\n".join(f"{d.severity}: {d.text}" for d in found)


def replicated(
    flags="", ports=("6380:6380",), command=COPY_ONCE, volume="./s.conf:/etc/s.conf", lines=""
):
    replica = f"redis-server /data/redis.conf --port 6380 {flags}"
    own = {"m/redis.conf": "port 6379\n", "r/redis.conf": "replicaof 192.0.2.1 6379\n"}
    return {"s.conf": MONITOR + lines, "conf/keep": "", **own} | compose(
        master={
            "command": "redis-server /data/redis.conf",
            "ports": ["6379:6379"],
            "volumes": ["./m:/data"],
        },
        replica={"command": replica, "ports": list(ports), "volumes": ["./r:/data"]},
        sentinel={"command": command, "volumes": [volume, "/data"], "scale": 3},
    )


def sharded(flags="", ports="700N:700N 1700N:1700N", host="192.0.2.1", image="redis:7.2"):
    members = " ".join(f"{host}:700N".replace("N", n) for n in "123")
    command = f"redis-server --port 700N --cluster-enabled yes {flags}"
    services = {
        f"n{n}": {"command": command.replace("N", n), "ports": ports.replace("N", n).split()}
        | {"image": image}
        for n in "123"
    }
    return compose(**services, create={"command": f"redis-cli --cluster create {members}"})


def pods(command, conf, claim=True):
    mounts = [{"name": "conf", "mountPath": "/etc/r"}, {"name": "data", "mountPath": "/data"}]
    container = {"name": "r", "image": "redis:7.2", "command": ["sh", "-c", command]}
    volumes = [{"name": "conf", "configMap": {"name": "c"}}, {"name": "data", "emptyDir": {}}]
    pod = {"containers": [container | {"volumeMounts": mounts}], "volumes": volumes[: 2 - claim]}
    spec = {"replicas": 3, "serviceName": "r", "template": {"spec": pod}}
    spec["volumeClaimTemplates"] = [{"metadata": {"name": "data"}}] * claim
    objects = (
        {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": "c"},
            "data": {"r.conf": conf},
        },
        {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "r"}, "spec": spec},
    )
    return {f"{item['kind']}.json": json.dumps(item, indent=1) for item in objects}


ANNOUNCE = "--cluster-announce-ip 192.0.2.1"
MOUNTED = "redis-sentinel /etc/s.conf"
COPIED = "cp -n /etc/r/r.conf /data/ && redis-sentinel /data/r.conf"
DEPLOYMENTS = {
    "": [
        replicated(),
        replicated("--replica-announce-ip 192.0.2.1 --replica-announce-port 7000", ["7000:6380"]),
        sharded(ANNOUNCE),
        sharded("--cluster-announce-ip nN", "", "nN"),
        pods(COPIED, MONITOR),
    ],
    "warning: this container reaches its master through port": [replicated(ports=["7000:6380"])],
    "error: replica-announce-ip is master, which is the address of another": [
        replicated("--replica-announce-ip master")
    ],
    "error: replica listens on port 6380, but announces 7000": [
        replicated("--replica-announce-ip replica --replica-announce-port 7000")
    ],
    "error: several servers advertise 192.0.2.1:7001": [
        sharded(f"{ANNOUNCE} --cluster-announce-port 7001")
    ],
    "its port 17001 is not published as 17001": [sharded(ANNOUNCE, "700N:700N", "nN")],
    "error: the nodes meet at the host's address": [sharded(ports="700N:700N")],
    "error: the cluster is created from loopback": [sharded(host="127.0.0.1")],
    "passes host names": [sharded(host="nN", image="redis:6.2")],
    "error: Sentinel exits at once": [
        replicated(command=MOUNTED, volume="./s.conf:/etc/s.conf:ro"),
        pods("redis-sentinel /etc/r/r.conf", MONITOR),
    ],
    "mounted on its own": [replicated(command=MOUNTED)],
    "rewrite one file": [replicated(command="redis-sentinel /c/s.conf", volume=".:/c")],
    "returns with a new id and address": [pods(COPIED, MONITOR, claim=False)],
    "(nodes.conf) is lost": [pods("redis-server /etc/r/r.conf", "cluster-enabled yes", False)],
    "records pod IP addresses": [pods("redis-server /etc/r/r.conf", "cluster-enabled yes")],
    "Docker removes the name master": [
        replicated()
        | {"s.conf": "sentinel resolve-hostnames yes\nsentinel monitor m master 6379 2"}
    ],
    "return in its original role": [
        {"s.conf": "sentinel monitor m master 6379 2", "conf/keep": ""}
        | compose(
            master={"command": "redis-server /r.conf", "volumes": ["./conf/keep:/r.conf"]},
            sentinel={"command": COPY, "volumes": ["./s.conf:/etc/s.conf"], "scale": 3},
        )
    ],
    "in a Swarm": [
        {"s.conf": "sentinel monitor m master 6379 2", "conf/keep": ""}
        | compose(
            master={"deploy": {"placement": {"constraints": ["node.role == worker"]}}},
            replica={"command": "redis-server --replicaof master 6379"},
            sentinel={"command": COPY, "volumes": ["./s.conf:/etc/s.conf"], "scale": 3},
        )
    ],
    "has master:7000, but master listens on 6379": [
        replicated() | {"s.conf": "sentinel monitor m master 7000 2"}
    ],
    "names this instance itself": [replicated("--replicaof 127.0.0.1 6380")],
    "error: n3 lacks cluster-enabled": [
        {
            name: text.replace("7003 --cluster-enabled yes", "7003")
            for name, text in sharded(host="nN").items()
        }
    ],
    "under several names": [replicated(lines="sentinel monitor n 192.0.2.1 6379 2")],
}


@pytest.mark.release
@pytest.mark.parametrize(
    ("expected", "files"), [(text, files) for text, all in DEPLOYMENTS.items() for files in all]
)
def test_deployment(tmp_path, expected, files):
    text = reported(checks_in(tmp_path, files))
    assert expected in text if expected else not text


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ({"sentinels": "sentinel down-after-milliseconds orders 30"}, "is 30 ms"),
        ({"both": "repl-timeout 5"}, "idle links time out"),
        ({"both": "client-output-buffer-limit slave 32mb 8mb 60"}, "far below"),
        ({"both": "min-slaves-to-write 1\nmin-slaves-max-lag 0"}, "disables min-replicas"),
        ({"both": "slave-read-only no"}, "demoted master"),
        ({"both": "port 0\ntls-port 6379"}, "without tls-replication"),
        ({"both": "daemonize yes"}, "protected mode is on by default"),
        ({"sentinels": "daemonize yes"}, "in 3.2 and 4.0"),
        ({"both": f"{USER} +@all", "sentinels": CREDENTIALS}, "since Redis 7, this user"),
        ({"both": "dir /tmp"}, "is in /tmp"),
        ({"both": "dir /srv", "replica": "port 6380"}, "same dir and dbfilename"),
        ({"master": "bind 192.0.2.1\nmaxmemory 2gb", "replica": "maxmemory 1gb"}, "evicted"),
    ],
)
def test_setting(tmp_path, lines, expected):
    assert expected in reported(sentinel(tmp_path, **lines).checks)


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ("port 0\ntls-port 6379\ntls-replication yes", "without tls-cluster"),
        ("cluster-announce-port 16379", "confuses the client port with the bus port"),
        ("cluster-slave-validity-factor 1", "too old to take over"),
        ("bind 127.0.0.2", "connects from 127.0.0.1"),
    ],
)
def test_cluster_setting(tmp_path, lines, expected):
    assert expected in reported(cluster(tmp_path, lines).checks)


@pytest.mark.parametrize(
    ("rules", "lacking"),
    [
        ("+@all", ""),
        ("resetchannels &__sentinel__:* +@all -client +client|kill", ""),
        ("resetchannels +@all", "&__sentinel__:hello"),
        ("allchannels +@all -@admin", "+slaveof +config|rewrite +client|kill"),
        ("allchannels allcommands -slaveof +replicaof", "+slaveof"),
    ],
)
@pytest.mark.parametrize("in_file", [False, True])
def test_acl(tmp_path, rules, lacking, in_file):
    line, folder = f"{USER} {rules}", tmp_path / "conf"
    (tmp_path / "users.acl").write_text(line)
    both = "aclfile ../users.acl" if in_file else line
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(tmp_path)
        (check,) = sentinel(folder, both=both, sentinels=CREDENTIALS).checks
    assert_values(check, accepts_commands="no" if lacking else "yes")
    if lacking:
        assert f"lacks {lacking} (" in check.spec.parameters["accepts_commands"].origin.text


@pytest.mark.release
def test_replication_user_needs_psync(tmp_path):
    prepared = sentinel(tmp_path, both=f"{USER} +ping\nmasteruser w\nmasterauth pw")
    assert errors(prepared) == {"replication-auth"}


def test_nodes_that_cannot_start_or_join(tmp_path):
    high = {"redis.conf": "cluster-enabled yes\nport 56379"}
    assert "exceeds 65535" in problems_in(tmp_path / "port", high)
    own = f"{'a' * 40} :0@0 myself,master - 0 0 0 connected"
    files = {f"700{n}/nodes.conf": own for n in "12"} | {"7001/redis.conf": "cluster-enabled yes"}
    assert "the same id" in problems_in(tmp_path / "copy", files)
