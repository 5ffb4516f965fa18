"""Both engines agree on protocols, worlds and properties drawn at random, in every search."""

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain import recoverable
from splitbrain.search.api import Limits
from splitbrain.search.request import Until
from splitbrain.table.encoding.capacities import NORMAL, TINY
from splitbrain.table.search import expansion
from tests.support.strategies import PROPERTIES, SOME, UNTIL, drawn, drawn_from, environments
from tests.support.table_samples import Question, assert_agreement
from tests.tiers.markers import iterations


@recoverable(after=("restart",))
def one_stays_at_zero(views: Any) -> bool:
    """Just one process has the value 0."""
    return sum(view.value == 0 for view in views) == 1


@pytest.mark.release
@SOME
@given(drawn(), environments(), PROPERTIES, UNTIL, st.integers(1, 3))
def test_breadth_first(
    protocol: Any, environment: Any, properties: Any, until: Until, workers: int
) -> None:
    limits = Limits(states=500)
    with pytest.MonkeyPatch.context() as patch:
        # So that small levels are divided too.
        patch.setattr(expansion, "LEAST", 1 if workers > 1 else 64)
        assert_agreement(
            Question(
                protocol, environment, properties, limits=limits, until=until,
                workers=workers,
            )
        )  # fmt: skip


@pytest.mark.release
@SOME
@given(drawn(), environments(), PROPERTIES, UNTIL, st.sampled_from((None, 2, 4)))
def test_depth_first(
    protocol: Any, environment: Any, properties: Any, until: Until, depth: int | None
) -> None:
    limits = Limits(states=300, depth=depth)
    assert_agreement(Question(protocol, environment, properties, "dfs", limits, until=until))


@SOME
@given(drawn(), environments(), PROPERTIES, UNTIL, st.integers(0, 4))
def test_breadth_first_within_a_depth(
    protocol: Any, environment: Any, properties: Any, until: Until, depth: int
) -> None:
    limits = Limits(states=300, depth=depth)
    assert_agreement(Question(protocol, environment, properties, limits=limits, until=until))


@pytest.mark.release
@SOME
@given(drawn(), environments(), PROPERTIES, st.sampled_from(("bfs", "dfs")))
def test_symmetry(protocol: Any, environment: Any, properties: Any, search: Any) -> None:
    assert_agreement(
        Question(
            protocol, environment, properties, search, limits=Limits(states=200), symmetry=True
        )
    )


@pytest.mark.release
@settings(SOME, max_examples=12)
@given(drawn(), environments(), st.booleans())
def test_recoverability_and_livelocks(protocol: Any, environment: Any, livelocks: bool) -> None:
    """Whether the search finds the same traps, and the same runs that never rest."""
    assert_agreement(
        Question(
            protocol, environment, () if livelocks else (one_stays_at_zero,),
            limits=Limits(states=1_000), until="explored", livelocks=livelocks,
        )
    )  # fmt: skip


def compare_all_options(
    protocol: Any, environment: Any, properties: Any, until: Until, search: Any, symmetry: bool,
    workers: int, capacities: Any, seed: int,
) -> None:  # fmt: skip
    assert_agreement(
        Question(
            protocol, environment, properties, search, Limits(states=300, walks=5, depth=40),
            symmetry, until, seed, workers=workers if search == "bfs" else 1, capacities=capacities,
        )
    )  # fmt: skip


@pytest.mark.release
@pytest.mark.parametrize("many", iterations(20, release=60, soak=2_000))
def test_all_options_at_once(many):
    drawn_from(
        many,
        compare_all_options,
        drawn(),
        environments(),
        PROPERTIES,
        UNTIL,
        st.sampled_from(("bfs", "dfs", "random")),
        st.booleans(),
        st.integers(1, 3),
        st.sampled_from((TINY, NORMAL)),
        st.integers(0, 2**64),
    )
