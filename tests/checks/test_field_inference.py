"""A function without `fields=` gets as few calls as one with them, and the verdict of whole views."""

from enum import Enum
from functools import cache, partial
from types import ModuleType

import pytest
from attrs import evolve, field, frozen

import splitbrain as sb
from splitbrain import Id, Outcome, Protocol, check, timeout
from splitbrain.checks.reducing import field_inference
from splitbrain.errors import ModelError, UnsoundError
from splitbrain.properties.election import leaders_elected, terms_never_fall
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.calls import references
from splitbrain.semantics.calls.merged_views import WrongGuessError
from splitbrain.semantics.calls.references import References
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped
from tests.support.counting import engines


class Role(Enum):
    LEADER = 1


@frozen
class Node:
    id: Id
    done: bool = False
    noise: int = 0
    spare: int = 0

    def is_loud(self):
        return self.noise == 3


LOUD = tuple(Node(id, noise=3) for id in sb.ids("n", 3))
#: Its value is not in the code, so no guess has it.
NOISE = "NOISE".lower


@frozen
class Noisy(Protocol):
    def initial(self, id):
        return Node(id)

    def symmetric(self):
        return (self.processes(),)

    @timeout(when=lambda s: not s.done and s.noise < 3)
    def shout(self, s):
        return Outcome(LOUD[s.id.number - 1] if s.noise == 2 else evolve(s, noise=s.noise + 1))

    @timeout(when=lambda s: not s.done)
    def finish(self, s):
        return Outcome(evolve(s, done=True))


def checked(prop, base=Noisy, **options):
    return check(type("Variant", (base,), {"properties": (prop,)})(), **options).report


def verdict(prop, base=Noisy, **options):
    return checked(prop, base, **options).verdict


@pytest.fixture
def guesses(monkeypatch):
    """The guessed fields of each search."""
    made = []

    def recorded(*arguments):
        found = field_inference.guesses(*arguments)
        made.append([*found.values()])
        return found

    monkeypatch.setattr("splitbrain.checks.one_search.guesses", recorded)
    return made


def count_done(views):
    return sum(view.done for view in views)


KINDS = {
    "invariant": lambda **hint: sb.invariant(**hint)(lambda views: count_done(views) < 4),
    "pair": lambda **hint: sb.invariant(over="pair", **hint)(lambda a, b: a.done + b.done < 3),
    "step": lambda **hint: sb.step(**hint)(lambda old, new: count_done(old) <= count_done(new)),
    "own step": lambda **hint: sb.step(over="process", **hint)(lambda a, b: a.done <= b.done),
    "at_rest": lambda **hint: sb.at_rest(**hint)(lambda views: count_done(views) == 3),
    "recoverable": lambda **hint: sb.recoverable(**hint)(lambda views: count_done(views) == 3),
}


@pytest.mark.release
@engines
@pytest.mark.parametrize("kind", KINDS)
def test_a_plain_property_is_called_as_often_as_a_declared_one(kind, engine, monkeypatch):
    calls = []
    ask = Monitor.ask
    monkeypatch.setattr(
        Monitor, "ask", lambda self, *args: calls.append(args[0]) or ask(self, *args)
    )
    plain = KINDS[kind]()
    declared = KINDS[kind](fields=["done"])
    for prop in (plain, declared):
        assert verdict(prop, symmetry=True, engine=engine) == "holds"
    assert calls.count(plain) == calls.count(declared)


@frozen
class Bounded(Noisy):
    @sb.bound()
    def few(self, views):
        return count_done(views) < 2


@engines
def test_histories_bounds_and_readers_of_the_fault_state_are_inferred(engine, guesses):
    ever = sb.history(False)(lambda seen, before, after: seen or after.done)
    prop = sb.invariant(folds=[ever])(lambda views, seen, world: seen == (count_done(views) > 0))
    report = checked(prop, Bounded, symmetry=True, engine=engine)
    assert report.verdict == "holds"
    assert guesses == [[("done", "id")] * 3]
    assert [len(calls) for calls in report.system.bound_results.values()] == [7]


@engines
def test_a_late_read_widens_the_guess(engine, guesses):
    prop = sb.invariant(lambda views: not all(v.done and getattr(v, NOISE()) == 3 for v in views))
    report = checked(prop, Noisy, symmetry=True, engine=engine)
    assert report.verdict == "violated"
    assert guesses == [[("done", "id")], [("done", "id", "noise")]]
    assert report.tally.states == report.exploration.counts.distinct


@pytest.mark.parametrize(("most", "searches"), [(3, 1), (2, 2)])
def test_the_fields_of_an_explanation_are_added_only_for_a_violation(guesses, most, searches):
    @sb.invariant
    def few_are_done(views):
        return count_done(views) <= most or f"made {sum(view.noise for view in views)} sounds"

    (result,) = checked(few_are_done, symmetry=True).results
    assert guesses == [[("done", "id")], [("done", "id", "noise")]][:searches]
    assert (result.reason == "made 0 sounds") == (most == 2)


def test_a_guess_that_merges_nothing_is_given_up(guesses, monkeypatch):
    monkeypatch.setattr("splitbrain.semantics.calls.merged_views.CALLS_PER_REVIEW", 8)
    prop = sb.invariant(lambda views: all(view.done + view.noise < 5 for view in views))
    assert verdict(prop, symmetry=True) == "holds"
    assert guesses == [[("done", "id", "noise")], []]


@frozen
class Suspecting:
    id: Id
    peer: Id | None = None
    leads: bool = field(init=False)

    @leads.default
    def _outranks_its_peer(self):
        return self.peer is not None and self.id > self.peer


@frozen
class Computing:
    id: Id
    peer: Id | None = None

    @property
    def leads(self):
        return self.peer is not None and self.id > self.peer


@engines
@pytest.mark.parametrize(("state", "fields"), [(Suspecting, None), (Computing, ["leads"])])
def test_a_field_that_is_computed_from_ids_hides_no_asymmetry(engine, state, fields):
    class Ranked(Protocol):
        properties = (sb.invariant(fields=fields)(lambda views: not any(v.leads for v in views)),)

        def initial(self, id):
            return state(id)

        def symmetric(self):
            return (self.processes(),)

        @sb.request
        def suspect(self, s):
            return [Outcome(evolve(s, peer=peer)) for peer in self.others(s)]

    assert check(Ranked(nodes=2), requests=1, reduce=True, engine=engine).verdict == "violated"


def test_a_second_wrong_guess_gives_whole_views():
    once = field_inference.corrected({}, WrongGuessError("claim", ("noise",)))
    assert once == {"claim": ("noise",)}
    assert field_inference.corrected(once, WrongGuessError("claim", ("spare",))) == {"claim": None}


@engines
def test_a_bound_with_a_late_read_keeps_its_states(engine):
    class Hidden(Noisy):
        @sb.bound()
        def few(self, views):
            return not any(v.done and getattr(v, NOISE()) == 0 for v in views)

    prop = sb.invariant(lambda views: count_done(views) < 3)
    assert verdict(prop, Hidden, symmetry=True, engine=engine) == "violated"


@engines
def test_a_step_that_keeps_the_guessed_fields_is_evaluated(engine):
    prop = sb.step(lambda old, new: count_done(old) < count_done(new))
    assert verdict(prop, engine=engine) == "violated"


@pytest.mark.release
@engines
def test_a_history_counts_the_steps_that_keep_the_guessed_fields(engine):
    steps = sb.history(0)(lambda seen, before, after: seen + (before is not None))
    assert verdict(sb.invariant(folds=[steps])(lambda views, n: n < 5), engine=engine) == "violated"


@engines
def test_an_asymmetric_property_is_refused(engine):
    prop = sb.invariant(lambda views: views[0].done or not views[2].done)
    with pytest.raises(UnsoundError, match="does not commute"):
        verdict(prop, symmetry=True, engine=engine)


def test_an_exception_is_reported_on_whole_views(guesses):
    prop = sb.invariant(lambda views: 1 // (3 - count_done(views)) < 9)
    report = checked(prop, Noisy, symmetry=True)
    assert "ZeroDivisionError" in report.exploration.failure.message
    assert guesses == [[("done", "id")], []]


def test_a_limit_during_the_guess_leaves_the_check_undetermined():
    class Endless(Noisy):
        def view(self, s):
            raise Stopped(StopReason("time", 1))

    assert verdict(KINDS["step"](), Endless) == "undetermined"


@pytest.mark.release
def test_a_stored_search_without_symmetry_makes_no_guess(guesses, tmp_path):
    assert verdict(KINDS["step"](), checkpoint=tmp_path) == "holds"
    assert guesses == [[]]


def test_results_from_before_a_guess_are_not_trusted():
    loudest = sb.history(0)(lambda seen, before, after: max(seen, after.noise))
    system = System(Bounded(), sb.Environment(), (loudest,))
    state = next(system.initial_states())
    assert system.is_within(state)
    system.assume_fields({loudest: ("id",), system.bounds[0]: ("id",)})
    with pytest.raises(WrongGuessError):
        system.is_within(state)
    with pytest.raises(WrongGuessError):
        system.histories.begun(state.locals)


# -- `is` on a stored view -------------------------------------------------------------------------


def assert_no_pass(prop, **options):
    try:
        assert verdict(prop, **options) == "violated"
    except ModelError as error:
        # Confirmation meets the `is` when it repeats a call, or else when it replays the trace.
        assert "identity" in str(error) or "trace was replayed" in str(error)


@engines
@pytest.mark.parametrize("fields", [None, ["done"]])
def test_a_constant_view_is_recognised(engine, fields):
    prop = sb.invariant(fields=fields)(lambda views: views[0] is not LOUD[0])
    assert_no_pass(prop, engine=engine)


@engines
@pytest.mark.parametrize("fields", [None, ["done"]])
def test_a_view_in_a_history_is_recognised(engine, fields):
    last = sb.history(None)(lambda seen, before, after: after if after.noise == 2 else None)
    prop = sb.invariant(folds=[last], fields=fields)(lambda views, seen: views[0] is not seen)
    assert_no_pass(prop, engine=engine)


class Holder:
    KEPT = LOUD[0]

    def __call__(self, view):
        return view is self.KEPT


@cache
def made_later(id):
    return Node(id)


helpers = ModuleType("helpers")
helpers.kept = {"first": LOUD[0]}


@pytest.mark.parametrize(
    ("function", "expected"),
    [
        (lambda v: v is helpers.kept["first"], True),
        (lambda v: v is Holder.KEPT, True),
        (lambda v, kept=LOUD[0]: kept is v, True),
        (lambda v: id(v) in map(id, LOUD), True),
        (lambda v: v is (LOUD[0] if v.done else None), True),
        (lambda v: v is made_later(v.id), True),
        (partial(lambda kept, v: v is kept, LOUD[0]), True),
        (Holder(), True),
        (lambda a, b: a is b, False),
        (lambda v: v in LOUD and v.spare is None, False),
        (lambda v: v in LOUD and v.spare is Role.LEADER, False),
        (lambda v: v in LOUD and type(v) is Node, False),
    ],
)
def test_what_could_recognise_a_view(function, expected):
    assert References([function, Node]).may_recognise({Node}, ()) is expected


def test_a_view_inside_another_could_be_recognised():
    system = System(Noisy(), sb.Environment())
    prop = sb.invariant(lambda views: views[0].spare is not views[1])
    assert not system.merged_views.may_recognise(prop, [LOUD], ())
    assert system.merged_views.may_recognise(prop, [(evolve(LOUD[0], spare=(LOUD[1],)),)], ())


def test_too_many_references_count_as_any(monkeypatch):
    monkeypatch.setattr(references, "MAX_OBJECTS", 1)
    assert References([count_done]).may_recognise({Node}, ())


def test_names_are_followed_through_helpers_and_methods():
    names = References([lambda views: count_done(views) or views[0].is_loud(), Node]).names
    assert names & {"done", "noise", "spare"} == {"done", "noise"}


# -- copies of a property --------------------------------------------------------------------------


def is_quiet(old, new):
    return not any(view.is_loud() for view in new)


@pytest.mark.release
@engines
@pytest.mark.parametrize(
    "prop",
    [
        evolve(KINDS["step"](fields=["done"]), function=is_quiet),
        evolve(KINDS["own step"](), function=is_quiet),
        evolve(sb.step(is_quiet), fields=("id",)),
        evolve(terms_never_fall, function=is_quiet, about=None),
    ],
)
def test_a_copy_inherits_no_trust(prop, engine):
    assert verdict(prop, engine=engine) == "violated"


def test_a_copy_of_a_shipped_history_sees_every_step():
    assert evolve(leaders_elected, name="renamed").triggers == leaders_elected.fields
    assert evolve(leaders_elected, update=lambda seen, before, after: seen).triggers is None
