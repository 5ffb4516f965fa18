"""The rule `heal` of the fault model. `tests/oracle` compares it with the naive interpreter."""

import pytest
from attrs import evolve, frozen
from hypothesis import given, settings
from hypothesis import strategies as st

import splitbrain as sb
from splitbrain.errors import ModelError, SplitbrainError, UsageError
from splitbrain.search.api import Limits
from splitbrain.table.encoding.capacities import NORMAL, TINY
from tests.support.strategies import SOME, drawn, environments
from tests.support.table_samples import Question, assert_agreement, quiet_at_zero
from tests.tiers.markers import iterations

ENGINES = ("reference", "table")


@frozen
class Node:
    id: sb.Id
    suspects: bool = False
    has_reconnected: bool = False
    ticks: int = 0


@sb.invariant()
def never_reconnects(views):
    """No process trusts a peer again."""
    return not any(view.has_reconnected for view in views)


@sb.invariant()
def both_notice(views):
    """No process reconnects before both have noticed the partition."""
    return never_reconnects.function(views) or all(v.suspects or v.has_reconnected for v in views)


@sb.at_rest(healed=True)
def trust_settles(views):
    """No process is suspected."""
    return not any(view.suspects for view in views)


@sb.recoverable(after=("heal",))
def trust_recovers(views):
    """All suspicions can end."""
    return not any(view.suspects for view in views)


@frozen
class Pair(sb.Protocol):
    environment = sb.Environment(detector="perfect", budget=sb.Budget(partitions=1))
    properties = (never_reconnects, both_notice, trust_settles, trust_recovers)

    def initial(self, id):
        return Node(id)

    @sb.upon(sb.Suspect)
    def suspect(self, s, peer):
        return sb.Outcome(evolve(s, suspects=True))

    @sb.upon(sb.Trust)
    def trust(self, s, peer):
        return sb.Outcome(evolve(s, suspects=False, has_reconnected=True)) if s.suspects else ()


@frozen
class Restless(Pair):
    @sb.timeout(when=lambda s: s.suspects, limit=lambda self, s: s.ticks < 20)
    def tick(self, s):
        return sb.Outcome(evolve(s, ticks=s.ticks + 1))


@frozen
class FailsBeyondLimit(Pair):
    @sb.timeout(when=lambda s: s.suspects, limit=lambda self, s: s.ticks < 20)
    def tick(self, s):
        return sb.Outcome(evolve(s, ticks=range(1, 21)[s.ticks]))


@frozen
class NeverHeals(Pair):
    environment = evolve(Pair.environment, heal="never")


@frozen
class Echo:
    pass


@frozen
class Echoing(Pair):
    """A suspicion starts a message that circulates until it is lost."""

    @sb.upon(sb.Suspect)
    def suspect(self, s, peer):
        return () if s.suspects else sb.Outcome(evolve(s, suspects=True), [sb.Send(s.id, Echo())])

    @sb.upon(Echo)
    def echo(self, s, msg):
        return sb.Outcome(evolve(s, ticks=1 - s.ticks), [sb.Send(s.id, msg)])


def verdicts(model, **options):
    return [*sb.check(model, go_on=True, **options).verdicts.values()]


@pytest.mark.ci
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize(
    ("model", "heal", "expected"),
    [
        (Pair, "any", ["violated", "violated", "holds", "holds"]),
        (Pair, "at-rest", ["violated", "holds", "holds", "holds"]),
        (Pair, "never", ["holds", "holds", "vacuous", "vacuous"]),
        (Restless, "at-rest", ["holds", "holds", "vacuous", "vacuous"]),
    ],
)
def test_verdicts(model, heal, expected, engine):
    assert verdicts(model(2), heal=heal, engine=engine) == expected


@pytest.mark.release
@pytest.mark.parametrize(("heal", "found"), [("any", 2), ("at-rest", 1), ("never", 0)])
@pytest.mark.parametrize("search", ["hunt", "random", "dfs"])
def test_other_searches(search, heal, found):
    options = {"properties": ("never_reconnects", "both_notice"), "search": search}
    walks = None if search == "dfs" else 200
    assert verdicts(Pair(2), heal=heal, walks=walks, **options).count("violated") == found


@pytest.mark.ci
@pytest.mark.parametrize(("drops", "verdict"), [(1, "holds"), (2, "violated")])
def test_a_lost_message_does_not_prevent_quiescence(drops, verdict):
    options = {"heal": "at-rest", "drops": drops, "properties": ("never_reconnects",)}
    assert verdicts(Echoing(2), **options) == [verdict]


@pytest.mark.ci
def test_a_failure_beyond_a_limit_is_no_violation():
    assert verdicts(FailsBeyondLimit(2), heal="at-rest") == verdicts(Restless(2), heal="at-rest")
    with pytest.raises(UsageError, match=r"test_healing.py.*IndexError.*--engine reference"):
        sb.check(FailsBeyondLimit(2), heal="at-rest", engine="table")


def test_a_simulation_heals_only_at_rest():
    simulation = sb.Simulation(Pair(2), heal="at-rest")
    simulation.partition("n1")
    with pytest.raises(SplitbrainError):
        simulation.heal()
    simulation.run_until_quiescent()
    assert not simulation.heal().state.world.blocked


def test_any_is_recorded_only_if_it_overrides_the_model():
    assert "heal" not in sb.Simulation(Pair(2), heal="any").trace().scope
    assert sb.Simulation(NeverHeals(2), heal="any").trace().scope["heal"] == "any"


def test_digests_of_the_fault_model_change_only_with_another_rule():
    assert repr(Pair.environment).endswith("gate='started')")
    assert repr(NeverHeals.environment).endswith("gate='started', heal='never')")


@pytest.mark.release
@pytest.mark.parametrize("suffix", ["trace", "itf.json", "txt", "svg", "dot", "html", "mmd"])
def test_every_output_names_the_rule(command, tmp_path, suffix):
    file = tmp_path / f"run.{suffix}"
    assert command("check", "elasticsearch", "--nodes", 2, "--heal", "at-rest", "--out", file) == 12
    assert "partitions heal only after the cluster has settled" in command.out.split("\n\n")[-2]
    is_stored = suffix in ("trace", "itf.json")
    assert ("at-rest" if is_stored else "settled") in file.read_text("utf-8")
    if is_stored:
        assert command("replay", file) == 0


@pytest.mark.release
def test_a_checkpoint_belongs_to_its_rule(command, tmp_path):
    check = "check", "elasticsearch", "--set", "minimum_master_nodes=2"
    assert command(*check, "--heal", "at-rest", "--max-states", 300, "--checkpoint", tmp_path) == 20
    assert command(*check, "--resume", tmp_path) == 2
    assert "heal" in command.err
    resumed = command.json(*check, "--heal", "at-rest", "--resume", tmp_path)
    assert resumed["scope"]["heal"] == "at-rest"
    assert resumed["distinct"] == command.json(*check, "--heal", "at-rest")["distinct"]


@pytest.mark.parametrize(
    ("options", "message"),
    [(["at_rest"], "not one of any, at-rest"), (["never", "--partitions", 0], "partitions is 0")],
)
def test_bad_options(command, options, message):
    assert command("check", "elasticsearch", "--heal", *options) == 2
    assert message in command.err


@pytest.mark.release
@pytest.mark.parametrize("examples", iterations(20, soak=300))
def test_the_engines_agree(examples):
    @settings(SOME, max_examples=examples)
    @given(drawn(), environments(), st.randoms(use_true_random=True))
    def agree(protocol, environment, random):
        budget = evolve(environment.budget, partitions=environment.budget.partitions or 1)
        heal = random.choice(("at-rest", "at-rest", "at-rest", "never"))
        search = random.choice(("bfs", "dfs", "random"))
        limits = Limits(states=600, walks=5, depth=60)
        assert_agreement(
            Question(
                protocol, evolve(environment, budget=budget, heal=heal), (), search, limits,
                random.random() < 0.3, "explored", capacities=random.choice((TINY, NORMAL)),
            )
        )  # fmt: skip

    agree()


def test_an_error_in_an_initial_state_is_not_blamed_on_a_limit():
    @frozen
    class FailsAtOnce(Pair):
        def initial(self, id):
            raise ValueError("no beginning")

    environment = evolve(Pair.environment, heal="at-rest")
    with pytest.raises(ModelError, match="no beginning"):
        Question(FailsAtOnce(2), environment, (quiet_at_zero,)).tables()
