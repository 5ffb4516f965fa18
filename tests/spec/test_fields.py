"""`fields=` never changes a verdict, however a property or history uses its views."""

import copy
import pickle
from functools import cache, cached_property, wraps
from operator import attrgetter
from random import Random
from typing import NamedTuple
from unittest.mock import patch

import attrs
import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import Id, Outcome, Protocol, Simulation, check, timeout, to, upon
from splitbrain.checks.long_search import with_storage
from splitbrain.properties.election import terms_never_fall
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.search.checkpoints.policy import REVISION
from tests.support.counting import engines
from tests.tiers.markers import marked

IDS = sb.ids("n", 2)


class Helpers:
    __slots__ = ()

    @property
    def doubled(self):
        return 2 * self.value

    @property
    def values(self):
        return [self.value]

    def is_last(self):
        return self.value == 2


@frozen
class Node(Helpers):
    id: Id
    term: int = 0
    value: int = 0


@frozen
class Leader(Node):
    def is_last(self):
        return super().value == 2


@frozen(slots=False, cache_hash=True)
class Unslotted(Helpers):
    id: Id
    term: int = 0
    value: int = 0

    @cached_property
    def doubled(self):
        return 2 * self.value


class Row(NamedTuple):
    id: Id
    term: int
    value: int


@frozen
class Anonymous:
    term: int
    value: int


VIEWS = {
    "state": lambda s: s,
    "roles": lambda s: Leader(s.id, s.term, s.value) if s.term else s,
    "unslotted": lambda s: Unslotted(s.id, s.term, s.value),
}
STARTS = tuple(Node(id) for id in IDS)


@frozen
class Counter(Protocol):
    """Each node raises its term once, and then its value twice."""

    nodes: int = 2

    def initial(self, id):
        return STARTS[id.number - 1]

    def symmetric(self):
        return (self.processes(),)

    @timeout(when=lambda s: s.term == 0)
    def begin(self, s):
        return Outcome(evolve(s, term=1), to(self.others(s), "go"))

    @upon(str)
    def raise_value(self, s, msg):
        return Outcome(evolve(s, value=max(s.value, 1)))

    @timeout(when=lambda s: s.value == 1)
    def finish(self, s):
        return Outcome(evolve(s, value=2))


def model(prop, view=VIEWS["state"]):
    return type("Variant", (Counter,), {"properties": (prop,), "view": lambda self, s: view(s)})()


def claim(function):
    function.__doc__ = "A claim."
    function.__name__ = "claim"
    return function


def matches(view):
    match view:
        case Node(_, _, 2) | Unslotted(value=2):
            return True
    return False


def swallowing(view):
    try:
        return view.value == 2
    except BaseException:
        return False


inner = sb.invariant(over="process", fields=["value"])(claim(lambda view: view.value == 2))

#: Conditions on one view.
STYLES = {
    "declared": lambda v: v.term == 1,
    "undeclared": lambda v: v.value == 2,
    "late": lambda v: v.term == 1 and v.value == 2,
    "default": lambda v: getattr(v, "value", 0) == 2,
    "hasattr": lambda v: hasattr(v, "value") and v.term == 1,
    "attrgetter": lambda v: attrgetter("value")(v) == 2,
    "swallowing": swallowing,
    "computed": lambda v: v.doubled == 4,
    "list": lambda v: v.values == [2],
    "method": lambda v: v.is_last(),
    "super": lambda v: v.term == 1 and v.is_last(),
    "bypass": lambda v: object.__getattribute__(v, "value") == 2,
    "type": lambda v: type(v) is Leader,
    "type name": lambda v: type(v).__name__ == "Leader",
    "equal": lambda v: v == type(v)(v.id, 1, 2),
    "in tuple": lambda v: v.term == 0 and v not in (STARTS[v.id.number - 1],),
    "in set": lambda v: v in {type(v)(v.id, 1, 2)},
    "repr": lambda v: "value=2" in repr(v),
    "asdict": lambda v: attrs.asdict(v, recurse=False)["value"] == 2,
    "vars": lambda v: getattr(v, "__dict__", {}).get("value") == 2,
    "dir": lambda v: "value" in dir(v) and v.term == 1,
    "evolve": lambda v: evolve(v, term=0).value == 2,
    "copy": lambda v: copy.copy(v).value == 2,
    "pickle": lambda v: pickle.loads(pickle.dumps(v)).value == 2,
    "match": matches,
    "cache": cache(lambda v: v.value == 2),
    "nested": lambda v: inner.function([v]),
}
#: Conditions on the views before and after a step.
CHANGES = {
    "equal": lambda old, new: old.term == new.term and old != new,
    "identical": lambda old, new: old.term == new.term and old is not new,
    "tuples": lambda old, new: old.term == new.term and (old,) != (new,),
    "set": lambda old, new: old.term == new.term and len({old, new}) == 2,
    "falls": lambda old, new: new.value < old.value,
}
FIELDS = ([], ["term"], ["value"], ["term", "value"], ["term", "doubled"], ["values", "is_last"])
KINDS = (
    "invariant", "step", "at_rest", "reachable", "recoverable", "eventually", "infinitely_often",
    "eventually_always", "leads_to", "about", "history",
)  # fmt: skip


def generated(kind, seed, fields):
    random = Random(seed)
    style = random.choice([*STYLES.values()])
    change = random.choice([*CHANGES.values(), lambda old, new: style(new)])
    wanted = random.choice((True, False))
    quantifier = random.choice((any, all))
    over = random.choice(("cluster", "process", "pair"))
    forms = {
        "cluster": lambda views: quantifier([style(view) for view in views]) == wanted,
        "process": lambda view: style(view) == wanted,
        "pair": lambda first, second: quantifier([style(first), style(second)]) == wanted,
    }
    goal = claim(forms["cluster"])
    if kind == "step" and over == "process":
        return sb.step(over=over, fields=fields)(claim(lambda old, new: not change(old, new)))
    if kind == "step":
        return sb.step(fields=fields)(claim(lambda old, new: not any(map(change, old, new))))
    if kind == "history":
        count = sb.history(0, fields=fields)(lambda n, old, new: n + bool(old and change(old, new)))
        return sb.invariant(folds=[count], fields=fields)(claim(lambda views, n: n < 3))
    if kind == "about":
        return sb.invariant(about=sb.reachable(fields=fields)(goal))(claim(lambda views: True))
    if kind == "leads_to":
        cause = sb.reachable(fields=fields)(claim(lambda views: not goal(views)))
        return sb.leads_to(cause, fields=fields)(goal)
    if kind in ("invariant", "at_rest", "reachable"):
        return getattr(sb, kind)(over=over, fields=fields)(claim(forms[over]))
    return getattr(sb, kind)(fields=fields)(goal)


def outcome(prop, view=VIEWS["state"], **options):
    (result,) = check(model(prop, view), **options).report.results
    return result.verdict, len(result.run or ())


def assert_same_verdicts(kind, seeds):
    verdicts = set()
    for seed in seeds:
        random = Random(f"{kind} {seed}")
        view = random.choice([*VIEWS.values()])
        searches = [
            {"engine": "reference"},
            {"engine": "table"},
            {"reduce": True, "network": "set"},
        ]
        searches.append({"engine": "table", "symmetry": True})
        if kind in ("invariant", "step", "history"):
            searches.append({"search": "hunt", "walks": 10, "time_limit": 3600})
        options = random.choice(searches)
        declared = generated(kind, f"{kind}{seed}", random.choice(FIELDS))
        plain = generated(kind, f"{kind}{seed}", None)
        with patch("splitbrain.checks.one_search.guesses", return_value={}):
            expected = outcome(plain, view, **options)
        # A reduced search need not find a shortest run.
        compared = 1 if "reduce" in options else 2
        for prop in (declared, plain):
            found = outcome(prop, view, **options)
            assert found[:compared] == expected[:compared], (seed, options)
        verdicts.add(found[0])
    return verdicts


@pytest.mark.release
@pytest.mark.parametrize("kind", marked(KINDS, ci=["invariant", "step", "infinitely_often"]))
def test_generated_properties(kind):
    assert_same_verdicts(kind, range(3))


@pytest.mark.ci
def test_the_table_engine_notices_a_read_that_evades_its_recording():
    prop = sb.invariant()(claim(lambda views: not any(map(STYLES["bypass"], views))))
    assert outcome(prop, engine="table") == outcome(prop, engine="reference") == ("violated", 4)


@pytest.mark.release
def test_some_generated_invariants():
    assert len(assert_same_verdicts("invariant", range(3, 50))) > 1


@pytest.mark.soak
@pytest.mark.parametrize("kind", marked(KINDS, release=["invariant", "eventually"]))
def test_many_generated_properties(kind):
    assert len(assert_same_verdicts(kind, range(3, 200))) > 1


@pytest.mark.release
@pytest.mark.parametrize("fields", [["term"], None])
@pytest.mark.parametrize("style", STYLES)
def test_each_use_of_a_view(style, fields):
    condition = STYLES[style]
    prop = sb.invariant(over="process", fields=fields)(claim(lambda v: not condition(v)))
    view = VIEWS["unslotted" if style in ("vars", "computed", "in set") else "roles"]
    assert outcome(prop, view)[0] == "violated"


@pytest.mark.release
@engines
@pytest.mark.parametrize("fields", [["term"], None])
@pytest.mark.parametrize("change", CHANGES)
def test_each_comparison_of_views(change, engine, fields):
    condition = CHANGES[change]
    prop = sb.step(fields=fields)(claim(lambda old, new: not any(map(condition, old, new))))
    assert outcome(prop, engine=engine)[0] == ("holds" if change == "falls" else "violated")


@engines
def test_unchanged_views_stay_identical(engine):
    one_change = claim(lambda old, new: sum(a is not b for a, b in zip(old, new, strict=True)) == 1)
    report = check(model(sb.step(fields=[])(one_change)), engine=engine).report
    assert (report.verdict, report.notes) == ("holds", ())


@engines
def test_a_history_can_store_a_view(engine):
    latest = sb.history(None, fields=["term"])(lambda seen, before, after: after)
    prop = sb.invariant(folds=[latest])(claim(lambda views, latest: latest.value < 2))
    assert outcome(prop, engine=engine) == ("violated", 4)


def test_deferred_replies_begin_again():
    prop = sb.invariant(fields=["term"])(claim(lambda views: sum(v.value for v in views) < 4))
    assert outcome(prop, reduce=["deferred-replies"], network="set")[0] == "violated"


@pytest.mark.ci
def test_a_renamed_call_that_reads_more_is_verified_on_all_views():
    def n2_is_not_alone(views):
        """Only a renaming of the stored states reads `value`."""
        first, second = views
        return not (second.term > first.term and first.value == 2)

    prop = sb.invariant(fields=["term"])(n2_is_not_alone)
    assert outcome(prop, reduce=["symmetry"], engine="reference")[0] == "violated"


def test_views_whose_reads_cannot_be_recorded_are_not_merged():
    prop = sb.invariant(over="process", fields=["term"])(claim(lambda view: view[2] < 2))
    assert outcome(prop, lambda s: Row(s.id, s.term, s.value))[0] == "violated"


def test_views_without_ids_keep_their_identities():
    prop = sb.invariant(over="pair", fields=["term"])(
        claim(lambda a, b: a is b or a.term != b.term)
    )
    assert outcome(prop, lambda s: Anonymous(s.term, s.value))[0] == "violated"


def test_a_declared_computed_attribute_is_complete():
    prop = sb.invariant(over="process", fields=["doubled"])(claim(lambda view: view.doubled < 9))
    assert check(model(prop)).report.notes == ()
    assert "__getattribute__" not in vars(Node)


@pytest.mark.ci
@pytest.mark.parametrize("is_wrapped", [False, True])
def test_a_users_fields_on_a_shipped_function_are_not_trusted(is_wrapped):
    function = terms_never_fall.function
    if is_wrapped:
        function = wraps(function)(lambda *views: terms_never_fall.function(*views))
    prop = sb.step(fields=["leads"])(function)
    assert outcome(prop, lambda s: LeaderView(id=s.id, term=-s.term))[0] == "violated"


@pytest.mark.ci
def test_a_simulation_and_a_hunt_see_an_undeclared_field():
    prop = sb.invariant(over="process", fields=["term"])(claim(lambda view: view.value < 2))
    simulation = Simulation(model(prop))
    simulation.run_until_quiescent()
    assert "claim" in simulation.violations
    assert outcome(prop, search="hunt", walks=20, time_limit=3600)[0] == "violated"


@pytest.mark.release
def test_a_checkpoint_that_trusted_a_users_fields_is_outdated(tmp_path):
    prop = sb.invariant(fields=["term"])(claim(lambda views: True))
    plan = check(model(prop), reduce=False).report.plan
    plan = with_storage(plan, None, None, tmp_path, None)
    assert "search rules differ" in plan.request.checkpoints.why_outdated({"revision": REVISION})
