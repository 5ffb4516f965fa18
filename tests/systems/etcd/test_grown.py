"""Clusters that grew from one member, and folders with several files for one host."""

import pytest

from tests.support.systems import audited, write
from tests.systems.etcd.deployments import IMAGE, pod, unusual

JOINERS = {"more/b.yaml": pod(2, "12", "existing"), "more/c.yaml": pod(3, "123", "existing")}
GROWN = {"initial_cluster": "1/1,2/1,2,3", "existing": "2,3"}


def test_the_first_member_joins_its_cluster_from_any_folder(tmp_path):
    (prepared,) = audited(write(tmp_path, {"first/host/a.yaml": pod(1, "1"), **JOINERS}))
    assert unusual(prepared) == GROWN


def test_an_ambiguous_first_member_is_alone_only_by_a_guess(tmp_path):
    first = {f"first/{name}/a.yaml": pod(1, "1") for name in "xy"}
    rows = audited(write(tmp_path, first | JOINERS))
    singles = [row.target.cluster for row in rows if row.checks[0].spec.single]
    assert len(singles) == 2
    assert all("joins it" in cluster.doubt for cluster in singles)


def test_a_single_node_stays_beside_a_complete_cluster(tmp_path):
    files = {"one/host/a.yaml": pod(1, "1"), "more/a.yaml": pod(1, "1"), **JOINERS}
    rows = audited(write(tmp_path, files))
    assert sorted(len(row.target.cluster.nodes) for row in rows) == [1, 3]
    assert not any(row.target.cluster.guesses for row in rows)


def test_variants_of_static_pods_are_matched_by_their_lists(tmp_path):
    files = {f"{n}a.yaml": pod(n, "123", name=f"e{n}") for n in "123"}
    files |= {f"{n}b.yaml": pod(n, "23", name=f"e{n}") for n in "23"}
    rows = audited(write(tmp_path, files))
    assert sorted(map(unusual, rows), key=len) == [{}, {"nodes": 2}]


def test_variants_that_cannot_be_matched_get_no_verdict(tmp_path):
    files = {"a.yaml": pod(1, "12"), "b.yaml": pod(2, "123"), "c.yaml": pod(2, "24")}
    rows = audited(write(tmp_path, files))
    (mixed,) = (row for row in rows if len(row.target.cluster.nodes) == 2)
    assert "several files define this member" in mixed.problems[0].message


def test_a_service_that_is_started_as_the_first_member_and_as_a_later_one(tmp_path):
    flags = "--name e1 --initial-cluster=${LIST} --initial-cluster-state=${STATE}"
    files = {
        "compose.yaml": f"services:\n  e1:\n    image: {IMAGE}\n    command: etcd {flags}\n",
        "first.sh": "LIST=e1=http://e1:2380 STATE=new docker compose up -d\n",
        "later.sh": "LIST=$(curl a) STATE=existing docker compose up -d\n",
    }
    (single,) = (row for row in audited(write(tmp_path, files)) if row.checks)
    assert "the same definition" in single.target.cluster.doubt


FIRST = {"a/etcd.conf": "ETCD_NAME=a\nETCD_INITIAL_CLUSTER=a=http://10.0.0.1:2380\n"}


@pytest.mark.parametrize(
    ("files", "doubted"),
    [
        ({"join.sh": "#!/bin/sh\netcdctl member add $1 --peer-urls=http://$2:2380\n"}, True),
        ({"b/etcd.conf": "ETCD_INITIAL_CLUSTER=${L}\nETCD_INITIAL_CLUSTER_STATE=existing\n"}, True),
        ({"join.sh": "#!/bin/sh\n# etcdctl member add b\netcdctl member list\n"}, False),
    ],
)
def test_a_member_that_others_may_join_is_alone_only_by_a_guess(tmp_path, files, doubted):
    (single,) = (row for row in audited(write(tmp_path, FIRST | files)) if row.checks)
    assert ("adds no member" in single.target.cluster.doubt) == doubted
