"""When a staged run may depart from the faults of its trace."""

from unittest.mock import Mock

import pytest

from splitbrain.reproduce.staging import Job, _Stage

REPLICATION = frozenset({("n1", "n2")})


@pytest.mark.parametrize(
    ("is_control", "needs_replica", "held", "acknowledged"),
    [
        (False, True, REPLICATION, []),
        (True, True, frozenset(), ["key"]),
        (True, False, REPLICATION, ["key"]),
    ],
)
def test_only_a_control_whose_write_fails_unblocks_replication(
    is_control, needs_replica, held, acknowledged
):
    nodes = ("n1", "n2")
    driver = Mock(nodes=lambda: nodes, hosts=Mock(address=nodes), settle=0, silence_purpose="")
    stage = _Stage(Job(driver, script=None, control=is_control), emit=Mock())
    driver.write = lambda node, key: not (needs_replica and stage.cluster.held)
    stage.cluster.restrain(REPLICATION)
    stage.write("n1", "key")
    assert stage.cluster.held == held
    assert stage.client.acknowledged == acknowledged
