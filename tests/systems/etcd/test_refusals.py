"""A cluster whose members cannot start, or cannot resolve each other, never holds."""

import json

import pytest

from tests.support.systems import audited, write
from tests.systems.etcd.deployments import BITNAMI, IMAGE, listing, pod

VARIABLES = {
    "NAME": "e#",
    "INITIAL_CLUSTER": listing(),
    "INITIAL_ADVERTISE_PEER_URLS": "http://e#:2380",
    "LISTEN_PEER_URLS": "http://0.0.0.0:2380",
    "LISTEN_CLIENT_URLS": "http://0.0.0.0:2379",
    "ADVERTISE_CLIENT_URLS": "http://e#:2379",
}


def project(image=IMAGE, members="123", keys=None, **changes):
    variables = {f"ETCD_{name}": v for name, v in (VARIABLES | changes).items() if v}
    service = json.dumps({"image": image, "environment": variables, **(keys or {})})
    services = "".join(f"  e{n}: {service.replace('#', n)}\n" for n in members)
    return {"compose.yaml": f"services:\n{services}"}


def pods(domain="etcd", host="$(ETCD_NAME)", metadata="", name_first=True):
    changes = {
        "INITIAL_CLUSTER": ",".join(f"etcd-{n}=http://etcd-{n}.{domain}:2380" for n in range(3)),
        "INITIAL_ADVERTISE_PEER_URLS": f"http://{host}.{domain}:2380",
    }
    variables = [{"name": f"ETCD_{k}", "value": v} for k, v in (VARIABLES | changes).items()][1:]
    name = {"name": "ETCD_NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}
    variables.insert(0 if name_first else len(variables), name)
    container = {"name": "etcd", "image": IMAGE, "env": variables}
    template = {"metadata": {"labels": {"app": "etcd"}}, "spec": {"containers": [container]}}
    spec = {"replicas": 3, "serviceName": "etcd", "template": template}
    header = f"apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {{name: etcd, {metadata}}}"
    return {"etcd.yaml": f"{header}\nspec: {json.dumps(spec)}\n"}


def service(name):
    header = f"apiVersion: v1\nkind: Service\nmetadata: {{name: {name}}}"
    return {"service.yaml": f"{header}\nspec: {{clusterIP: None, selector: {{app: etcd}}}}\n"}


def units(flags):
    members = ",".join(f"e{n}=http://10.0.0.1:{n}2380" for n in "123")
    text = (
        f"[Service]\nExecStart=/bin/etcd --name e# {flags} --initial-cluster {members}"
        " --listen-peer-urls http://0.0.0.0:#2380\n"
    )
    return {f"etcd{n}.service": text.replace("#", n) for n in "123"}


def obstacles(folder, files):
    (prepared,) = audited(write(folder, files))
    found = (*prepared.problems, *(d for c in prepared.checks for d in c.spec.diagnostics))
    return [*(d.message for d in found if d.severity == "error"), *prepared.target.cluster.guesses]


CLIENTS = "--listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://10.0.0.1:2379"
FIXED = {"networks": {"n": {"ipv4_address": "10.0.0.#"}}}


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (project(ADVERTISE_CLIENT_URLS=None), "without advertise-client-urls"),
        (project(LISTEN_PEER_URLS="http://e#:2380"), "has a host name"),
        (project(LISTEN_CLIENT_URLS="http://127.0.0.1:2379,http://e#:2379"), "has a host name"),
        (project(LISTEN_PEER_URLS="0.0.0.0:2380"), "not SCHEME://HOST:PORT"),
        (project(ADVERTISE_CLIENT_URLS="http://e#:2379/"), "not SCHEME://HOST:PORT"),
        (project(LISTEN_CLIENT_URLS="http://127.0.0.1:2380"), "share port 2380"),
        (project(keys=FIXED, LISTEN_PEER_URLS="http://10.0.1.#:2380"), "its container has"),
        (project(BITNAMI), "without ETCD_ROOT_PASSWORD"),
        (project(INITIAL_ADVERTISE_PEER_URLS="http://e1:2380"), "advertises the peer URL of e1"),
        (project(INITIAL_ADVERTISE_PEER_URLS="http://etcd#:2380"), "no container has that name"),
        (project(members="12"), "other files run e3"),
        (project(keys={"ports": ["2379:2379"]}), "publish port 2379"),
        ({"e1.yaml": pod("1", "123").replace('"hostNetwork": true, ', "")}, "other files run e2"),
        (units("--data-dir /d"), "the same data directory, /d"),
        (units(CLIENTS), "the same listen-client-urls"),
        (pods(name_first=False), "nothing expands $(ETCD_NAME)"),
        (pods(host="${HOSTNAME}"), "nothing expands ${HOSTNAME}"),
        (pods() | service("etcd-client"), "no Service is named etcd"),
        (pods("etcd-headless"), "not the serviceName"),
        (pods("etcd.default.svc", metadata="namespace: prod"), "not in the namespace default"),
    ],
)
def test_the_obstacle_is_reported(tmp_path, files, expected):
    assert any(expected in message for message in obstacles(tmp_path, files))


@pytest.mark.parametrize(
    "files",
    [
        project(),
        project(ADVERTISE_CLIENT_URLS=None, LISTEN_CLIENT_URLS=None),
        project("quay.io/coreos/etcd:v3.1.16", LISTEN_PEER_URLS="http://e#:2380"),
        project(LISTEN_CLIENT_URLS="http://localhost:2379, unix:///run/etcd.sock"),
        project(keys=FIXED, LISTEN_PEER_URLS="http://10.0.0.#:2380"),
        project(BITNAMI, ROOT_PASSWORD="secret", ADVERTISE_CLIENT_URLS=None),
        project(members="1", keys={"ports": ["2380:2380"]}),
        project(keys={"ports": ["#2379:2379"]}),
        units("--data-dir /d/# " + CLIENTS.replace("2379", "#2379")),
        pods(),
        pods() | service("etcd"),
        pods("etcd.prod.svc", metadata="namespace: prod"),
        pods("etcd.prod.svc.cluster.local"),
    ],
)
def test_a_working_cluster_has_none(tmp_path, files):
    assert not obstacles(tmp_path, files)


def test_a_machine_has_the_release_that_a_script_below_its_vagrantfile_installs(tmp_path):
    files = {
        "Vagrantfile": 'Vagrant.configure("2") do |c|\n  c.vm.provision "shell", inline:'
        ' "etcd --name a --data-dir /d"\nend\n',
        "scripts/install.sh": "ETCD_VER=v3.4.2\n",
    }
    (prepared,) = audited(write(tmp_path, files))
    assert prepared.target.cluster.version.text == "3.4.2"
