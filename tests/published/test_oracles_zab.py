"""ZAB has exactly the states that TLC counted, in coarse steps and as published."""

from typing import Any

import pytest

from tests.published.oracle_zab import LabelledZab, Zab
from tests.published.oracle_zab_coarse import CoarseZab
from tests.published.oracles import Coarse, broken_at, counted, shown


@pytest.mark.parametrize(
    ("model", "distinct", "depth"),
    [
        (CoarseZab(), 1_451, 16),
        pytest.param(CoarseZab(epochs=3, crashes=2), 8_671, 21, marks=pytest.mark.release),
        pytest.param(
            CoarseZab(epochs=3, transactions=2, crashes=3), 102_484, 27, marks=pytest.mark.release
        ),
    ],
    ids=shown,
)
def test_coarse_zab(model: Coarse, distinct: int, depth: int) -> None:
    assert counted(model) == (distinct, depth)


WITHOUT_EPOCHS: dict[str, Any] = {"crashes": 2, "order": "zxid, id"}

BROKEN = [
    (CoarseZab(epochs=3, **WITHOUT_EPOCHS), "not reborn", 16),
    (CoarseZab(order="id"), "not lost", 13),
    pytest.param(
        CoarseZab(epochs=3, crashes=2, keep_suffix=True),
        "not reborn",
        17,
        marks=pytest.mark.release,
    ),
    # Were only the epoch written after the acknowledgement, and the history before: depth 12.
    pytest.param(
        CoarseZab(epochs=3, crashes=3, ack_early=True), "not lost", 13, marks=pytest.mark.release
    ),
    pytest.param(
        CoarseZab(epochs=3, transactions=2, crashes=3, epoch_first=True),
        "not lost",
        16,
        marks=pytest.mark.release,
    ),
    pytest.param(
        CoarseZab(epochs=4, transactions=2, crashes=3, order="zxid, id"),
        "not lost",
        22,
        marks=pytest.mark.release,
    ),
]


@pytest.mark.parametrize(("model", "promise", "depth"), BROKEN, ids=shown)
def test_a_broken_rule_violates_a_property(model: Coarse, promise: str, depth: int) -> None:
    assert broken_at(model, promise, symmetric=False) == depth


def test_nothing_is_lost_one_notch_below() -> None:
    """The old order of votes loses nothing within three epochs and two crashes."""
    model = CoarseZab(epochs=3, **WITHOUT_EPOCHS)
    assert counted(model, kept=["not lost"]) == (6_855, 19)


COUNTS = [
    (Zab(servers=2), False, 35, 15),
    (Zab(servers=2), True, 18, 15),
    (Zab(servers=2, timeouts=1), False, 641, 24),
    (Zab(servers=2, transactions=2, timeouts=2), False, 26_695, 38),
    pytest.param(
        Zab(servers=2, transactions=2, restarts=2), False, 31_659, 38, marks=pytest.mark.soak
    ),
    pytest.param(Zab(timeouts=1), False, 75_379, 34, marks=pytest.mark.soak),
    # With TLC and the label hidden by a view these four were counted as 326, 13,399, 15,963 and
    # 12,985. That is not the number of orbits: under two renamings n states, of which only the f that
    # have no leader yet are their own image, have (n + f) / 2. TLC chooses the representative of an
    # orbit before it hides the label. With the label, below, its counts are orbits and agree.
    (Zab(servers=2, timeouts=1), True, (641 + 1) // 2, 24),
    (Zab(servers=2, transactions=2, timeouts=2), True, (26_695 + 1) // 2, 38),
    pytest.param(
        Zab(servers=2, transactions=2, restarts=2),
        True,
        (31_659 + 3) // 2,
        38,
        marks=pytest.mark.soak,
    ),
    pytest.param(Zab(timeouts=1), True, 12_591, 34, marks=pytest.mark.soak),
    # Published with the specification.
    (LabelledZab(servers=2, transactions=2, timeouts=2), True, 15_497, 38),
    pytest.param(
        LabelledZab(servers=2, transactions=2, restarts=2), True, 18_626, 38, marks=pytest.mark.soak
    ),
    pytest.param(
        LabelledZab(servers=2, transactions=2, timeouts=1, restarts=1),
        True,
        19_572,
        38,
        marks=pytest.mark.soak,
    ),
]


@pytest.mark.release
@pytest.mark.parametrize(("model", "symmetric", "distinct", "depth"), COUNTS, ids=shown)
def test_zab(model: Coarse, symmetric: bool, distinct: int, depth: int) -> None:
    assert counted(model, symmetric) == (distinct, depth)
