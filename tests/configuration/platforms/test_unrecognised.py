"""A construct that is not applied never leaves a cluster with the verdict "holds"."""

from copy import deepcopy
from functools import reduce
from operator import getitem

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.configuration.platforms.projects import (
    load_compose,
    load_manifests,
    resource,
    workload,
    write,
)
from tests.support.systems import audited, judged

IMAGE = "docker.elastic.co/elasticsearch/elasticsearch:6.8.23"
SETTINGS = {"discovery.zen.ping.unicast.hosts": "es", "discovery.zen.minimum_master_nodes": "2"}
COMPOSE = {
    "compose.yaml": {
        "services": {
            "es": {
                "image": IMAGE,
                "environment": SETTINGS,
                "deploy": {"replicas": 3},
                "volumes": [{"type": "volume", "target": "/usr/share/elasticsearch/data"}],
            }
        }
    }
}
KUBERNETES = {
    "kustomization.yaml": {
        "resources": ["es.yaml", "c.yaml"],
        "replicas": [{"name": "es", "count": 3}],
    },
    "c.yaml": resource("ConfigMap", "c", data=SETTINGS),
    "es.yaml": workload(
        "es",
        spec={"serviceName": "es", "volumeClaimTemplates": [{"metadata": {"name": "data"}}]},
        image=IMAGE,
        env=[{"name": "cluster.name", "value": "shop"}],
        envFrom=[{"configMapRef": {"name": "c"}}],
        volumeMounts=[{"name": "data", "mountPath": "/usr/share/elasticsearch/data"}],
    ),
}
SERVICE = ("compose.yaml", "services", "es")
CONTAINER = ("es.yaml", "spec", "template", "spec", "containers", 0)
MAPPINGS = [
    SERVICE[:1],
    SERVICE,
    (*SERVICE, "deploy"),
    (*SERVICE, "volumes", 0),
    *(CONTAINER[:length] for length in (1, 2, 3, 4, 6)),
    *((*CONTAINER, key, 0) for key in ("env", "envFrom", "volumeMounts")),
    ("c.yaml",),
    ("kustomization.yaml",),
    ("kustomization.yaml", "replicas", 0),
]
DANGLING = [
    (SERVICE[:1], "include", ["gone.yaml"]),
    (SERVICE, "extends", {"file": "gone.yaml", "service": "es"}),
    (SERVICE, "env_file", "gone.env"),
    ((*SERVICE, "deploy"), "replicas", "${UNSET_COUNT}"),
    (CONTAINER, "args", ["{{ options }}"]),
    (CONTAINER, "envFrom", [{"configMapRef": {"name": "c"}}, {"secretRef": {"name": "gone"}}]),
    (("kustomization.yaml",), "components", ["gone"]),
    (("kustomization.yaml",), "replacements", [{"path": "gone.yaml"}]),
]
VALUES = st.recursive(
    st.sampled_from([1, "x", True, "${A}"]),
    lambda inner: st.lists(inner, min_size=1, max_size=2) | st.fixed_dictionaries({"name": inner}),
    max_leaves=3,
)
NEW_KEYS = st.tuples(
    st.sampled_from(MAPPINGS), st.text("abz_", max_size=4).map("new".__add__), VALUES
)


def verdicts(folder, files):
    write(folder, files)
    return [judged(prepared).verdict for prepared in audited(folder)]


def assert_does_not_hold(folder, path, key, value):
    files = deepcopy(COMPOSE if path[0] in COMPOSE else KUBERNETES)
    reduce(getitem, path, files)[key] = value
    found = verdicts(folder, files)
    assert found
    assert "holds" not in found


@pytest.mark.parametrize("files", [COMPOSE, KUBERNETES])
def test_the_unchanged_deployments_are_accepted(tmp_path, files):
    write(tmp_path, files)
    (prepared,) = audited(tmp_path)
    assert prepared.checks
    assert not prepared.problems


@pytest.mark.release
@pytest.mark.parametrize("files", [COMPOSE, KUBERNETES])
def test_the_unchanged_deployments_hold(tmp_path, files):
    assert verdicts(tmp_path, files) == ["holds"]


@pytest.mark.release
@settings(deadline=None, max_examples=80)
@given(NEW_KEYS)
def test_an_unrecognised_key_never_holds(tmp_path_factory, insertion):
    assert_does_not_hold(tmp_path_factory.mktemp("project"), *insertion)


@pytest.mark.ci
@pytest.mark.parametrize("insertion", DANGLING)
def test_an_unresolved_reference_never_holds(tmp_path, insertion):
    assert_does_not_hold(tmp_path, *insertion)


PIECES = [
    "{}",
    "[]",
    "null",
    "&a ",
    "*a",
    "<<: *a\n",
    "{{ x }}",
    "${X:-${Y}}",
    "\n---\n",
    "'",
    "|\n",
    "!reset ",
    "- ",
    '"\\0"',
    "#",
]


@pytest.mark.release
@settings(deadline=None, max_examples=100)
@given(st.randoms(use_true_random=True))
def test_damaged_files_give_located_errors(tmp_path_factory, rng):
    files, load = rng.choice([(COMPOSE, load_compose), (KUBERNETES, load_manifests)])
    name, folder = rng.choice(list(files)), tmp_path_factory.mktemp("project")
    text = yaml.safe_dump(files[name])
    for _ in range(rng.randint(1, 3)):
        at = rng.randint(0, len(text))
        text = text[:at] + rng.choice(PIECES) + text[at + rng.choice((0, 5, 40)) :]
    for _, problem in load(folder, files | {name: text}).problems:
        assert problem.location.file.startswith(str(folder))
