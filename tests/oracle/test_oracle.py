"""Both engines agree with an independent interpreter on verdicts and shortest traces."""

from contextlib import suppress
from itertools import count, islice
from operator import eq
from pathlib import Path

import pytest

import splitbrain as sb
from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan, change_environment
from splitbrain.errors import ModelError
from splitbrain.loading.registry import Model
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.calls.merged_views import MergedViews
from splitbrain.semantics.reductions.observations import Reductions
from splitbrain.spec.properties import Property
from tests.oracle import interpreter
from tests.oracle.interpreter import BEYOND_BOUNDS, Claim, Interpreter, TooLargeError
from tests.oracle.ordinary_models import OrdinaryModel
from tests.oracle.plain_models import STYLES, PlainModel
from tests.oracle.random_models import (
    OperatedModel,
    RandomModel,
    described,
    signed,
    with_abrupt_crashes,
    with_assumption,
    with_dead_senders,
    with_healing,
    with_lossy_links,
)
from tests.tiers.markers import iterations, marked

MOST_STATES = 200
REFUSED = "a wrong declaration was reported"
LOSSES = pytest.mark.parametrize("with_losses", [with_lossy_links, with_abrupt_crashes])


def solved(first_seed, kind=RandomModel):
    """Random models that are small enough for the oracle, with its results."""
    for seed in count(first_seed):
        case = kind(seed)
        with suppress(TooLargeError):
            yield (
                case,
                Interpreter(case.model, case.scope, case.fold).check(case.claims, MOST_STATES),
            )


def results(case, engine):
    protocol = case.for_engines()
    model = Model("random", type(protocol))
    environment = change_environment(None, case.scope)
    # The oracle specifies the search. That a model without a step is vacuous is decided afterwards.
    request = SearchRequest(engine=engine, until="decided", may_be_idle=True)
    try:
        report = check(Plan(model, protocol, environment, case.properties, request))
        if report.exploration.failure:
            raise ModelError(report.exploration.failure.message)
    except ModelError as error:
        if case.misdeclared and "which no view has" in str(error):
            return REFUSED
        raise
    return {r.property.name: (r.verdict, length_of(r)) for r in report.results}


def length_of(result):
    return result.lasso.trapped if result.lasso else result.run and len(result.run) - 1


def agrees(found, expected):
    verdict, detail = expected
    if verdict == BEYOND_BOUNDS:
        return found[0] in ("undetermined", detail)
    return found[0] == verdict if verdict == "undetermined" else found == expected


def assert_agreement(first_seed, models, kind=RandomModel):
    for case, expected in islice(solved(first_seed, kind), models):
        for engine in ("reference", "table"):
            each = results(case, engine)
            is_right = each == REFUSED or (
                each.keys() == expected.keys() and all(agrees(each[n], expected[n]) for n in each)
            )
            assert is_right, f"seed {case.seed}, {engine} engine: {each} instead of {expected}"


@pytest.mark.parametrize("models", [1, pytest.param(40, marks=pytest.mark.ci)])
def test_a_seeded_share(models):
    assert_agreement(0, models)


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(10, release=20, soak=400))
def test_ordinary_python(models, run_seed):
    assert_agreement(run_seed + models * 1_000, models, OrdinaryModel)


@pytest.mark.soak
@pytest.mark.parametrize("batch", marked(range(1, 101), release=[1, 2]))
def test_batches_of_random_models(batch, run_seed):
    assert_agreement(run_seed + batch * 10_000, 50)


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(20, soak=400))
def test_rollouts_and_one_way_cuts(models, run_seed):
    assert_agreement(run_seed + models * 1_000, models, OperatedModel)


@pytest.mark.ci
@pytest.mark.parametrize("kind", [RandomModel, OperatedModel])
@pytest.mark.parametrize("models", iterations(3, soak=100))
def test_restricted_healing(models, kind, run_seed):
    assert_agreement(run_seed + models * 1_000, models, with_healing(kind))


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(3, release=8, soak=200))
@pytest.mark.usefixtures("endless_reports_are_allowed")
@LOSSES
def test_losses_in_outages(with_losses, models, run_seed):
    assert_agreement(run_seed + models * 1_000, models, with_losses(RandomModel))


def recording(kind):
    """Return a factory of such models with one invariant, which holds and records what it sees."""

    def make(seed):
        def records(views, *others):
            case.seen.add(repr((views, *map(described, takes, others))))
            return bool(views)

        case = kind(seed)
        case.seen = set()
        # Without `messages`, the engines skip the losses of some networks.
        takes = ("messages", "world") if seed % 4 else ("world",)
        signed(records, "records", ["views", *takes])
        case.claims = [Claim("records", "invariant", records, takes)]
        case.properties = (sb.invariant(records),)
        case.fold = None
        return case

    return make


@pytest.mark.release
@pytest.mark.parametrize("kind", [RandomModel, OperatedModel])
@pytest.mark.parametrize("models", iterations(6, soak=100))
@pytest.mark.usefixtures("endless_reports_are_allowed")
def test_lossy_links_reach_the_states_of_the_oracle(kind, models):
    assert_same_states(with_lossy_links(kind), models)


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(6, soak=100))
@pytest.mark.usefixtures("endless_reports_are_allowed")
def test_abrupt_crashes_reach_the_states_of_the_oracle(models):
    assert_same_states(with_abrupt_crashes(RandomModel), models)


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(3, soak=12))
@pytest.mark.usefixtures("endless_reports_are_allowed")
def test_abrupt_crashes_beside_rollouts_and_one_way_cuts(models):
    """Few models with both faults are small enough for the oracle, so each takes long to find."""
    assert_same_states(with_abrupt_crashes(OperatedModel), models)


@pytest.mark.release
@pytest.mark.parametrize(
    "kind",
    [RandomModel, OperatedModel, with_lossy_links(RandomModel), with_abrupt_crashes(RandomModel)],
    ids=["random", "operated", "lossy", "abrupt"],
)
@pytest.mark.parametrize("models", iterations(5, release=8, soak=300))
@pytest.mark.usefixtures("endless_reports_are_allowed")
def test_random_assumptions(kind, models, run_seed):
    assert_agreement(run_seed + models * 1_000, models, with_assumption(kind))
    assert_same_states(with_assumption(kind), models)


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(6, soak=200))
@pytest.mark.usefixtures("endless_reports_are_allowed")
def test_last_copies_reach_the_states_of_the_oracle(models):
    def make(seed):
        case = with_dead_senders(RandomModel, "fading")(seed)
        case.scope |= {"links": "reliable", "restarts": 1}
        return case

    assert_same_states(make, models)


def assert_same_states(kind, models):
    """Few random properties depend on a loss, so this compares all that a property can see."""
    for case, verdicts in islice(solved(models, recording(kind)), models):
        expected = case.seen
        for engine in ("reference", "table"):
            case.seen = set()
            assert results(case, engine) == verdicts, f"seed {case.seed}, {engine} engine"
            assert case.seen == expected, f"seed {case.seed}, {engine} engine"


def undo(fix, monkeypatch):
    if fix == "exact_interning":
        monkeypatch.setattr("splitbrain.spec.values.same", eq)
        monkeypatch.setattr(
            "splitbrain.spec.values._coder", lambda cls: lambda codes, *_: codes.__getitem__
        )
    elif fix == "untrusted_fields":
        monkeypatch.setattr(
            "splitbrain.spec.properties.is_shipped_declaration", lambda function: True
        )
    elif fix == "private_views":
        target = "splitbrain.table.tabulate.projections.Projections._private"
        monkeypatch.setattr(target, lambda self, view: view)
    else:

        def always(environment, observed):
            reductions = Reductions(environment, observed)
            blind = Reductions(environment, observed & type(observed).PROGRESS)
            setattr(reductions, fix, getattr(blind, fix))
            return reductions

        monkeypatch.setattr("splitbrain.semantics.system.Reductions", always)


#: For each fix, a seed that depends on it.
FIXES = {
    "implicit_drops": 12,
    "erases_senders": 39,
    "discards_dead_letters": 588,
    "skips_no_ops": 0,
    "exact_interning": 0,
    "private_views": 22,
    "untrusted_fields": 115,
}


@pytest.mark.release
@pytest.mark.parametrize(("fix", "seed"), FIXES.items())
def test_the_oracle_notices_when_a_fix_is_undone(fix, seed, monkeypatch):
    case, expected = next(solved(seed))
    assert results(case, "table") == expected
    undo(fix, monkeypatch)
    assert results(RandomModel(case.seed), "table") != expected


@pytest.fixture
def identity_is_allowed(monkeypatch):
    """Confirmation refuses a use of `is` that its sample meets, which would hide a wrong verdict."""
    confirm = "splitbrain.checks.confirmation.confirm"
    monkeypatch.setattr(f"{confirm}.ask_again", lambda *_: None)
    monkeypatch.setattr(f"{confirm}.walk_again", lambda *_: None)
    monkeypatch.setattr(f"{confirm}._watch_calls", lambda *_: ())


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(len(STYLES), release=35, soak=700))
@pytest.mark.usefixtures("identity_is_allowed")
def test_plain_properties(models):
    assert_agreement(0, models, PlainModel)


@pytest.mark.release
@pytest.mark.parametrize(
    ("seed", "owner", "rule"),
    [
        pytest.param(19, Property, "__attrs_post_init__", id="new function"),
        pytest.param(32, MergedViews, "may_recognise", id="constant"),
        pytest.param(45, MergedViews, "may_recognise", id="stored"),
        pytest.param(51, MergedViews, "_refute", id="printed"),
        pytest.param(57, MergedViews, "_refute", id="computed name"),
    ],
)
@pytest.mark.usefixtures("identity_is_allowed")
def test_the_oracle_notices_a_missing_rule(seed, owner, rule, monkeypatch):
    case, expected = next(solved(seed, PlainModel))
    assert results(case, "reference") == expected
    monkeypatch.setattr(owner, rule, lambda *_: False)
    assert results(PlainModel(seed), "reference") != expected


@pytest.mark.ci
def test_the_oracle_imports_nothing_from_the_checker():
    assert "splitbrain" not in Path(interpreter.__file__).read_text()
