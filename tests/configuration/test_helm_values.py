"""Values are read as values whatever their name, and get no verdict if they are broken."""

import pytest

from tests.support.systems import with_unread, write

ELASTIC = 'clusterName: shop\nnodeGroup: master\nimageTag: "6.8.23"\nminimumMasterNodes: 1\n'
NODE_SETS = "http:\n  service: {}\nnodeSets:\n- name: main\n  count: 3\n"
VALUES = {
    "elastic": ELASTIC,
    "node-sets": NODE_SETS,
    "etcd": "image:\n  repository: bitnami/etcd\n  tag: 3.6.4\nreplicaCount: 3\n",
    "subchart": "redis:\n  architecture: replication\n  sentinel:\n    enabled: true\n    quorum: 2\n",
}
TYPOS = (
    " replicas: 3",
    "\tname: a",
    'name: "open',
    "list: [a, b",
    "a: b: c",
    "a: *none",
    "a: !x b",
)


@pytest.mark.ci
@pytest.mark.parametrize("typo", TYPOS)
@pytest.mark.parametrize("name", VALUES)
def test_broken_values_get_no_verdict(tmp_path, name, typo):
    assert with_unread(write(tmp_path, {"values.yaml": VALUES[name]}))[0]
    for text in (f"z: 1\n{typo}\n{VALUES[name]}", f"{VALUES[name]}z: 1\n{typo}\n"):
        rows, (problem,) = with_unread(write(tmp_path, {"values.yaml": text}))
        assert not rows and "YAML" in problem.message


def test_undecodable_values_get_no_verdict(tmp_path):
    (tmp_path / "values.yaml").write_bytes(ELASTIC.encode() + b"# \xff\x00\x81\n")
    rows, problems = with_unread(tmp_path)
    assert not rows and len(problems) == 1


def test_the_broken_file_of_a_client_is_skipped(tmp_path):
    text = "url: http://elasticsearch:9200\n replicas: 3\n"
    assert with_unread(write(tmp_path, {"values.yaml": text})) == ([], [])


@pytest.mark.parametrize("name", ["values.yaml", "elasticsearch-prod.yaml", "elasticsearch.yml"])
def test_values_may_be_named_like_a_settings_file(tmp_path, name):
    (row,), _ = with_unread(write(tmp_path, {name: NODE_SETS}))
    assert (row.checks[0].spec.model, row.checks[0].values["nodes"]) == ("elasticsearch-zen2", 3)


STATEFUL_SET = (
    "kind: StatefulSet\nscript: exec redis-server --cluster-enabled yes {{ .Values.a }}\n"
)


@pytest.mark.parametrize(
    ("name", "template", "is_reported"),
    [("redis", "", True), ("shop", STATEFUL_SET, True), ("shop", "kind: Service\n", False)],
    ids=["by its name", "by its StatefulSet", "another program"],
)
def test_an_unrendered_chart_is_reported_if_it_may_run_a_supported_system(
    tmp_path, name, template, is_reported
):
    files = {"Chart.yaml": f"apiVersion: v2\nname: {name}\n", "templates/main.yaml": template}
    _, problems = with_unread(write(tmp_path, files))
    assert any("chart was not rendered" in problem.message for problem in problems) == is_reported
