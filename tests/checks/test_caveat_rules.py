"""What a passing report says beside its verdict names runs outside its scope, or changes nothing."""

import sys

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.wording.summary import remarks
from splitbrain.errors import ModelError
from splitbrain.loading.registry import find
from tests.support.claims import write_model
from tests.support.verdicts import conditions


@frozen
class Node:
    id: sb.Id
    steps: int = sb.durable(0)
    is_harmed: bool = sb.durable(False)


@sb.invariant
def unharmed(nodes):
    return not any(node.is_harmed for node in nodes)


def harm(s):
    return sb.Outcome(evolve(s, is_harmed=True))


@frozen
class Stepping(sb.Protocol):
    nodes: int = 2
    properties = (unharmed,)

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: s.steps < 2)
    def step(self, s):
        return sb.Outcome(evolve(s, steps=s.steps + 1))


class Requested(Stepping):
    @sb.request()
    def write(self, s):
        return harm(s)


class Restarted(Stepping):
    @sb.upon(sb.Restart)
    def recover(self, s):
        return harm(s)


class Suspicious(Stepping):
    @sb.upon(sb.Suspect)
    def suspect(self, s, event):
        return () if s.is_harmed else harm(s)


def checked(model, **scope):
    return sb.check(model, engine="reference", **scope)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("model", "scope", "row", "wider"),
    [
        (Requested, {}, "--requests 1", {"requests": 1}),
        (Restarted, {}, "--crashes 1", {"crashes": 1, "restarts": 1}),
        (Suspicious, {"crashes": 1}, "--detector perfect", {"detector": "perfect"}),
        (Suspicious, {"detector": "perfect"}, "--partitions 1", {"partitions": 1}),
    ],
)
def test_a_row_names_a_handler_that_no_run_of_the_scope_has(model, scope, row, wider):
    result = checked(model(), **scope)
    assert result.verdict == "holds"
    assert row in conditions(result)
    assert result.distinct == checked(Stepping(), crashes=scope.get("crashes", 0)).distinct
    assert checked(model(), **scope, **wider).verdict == "violated"


@pytest.mark.parametrize(("most", "verdict"), [(0, "holds"), (1, "violated")])
def test_a_bound_omits_only_the_steps_from_the_states_outside_it(most, verdict):
    class Bounded(Stepping):
        @sb.timeout(when=lambda s: s.steps == 1)
        def slip(self, s):
            return harm(s)

        @sb.bound
        def short(self, views):
            return all(view.steps <= most for view in views)

    result = checked(Bounded())
    assert result.verdict == verdict
    assert verdict == "violated" or "did not continue from 2 states" in next(remarks(result.report))


NO_EFFECT = """
@timeout(when=lambda s: s.term == 9)
def never(self, s):
    return Outcome(evolve(s, label=""))

@timeout
def idle(self, s):
    if s.term == 9:
        return Outcome(evolve(s, label=""))
    return ()

def world(self):
    return Environment(budget=Budget(requests=1))
"""


@pytest.mark.ci
def test_what_a_hint_names_has_no_part_in_any_run(tmp_path):
    results = []
    for name, members in (("plain", ""), ("hinted", NO_EFFECT)):
        (tmp_path / name).mkdir()
        path = write_model(tmp_path / name, "all(n.label for n in nodes)", members=members)
        results.append(checked(find(str(path.rename(path.with_stem(name)))).protocol()))
    plain, hinted = results
    assert (hinted.verdict, hinted.distinct) == (plain.verdict, plain.distinct) == ("holds", 4)
    text = "\n".join(remarks(hinted.report))
    for hint in (
        "never happened",
        "never changed",
        "never ran",
        "has no effect",
    ):
        assert hint in text


@pytest.mark.ci
def test_a_note_is_no_assumption():
    result = checked(Stepping(), failed_disks=1)
    assert result.report.notes[0].startswith("a failed disk stops its node")
    assert result.verdict == "holds"
    assert "notes" not in conditions(result)


CHOICE = """
@timeout(when=lambda s: s.term == 3)
def hand_over(self, s):
    return Outcome(evolve(s, term=4, vote=s.id if IS_LENIENT else {choice}({{*self.processes()}})))
"""


@pytest.fixture
def patched(tmp_path, monkeypatch):
    """Loads a model that chooses from a set only after a patch."""

    def load(choice):
        members = CHOICE.format(choice=choice)
        model = find(str(write_model(tmp_path, "nodes[0].term < 5", members=members))).protocol
        monkeypatch.setattr(sys.modules[model.__module__], "IS_LENIENT", False)
        return model()

    return load


@pytest.mark.ci
def test_the_order_of_sets_is_tested_with_a_patched_constant(patched):
    with pytest.raises(ModelError, match="depends on the order"):
        checked(patched("(lambda ids: next(iter(ids)))"))


def test_a_patched_constant_does_not_prevent_a_pass(patched):
    result = checked(patched("min"))
    assert (result.verdict, result.report.notes) == ("holds", ())
