"""Eureka's self-preservation: the renewal threshold, and the expected instances."""

import pytest
from attrs import evolve

from splitbrain.models.eureka_preservation.bugs import ExpectsTheRemoved
from splitbrain.models.eureka_preservation.model import (
    SERVER,
    EurekaPreservation,
    Instance,
    Server,
)
from splitbrain.spec.protocol import Outcome
from splitbrain.spec.values import Id

N1, N2, N3 = (Id("n", number) for number in (1, 2, 3))
EUREKA = EurekaPreservation(nodes=3, renewal_percent_threshold=49)
FULL = Server(SERVER, frozenset({N1, N2, N3}), 4)


@pytest.mark.parametrize(
    ("instances", "percent", "interval", "enough", "bears"),
    [
        (1, 85, 30, 3, 0),  # the dashboard of one client: threshold 3, renews 2
        (12, 85, 30, 22, 0),
        (13, 85, 30, 23, 1),
        (3, 49, 30, 3, 1),
        (13, 85, 15, 47, 1),
    ],
)
def test_how_many_renewals_are_enough(instances, percent, interval, enough, bears):
    model = EurekaPreservation(
        renewal_percent_threshold=percent, expected_client_renewal_interval_seconds=interval
    )
    assert (model.enough(instances + 1), model.bears(instances)) == (enough, bears)


def test_an_instance_that_does_not_renew_is_removed_and_not_expected():
    (gone,) = EUREKA.evict(FULL, {N1: True, N2: True})
    assert gone.state == Server(SERVER, frozenset({N1, N2}), 3)
    (kept,) = ExpectsTheRemoved(nodes=3, renewal_percent_threshold=49).evict(
        FULL, {N1: True, N2: True}
    )
    assert kept.state.expected == 4
    # One is too few.
    assert EUREKA.evict(FULL, {N1: True}) == ()


def test_only_a_new_instance_is_expected_in_addition():
    (again,) = (EUREKA.register(Instance(N1), FULL),)
    assert isinstance(again, Outcome) and dict(again.others)["server"] == FULL
    new = EUREKA.register(Instance(N1), Server(SERVER, frozenset({N2}), 2))
    assert isinstance(new, Outcome)
    assert dict(new.others)["server"] == Server(SERVER, frozenset({N1, N2}), 3)


def test_a_server_that_fetches_the_list_counts_anew():
    many = evolve(FULL, expected=6)
    assert EUREKA.update_renewal_threshold(many) == Outcome(evolve(FULL, expected=3))
    assert EUREKA.update_renewal_threshold(evolve(FULL, expected=7)) == ()
    assert evolve(EUREKA, fetch_registry=False).update_renewal_threshold(many) == ()
