"""Leases: which process sees the expiry first, with and without clock drift."""

from typing import Any

import pytest

from examples.lease import PrimaryAndBackup
from splitbrain import Id, check
from splitbrain.models.components.lease import Lease
from splitbrain.semantics.system import System
from tests.support.toys import N1, N2, after, enabled, world

pytestmark = pytest.mark.smoke


def test_a_lease_is_one_process_s() -> None:
    lease = Lease(Id("lease", 0)).grant(N1)
    assert lease.is_held_by(N1) and not lease.is_held_by(N2) and not lease.is_free
    assert lease.grant(N1) == lease
    with pytest.raises(AssertionError, match="granted to n1"):
        lease.grant(N2)
    assert lease.release(N1) == Lease(Id("lease", 0))


def test_the_holder_sees_the_end_first() -> None:
    def ends(environment: Any, *names: str) -> list[str]:
        system = System(PrimaryAndBackup(), environment)
        return [e for e in enabled(system, after(system, *names)) if e.endswith(" lease")]

    held, over = ("take_over n1",), ("take_over n1", "end_for_holder lease")
    assert ends(world(), *held) == ["end_for_holder lease"]
    assert ends(world(), *over) == ["end_for_others lease"]
    assert ends(world(drifts=1), *held) == ["end_for_holder lease", "drift lease"]
    # A clock runs on while its process stands still.
    assert ends(world(pauses=1), *held, "pause n1") == ["end_for_holder lease"]


def test_a_partition_does_not_stop_a_clock() -> None:
    check(PrimaryAndBackup(), partitions=1).assert_holds()
