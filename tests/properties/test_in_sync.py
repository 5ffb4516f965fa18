"""The properties of in-sync replicas, on explicitly constructed states."""

import pytest

from splitbrain.properties.in_sync import (
    only_registered_replicas_join,
    only_registered_replicas_lead,
    replicas_can_be_in_sync,
)
from splitbrain.properties.views.replicas import ReplicasView
from splitbrain.spec.values import Id

CONTROLLER = Id("controller", 0)
N1, N2 = Id("n", 1), Id("n", 2)
BOTH = frozenset({N1, N2})


def seen(
    *in_sync: Id, registered: frozenset[Id] = BOTH, leader: Id | None = None, down: Id | None = None
) -> list[ReplicasView]:
    controller = ReplicasView(
        id=CONTROLLER, in_sync=frozenset(in_sync), registered=registered, leader=leader
    )
    return [controller, *(ReplicasView(id=id, up=id != down) for id in (N1, N2))]


@pytest.mark.parametrize(
    ("views", "expected"),
    [
        (seen(N1, N2), True),
        (seen(N1), "n2 is up but not in sync"),
        (seen(N1, down=N2), True),
        # No in-sync replica is left.
        (seen(N1, down=N1), True),
    ],
)
def test_all_that_are_up_can_be_in_sync(views, expected):
    assert replicas_can_be_in_sync.function(views) == expected


def test_only_those_that_are_heard_join_or_lead():
    heard = frozenset({N1})
    joins = only_registered_replicas_join.function
    assert joins(seen(N1), seen(N1, N2)) is True
    assert joins(seen(N1, N2, registered=heard), seen(N1, N2, registered=heard)) is True
    assert "n2 joins the ISR" in joins(seen(N1, registered=heard), seen(N1, N2))
    leads = only_registered_replicas_lead.function
    assert leads(seen(N1, leader=N1, registered=heard)) is leads(seen(N1)) is True
    assert "n2 is the leader while fenced" in leads(seen(N1, leader=N2, registered=heard))
