"""Reduced searches see what the plain search sees, and need each of their side conditions."""

import inspect
from importlib import import_module
from itertools import count, islice
from operator import ne

import pytest
from attrs import asdict

from splitbrain import Protocol, assumes
from splitbrain.checks.check import check
from splitbrain.checks.execution.tally import Meter
from splitbrain.checks.pace import Pace
from splitbrain.checks.plan import Plan, change_environment
from splitbrain.loading.registry import Model
from splitbrain.search import thresholds
from splitbrain.search.api import Limits
from splitbrain.search.checkpoints.sharding import Sharding
from splitbrain.search.progress.recovery import BeyondBounds
from splitbrain.search.request import SearchRequest
from tests.oracle.comparison import (
    ALL,
    COMPILED,
    eagerly,  # noqa: F401
    finishing_disagreement,
    plan_of,
    searched,
)
from tests.oracle.quorum_models import QuorumModel, SafetyModel
from tests.oracle.random_models import (
    with_abrupt_crashes,
    with_dead_senders,
    with_healing,
    with_lossy_links,
)
from tests.oracle.side_conditions import CONDITIONS, FINISHING_CONDITIONS
from tests.support.interruptions import interrupted_checks, verdicts
from tests.support.turns import short_turns  # noqa: F401
from tests.tiers.markers import iterations, marked


@pytest.fixture(autouse=True)
def deterministic(monkeypatch):
    """These models are, and asking them again would take half of the time."""
    monkeypatch.setattr(
        "splitbrain.checks.confirmation.confirm.ask_again", lambda system, monitor: None
    )


@pytest.fixture(autouse=True)
def always_deferring(monkeypatch):
    """Test the reduction also if another search would be faster."""
    monkeypatch.setattr(thresholds, "DEFERRED_TRIAL_STATES", 10**9)


@pytest.fixture(autouse=True)
def walks_in_python(monkeypatch):
    """A compiled walk beyond the limits evaluates all properties, which would record its states."""

    def lost_states(workspace, goal, states):
        beyond = BeyondBounds(goal)
        rows = workspace.store.rows
        return (
            at for at in states.flat if not beyond.reaches(workspace.tables.decode(rows.row(at)))
        )

    monkeypatch.setattr("splitbrain.table.search.livelock.lost_states", lost_states)


@pytest.fixture(autouse=True)
def short_settling_walks(monkeypatch):
    """`searched` ignores what these walks find, and their time is quadratic in their length."""
    monkeypatch.setattr("splitbrain.search.progress.recovery.MAX_SETTLING_STEPS", 100)
    monkeypatch.setattr("splitbrain.search.progress.recovery.STEADY_STEPS", 40)


def disagreement(case, expected):
    """How a search with symmetry, or one without, differs from the plain one."""
    less = ("deferred-replies", "dead-messages", "", "")[case.seed % 4]
    for mode in (ALL - {less}, ALL - {"symmetry"}):
        found = searched(case, mode)
        # There, an unconfirmed pass may see states that the model does not have.
        if found and (case.scope["network"] == "fifo" or case.scope["timing"] == "synchronous"):
            found = found._replace(seen=found.seen & expected.seen)
        if found and found.seen > expected.seen:
            # Deferred replies also tabulate steps that no state has, which must decide nothing.
            case.real = expected.seen
            found, case.real = searched(case, mode)._replace(seen=expected.seen), None
        if found != expected:
            return f"seed {case.seed}, {sorted(mode)}"
    return ""


def small(first_seed, kind=QuorumModel):
    for seed in count(first_seed):
        case = kind(seed)
        if expected := searched(case, engine="table"):
            yield case, expected


def assert_agreement(first_seed, models, kind=QuorumModel):
    for case, expected in islice(small(first_seed, kind), models):
        assert not disagreement(case, expected)


def test_a_seeded_share():
    assert_agreement(0, 10)


@pytest.mark.parametrize("models", iterations(2, release=8, soak=300))
def test_a_refuted_pass_that_skips_states_decides_nothing(monkeypatch, models):
    monkeypatch.setattr(thresholds, "STATES_BEFORE_SURVEY", 0)
    assert_agreement(12, models)


@pytest.mark.release
def test_a_tabulated_step_that_no_state_has_decides_nothing():
    case = QuorumModel(80313)
    # Only these properties use deferred replies.
    case.properties = tuple(p for p in case.properties if p.kind not in ("at_rest", "recoverable"))
    expected = searched(case)
    assert searched(case, ALL).seen > expected.seen
    assert not disagreement(case, expected)


@pytest.mark.soak
@pytest.mark.parametrize("batch", marked(range(1, 501), ci=[1], release=range(2, 6)))
def test_batches_of_random_models(batch, run_seed):
    assert_agreement(run_seed + batch * 2_000, 10)


def verdicts_of(plan):
    return {result.property.name: result.verdict for result in check(plan).results}


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(3, release=8, soak=300))
def test_a_change_to_reductions_keeps_the_verdicts(monkeypatch, models):
    monkeypatch.setattr(Pace, "is_large", lambda self, totals: totals[-1] >= 8)
    for case, _ in islice(small(0), models):
        environment = change_environment(None, case.scope)
        model = Model("random", type(case.model))
        plan = Plan(model, case.model, environment, case.properties, SearchRequest(until="decided"))
        assert verdicts_of(plan.searched(reduce_when_large=ALL)) == verdicts_of(plan), case.seed


def disable(condition, monkeypatch):
    """Replace the code of the functions of a module by that of its changed source."""
    module = import_module(f"splitbrain.{condition.module}")
    source = inspect.getsource(module)
    assert source.count(condition.code) == 1
    changed = {"__name__": module.__name__}
    exec(source.replace(condition.code, condition.without), changed)
    pairs = [(vars(module), changed)]
    for old, new in pairs:
        for name, value in old.items():
            if getattr(value, "__module__", None) == module.__name__:
                if inspect.isclass(value):
                    pairs.append((vars(value), vars(new[name])))
                elif inspect.isfunction(value):
                    monkeypatch.setattr(value, "__code__", new[name].__code__)


def is_noticed(case, expected):
    try:
        return bool(disagreement(case, expected))
    except Exception:
        return True


@pytest.mark.release
@pytest.mark.parametrize(
    "name",
    marked(
        CONDITIONS,
        ci=["joint steps are transitions", "no joint polls", "a visible step is not silent"],
    ),
)
def test_each_side_condition_is_needed(name, monkeypatch):
    case = CONDITIONS[name].case()
    expected = searched(case)
    assert not disagreement(case, expected)
    disable(CONDITIONS[name], monkeypatch)
    assert is_noticed(case, expected)


@pytest.mark.release
def test_a_refuted_pass_traces_back_a_state_that_cannot_recover():
    # This model also has an `@at_rest` property, whose livelocks are sought after the search.
    case = QuorumModel(190)
    assert not disagreement(case, searched(case))


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(3, soak=150))
def test_restricted_healing(models, run_seed):
    assert_agreement(run_seed + models * 1_000, models, with_healing(QuorumModel))


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(4, soak=150))
def test_reduced_searches_without_declarations(models, monkeypatch):
    solved = [*islice(small(0), models)]
    monkeypatch.setattr("splitbrain.spec.properties.declared_fields", lambda fields: None)
    for declared, expected in solved:
        assert not disagreement(QuorumModel(declared.seed), expected)


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(3, release=8, soak=150))
def test_lossy_links(models, run_seed):
    assert_agreement(run_seed + models * 1_000, models, with_lossy_links(QuorumModel))


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(3, release=8, soak=150))
def test_abrupt_crashes(models, run_seed):
    assert_agreement(run_seed + models * 1_000, models, with_abrupt_crashes(QuorumModel))


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(10, soak=100))
def test_fading_crashes(models, run_seed):
    assert_agreement(run_seed + models * 1_000, models, with_dead_senders(QuorumModel, "fading"))


def assuming(seed):
    """Its assumption is symmetric, and reads the views or the messages."""
    case = QuorumModel(seed)
    start = [case.model.view(case.model.initial(id)) for id in case.model.processes()]

    def few_changed(self, views, world):
        return len(world.down) + sum(map(ne, views, start)) % 2 < 2

    def few_sent(self, messages, world):
        return len(world.down) + len(messages) % 2 < 2

    body = {"assumed": assumes(few_changed if seed % 3 else few_sent)}
    case.model = type("Assuming", (type(case.model),), body)(**asdict(case.model, recurse=False))
    case.scope |= {"crashes": 2}
    return case


@pytest.mark.release
@pytest.mark.parametrize("models", iterations(4, release=8, soak=200))
def test_assumptions(models, run_seed):
    assert_agreement(run_seed + models * 1_000, models, assuming)


# -- echoes, attempts on a set network, found symmetries, and passes that end early ------------------


def undeclared(seed):
    case = SafetyModel(seed)
    model = type("Undeclared", (type(case.model),), {"symmetric": Protocol.symmetric})
    case.model = model(case.model.nodes)
    return case


def on(network, **scope):
    return lambda seed: SafetyModel(seed, network=network, timing="asynchronous", **scope)


@pytest.mark.release
@pytest.mark.usefixtures("eagerly")
@pytest.mark.parametrize("models", iterations(2, release=12, soak=500))
@pytest.mark.parametrize(
    ("kind", "reduction"),
    [
        pytest.param(on("set"), "echoes", id="echoes"),
        pytest.param(on("set", crashes=1, restarts=1), "echoes", id="echoes-crashes"),
        pytest.param(on("set", partitions=1), "echoes", id="echoes-partitions"),
        pytest.param(on("bag"), "set-network", id="bag"),
        pytest.param(on("fifo", partitions=1, links="lossy"), "set-network", id="lossy-fifo"),
        pytest.param(
            on("fifo", crashes=1, restarts=1, crash_mode="abrupt"), "set-network", id="abrupt"
        ),
        pytest.param(undeclared, "symmetry", id="found-symmetry"),
    ],
)
def test_a_search_that_finishes_sees_the_same_vectors(kind, reduction, models):
    applied = set()
    for case, expected in islice(small(models, kind), models):
        assert not finishing_disagreement(case, expected, applied)
    assert reduction in applied


@pytest.mark.release
@pytest.mark.usefixtures("short_turns")
@pytest.mark.parametrize("models", iterations(2, release=12, soak=500))
@pytest.mark.parametrize("mode", [COMPILED, ALL], ids=["compiled", "deferred"])
@pytest.mark.parametrize("network", ["bag", "fifo"])
def test_searches_that_take_turns_see_every_vector(network, mode, models, monkeypatch):
    monkeypatch.setattr(thresholds, "MIN_PASS_STATES", 0)
    passes = 0
    for case, expected in islice(small(models, on(network)), models):
        found = searched(case, mode, "table" if mode == COMPILED else "auto")
        assert found.verdicts == expected.verdicts, case.seed
        assert found.seen >= expected.seen, case.seed
        passes = max(passes, found.report.tally.pass_number)
    assert passes > 4


@pytest.mark.usefixtures("eagerly")
@pytest.mark.release
@pytest.mark.parametrize("models", iterations(1, soak=200))
@pytest.mark.parametrize("spills", [False, True], ids=["in-memory", "spilled"])
@pytest.mark.parametrize(
    "kind",
    [
        pytest.param(on("set", crashes=1, restarts=1), id="set"),
        pytest.param(on("fifo"), id="fifo"),
        pytest.param(undeclared, id="found-symmetry"),
    ],
)
def test_a_reduced_search_resumes_from_any_checkpoint(kind, spills, models, tmp_path):
    for case, expected in islice(small(models, kind), models):
        folder = tmp_path / str(case.seed)
        sharding = Sharding(folder, threshold=5) if spills else None
        plan = plan_of(case, COMPILED).searched(sharding=sharding)
        whole, resumptions = interrupted_checks(plan, folder, most=6)
        assert verdicts(whole) == verdicts(expected.report), case.seed
        for stage, resumed in resumptions:
            assert verdicts(resumed) == verdicts(whole), (case.seed, stage)
            # Passes also learn from tracing a run, which a checkpoint does not repeat.
            if not whole.exploration.runs:
                assert resumed.tally.states == whole.tally.states, (case.seed, stage)


@pytest.mark.release
@pytest.mark.usefixtures("eagerly")
@pytest.mark.parametrize("models", iterations(2, release=8, soak=1000))
@pytest.mark.parametrize("network", ["bag", "fifo"])
def test_no_pass_covers_the_length_of_a_counterexample(network, models, monkeypatch):
    claims = []
    monkeypatch.setattr(Meter, "cover", lambda _, names, steps, **__: claims.append((names, steps)))
    for case, expected in islice(small(models, on(network)), models):
        runs = [r for r in expected.report.results if r.run and r.verdict == "violated"]
        shortest = {result.property.name: len(result.run) - 1 for result in runs}
        for states in (10, 40, 160):
            claims.clear()
            plan = plan_of(case, {"dead-messages"})
            check(plan.searched(limits=Limits(states=states)))
            for names, steps in claims:
                assert all(steps < shortest[name] for name in names & shortest.keys()), case.seed


@pytest.mark.release
@pytest.mark.usefixtures("eagerly")
@pytest.mark.parametrize("name", FINISHING_CONDITIONS)
def test_each_condition_of_finishing_is_needed(name, monkeypatch):
    case = FINISHING_CONDITIONS[name].case()
    expected = searched(case)
    disable(FINISHING_CONDITIONS[name], monkeypatch)
    assert finishing_disagreement(case, expected, set())
