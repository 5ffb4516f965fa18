"""If a check omits its search with fading crashes, that search has no further quiescent state."""

from itertools import count, islice

import pytest

import splitbrain as sb
from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan, change_environment
from splitbrain.loading.registry import Model
from splitbrain.search.api import Limits
from splitbrain.search.request import REDUCTIONS, SearchRequest
from tests.oracle.quorum_models import QuorumModel
from tests.oracle.random_models import RandomModel
from tests.tiers.markers import iterations

MOST_STATES = 3_000
FAULTS = (
    {"crashes": 0, "restarts": 0},
    {"crashes": 0, "restarts": 0, "partitions": 1, "links": "lossy"},
    {"crashes": 1, "restarts": 0},
    {"crashes": 1, "restarts": 1},
    {"crashes": 2, "restarts": 1},
    {"crashes": 1, "restarts": 1, "links": "reliable"},
    {"crashes": 1, "restarts": 1, "links": "lossy"},
)
REDUCE = (frozenset(), frozenset({"symmetry"}), frozenset(REDUCTIONS))


def searched(case, scope, reduce=frozenset()):
    """A report on one `@at_rest` property, and all that the property has seen."""
    seen = set()

    @sb.at_rest()
    def rests(views, world):
        seen.add(repr(([sorted_view(view) for view in views], sorted(world.down))))
        return True

    request = SearchRequest(until="explored", reduce=reduce, limits=Limits(states=MOST_STATES))
    model = Model("random", type(case.model))
    plan = Plan(model, case.model, change_environment(None, scope), (rests,), request)
    return check(plan), seen


def sorted_view(view):
    values = [getattr(view, field.name) for field in view.__attrs_attrs__]
    return [sorted(map(repr, each)) if isinstance(each, frozenset) else each for each in values]


def comparisons(kind, first_seed):
    """For each small model: whether the search is omitted, and whether it would see more."""
    for seed in count(first_seed):
        case = kind(seed)
        scope = case.scope | {"network": "set", "drops": 0, "duplicates": 0}
        scope |= FAULTS[seed % len(FAULTS)]
        reduce = REDUCE[seed % len(REDUCE)] if kind is QuorumModel else frozenset()
        fading, seen_if_fading = searched(case, scope | {"crash_mode": "fading"})
        if not fading.exploration.complete:
            continue
        _, seen = searched(case, scope)
        first, _ = searched(case, scope, reduce)
        yield seed, not first.results[0].has_second_copies, not seen_if_fading <= seen


@pytest.mark.release
@pytest.mark.parametrize("kind", [RandomModel, QuorumModel])
@pytest.mark.parametrize("models", iterations(10, release=30, soak=1_000))
@pytest.mark.usefixtures("endless_reports_are_allowed")
def test_an_omitted_search_has_no_further_quiescent_state(kind, models, run_seed):
    results = [*islice(comparisons(kind, run_seed + 1_000 * models), models)]
    assert not [seed for seed, is_omitted, sees_more in results if is_omitted and sees_more]
