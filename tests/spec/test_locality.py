"""Properties that declare which processes and fields they see."""

import pytest

from splitbrain import at_rest, check, history, ids, invariant, step
from splitbrain.errors import ModelError
from splitbrain.properties.election import election_safety, terms_never_fall
from splitbrain.properties.views.leaders import LeaderView
from tests.support.counting import Node, engines, variant

N1, N2 = ids("n", 2)


def documented(function):
    function.__doc__ = "A promise."
    return function


@pytest.mark.ci
@engines
def test_a_local_property_is_evaluated_per_pair_of_projections(engine):
    seen = set()

    @invariant(over="pair", fields=["term"])
    def any_terms(a, b):
        """Records its arguments."""
        seen.add((a.id, a.term, b.id, b.term))
        return isinstance(a, Node)

    check(variant(properties=(any_terms,))(nodes=4), engine=engine).assert_holds()
    assert len(seen) == 4 * 3 * 3**2


@pytest.mark.ci
@engines
@pytest.mark.parametrize(
    "peek",
    [
        lambda v: v.term < 9,
        lambda v: getattr(v, "term", 0) < 9,
        lambda v: v != Node(N1, 9),
        lambda v: v not in {Node(N1, 9)},
    ],
)
def test_reading_an_undeclared_field_gives_the_right_verdict(peek, engine):
    prop = invariant(over="process", fields=[])(documented(peek))
    model = variant(properties=(prop,))
    assert check(model(nodes=2, most=9), engine=engine).verdict == "violated"
    report = check(model(nodes=2, most=8), engine=engine).report
    assert report.verdict == "holds"
    assert any("its fields= did not speed up" in note for note in report.notes)


def test_the_function_still_takes_the_whole_cluster():
    views = [LeaderView(id=id, leads=True, term=1) for id in (N1, N2)]
    assert election_safety.function(views=views) == "n1 and n2 both lead in term 1"
    assert at_rest()(election_safety.function).function(views[:1]) is True
    fallen = [views[0], LeaderView(id=N2, term=0)]
    assert "n2 goes back" in terms_never_fall.function(before=views, after=fallen)


@pytest.mark.ci
@engines
def test_a_view_keeps_its_class_when_one_property_calls_another(engine):
    @invariant(fields=["term"])
    def inner(views):
        """Terms stay at 0."""
        return all(view.term == 0 for view in views if isinstance(view, Node))

    @invariant(fields=["term"])
    def outer(views):
        """The inner property holds."""
        return inner.function(views)

    assert check(variant(properties=(outer,))(), engine=engine).verdict == "violated"


def test_a_history_is_updated_also_when_its_fields_stay():
    update = history(0, fields=["term"])(lambda seen, before, after: seen + 1).update
    assert update(0, LeaderView(id=N1), LeaderView(id=N1, leads=True)) == 1
    assert update(0, LeaderView(id=N1), LeaderView(id=N1, term=1)) == 1


@pytest.mark.parametrize(
    ("decorator", "function", "message"),
    [
        (invariant(fields="term"), lambda views: True, "not a list of names"),
        (step(over="pair"), lambda a, b: True, "not one of cluster, process"),
        (invariant(over="pair"), lambda view: True, "first view, second view"),
        (invariant(over="process"), lambda view, messages: True, "not local to a node"),
    ],
)
def test_an_invalid_declaration_is_rejected(decorator, function, message):
    with pytest.raises(ModelError, match=message):
        decorator(documented(function))
