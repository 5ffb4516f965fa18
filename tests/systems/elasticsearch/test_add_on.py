"""The image of Kubernetes' logging add-on, whose name resembles that of Docker's library."""

import pytest
import yaml

from tests.support.systems import audited, write


def row(folder, image, **variables):
    env = [{"name": name, "value": value} for name, value in variables.items()]
    pod = {"spec": {"containers": [{"name": "es", "image": image, "env": env}]}}
    manifest = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "es"}}
    manifest["spec"] = {"replicas": 3, "template": pod}
    (found,) = audited(write(folder, {"es.yaml": yaml.dump(manifest)}))
    return found


@pytest.mark.parametrize(
    "registry", ["k8s.gcr.io", "gcr.io/google-containers", "gcr.io/fluentd-elasticsearch"]
)
@pytest.mark.parametrize(("variables", "minimum"), [({}, 2), ({"MINIMUM_MASTER_NODES": "1"}, 1)])
def test_the_minimum_comes_from_a_variable(tmp_path, registry, variables, minimum):
    (check,) = row(tmp_path, f"{registry}/elasticsearch:v6.3.0", **variables).checks
    assert (check.values["nodes"], check.values["minimum_master_nodes"]) == (3, minimum)


def test_the_bootstrap_list_of_later_releases_is_unknown(tmp_path):
    assert row(tmp_path, "k8s.gcr.io/elasticsearch:v7.2.0").problems
