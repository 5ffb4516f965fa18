"""Builders of small etcd deployments."""

import json

IMAGE, BITNAMI = "quay.io/coreos/etcd:v3.6.9", "bitnami/etcd:3.6"


def listing(members="123"):
    return ",".join(f"e{n}=http://e{n}:2380" for n in members)


def command(n, members="123"):
    return (
        f"etcd --name e{n} -initial-cluster={listing(members)} --listen-peer-urls http://0.0.0.0:2380"
        f" --initial-advertise-peer-urls=http://e{n}:2380"
    )


def compose(flags="", **second):
    """Three members, of which the second has further flags and keys."""
    services = {f"e{n}": {"image": IMAGE, "command": command(n)} for n in "123"}
    services["e2"] |= {"command": f"{command(2)} {flags}", **second}
    return {"compose.yaml": "services: " + json.dumps(services, indent=1)}


def resource(group, spec, kind="EtcdCluster"):
    header = f"apiVersion: {group}/v1\nkind: {kind}\nmetadata: {{name: a}}"
    return {"a.yaml": f"{header}\nspec: {{{spec}}}\n"}


def unusual(prepared):
    """The parameters that differ from those of the recommended deployment, except the gate."""
    assert not prepared.problems
    (check,) = prepared.checks
    usual = {"nodes": 3, "pre_vote": True, "remove_on_stop": False}
    values = {name: value for name, value in check.values.items() if name != "gate"}
    return {name: value for name, value in values.items() if value != usual.get(name, "false")}


ENVIRONMENT = f'ETCD_NAME="e1"\nETCD_INITIAL_CLUSTER="{listing()}"\n'


def pod(n, members, state="new", name="etcd"):
    container = {
        "name": "etcd",
        "image": IMAGE,
        "command": f"{command(n, members)} --data-dir=/d --initial-cluster-state={state}".split(),
        "volumeMounts": [{"name": "d", "mountPath": "/d"}],
    }
    volumes = [{"name": "d", "hostPath": {"path": "/d"}}]
    spec = {"hostNetwork": True, "containers": [container], "volumes": volumes}
    return f"apiVersion: v1\nkind: Pod\nmetadata: {{name: {name}}}\nspec: {json.dumps(spec)}\n"


LIST = (
    "ETCD_NAME={{ inventory_hostname }}\nETCD_INITIAL_CLUSTER={% for h in groups.etcd %}"
    "{{ h }}=http://{{ hostvars[h].address | default(h) }}:2380,{% endfor %}\n\n"
)


def play(variables=LIST, tasks="", inventory=None):
    return {
        **(inventory or {"hosts": "[etcd]\n10.0.0.[1:3]\n"}),
        "site.yml": f"- hosts: etcd\n  tasks:\n{tasks}"
        "  - template: {src: etcd.conf.j2, dest: /etc/etcd/etcd.conf}\n"
        "  - template: {src: etcd.service.j2, dest: /etc/systemd/system/etcd.service}\n",
        "templates/etcd.service.j2": "[Service]\nEnvironmentFile=/etc/etcd/etcd.conf\n"
        "ExecStart=/usr/bin/etcd --listen-peer-urls http://0.0.0.0:2380\n",
        "templates/etcd.conf.j2": variables,
    }


def chart(text, tag="3.6.4"):
    image = f"image: {{repository: bitnami/etcd, tag: {tag}}}"
    return {"values.yaml": f"{image}\nreplicaCount: 3\n{text}\n"}


def pods(hook=(), script="", env=(), **keys):
    listed = ",".join(f"e-{n}=http://e-{n}.e:2380" for n in range(3))
    flags = f"--name=$(POD) --initial-cluster={listed} --listen-peer-urls=http://0.0.0.0:2380"
    container = {
        "name": "etcd",
        "image": IMAGE,
        "command": f"etcd {flags} --initial-advertise-peer-urls=http://$(POD).e:2380".split(),
        "env": [{"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}, *env],
        "volumeMounts": [{"name": "s", "mountPath": "/scripts"}],
        **({"lifecycle": {"preStop": {"exec": {"command": hook}}}} if hook else {}),
        **keys,
    }
    pod = {"containers": [container], "volumes": [{"name": "s", "configMap": {"name": "s"}}]}
    spec = {"replicas": 3, "serviceName": "e", "template": {"spec": pod}}
    objects = [
        {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "e"}, "spec": spec},
        {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": "s"},
            "data": {"stop.sh": script},
        },
    ]
    return {"a.yaml": "\n---\n".join(f"# etcd\n{json.dumps(item, indent=1)}" for item in objects)}
