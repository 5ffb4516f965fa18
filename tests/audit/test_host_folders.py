"""The names of the hosts' folders and files do not change which hosts form a cluster."""

import pytest

from splitbrain.audit.checking import describe
from tests.support.host_folders import DEPLOYMENTS, LAYOUTS, tree
from tests.support.systems import with_unread, write
from tests.tiers.markers import marked

#: These systems group broadly, and their checks then select the nodes of each cluster.
DIVIDED_LATER = ("redis_sentinel", "eureka")


def rows_of(folder, deployment, layout):
    """Return the size and the problems of each row, and the hosts in it."""
    clusters = LAYOUTS[layout]
    rows, unread = with_unread(write(folder, tree(DEPLOYMENTS[deployment], *clusters)))
    assert not unread
    starts = [start for cluster in clusters for start in cluster]
    results = []
    members = set()
    for row in rows:
        results.append((describe(row).nodes, [problem.rule for problem in row.problems]))
        files = tuple(node.place.file for node in row.target.cluster.nodes)
        members.add(frozenset(s for s in starts for f in files if f.startswith(f"{folder}/{s}")))
    return sorted(results), members


@pytest.mark.release
@pytest.mark.parametrize("layout", marked(LAYOUTS, ci=["numbered"]))
@pytest.mark.parametrize("deployment", DEPLOYMENTS)
def test_every_layout_gives_the_same_clusters(tmp_path, deployment, layout):
    clusters = LAYOUTS[layout]
    results, members = rows_of(tmp_path / "a", deployment, layout)
    expected, _ = rows_of(tmp_path / "b", deployment, "numbered")
    assert results == sorted(expected * len(clusters))
    assert {size for size, problems in results if not problems} <= {"3"}
    if deployment not in DIVIDED_LATER or len(clusters) == 1:
        assert members == {*map(frozenset, clusters)}
