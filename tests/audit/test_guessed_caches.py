"""A guess must not make a cluster disappear."""

import pytest

from splitbrain.audit.checking import prepare_all
from tests.support.systems import inventory, write

SERVICE = """
  r{}:
    image: redis:7
    command: redis-server /etc/redis.conf
    volumes: ["./redis.conf:/etc/redis.conf"]"""


@pytest.mark.parametrize(
    ("servers", "file", "problems"),
    [(3, "redis.conf.example", 1), (1, "redis.conf.example", 0), (3, "redis.conf", 0)],
)
def test_servers_that_are_caches_by_a_guess_get_no_verdict(tmp_path, servers, file, problems):
    compose = "services:" + "".join(map(SERVICE.format, range(servers)))
    found = inventory(write(tmp_path, {"compose.yml": compose, file: "port 6379"}))
    assert prepare_all(found) == []
    assert ["form no cluster if" in p.message for p in found.found.problems] == [True] * problems
