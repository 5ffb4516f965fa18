"""`fields=` never changes a verdict, and mistakes of a new author get a clear answer."""

import inspect
import json
from importlib.metadata import entry_points
from itertools import pairwise
from random import Random

import pytest
from attrs import evolve, frozen

from splitbrain import (
    Id,
    Outcome,
    Send,
    check,
    history,
    invariant,
    recoverable,
    step,
    upon,
)
from splitbrain.checks.plan import change_environment
from splitbrain.errors import ModelError
from splitbrain.properties.reads import linearizable_reads
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.system import System
from splitbrain.spec.locality import instances, projection_key
from tests.support.counting import engines, variant
from tests.support.verdicts import table_of

overs = pytest.mark.parametrize("over", ["process", "cluster"])


@frozen
class Voter:
    id: Id
    term: int = 0
    voted: bool = False


def voting(prop):
    """Each node votes, and its term stays 0."""
    return variant(
        initial=lambda self, id: Voter(id),
        tick=lambda self, s: Outcome(evolve(s, voted=True)),
        properties=(prop,),
    )()


def of_each(function, over, fields):
    def claim(old, new):
        """A claim about each process."""
        return function(old, new) if over == "process" else all(map(function, old, new))

    return step(over=over, fields=fields)(claim)


@engines
@overs
def test_a_forgotten_field_hides_no_violation(engine, over):
    prop = of_each(lambda old, new: old.term != new.term or old.voted == new.voted, over, ["term"])
    report = check(voting(prop), engine=engine).report
    assert report.exit_code == 12
    assert "claim reads `voted`" in report.notes[-1]


@engines
@overs
def test_a_step_that_keeps_the_declared_fields_is_evaluated(engine, over):
    prop = of_each(lambda old, new: new.term > old.term, over, ["term"])
    assert check(voting(prop), engine=engine).verdict == "violated"
    prop = of_each(lambda old, new: new.term >= old.term, over, ["term"])
    check(voting(prop), engine=engine).assert_holds()


@engines
@pytest.mark.parametrize("fields", [None, ["term"], []])
def test_a_history_sees_every_change_of_a_view(engine, fields):
    changes = history(0, fields=fields)(lambda seen, before, after: seen + bool(before))

    @invariant(folds=[changes], fields=[])
    def few(views, changes):
        """Fewer than three changes."""
        return changes < 3

    assert len(check(voting(few), engine=engine).report.results[0].run) == 4


@engines
def test_a_model_without_a_step_may_declare_its_fields(engine):
    prop = of_each(lambda old, new: new.term >= old.term, "process", ["term"])
    idle = variant(initial=lambda self, id: Voter(id), tick=lambda self, s: (), properties=(prop,))
    assert check(idle(), engine=engine).verdict == "vacuous"


@engines
def test_a_name_that_no_view_has_is_an_error(engine):
    prop = of_each(lambda old, new: getattr(new, "vote", 0) == 0, "process", ["vote"])
    with pytest.raises(ModelError, match=r"'vote', which no view has \(did you mean \"voted\""):
        check(voting(prop), engine=engine)


def steps_of_walks(system, random):
    for _ in range(15):
        run = [random.choice([*system.initial_states()])]
        while len(run) < 60 and (moves := system.successors(run[-1])):
            run.append(moves[random.randrange(len(moves))][1])
        yield from pairwise(run)


@pytest.mark.release
@pytest.mark.parametrize("model", entry_points(group="splitbrain.models"), ids=lambda m: m.name)
def test_shipped_declarations_skip_only_steps_without_effect(model):
    protocol = model.load()()
    environment = change_environment(protocol.world(), {"crashes": 1, "restarts": 1})
    system = System.checking(protocol, environment, protocol.properties)
    monitor = Monitor(system, (), system.folds)
    declared = [p for prop in protocol.properties for p in (prop, prop.about) if p and p.fields]
    steps = [prop for prop in protocol.properties if prop.kind == "step" and prop.fields]

    def unchanged(part, fields):
        keys = [[projection_key(view, fields) for view in views] for views in part]
        same = keys[0] == keys[1] and part[0] != part[1]
        return same and part

    for before, after in steps_of_walks(system, Random(0)):
        ends = system.views(before), system.views(after)
        seen = dict(zip(system.folds, before.history, strict=True))
        for prop in declared:
            monitor.value(prop, after, before)
        assert system.merged_views.notes() == []
        for prop in steps:
            for part in instances(prop.over, ends):
                if given := unchanged(part, prop.fields):
                    given = given if prop.over == "cluster" else sum(given, ())
                    result = inspect.unwrap(prop.function)(*given, *map(seen.get, prop.folds))
                    assert result is True, prop.name
        for fold, value in seen.items():
            if fold.fields:
                for part in instances("process", ends):
                    if given := unchanged(part, fold.fields):
                        assert inspect.unwrap(fold.update)(value, *sum(given, ())) == value, (
                            fold.name
                        )


@engines
def test_every_limit_that_cuts_a_run_short_is_named(engine):
    @recoverable()
    def anything(views):
        """Always within reach."""
        return True

    free = variant(properties=(anything,))
    assert check(free(), engine=engine).limits_reached == ()
    assert check(free(nodes=1, most=99), engine=engine).limits_reached == ("tick",)


@pytest.mark.release
def test_the_reports_name_limits_also_with_cached_tables(command, monkeypatch, tmp_path):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    for _ in range(2):
        assert command("check", "paxos", "--json", "--engine", "table") == 0
        assert json.loads(command.out)["limits_reached"] == ["begin_ballot"]
    assert command("check", "paxos") == 0
    assert "longer runs: the model limits begin_ballot" in table_of(command.out)


def test_a_computed_up_is_left_alone():
    @frozen
    class Computed:
        id: Id
        term: int = 0
        up = property(lambda self: self.term > 0)

    check(variant(initial=lambda self, id: Computed(id))(), crashes=1).assert_holds()


def test_one_send_needs_no_list():
    model = variant(
        tick=lambda self, s: Outcome(evolve(s, term=2), Send(s.id, "go")),
        went=upon(str)(lambda self, s, msg: Outcome(evolve(s, term=3))),
    )
    assert check(model()).verdict == "violated"


def test_a_view_of_another_family_is_named():
    with pytest.raises(ModelError, match=r"ReadView of every node.*n1 is a Node"):
        check(variant(properties=(linearizable_reads,))())


@pytest.mark.parametrize(
    "member",
    ["search_advice: int = 1", "search_advice = 'ask'", "def search_advice(self, s): ..."],
)
def test_search_advice_is_a_reserved_name(command, tmp_path, member):
    file = tmp_path / "advised.py"
    imports = "from attrs import frozen\nfrom tests.support.counting import Counting"
    file.write_text(f"{imports}\n@frozen\nclass Advised(Counting):\n    {member}\n")
    assert command("check", f"{file}:Advised", "--max-states=2") == 75
    assert "Advised.search_advice shadows a method of Protocol" in command.err
