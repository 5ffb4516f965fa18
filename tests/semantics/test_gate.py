"""Each method that a model can override is verified, so no reduction changes a verdict."""

import inspect
import sys
from itertools import count

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import Budget, Cluster, Environment, Id, Outcome, Protocol, check, timeout, to, upon
from splitbrain.errors import ModelError
from splitbrain.semantics.calls.memoised_call import MemoisedCall

IDS = sb.ids("n", 2)


@frozen
class Node:
    id: Id
    term: int = 0
    is_broken: bool = False


@sb.invariant()
def intact(views):
    """No node is broken."""
    return not any(view.is_broken for view in views)


@sb.eventually()
def all_begin(views):
    """Every node raises its term."""
    return all(view.term for view in views)


@frozen
class Base(Protocol):
    nodes: int = 2
    environment = Environment(budget=Budget(crashes=1, restarts=1, failed_disks=1))
    properties = (intact,)

    def initial(self, id):
        return Node(id)

    def symmetric(self):
        return (IDS,)

    def exits_on_failed_disk(self, id):
        return True

    @timeout(when=lambda s: s.term == 0)
    def begin(self, s):
        return Outcome(evolve(s, term=1), to(self.others(s), s.id))

    @upon(Id)
    def greet(self, s, msg):
        return Outcome(evolve(s, is_broken=msg == s.id))

    @upon(sb.DiskFailed)
    def disk_fails(self, s):
        return Outcome(evolve(s, is_broken=True))


def asymmetric_methods(odd):
    """For each method, an override that treats one node differently."""

    @sb.invariant()
    def never_first(views):
        """One node is never ahead."""
        return all(a.term <= b.term for a in views if a.id == odd for b in views)

    def clusters(self):
        yield Cluster([Node(id, is_broken=id == odd) for id in IDS])

    return {
        "processes": lambda self: (odd, *(id for id in IDS if id != odd)),
        "initial": lambda self, id: Node(id, is_broken=id == odd),
        "clusters": clusters,
        "boot": lambda self, id: Node(id, is_broken=id == odd),
        "world": lambda self: Environment(budget=Budget(crashes={str(odd): 1})),
        "objection": lambda self, environment: "" if odd in self.processes() else "no such node",
        "search_advice": lambda self: f"omit {odd}",
        "exits_on_failed_disk": lambda self, id: id != odd,
        "view": lambda self, s: evolve(s, is_broken=s.id == odd and s.term == 1),
        "symmetric": lambda self: ((odd,),),
        "fairness": lambda self: (sb.strong("begin", processes=[odd]),),
        "promises": lambda self: (never_first,),
        "others": lambda self, s: (odd,),
    }


#: These choose the scope before a search. They take no process or state, which a reduction renames.
DECLARATIONS = {
    "processes", "world", "objection", "search_advice", "symmetric", "fairness", "promises",
}  # fmt: skip
METHODS = [name for name, _ in inspect.getmembers(Protocol, inspect.isfunction) if name[0] != "_"]


@sb.invariant()
def anything(views):
    """Makes the search complete, so that it must verify every call."""
    return True


@pytest.mark.release
@pytest.mark.parametrize("odd", IDS, ids=str)
@pytest.mark.parametrize("name", METHODS)
def test_an_asymmetric_method_gets_the_plain_verdict(name, odd):
    properties = (intact, all_begin) if name == "fairness" else (intact, anything)
    body = {name: asymmetric_methods(odd)[name], "properties": properties}
    model = type("Variant", (Base,), body)()
    plain = check(model, go_on=True, engine="reference")
    reduced = check(model, go_on=True, engine="reference", reduce=True)
    assert reduced.verdicts == plain.verdicts
    if name not in DECLARATIONS:
        assert plain.verdict == "violated"
        assert "does not commute" in reduced.report.dropped["symmetry"]


@pytest.mark.parametrize("name", sorted({*METHODS} - DECLARATIONS))
def test_every_other_method_is_called_through_the_gate(name):
    method = asymmetric_methods(IDS[0])[name]
    gates = []

    def spy(self, *arguments):
        frame = sys._getframe()
        while frame and not isinstance(frame.f_locals.get("self"), MemoisedCall):
            frame = frame.f_back
        gates.append(frame and frame.f_locals["self"])
        return method(self, *arguments)

    system = sb.Simulation(type("Variant", (Base,), {name: spy})()).system
    for state in system.initial_states():
        for _, after in system.successors(state):
            system.views(after)
    assert gates
    assert set(gates) <= set(system.model_cache.calls)


@pytest.mark.ci
def test_confirmation_repeats_exits_on_failed_disk():
    calls = count()
    model = type("Variant", (Base,), {"exits_on_failed_disk": lambda self, id: next(calls) < 2})
    with pytest.raises(ModelError, match="not deterministic"):
        check(model())
