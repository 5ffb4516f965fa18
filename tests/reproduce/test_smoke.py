"""One trace each on Redis and etcd. Neither waits for a failover."""

import pytest

from tests.support.servers import require


@pytest.mark.release
@pytest.mark.parametrize(
    ("name", "node"),
    [
        pytest.param("redis-sentinel/empty-master", "redis1", marks=pytest.mark.ci),
        ("etcd-reads/serializable-read-is-stale", "n2"),
    ],
)
def test_a_real_server_loses_or_misses_the_write(name, node, command, tmp_path):
    require(name.partition("/")[0])
    result = command.json("reproduce", name, "--out", tmp_path)
    assert result["exit_code"] == 12, result
    assert result["reason"].endswith("the acknowledged key step1")
    assert (tmp_path / node / "server.log").read_text()
