"""Generated overlays resolve as they do in `kustomize build`."""

import base64
import random
import re
import shutil
import subprocess

import pytest
import yaml

from tests.configuration.platforms.projects import (
    errors,
    load_manifests,
    resource,
    variables,
    words,
    workload,
)
from tests.tiers.markers import marked

TOOL = shutil.which("kustomize")
SEEDS = marked(range(200), ci=range(2), release=range(2, 40))
KINDS = {"db": "StatefulSet", "web": "Deployment"}
CONTAINER = "/spec/template/spec/containers/0"


def some(rng, **fields):
    return {key: value for key, value in fields.items() if rng.random() < 0.45}


def env(rng):
    values = ["1", "2", "$(A)", "$(B)-$(C)", "$(G)", "$$(A)"]
    return [
        {"name": name, "value": rng.choice(values)}
        for name in rng.sample("ABCD", rng.randint(1, 3))
    ]


def strategic(rng, name):
    reference = {"name": "R", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "G"}}}
    changes = [
        env(rng),
        env(rng),
        [reference],
        [{"name": "A", "$patch": "delete"}],
        [*env(rng), {"$patch": "replace"}],
    ]
    fields = some(rng, args=rng.choice([["$(A)", "z"], None]), command=["other"])
    return workload(
        name,
        KINDS[name],
        spec=some(rng, replicas=rng.choice([2, 5, None])),
        env=rng.choice(changes),
        **fields,
    )


def operations(rng):
    variable = {"name": f"J{rng.randrange(10**6)}", "value": "$(B)"}
    choices = [
        {
            "op": rng.choice(["add", "replace"]),
            "path": "/spec/replicas",
            "value": rng.randint(1, 4),
        },
        {"op": "add", "path": f"{CONTAINER}/env/{rng.choice('0-')}", "value": variable},
        {"op": "replace", "path": f"{CONTAINER}/command/0", "value": "patched"},
        {"op": "copy", "from": f"{CONTAINER}/command", "path": f"{CONTAINER}/args"},
    ]
    return yaml.safe_dump(rng.sample(choices, 2))


def layer(rng, folder, **fixed):
    name = rng.choice(list(KINDS))
    exact = {"group": "apps", "version": "v1", "kind": KINDS[name], "name": name}
    target = rng.choice(
        [
            exact,
            {"kind": KINDS[name]},
            {"name": "db|w.*"},
            {"group": "apps", "labelSelector": "tier=x"},
        ]
    )
    patches = [
        {"path": "patch.yaml"},
        {"patch": operations(rng), "target": target},
        {"patch": yaml.safe_dump(strategic(rng, name)), "target": target},
    ]
    generator = {
        "name": "settings",
        "behavior": rng.choice(["merge", "replace"]),
        "literals": [f"G='{folder}'"],
    }
    fields = some(
        rng,
        namespace=folder,
        namePrefix=f"{folder}-",
        nameSuffix="-s",
        commonLabels={"tier": rng.choice("xz")},
        replicas=[{"name": name, "count": rng.randint(1, 6)}],
        images=[
            {"name": "db", **some(rng, newName="mirror:5000/db", newTag="2", digest="sha256:0a")}
        ],
        configMapGenerator=[generator | some(rng, envs=["more.env"], files=["F=more.env"])],
        secretGenerator=[generator | {"literals": [f"S={folder}"]}],
        patchesStrategicMerge=[yaml.safe_dump(strategic(rng, name))],
        patchesJson6902=[{"target": exact, "patch": operations(rng)}],
    )
    patches = rng.sample(patches, rng.randint(0, 3))
    files = {
        "kustomization.yaml": fields | fixed | {"patches": patches},
        "more.env": f'# c\nA="{folder}" # d\n',
    }
    if {"path": "patch.yaml"} in patches:
        files["patch.yaml"] = strategic(rng, name)
    return {f"{folder}/{file}": content for file, content in files.items()}


def generate(rng):
    sources = [
        {"configMapRef": {"name": "settings"}},
        {"secretRef": {"name": "settings"}, "prefix": "P_"},
    ]
    objects = tuple(
        workload(
            name, kind, spec={"replicas": 3}, env=env(rng), envFrom=sources, command=["run", "$(C)"]
        )
        for name, kind in KINDS.items()
    )
    generators = {"configMapGenerator": [{"name": "settings", "literals": ["G=0", "H=1"]}]}
    return {
        "base/all.yaml": (*objects, resource("Secret", "settings", data={"T": "dA=="})),
        **layer(rng, "base", resources=["all.yaml"], **generators),
        **layer(rng, "part", kind="Component", apiVersion="kustomize.config.k8s.io/v1alpha1"),
        **layer(rng, "prod", resources=["../base"], components=["../part"]),
    }


def evaluate(container, objects):
    """The variables and the command of a rendered container, as the kubelet computes them."""
    found = {}

    def expand(text):
        return re.sub(r"\$\$|\$\((\w+)\)", lambda m: found.get(m[1], m[0]) if m[1] else "$", text)

    config, secret = container["envFrom"]
    found |= objects["ConfigMap", config["configMapRef"]["name"]]["data"]
    for key, value in objects["Secret", secret["secretRef"]["name"]]["data"].items():
        found[f"P_{key}"] = base64.b64decode(value).decode()
    for entry in container["env"]:
        if reference := entry.get("valueFrom", {}).get("configMapKeyRef"):
            found[entry["name"]] = objects["ConfigMap", reference["name"]]["data"][reference["key"]]
        else:
            found[entry["name"]] = expand(entry["value"])
    return found, list(map(expand, container["command"] + (container.get("args") or [])))


@pytest.mark.soak
@pytest.mark.skipif(not TOOL, reason="kustomize is not installed")
@pytest.mark.parametrize("seed", SEEDS)
def test_agrees_with_kustomize(tmp_path, seed):
    deployment = load_manifests(tmp_path, generate(random.Random(seed)))
    result = subprocess.run([TOOL, "build", tmp_path / "prod"], capture_output=True, text=True)
    assert (result.returncode, errors(deployment)) == (0, ""), result.stderr[-300:]
    objects = {
        (item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(result.stdout)
    }
    workloads = {name: item for (kind, name), item in objects.items() if kind in KINDS.values()}
    assert {container.workload.name for container in deployment.containers} == set(workloads)
    for name, item in workloads.items():
        first, *rest = (found for found in deployment.containers if found.workload.name == name)
        (container,) = item["spec"]["template"]["spec"]["containers"]
        assert 1 + len(rest) == item["spec"].get("replicas", 1)
        assert first.image.value == container["image"]
        assert f"namespace {item['metadata'].get('namespace', 'default')}" in first.workload.scope
        assert (variables(first), words(first.entrypoint + first.command)) == evaluate(
            container, objects
        )
