"""The paths that images fix, as their start scripts and Dockerfiles give them."""

import json

import pytest

from tests.support.systems import audited, inventory, write

BITNAMI = "/bitnami/etcd/data"
MOVED = {"ETCD_DATA_DIR": "/srv"}


def node_of(folder, image, environment, **keys):
    service = {"image": image, "environment": environment, **keys}
    write(folder, {"compose.yml": json.dumps({"services": {"a": service}})})
    ((_, node),) = inventory(folder).found.nodes
    return node


@pytest.mark.parametrize(
    ("image", "environment", "name", "path"),
    [
        ("bitnami/etcd:3.5.17", MOVED, "data-dir", BITNAMI),
        ("bitnami/etcd", MOVED, "data-dir", BITNAMI),
        ("bitnami/etcd:3.4.12", MOVED, "data-dir", "/srv"),
        ("bitnami/etcd:3.4.12", {}, "data-dir", BITNAMI),
        ("bitnami/etcd:3.3.9", {}, "data-dir", "/opt/bitnami/etcd/data"),
        ("redis/redis-stack", {"REDIS_DATA_DIR": "/srv"}, "dir", "/srv"),
        ("redis/redis-stack", {"REDIS_ARGS": "--dir /srv"}, "dir", "/srv"),
        ("wurstmeister/zookeeper:3.4.6", {}, "dataDir", "/opt/zookeeper-3.4.6/data"),
        ("wurstmeister/zookeeper", {}, "dataDir", "/opt/zookeeper-3.4.13/data"),
    ],
)
def test_the_data_directory(image, environment, name, path, tmp_path):
    assert node_of(tmp_path, image, environment).document.settings[name].text == path


def test_the_start_script_of_redis_stack_overrides_its_file(tmp_path):
    write(tmp_path, {"stack.conf": "dir /srv\nprotected-mode yes\n"})
    node = node_of(tmp_path, "redis/redis-stack", {}, volumes=["./stack.conf:/redis-stack.conf"])
    assert [node.document.settings[name].text for name in ("dir", "protected-mode")] == [
        "/data",
        "no",
    ]


@pytest.mark.parametrize(
    ("image", "variable"),
    [
        ("bitnami/etcd:3.4.14", "ETCD_DATA_DIR"),
        ("bitnami/kafka:3.7", "KAFKA_MOUNTED_CONF_DIR"),
        ("bitnami/mongodb:7.0", "MONGODB_MOUNTED_CONF_DIR"),
    ],
)
def test_a_path_that_cannot_be_followed_is_unknown(image, variable, tmp_path):
    (problem,) = node_of(tmp_path, image, {variable: "/srv"}).unknown
    assert variable in problem.message


@pytest.mark.parametrize(("tag", "is_checked"), [("2.19.1", False), ("3.0.0", True)])
def test_opensearch_reads_an_array_in_a_variable_since_version_3(tag, is_checked, tmp_path):
    shared = {
        "discovery.seed_hosts": "a,b,c",
        "cluster.initial_cluster_manager_nodes": '["a","b","c"]',
    }
    image = f"opensearchproject/opensearch:{tag}"
    services = {n: {"image": image, "environment": {"node.name": n, **shared}} for n in "abc"}
    (prepared,) = audited(write(tmp_path, {"compose.yml": json.dumps({"services": services})}))
    assert bool(prepared.checks) == is_checked
