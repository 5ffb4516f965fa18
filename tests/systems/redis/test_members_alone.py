"""The output of CLUSTER NODES gets a verdict only if no settings could allow a failover."""

import pytest

from tests.support.systems import audited, judged, write

SLOTS = ("0-5460", "5461-10922", "10923-16383")


@pytest.mark.parametrize(
    ("slots", "replicas", "verdict"),
    [(SLOTS, 3, "no verdict"), (SLOTS, 0, "no verdict"), (("0-16383", "", ""), 3, "violated")],
)
def test_members_without_settings(slots, replicas, verdict, tmp_path):
    roles = [f"master - 0 0 {n} connected {own}" for n, own in enumerate(slots, 1)]
    roles += [f"slave {n:040} 0 0 {n} connected" for n in range(1, replicas + 1)]
    lines = (f"{n:040} 10.0.0.{n}:6379@16379 {role}\n" for n, role in enumerate(roles, 1))
    (cluster,) = audited(write(tmp_path, {"nodes.txt": "".join(lines)}))
    assert judged(cluster).verdict == verdict
