"""The rules of Zen2 around its safety core."""

import pytest
from attrs import evolve

from splitbrain import check
from splitbrain.errors import UsageError
from splitbrain.models.elasticsearch_zen2.model import ElasticsearchZen2


def names(digits):
    return frozenset(f"n{digit}" for digit in digits)


@pytest.mark.parametrize(
    ("config", "live", "excluded", "shrink", "expected"),
    [
        ("12", "12", "", True, ["1"]),
        ("12", "12", "", False, ["12"]),
        ("1", "123", "", True, ["123"]),
        ("123", "12", "", True, ["123"]),
        ("123", "124", "", True, ["124"]),
        ("123", "1234", "", True, ["123"]),
        ("12345", "1234", "", True, ["123", "124", "134"]),
        ("12345", "1234", "", False, ["12345"]),
        ("123", "123", "1", True, ["2", "3"]),
        ("123", "123", "123", True, ["123"]),
    ],
)
def test_reconfiguration(config, live, excluded, shrink, expected):
    model = ElasticsearchZen2(nodes=5, established=1, auto_shrink_voting_configuration=shrink)
    master = evolve(model.member(model.processes()[0], names(config)), members=names(live))
    assert [*model.best_configs(master, names(excluded))] == [*map(names, expected)]


def test_bootstrapping_needs_a_majority_of_the_list():
    model = ElasticsearchZen2()
    first, second, _ = model.processes()
    assert not model.bootstrap(model.boot(first), {})
    (outcome,) = model.bootstrap(model.boot(first), {second: "n2"})
    assert outcome.state.accepted.config == {"n1", "n2", "?1"}


@pytest.mark.ci
@pytest.mark.parametrize(("voting_only", "verdict"), [("3", "holds"), ("2,3", "violated")])
def test_failover_needs_a_full_master(voting_only, verdict):
    model = ElasticsearchZen2(established=1, voting_only=voting_only)
    report = check(model, properties=("a_master_is_available",), partitions=0, crashes=1)
    assert str(report.verdict) == verdict


@pytest.mark.parametrize("lists", ["4", "1,1", "1/2", "n1"])
def test_invalid_lists_are_usage_errors(lists):
    with pytest.raises(UsageError):
        ElasticsearchZen2(initial_master_nodes=lists)
