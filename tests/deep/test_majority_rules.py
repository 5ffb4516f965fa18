"""In which scopes a deep check requires a shipped goal only while a majority works."""

import pytest
from attrs import evolve

import splitbrain as sb
from splitbrain.deep.excuses import excusing
from splitbrain.deep.space import Space, TrialScope
from splitbrain.spec.claims.majority import SUFFIX
from tests.support.counting import variant


@sb.eventually(holds="with-majority")
def advances(views):
    """Some node leaves its first term."""
    return any(view.term for view in views)


@pytest.mark.parametrize(
    ("nodes", "faults", "may_lose_majority"),
    [
        (3, {"crashes": 1}, False),
        (3, {"crashes": 2}, True),
        (3, {"crashes": 1, "failed_disks": 1}, True),
        (3, {"partitions": 1}, False),
        (3, {"partitions": 2}, True),
        (4, {"partitions": 1}, True),
        (3, {"partitions": 1, "crashes": 1}, True),
        (3, {"partitions": 1, "pauses": 1}, True),
    ],
)
def test_progress_assumes_a_majority_only_if_the_faults_can_cost_it(
    nodes, faults, may_lose_majority
):
    model = variant(properties=(evolve(advances, is_shipped=True),))(nodes=nodes)
    space = Space.around(sb.Simulation(model).plan, ["nodes"], {}, (), all_properties=False)
    scope = TrialScope(rules=tuple(faults.items()))
    (prop,) = excusing(space, scope, ["advances"]).properties
    assert prop.name.endswith(SUFFIX) == may_lose_majority
