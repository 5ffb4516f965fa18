"""Deployments that resemble a harmless form, and must neither hold nor lose their row."""

import pytest
import yaml

from tests.support.systems import audited, inventory, write
from tests.systems.etcd.deployments import ENVIRONMENT, command, compose, play, unusual
from tests.systems.zookeeper.deployments import APPLY, GENERATE, ZOO, pulsar


def started(script, *volumes):
    return compose(entrypoint=["sh", "-c"], command=[script], volumes=[*volumes])


def ignition(*units, **sections):
    lines = "".join(f"Environment={line}\n" for line in ENVIRONMENT.replace('"', "").split())
    lines += "Environment=ETCD_INITIAL_ADVERTISE_PEER_URLS=http://e1:2380\n"
    own = {"name": "etcd-member.service", "dropins": [{"name": "a.conf", "contents": lines}]}
    return yaml.dump({"systemd": {"units": [own, *units]}, **sections})


def behind_entry_point(path, *volumes):
    service = {
        "image": "redis:7",
        "scale": 6,
        "entrypoint": ["sh", "-c", f"{path} /s.sh"],
        "volumes": ["./s.sh:/s.sh", *volumes],
    }
    script = "#!/bin/sh\nexec redis-server --cluster-enabled yes\n"
    return {"compose.yml": yaml.dump({"services": {"n": service}}), "s.sh": script}


BROKERS = {
    "kafka": {"image": "wurstmeister/kafka", "env_file": "k.env"},
    "secondary": {"image": "acme/bus", "env_file": "k.env"},
}
CHART = {"name": "consul", "repo": "https://helm.releases.hashicorp.com"}
VALUES = {"cluster": {"nodes": 6, "replicas": 1}}
RELEASE = {"chart": {"name": "bitnami/redis-cluster"}, "values": VALUES, "patchesFrom": [{"a": 1}]}
SHARD = {"image": "redis:7", "command": "redis-server --cluster-enabled yes"}
RUNIT = started("exec runsvdir /sv", "./sv:/sv")
DOUBTFUL = {
    "unit that deletes the data": {
        "a.yaml": ignition({"name": "a.service", "contents": "ExecStart=rm -r /var/lib/etcd"})
    },
    "mount above the data": {"a.yaml": ignition({"name": "a.mount", "contents": "Where=/var"})},
    "tree of unseen files": {"a.yaml": ignition(storage={"trees": [{"local": "etc"}]})},
    "second config in the file": {"a.yaml": f"{ignition()}---\n{ignition()}"},
    "unlisted member": {f"etcd{n}.conf": ENVIRONMENT.replace('"e1"', f"e{n}") for n in "1234"},
    "deleted log": started(f"rm -rf /data/member/wal; exec {command(2)} --data-dir /data"),
    "deletion by a pattern": started(f"rm -rf /data/mem*; exec {command(2)} --data-dir /data"),
    "variables of chpst": RUNIT
    | {
        "sv/etcd/run": f"#!/bin/sh\nexec chpst -e ./env {command(2)}\n",
        "sv/etcd/env/ETCD_FORCE_NEW_CLUSTER": "true\n",
    },
    "another script named like the entry point": behind_entry_point("/a/docker-entrypoint.sh"),
    "replaced entry point": behind_entry_point(
        "docker-entrypoint.sh", "./absent.sh:/usr/local/bin/docker-entrypoint.sh"
    ),
    "private image with a broker's variables": {
        "compose.yml": yaml.dump({"services": BROKERS}),
        "k.env": "KAFKA_ADVERTISED_HOST_NAME=kafka\nKAFKA_ZOOKEEPER_CONNECT=z:2181\n",
    },
    "Redis projects that cannot reach each other": {
        f"demo{n}/compose.yml": yaml.dump({"services": {"a": SHARD, "b": SHARD}}) for n in "123"
    },
    "comment on which Redis does not start": {
        "sentinel.conf": "sentinel monitor m 192.0.2.1 6379 2\n",
        "redis.conf": "port 6379\n//appendonly yes\n",
    },
    "patches of Crossplane": {
        "r.yaml": "apiVersion: a.io/v1\nkind: Release\nmetadata: {name: r}\n"
        + yaml.dump({"spec": {"forProvider": RELEASE}})
    },
    "generator that edits a chart": {
        "kustomization.yaml": yaml.dump(
            {
                "helmCharts": [CHART | {"valuesInline": {"server": {"replicas": 3}}}],
                "configMapGenerator": [{"name": "consul-server-config", "behavior": "merge"}],
            }
        )
    },
}


@pytest.mark.ci
@pytest.mark.parametrize("files", DOUBTFUL.values(), ids=DOUBTFUL)
def test_no_row_can_hold(tmp_path, files):
    rows = audited(write(tmp_path, files))
    assert rows or inventory(tmp_path).found.problems
    assert all(row.problems or row.target.cluster.doubt for row in rows)


def test_a_config_that_only_waits_for_etcd_is_no_guess(tmp_path):
    text = ignition({"name": "a.service", "contents": "After=etcd-member.service"})
    (row,) = audited(write(tmp_path, {"a.yaml": text}))
    assert unusual(row) == {} and not row.target.cluster.doubt


KUBEADM = "apiVersion: kubeadm.k8s.io/v1beta3\nkind: ClusterConfiguration\n"
FURTHER = {
    "Kubespray beside containers": compose()
    | {"inventory/hosts": "[kube_control_plane]\nm1\n[etcd]\nm1\nm2\n"},
    "kubeadm file with more than certificates": compose()
    | {"k/certs.yaml": KUBEADM + "etcd: {local: {dataDir: /dev/shm/etcd}}\n"},
    "inventory named after a domain": play(
        inventory={"inventory/a": "[etcd]\na[1:3]\n", "inventory/example.org": "[etcd]\nb[1:2]\n"}
    ),
    "complete local ensembles of two sizes": {
        f"zoo{size}{n}.cfg": f"dataDir=/d\ninitLimit=5\nsyncLimit=2\nclientPort=21{size}{n}\n"
        + "".join(f"server.{m}=localhost:288{m}:388{m}\n" for m in range(size))
        for size in (3, 5)
        for n in range(size)
    },
    "own folder src beside a release": {
        "bin/zkEnv.sh": "",
        "conf/zoo.cfg": ZOO,
        "site/src/zoo.cfg": ZOO.replace("=z", "=p") + "forceSync=no\n",
    },
}


@pytest.mark.parametrize("files", FURTHER.values(), ids=FURTHER)
def test_a_second_deployment_keeps_its_row(tmp_path, files):
    assert len(audited(write(tmp_path, files))) == 2


def test_a_program_name_in_a_variable_is_no_label(tmp_path):
    script = '#!/bin/bash\nBIN="etcd"\nsource ./flags\n"$BIN" "${FLAGS[@]}"\n'
    assert inventory(write(tmp_path, compose() | {"start.sh": script})).found.problems


def test_a_finish_script_runs_between_starts(tmp_path):
    files = {"sv/e/run": f"#!/bin/sh\nexec {command(2)}\n", "sv/e/finish": "rm -rf e2.etcd\n"}
    assert audited(write(tmp_path, RUNIT | files))[0].problems


@pytest.mark.ci
def test_runuser_with_an_attached_user(tmp_path):
    files = started(f"runuser --user=etcd -- {command(2)} --force-new-cluster")
    (row,) = audited(write(tmp_path, files))
    assert unusual(row)["force_new_cluster"] == "2"


def test_a_release_from_another_file_is_an_assumption(tmp_path):
    files = {
        "units/etcd.service": f"[Service]\nExecStart=/bin/{command(1)}\n",
        "get.sh": "wget https://example.com/etcd-v3.5.1-linux-amd64.tar.gz\n",
    }
    (row,) = audited(write(tmp_path, files))
    assert unusual(row) == {"atomic_apply": False}
    assert "get.sh:1 names" in " ".join(row.target.cluster.servers[0].workload.notes)


def test_pulsar_applies_variables_to_a_file_of_another_name(tmp_path):
    scripts = (text.replace("zookeeper.conf", "zk.conf") for text in (APPLY, GENERATE))
    copy = "cp conf/zookeeper.conf conf/zk.conf"
    (row,) = pulsar(tmp_path, copy, *scripts, forceSync="no", PULSAR_ZK_CONF="conf/zk.conf")
    assert not row.checks[0].values["force_sync"]


@pytest.mark.ci
def test_an_option_of_pulsars_script_has_an_unknown_effect(tmp_path):
    (row,) = pulsar(tmp_path, APPLY.replace(" ", " --prefix ZK_ "), GENERATE, ZK_forceSync="no")
    assert row.problems


@pytest.mark.ci
def test_a_variable_of_a_unit_is_split_after_a_flag(tmp_path):
    unit = (
        '[Service]\nEnvironment="OPTS=--logger zap --force-new-cluster"\n'
        f"EnvironmentFile=-/etc/default/etcd\nExecStart=/bin/{command(1)} --client-cert-auth $OPTS\n"
    )
    (row,) = audited(write(tmp_path, {"etcd.service": unit}))
    assert unusual(row) == {"force_new_cluster": "true"}
