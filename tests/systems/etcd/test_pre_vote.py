"""A search that turns PreVote on for a cluster without it can only show a violation."""

from itertools import product
from pathlib import Path

import pytest
from attrs import evolve

from splitbrain.configuration.scenarios import Search
from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.searcher import Searcher
from splitbrain.systems.etcd.scenarios import scenarios
from tests.support.systems import configured
from tests.tiers.markers import marked

FILE = Path(__file__).parent / "contract/recommended-3/etcd.conf.yml"


def substitutes(size, values):
    """Yield the searches with PreVote, over storage, states, hosts and members that never start."""
    shapes = product(
        ("false", "true", "1"),
        ("false", "true"),
        ("", *(",".join(map(str, range(1, n + 1))) for n in range(2, size))),
        ("", *("/".join(["true"] * (size - n) + [""] * n) for n in range(1, size))),
    )
    for shape in shapes:
        names = ("ephemeral", "existing", "shared_hosts", "initial_cluster")
        for search in scenarios({**values, **dict(zip(names, shape, strict=True))}):
            if isinstance(search, Search) and search.parameters.get("pre_vote"):
                yield from () if search.real_size else (search,)


@pytest.mark.release
@pytest.mark.parametrize("size", marked(range(2, 8), ci=[2]))
def test_a_search_with_pre_vote_never_holds_for_a_cluster_without_it(size):
    (check,) = configured("etcd", FILE, nodes=size, pre_vote=False).checks
    values, searcher = next(check.cases()), Searcher()
    searches = {repr(evolve(search, note="")): search for search in substitutes(size, values)}
    assert {search.scenario for search in searches.values()} >= {"node-down", "partition"}
    wrong = []
    for key, search in searches.items():
        rules = evolve(check.rules, scenarios=lambda values, search=search: [search])
        evaluator = Evaluator(evolve(check, rules=rules), searcher, Policy())
        cells = evaluator.evaluate(values, [search.scenario]).cells
        (cell,) = (cell for cell in cells if cell.question in search.properties)
        wrong += [(cell.verdict, key)] * (cell.verdict != "violated")
    assert not wrong
