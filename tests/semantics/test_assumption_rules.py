"""`@assumes` refuses the faults that would break it, and no other step."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.grades import Grade
from splitbrain.errors import ModelError, StepError, UnsoundError
from splitbrain.traces.render import render
from tests.support.counting import engines
from tests.support.verdicts import conditions

N1, N2, N3 = sb.ids("n", 3)
REBOOTS = {"crashes": 3, "restarts": 3}
FEW_ROWS = {"partitions": 0, "pauses": 0, "drops": 0, "duplicates": 0, "workers": 1}


@frozen
class Ask: ...


@frozen
class Value: ...


@frozen
class Replica:
    id: sb.Id
    up: bool = True
    has_value: bool = True
    is_recovering: bool = sb.durable(False)


@sb.invariant
def value_survives(replicas):
    return sum(each.up and each.has_value for each in replicas) >= 2


@sb.recoverable(holds="with-majority")
def all_recover(replicas):
    return all(each.has_value for each in replicas if each.up)


@sb.tolerates("crash-recovery", bounds={"nodes": ()})
@frozen
class Recovery(sb.Protocol):
    """As in Viewstamped Replication, a replica has no disk, and recovers from its peers."""

    environment = sb.Environment(links="reliable", crash_mode="clean")
    properties = (value_survives, all_recover)

    def initial(self, id):
        return Replica(id)

    def symmetric(self):
        return (self.processes(),)

    @sb.upon(sb.Restart)
    def restart(self, s):
        s = evolve(s, has_value=False, is_recovering=True)
        return sb.Outcome(s, sb.to(self.others(s), Ask()))

    @sb.upon(Ask)
    def answer(self, s, msg, src):
        return sb.Outcome(s, [sb.Send(src, Value())] if s.has_value else [])

    @sb.upon(Value)
    def recover(self, s, msg):
        return sb.Outcome(evolve(s, has_value=True, is_recovering=False))

    @sb.timeout(when=lambda s: False)
    def forget(self, s):
        return sb.Outcome(evolve(s, has_value=False, is_recovering=True))


@frozen
class Assuming(Recovery):
    @sb.assumes()
    def few_failures(self, replicas):
        """At most f replicas are down or recovering."""
        return 2 * sum(not r.up or r.is_recovering for r in replicas) < len(replicas)


@frozen
class Forgetting(Assuming):
    @sb.timeout(when=lambda s: s.has_value)
    def forget(self, s):
        return super().forget(s)


def assuming(function, parent=Recovery, decorator=sb.assumes):
    return type("Variant", (parent,), {"__module__": __name__, "assumed": decorator(function)})


def kinds(simulation):
    return {step.kind for step in simulation.enabled()}


@pytest.mark.ci
@engines
def test_failures_in_turn_are_checked_but_not_at_once(engine):
    scope = {"crashes": 2, "restarts": 2, "engine": engine}
    assert sb.check(Recovery(), **scope).verdict == "violated"
    report = sb.check(Assuming(), **scope)
    assert set(report.verdicts.values()) == {"holds"}
    assert "few_failures: At most f replicas are down or recovering" in conditions(report)
    assert report.distinct > sb.check(Assuming(), **scope | {"crashes": 1}).distinct


@pytest.mark.ci
@engines
def test_a_handler_that_breaks_it_is_not_refused(engine):
    assert sb.check(Forgetting(), crashes=1, engine=engine).verdict == "violated"


def test_while_it_is_false_faults_stop_but_repairs_go_on():
    simulation = sb.Simulation(Forgetting(), partitions=2, pauses=2, drops=1, **REBOOTS)
    simulation.crash(N1)
    simulation.partition([N1], [N2, N3])
    simulation.step(kind="pause", process=N3)
    simulation.timeout(N2)
    assert kinds(simulation) == {"restart", "heal", "resume"}


def test_not_even_a_fault_that_would_make_it_true_again_happens():
    model = assuming(lambda self, replicas: all(r.has_value for r in replicas if r.up))
    simulation = sb.Simulation(model(), **REBOOTS)
    simulation.crash(N1)
    simulation.restart(N1)
    assert "crash" not in kinds(simulation)


def test_it_can_refuse_some_partitions():
    model = assuming(lambda self, world: (N1, N2) not in world.cut)
    cuts = sb.Simulation(model(), partitions=1).enabled(kind="cut")
    assert [step.label for step in cuts] == ["partition: n1 n2 | n3"]


def test_a_refused_step_is_an_error():
    simulation = sb.Simulation(Assuming(), **REBOOTS)
    simulation.crash(N1)
    with pytest.raises(StepError):
        simulation.crash(N2)


@pytest.mark.ci
@pytest.mark.parametrize(
    "options", [{"search": "hunt", "walks": 30}, {"search": "random"}], ids=str
)
def test_walks_respect_it(options):
    scope = {"properties": [value_survives], **REBOOTS, **options}
    assert sb.check(Recovery(), **scope).verdict == "violated"
    assert sb.check(Assuming(), **scope).verdict == "undetermined"


@pytest.mark.ci
def test_a_hunt_makes_no_cut_that_it_refuses():
    @sb.invariant
    def n1_is_connected(replicas, world):
        return not {(N1, N2), (N1, N3)} <= world.cut

    model = assuming(lambda self, world: not {(N1, N2), (N1, N3)} <= world.cut)
    model.properties = (n1_is_connected,)
    assert sb.check(model(), search="hunt", walks=30, partitions=2).verdict == "undetermined"


@pytest.mark.parametrize("suffix", [".trace", ".json"])
def test_replay_refuses_a_fault_beyond_it(command, tmp_path, suffix):
    path = tmp_path / f"run{suffix}"
    render(sb.check(Recovery(), crashes=2).traces["value_survives"], path)
    assert command("replay", path, "--model", f"{__file__}:Recovery") == 0
    assert command("replay", path, "--model", f"{__file__}:Assuming") != 0


@engines
def test_it_must_be_true_at_the_start(engine):
    with pytest.raises(ModelError, match=r"test_assumption_rules\.py:\d+.* is false at the start"):
        sb.check(assuming(lambda self, replicas: False)(), engine=engine)


@pytest.mark.parametrize("result", [None, "n1 is down"])
def test_it_must_return_a_truth_value(result):
    with pytest.raises(ModelError, match="return True or False"):
        sb.check(assuming(lambda self, replicas: result)()).assert_holds()


@engines
def test_symmetry_is_refused_if_it_names_a_node(engine):
    model = assuming(lambda self, world: world.down <= {N1})
    with pytest.raises(UnsoundError, match="assumption <lambda>"):
        sb.check(model(), crashes=1, symmetry=True, engine=engine)


def test_a_subclass_can_turn_a_bound_into_an_assumption():
    def one_is_down(self, world):
        return len(world.down) < 2

    bounded = assuming(one_is_down, decorator=sb.bound)
    report = sb.check(bounded(), properties=[value_survives], crashes=2)
    assert "ends outside the bound one_is_down" in conditions(report)
    assumed = assuming(lambda self, world: len(world.down) < 2, bounded)
    report = sb.check(assumed(), crashes=2, restarts=1, properties=[all_recover])
    assert report.verdict == "holds"
    assert "within the bound" not in conditions(report)


@pytest.mark.ci
def test_a_run_within_the_bounds_gets_no_such_remark():
    bounded = assuming(lambda self, world: len(world.down) < 3, decorator=sb.bound)
    report = sb.check(bounded(), properties=[value_survives], crashes=2)
    assert report.verdict == "violated"
    assert "outside the bound" not in conditions(report)


@frozen
class Watcher:
    id: sb.Id
    has_begun: bool = False
    suspects: bool = False


@sb.tolerates(bounds={"nodes": ()})
@frozen
class Trusting(sb.Protocol):
    nodes: int = 2
    environment = sb.Environment(detector="eventually-perfect")
    properties = (sb.invariant(lambda nodes: len(nodes) == 2),)

    def initial(self, id):
        return Watcher(id)

    @sb.timeout()
    def begin(self, s):
        return sb.Outcome(evolve(s, has_begun=True))

    @sb.upon(sb.Suspect)
    def suspect(self, s, peer):
        return sb.Outcome(evolve(s, suspects=True))

    @sb.assumes
    def nothing_fails(self, nodes, world):
        return not (world.down or any(node.suspects for node in nodes))


@engines
def test_a_pass_names_the_faults_that_never_happen(engine):
    report = sb.check(Trusting(), crashes=1, suspicions=1, pauses=1, engine=engine)
    assert "crashes and false suspicions: none happens" in conditions(report)


@pytest.mark.ci
@pytest.mark.parametrize("row", ["suspicions", "crashes"])
def test_the_row_of_a_fault_that_never_happens_is_vacuous(row):
    grades = sb.deep_check(Trusting(), partitions=0, workers=1).grades
    assert (grades[row], grades["pauses"]) == (Grade.VACUOUS, Grade.HOLDS)


@pytest.mark.ci
def test_a_deep_check_respects_it():
    assert sb.deep_check(Recovery(), **FEW_ROWS).verdict == "violated"
    report = sb.deep_check(Assuming(), properties=[value_survives], **FEW_ROWS)
    assert report.grades["restarts"] is Grade.HOLDS
    assert "few_failures" in repr(report)


def test_an_adapter_cannot_have_one():
    class Adapter(sb.Implementation):
        @sb.assumes
        def calm(self, world):
            return not world.down

    with pytest.raises(ModelError, match="only a model supports"):
        Adapter.model()
