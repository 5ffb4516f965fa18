"""Liveness under fairness, on the faults that other checkers have had."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import Outcome
from splitbrain.errors import ModelError, UnsoundError
from tests.support.one_property import checked, stated

N1, N2 = sb.ids("n", 2)


@frozen
class Node:
    id: sb.Id
    at: int = 0
    up: bool = True


def graph(conditions=(), limit=None, **handlers):
    """One process that walks a graph. Each handler is (fairness, "01 12"): its edges."""

    def handler(fairness, text):
        edges = [(int(edge[0]), int(edge[1])) for edge in text.split()]

        @sb.timeout(fairness=fairness, limit=limit)
        def walk(self, s):
            return tuple(Outcome(evolve(s, at=to)) for at, to in edges if at == s.at)

        return walk

    body = {name: handler(*declared) for name, declared in handlers.items()}
    body |= {"initial": lambda self, id: Node(id), "fairness": lambda self: conditions}
    return type("Graph", (sb.Protocol,), body)(1)


def at(*places):
    def goal(views):
        """The process is there."""
        return views[0].at in places

    return goal


ARRIVES = sb.eventually()(at(9))


@pytest.fixture(params=[("reference", 1), ("table", 1), ("table", 2)], ids=str)
def decide(request):
    engine, workers = request.param

    def result(model, prop=ARRIVES, **options):
        return checked(model, prop, engine=engine, workers=workers, **options).results[0]

    return result


def places(result):
    return [state.locals[0].at for _, state in result.run]


def test_an_unfair_cycle_is_no_violation(decide):
    """tla-rs 59"""
    assert decide(graph(spin=("weak", "01 10"), leave=("weak", "09 19"))).verdict == "holds"


def test_strong_fairness_forces_an_intermittently_enabled_step(decide):
    weak = decide(graph(spin=("weak", "01 10"), leave=("weak", "19")))
    assert (weak.verdict, places(weak), weak.lasso.loop) == ("violated", [0, 1, 0], 0)
    assert decide(graph(spin=("weak", "01 10"), leave=("strong", "19"))).verdict == "holds"


def test_a_part_of_a_component_may_avoid_a_strong_condition(decide):
    found = decide(graph(spin=("weak", "01 10 12 21"), leave=("strong", "09")))
    assert (found.verdict, places(found), found.lasso.loop) == ("violated", [0, 1, 2, 1], 1)


def test_fairness_is_judged_on_edges_and_not_on_states(decide):
    """TLC 201: every state enables `hop`, and the cycle must take it."""
    found = decide(graph(spin=("weak", "01 10"), hop=("weak", "02 12 20")))
    assert {action.name for action, _ in found.run[found.lasso.loop + 1 :]} >= {"hop"}
    assert decide(graph(spin=("weak", "01 10"), hop=("weak", "09 19"))).verdict == "holds"


def test_two_conditions_need_one_cycle_through_both(decide):
    """EBMC 2007"""
    found = decide(graph(left=("strong", "01 10"), right=("strong", "02 20")))
    assert (found.verdict, places(found)) == ("violated", [0, 1, 0, 2, 0])


@pytest.mark.parametrize(("fairness", "edges"), [("none", "09"), ("weak", "00"), ("weak", "")])
def test_a_process_may_stutter_unless_a_fair_step_changes_the_state(decide, fairness, edges):
    """tla-rs 62 to 66"""
    found = decide(graph(step=(fairness, edges)))
    assert (found.verdict, places(found), found.lasso.loop) == ("violated", [0], None)


def test_a_step_that_changes_nothing_does_not_satisfy_a_condition(decide):
    assert decide(graph(step=("weak", "00 09"))).verdict == "holds"


@pytest.mark.release
@pytest.mark.parametrize("edges", ["09 01 93 13", "01 09 13 93", "09 91 01 12 21"])
def test_a_violation_survives_a_join_with_a_path_through_the_goal(decide, edges):
    """Stateright; with two workers, TLC 971"""
    found = decide(graph(step=("weak", edges)))
    assert found.verdict == "violated"
    assert 9 not in places(found)


def test_a_goal_that_is_true_at_once_is_not_violated(decide):
    """TLC 1037, 604"""
    model = graph(step=("weak", "01"))
    assert decide(model, sb.eventually()(at(0))).verdict == "vacuous"
    assert decide(model, sb.leads_to(at(1))(at(1))).verdict == "holds"
    assert decide(model, sb.infinitely_often()(at(0))).verdict == "violated"


def test_a_cause_that_never_occurs_is_vacuous(decide):
    """TLC 1193"""
    assert decide(graph(step=("weak", "01")), sb.leads_to(at(5))(at(9))).verdict == "vacuous"


def test_a_goal_that_recurs_need_not_stay(decide):
    model = graph(step=("weak", "01 10"))
    assert decide(model, sb.infinitely_often()(at(1))).verdict == "holds"
    assert decide(model, sb.eventually_always()(at(1))).verdict == "violated"


def test_one_condition_for_two_handlers_is_met_by_either(decide):
    steps = {"spin": ("weak", "01 10"), "leave": ("weak", "09 19")}
    assert decide(graph((sb.weak("spin", "leave"),), **steps)).verdict == "violated"


def test_a_limit_gives_neither_a_proof_nor_a_cycle(decide):
    found = decide(graph(limit=lambda self, s: s.at < 1, step=("weak", "01 19")))
    assert (found.verdict, found.run) == ("undetermined", None)


def test_a_state_constraint_proves_nothing(decide):
    """TLC 839"""
    base = type(graph(step=("weak", "01 12 23 32")))
    model = type("Bounded", (base,), {"near": sb.bound()(lambda self, views: views[0].at < 2)})
    assert decide(model(1)).verdict == "undetermined"
    assert decide(base(1)).verdict == "violated"


@pytest.mark.parametrize("limit", [{"depth": 2}, {"max_states": 3}])
def test_an_unfinished_search_proves_nothing(decide, limit):
    assert decide(graph(step=("weak", "01 12 23 34 49")), **limit).verdict == "undetermined"


def test_a_cycle_within_the_depth_is_a_violation(decide):
    assert decide(graph(step=("weak", "01 10 12 23 34")), depth=3).verdict == "violated"


@frozen
class Rescued(sb.Protocol):
    """Only a restart reaches the goal."""

    def initial(self, id):
        return Node(id)

    @sb.upon(sb.Restart)
    def restart(self, s):
        return Outcome(evolve(s, at=9))


def test_faults_are_never_fair(decide):
    """tlaplus/Examples 39"""
    assert decide(Rescued(1), crashes=1, restarts=1).verdict == "violated"
    with pytest.raises(ModelError, match="'restart' is not a handler that can be fair"):
        decide(type("Forced", (Rescued,), {"fairness": lambda self: (sb.weak("restart"),)})(1))


def test_an_unlimited_budget_makes_a_cycle_of_faults(decide):
    model = graph(step=("weak", "01 19"))
    stays_up = sb.eventually_always()(
        stated(lambda views, world: views[0].at == 9 or bool(world.down))
    )
    assert decide(model, stays_up, crashes=2, restarts=2).verdict == "holds"
    found = decide(model, stays_up, crashes="unlimited", restarts="unlimited")
    assert [action.kind for action, _ in found.run[found.lasso.loop + 1 :]][-2:] == [
        "crash",
        "restart",
    ]


@frozen
class Token(sb.Protocol):
    """Two processes pass a token. Under symmetry, that step would change nothing."""

    def symmetric(self):
        return (self.processes(),)

    def clusters(self):
        return [sb.Cluster([Node(N1, held), Node(N2, 1 - held)]) for held in (0, 1)]

    def initial(self, id):
        return Node(id)

    @sb.meet(when=lambda s: s.at == 1)
    def hand_over(self, s, t):
        return Outcome(evolve(s, at=0), t=evolve(t, at=1))


@frozen
class Leaves(Token):
    """The process without the token may leave, but is interrupted every time."""

    @sb.timeout(when=lambda s: s.at == 0)
    def leave(self, s):
        return Outcome(evolve(s, at=9))


@pytest.mark.release
@pytest.mark.parametrize("options", [{"symmetry": True}, {"reduce": True}, {"search": "dfs"}])
def test_symmetry_neither_hides_nor_invents_a_violation(decide, options):
    """TLC 59, 644"""
    leaves = sb.eventually()(stated(lambda views: any(view.at == 9 for view in views)))
    assert decide(Leaves(2), leaves, **options).verdict == "violated"
    first_holds = sb.infinitely_often()(at(1))
    assert decide(Token(2), first_holds, **options).verdict == "holds"


@pytest.mark.parametrize("processes", ["n1", ["n1"]])
def test_a_condition_takes_ids(processes):
    with pytest.raises(ModelError, match="give ids from self"):
        sb.weak(processes=processes)


def test_random_walks_are_refused():
    with pytest.raises(UnsoundError, match="random walks cannot decide liveness"):
        checked(graph(step=("weak", "09")), ARRIVES, search="random")
