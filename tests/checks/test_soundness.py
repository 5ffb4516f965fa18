"""Ordinary Python that once produced a false "holds". tests/oracle covers values and reductions."""

import importlib
import pkgutil
from importlib.metadata import entry_points
from typing import NamedTuple

import pytest
from attrs import evolve, frozen

import splitbrain.properties
from splitbrain import (
    Id,
    Outcome,
    bound,
    check,
    history,
    invariant,
    poll,
    reachable,
    step,
    to,
    upon,
)
from splitbrain.errors import ModelError, UnsoundError, UsageError
from splitbrain.loading.lint import lint
from splitbrain.spec.properties import Property
from splitbrain.spec.refinement import Refinement
from splitbrain.spec.values import Interned, rename
from tests.support.counting import Counting, engines, variant


def test_guards_and_limits_are_looked_up_by_name():
    assert check(Counting()).distinct == 27
    assert check(variant(ready=lambda self, s: True)()).verdict == "violated"
    assert check(variant(allowed=lambda self, s: s.term < 1)()).distinct == 8


@pytest.mark.parametrize(
    "model",
    [
        variant(most=3),
        frozen(variant(most=3)),
        variant(most=3, __annotations__={"most": int}),
        frozen(variant(most=3, extra=bound(1), __annotations__={"most": int})),
        frozen(type("Mixed", (type("Mixin", (), {"most": 3}), Counting), {})),
    ],
)
def test_an_override_that_attrs_ignores_is_rejected(model):
    with pytest.raises(ModelError, match="most does not override the parameter"):
        check(model())


@engines
@pytest.mark.parametrize(
    "body", [{"allowed": lambda self, s: None}, {"few": bound()(lambda self, views: None)}]
)
def test_a_limit_must_return_something(body, engine):
    report = check(variant(**body)(), engine=engine).report
    assert report.exit_code == 75 and "returned None" in report.exploration.failure.message


def test_a_sender_with_a_default_is_passed():
    class Greeting(Counting):
        def tick(self, s):
            return Outcome(evolve(s, term=2), to(self.others(s), "hello"))

        @upon(str)
        def greeted(self, s, msg, src=None):
            return Outcome(evolve(s, term=3) if src else s)

    assert check(Greeting()).verdict == "violated"


@engines
def test_a_rare_asymmetry_is_found(engine):
    @invariant()
    def third_is_not_ahead(views):
        """Only one state of 2,197 singles out a process."""
        return views[2].term - max(views[0].term, views[1].term) < 12

    with pytest.raises(UnsoundError, match="third_is_not_ahead"):
        check(variant(properties=(third_is_not_ahead,))(most=12), symmetry=True, engine=engine)


@engines
def test_a_step_is_checked_again_when_other_processes_differ(engine):
    @step(fields=["term"])
    def nobody_starts_late(before, after):
        """The same change of n1 is allowed at first, and forbidden once n2 is in term 2."""
        return not (before[0].term < after[0].term == 1 and before[1].term == 2)

    assert check(variant(properties=(nobody_starts_late,))(), engine=engine).verdict == "violated"


def test_renaming_keeps_the_class_of_a_named_tuple():
    class Vote(NamedTuple):
        voter: Id

    assert rename(Vote(Id("n", 1)), {Id("n", 1): Id("n", 2)}).voter == Id("n", 2)


def test_a_non_value_cannot_hide_behind_an_equal_value():
    table = Interned()
    table((1,))
    with pytest.raises(ModelError, match="float"):
        table((1.0,))


@engines
def test_symmetry_requires_histories_to_ignore_the_order_of_peers(engine):
    def announcing(update):
        seen = history(frozenset())(update)

        @invariant(folds=(seen,))
        def few(views, seen):
            """At most three processes were seen."""
            return len(seen) < 4

        @poll()
        def announce(self, s, peers):
            return Outcome(s, peers={id: evolve(t, term=s.term) for id, t in peers.items()})

        return variant(announce=announce, properties=(few,))(most=1)

    everyone = announcing(lambda seen, before, after: seen | {after.id})
    check(everyone, symmetry=True, engine=engine).assert_holds()
    latest = announcing(lambda seen, before, after: frozenset({after.id}) if before else seen)
    with pytest.raises(UnsoundError, match="order of the peers that announce changes"):
        check(latest, symmetry=True, engine=engine)


def test_lint_finds_a_bound_in_a_guard_that_takes_the_model():
    model = frozen(variant(most=bound(2), __annotations__={"most": int}))
    assert any("when stops tick at the bound most" in f.text for f in lint(model))


def test_assert_holds_rejects_every_other_verdict():
    @reachable()
    def high(views):
        """Some term is 9."""
        return views[0].term == 9

    for verdict, report in (
        ("vacuous", check(variant(properties=(high,))())),
        ("undetermined", check(Counting(), depth=1)),
        ("undetermined", check(Counting(), search="random", seed=3, walks=2)),
    ):
        with pytest.raises(AssertionError, match=verdict):
            report.assert_holds()


@pytest.mark.parametrize("most", [1, 3])
def test_a_report_is_no_condition(most):
    with pytest.raises(TypeError, match="assert_holds"):
        assert check(Counting(most=most))


@pytest.mark.parametrize(
    "option", [{"engine": "fast"}, {"search": "best"}, {"workers": 0}, {"seed": 1}]
)
def test_invalid_search_options_are_rejected(option):
    with pytest.raises(UsageError, match=next(iter(option))):
        check(Counting(), **option)


def test_every_shipped_property_has_a_vacuity_condition():
    modules = pkgutil.iter_modules(splitbrain.properties.__path__, "splitbrain.properties.")
    found = [value for m in modules for value in vars(importlib.import_module(m.name)).values()]
    found += [
        p for model in entry_points(group="splitbrain.models") for p in model.load().properties
    ]
    # The other kinds are vacuous if their goal is unreachable.
    safety = {
        p for p in found if isinstance(p, Property) and p.kind in ("invariant", "step", "at_rest")
    }
    assert (
        len(safety) > 50
        and [p.name for p in safety if not (p.about or isinstance(p, Refinement))] == []
    )
