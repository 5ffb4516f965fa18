"""Manifests and kustomizations: references, pods, volumes, variants and errors."""

import json

import pytest
import yaml

from tests.configuration.platforms.projects import (
    errors,
    load_manifests,
    resource,
    scopes,
    variables,
    words,
    workload,
)

ENV_FROM = [{"configMapRef": {"name": "c"}}]


def config(value, namespace=None):
    return resource("ConfigMap", "c", namespace, data={"A": value})


def service(name, **selector):
    return resource("Service", name, spec={"selector": selector})


def mounting(volume, **mount):
    return workload(
        pod={"volumes": [{"name": "v", **volume}]},
        volumeMounts=[{"name": "v", "mountPath": "/data", **mount}],
    )


@pytest.mark.parametrize(
    ("files", "value"),
    [
        (
            {"a/c.yaml": config("near"), "b/c.yaml": config("far"), "a/x/c.yaml": config("below")},
            "near",
        ),
        ({"a/c.yaml": config("near", "other"), "b/c.yaml": config("far", "default")}, "far"),
        ({"a/c.yaml": config("same"), "a/d.yaml": config("same")}, "same"),
        (
            {"a/c.json": json.dumps({"apiVersion": "v1", "kind": "List", "items": [config("1")]})},
            "1",
        ),
        ({"a/c.yaml": config("1"), "a/d.yaml": config("2")}, None),
        ({"a/c.yaml": yaml.safe_dump(config("1")) + "x: [", "b/c.yaml": config("far")}, None),
        ({}, None),
    ],
)
def test_the_nearest_definition_in_the_namespace_wins(tmp_path, files, value):
    (db,) = load_manifests(tmp_path, {"a/db.yaml": workload(envFrom=ENV_FROM)} | files).containers
    assert (variables(db).get("A"), bool(db.unknown_environment)) == (value, value is None)


def test_an_absent_source_may_override_earlier_sources_but_not_env(tmp_path):
    item = workload(
        envFrom=[*ENV_FROM, {"secretRef": {"name": "s"}}],
        env=[{"name": "B", "value": "1"}],
        args=["$(A)", "$(B)", "$(C)"],
    )
    (db,) = load_manifests(tmp_path, {"a.yaml": (config("1"), item)}).containers
    assert [word.missing for word in db.command] == [("A",), (), ("C",)]


def test_each_pod_of_a_stateful_set_has_its_identity(tmp_path):
    fields = {"POD": "metadata.name", "NS": "metadata.namespace", "IP": "status.podIP"}
    item = workload(
        namespace="prod",
        spec={"replicas": 2, "serviceName": "peers", "ordinals": {"start": 1}},
        pod={
            "nodeSelector": {"topology.kubernetes.io/zone": "a"},
            "initContainers": [{"name": "i", "image": "sh"}],
        },
        env=[
            {"name": name, "valueFrom": {"fieldRef": {"fieldPath": path}}}
            for name, path in fields.items()
        ],
        args=["$(POD).$(NS)", "$$(POD)", "$(hostname)", "$(IP)"],
    )
    services = (
        service("all", app="db"),
        service("web", app="web"),
        service("two", **{"statefulset.kubernetes.io/pod-name": "db-2"}),
    )
    for entry in services:
        entry["metadata"]["namespace"] = "prod"
    first, second = load_manifests(tmp_path, {"db.yaml": item, "svc.yaml": services}).containers
    assert words(second.command) == ["db-2.prod", "$(POD)", "$(hostname)", "${IP}"]
    assert (first.workload.hostname, first.workload.host, first.init[0].image.value) == (
        "db-1",
        "a",
        "sh",
    )
    assert second.workload.aliases >= {"db-2.peers.prod.svc.cluster.local", "all.prod", "two"}
    assert not first.workload.aliases & {"two", "web"}


def test_a_mounted_file_keeps_its_lines_and_other_entries_become_texts(tmp_path):
    text = "kind: Role\nbroken: [\n---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\n"
    text += "data:\n  a: |\n    x\n    y\n  b: z\n"
    deployment = load_manifests(
        tmp_path, {"c.yaml": text, "db.yaml": mounting({"configMap": {"name": "c"}}, subPath="a")}
    )
    file = deployment.containers[0].mounts[0].files[""]
    assert (file.text, file.place(2).line, errors(deployment)) == ("x\ny\n", 10, "")
    assert [source.name for source, _ in deployment.texts] == ["b"]


def test_projected_volume(tmp_path):
    sources = [
        {"configMap": {"name": "c", "items": [{"key": "A", "path": "d/a"}]}},
        {"secret": {"name": "s"}},
    ]
    objects = (
        config("1"),
        resource("Secret", "s", data={"k": "Mg=="}),
        mounting({"projected": {"sources": sources}}),
    )
    (db,) = load_manifests(tmp_path, {"a.yaml": objects}).containers
    assert {path: file.text for path, file in db.mounts[0].files.items()} == {"d/a": "1", "k": "2"}


@pytest.mark.parametrize(
    ("volume", "kind", "absent"),
    [
        ({"emptyDir": {}}, "ephemeral", ""),
        ({}, "ephemeral", ""),
        ({"persistentVolumeClaim": {"claimName": "a"}}, "persistent", ""),
        ({"hostPath": {"path": "/a"}}, "assumed", ""),
        ({"configMap": {"name": "c"}}, "ephemeral", "the ConfigMap c"),
    ],
)
def test_storage(tmp_path, volume, kind, absent):
    item = mounting(volume)
    (db,) = load_manifests(tmp_path, {"a.yaml": item}).containers
    assert (db.mounts[0].storage.kind, db.mounts[0].absent, db.storage.kind) == (
        kind,
        absent,
        "ephemeral",
    )
    item["spec"]["volumeClaimTemplates"] = [{"metadata": {"name": "v"}}]
    (db,) = load_manifests(tmp_path, {"a.yaml": item}).containers
    assert db.mounts[0].storage.kind == "persistent"


@pytest.mark.parametrize(
    ("least", "tail", "known"), [(3, "", [True] * 3), (2, "", [False]), (3, "x: [", [False])]
)
def test_an_autoscaler_decides_the_count(tmp_path, least, tail, known):
    spec = {
        "scaleTargetRef": {"kind": "StatefulSet", "name": "db"},
        "minReplicas": least,
        "maxReplicas": 3,
    }
    files = {
        "db.yaml": workload(),
        "hpa.yaml": yaml.safe_dump(resource("HorizontalPodAutoscaler", "h", spec=spec)) + tail,
    }
    counts = [db.workload.replicas for db in load_manifests(tmp_path, files).containers]
    assert [bool(count and not count.missing) for count in counts] == known


def test_variants_are_separate_and_linked_folders_are_joined(tmp_path):
    files = {
        "db/small.yaml": workload(),
        "db/large.yaml": workload(spec={"replicas": 2}),
        "db/service.yaml": service("peers", app="db"),
        "arbiter/a.yaml": workload("arbiter", args=["--join=peers:1"]),
        "other/a.yaml": workload("other"),
    }
    assert scopes(load_manifests(tmp_path, files)) == ["arbiter db", "arbiter db db", "other"]


def test_placeholders_affect_only_their_values(tmp_path):
    text = yaml.safe_dump(workload(spec={"replicas": "X"}, args=["a", "X"])).replace("X", "{{ n }}")
    (db,) = load_manifests(tmp_path, {"a.yaml": text}).containers
    assert [bool(value.missing) for value in (db.workload.replicas, *db.command)] == [
        True,
        False,
        True,
    ]
    assert "template" in errors(load_manifests(tmp_path, {"a.yaml": "{{- if .x }}\n" + text}))


@pytest.mark.parametrize(
    ("item", "message"),
    [
        (workload(spec={"replicas": 10**9}), "limit of 100"),
        (workload(spec={"replica": 3}), "replica is not supported"),
        (workload(env=[{"name": "A", "value": "$(A)$(A)"}] * 60), "variables expand"),
        (workload(env={"A": "1"}), "wrong type"),
        (mounting({"future": {}}), "unsupported type"),
        (mounting({}, name="other"), "no volume other"),
    ],
)
def test_an_unapplied_construct_affects_one_workload(tmp_path, item, message):
    db, other = load_manifests(tmp_path, {"a.yaml": (item, workload("other"))}).containers
    assert message in str(db.unknown[0])
    assert not other.unknown


def test_a_file_with_too_many_containers_is_dropped_whole(tmp_path):
    large = workload(spec={"replicas": 100}, pod={"initContainers": [{"image": "a"}] * 100})
    deployment = load_manifests(tmp_path, {"a.yaml": large, "b.yaml": workload("other")})
    assert scopes(deployment) == ["other"]
    assert "limit of 10,000 containers" in errors(deployment)


BASE = {
    "base/kustomization.yaml": "resources: [db.yaml]\n"
    "configMapGenerator: [{name: c, files: [db.conf]}]",
    "base/db.yaml": mounting({"configMap": {"name": "c"}}),
    "base/db.conf": "a\nb\n",
}


def test_an_overlay_replaces_its_base_and_keeps_locations(tmp_path):
    overlay = "resources: [../base]\nnamePrefix: p-\nreplicas: [{name: db, count: 2}]"
    deployment = load_manifests(tmp_path, BASE | {"prod/kustomization.yaml": overlay})
    db = deployment.containers[0]
    assert scopes(deployment) == ["p-db p-db"]
    assert str(db.workload.replicas.place).endswith("kustomization.yaml:3")
    assert str(db.mounts[0].files["db.conf"].place(2)).endswith("db.conf:2")


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("replacements: [{source: {}}]", "--render"),
        ("- https://example.invalid/x", "not fetched"),
        ("- .", "cycle"),
        ("replicas: [", "not valid YAML"),
        ("patches: [{path: gone.yaml}]", "does not exist"),
        ("patches: [{patch: '[]', target: {name: '(a+)+b'}}]", "--render"),
        (
            "patches: [{patch: '[{op: remove, path: /x}]', target: {name: db}}]",
            "fails on its target",
        ),
    ],
)
def test_an_overlay_that_cannot_be_applied_makes_its_workloads_unknown(tmp_path, line, message):
    (db,) = load_manifests(
        tmp_path, BASE | {"prod/kustomization.yaml": f"resources:\n- ../base\n{line}"}
    ).containers
    assert message in str(db.unknown[0])


def test_a_mount_uses_the_claim_template_of_its_name(tmp_path):
    cloned = {"metadata": {"name": "logs"}, "spec": {"dataSource": {"name": "snapshot"}}}
    claims = [cloned, {"metadata": {"name": "data"}}]
    item = workload(
        spec={"volumeClaimTemplates": claims}, volumeMounts=[{"name": "data", "mountPath": "/data"}]
    )
    (mount,) = load_manifests(tmp_path, {"db.yaml": item}).containers[0].mounts
    assert (mount.storage.kind, mount.absent) == ("persistent", "")


@pytest.mark.parametrize(
    ("key", "value", "is_reported"),
    [
        ("pod.beta.kubernetes.io/init-containers", '[{"volumeMounts": []}]', True),
        ("pod.beta.kubernetes.io/init-containers", '[{"name": "wait"}]', False),
        ("example.com/note", "volumeMounts", False),
    ],
)
def test_init_containers_in_an_annotation_are_reported_if_they_mount_volumes(
    tmp_path, key, value, is_reported
):
    item = workload()
    item["spec"]["template"]["metadata"]["annotations"] = {key: value}
    found = errors(load_manifests(tmp_path, {"db.yaml": item}))
    assert ("init containers in an annotation" in found) == is_reported
