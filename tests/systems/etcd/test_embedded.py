"""Kubernetes distributions that run etcd themselves get no verdict, and are never skipped."""

import pytest

from tests.support.systems import audited, inventory, write
from tests.systems.etcd.deployments import compose

EMBEDDED = {
    "install.sh": ("k3s", "#!/bin/sh\ncurl -sfL https://get.k3s.io | sh -s - --cluster-init\n"),
    "config.yaml": ("k3s", "token: a\ncluster-init: true\n"),
    "main.tf": ("k3s", 'locals {\n  flags = "server --cluster-init"\n}\n'),
    "server.sh": ("RKE2", "#!/bin/sh\nsystemctl enable rke2-server.service\n"),
    "cluster.yml": ("RKE", "nodes:\n- role: [controlplane, etcd]\n"),
    "kops.yaml": ("kOps", "etcdClusters:\n- etcdMembers:\n  - name: a\n"),
}


@pytest.mark.parametrize("file", EMBEDDED)
def test_a_distribution_is_reported(tmp_path, file):
    name, text = EMBEDDED[file]
    (prepared,) = audited(write(tmp_path, {file: text}))
    (problem,) = prepared.problems
    assert problem.message.startswith(f"{name} runs etcd") and problem.location.line == 2
    assert not inventory(tmp_path).found.problems


def test_the_files_of_one_installation_are_one_cluster(tmp_path):
    files = {file: EMBEDDED[file][1] for file in ("install.sh", "config.yaml")}
    assert len(audited(write(tmp_path, files))) == 1


@pytest.mark.parametrize(
    "command",
    [
        "k3s server # --cluster-init",
        "k3s server --cluster-init=false",
        "couchbase-cli cluster-init --cluster-init-ramsize 1",
        "docker run --name redis-cluster-init someone/redis-cluster-init",
        "rke2 server --datastore-endpoint=mysql://a; systemctl start rke2-server",
    ],
)
def test_other_commands_are_not(tmp_path, command):
    assert not inventory(write(tmp_path, {"a.sh": f"#!/bin/sh\n{command}\n"})).found


@pytest.mark.parametrize(
    ("flags", "more", "reported"),
    [
        ("\\\n  --control-plane-endpoint lb:6443", {}, True),
        ("--pod-network-cidr 10.0.0.0/16", {}, False),
        ("--control-plane-endpoint lb:6443 --config external.yaml", {}, False),
        ("--control-plane-endpoint lb:6443", compose(), False),
    ],
)
def test_a_control_plane_that_only_flags_describe(tmp_path, flags, more, reported):
    found = audited(write(tmp_path, {"up.sh": f"kubeadm init {flags}\n"} | more))
    assert any(prepared.problems for prepared in found) == reported
