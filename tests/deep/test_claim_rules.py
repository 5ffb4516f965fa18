"""A deep check searches every scope that the model claims, whatever it claims at its usual size."""

from contextlib import ExitStack
from typing import Literal

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.grades import Grade
from splitbrain.deep.coordinator import Coordinator, Effort
from splitbrain.deep.points import Point, Points
from splitbrain.deep.progress import DeepListener
from splitbrain.deep.schedule import StageWork
from splitbrain.deep.space import Space
from splitbrain.deep.trials import Resources
from splitbrain.loading.registry import model_of
from tests.support.counting import Counting

CALM = {"partitions": 0, "pauses": 0, "workers": 1}


@frozen
class FailsAtRestart(Counting):
    most: int = 1

    @sb.upon(sb.Restart)
    def recover(self, s):
        return sb.Outcome(evolve(s, term=3))


def failures(model, **options):
    return [
        each.summary
        for each in sb.deep_check(model, **CALM, **options).violations
        if not each.limit
    ]


@pytest.mark.ci
def test_a_fault_is_searched_at_the_sizes_that_its_limit_leaves_out():
    @sb.tolerates(limits={"restarts, nodes<4": "Why."})
    class Declared(FailsAtRestart):
        pass

    assert failures(Declared()) == ["low fails with a crash, a restart and 4 nodes"]


@pytest.mark.ci
def test_a_limit_does_not_apply_for_a_fixed_fault_that_the_run_lacks():
    @sb.tolerates(limits={"crashes, nodes=4": "Why."}, bounds={"nodes": (4,)})
    class Declared(Counting):
        def ready(self, s):
            return s.term < self.nodes - 1

    assert failures(Declared(), crashes=1, restarts=0)


@pytest.mark.ci
def test_the_faults_that_a_model_has_only_with_another_bound_are_searched():
    @sb.tolerates(bounds={"nodes": ()})
    @frozen
    class Declared(Counting):
        slack: int = sb.bound(0)

        def world(self):
            return sb.Environment(budget=sb.Budget(failed_disks=self.slack))

        @sb.upon(sb.DiskFailed)
        def jump(self, s):
            return sb.Outcome(evolve(s, term=3))

    assert failures(Declared(), crashes=0) == ["low fails with a failed disk and slack=1"]


@pytest.mark.ci
def test_a_small_plain_scope_is_searched_if_the_others_are_too_large(monkeypatch):
    monkeypatch.setattr("splitbrain.deep.schedule.DEEP_WORK", StageWork(1_000, 1_000, 1_000, 0, 0))
    monkeypatch.setattr("splitbrain.deep.walks.Walks.search", lambda *arguments: None)
    monkeypatch.setattr("splitbrain.deep.walks.Walks._sample_rows", lambda *arguments: None)

    @sb.tolerates(bounds={"nodes": ()})
    class WithClient(FailsAtRestart):
        @sb.request()
        def write(self, s):
            return [sb.Outcome(evolve(s, term=-value)) for value in range(1, 99)]

    assert failures(WithClient()) == ["low fails with a crash and a restart"]


def test_a_plain_scope_keeps_the_implied_detector_and_decides_no_row():
    @sb.at_rest()
    def calm(nodes):
        return True

    class Suspicious(Counting):
        environment = sb.Environment(network="fifo")
        properties = (calm,)

        @sb.upon(sb.Suspect)
        def notice(self, s, peer):
            return sb.Outcome(evolve(s, term=0), [sb.to(peer, "again")])

        @sb.upon(str)
        def receive(self, s, msg, src):
            return sb.Outcome(s)

    space = Space(model_of(Suspicious), Suspicious(), {}, {}, (), all_properties=False)
    with ExitStack() as stack:
        coordinator = Coordinator(stack, space, Effort(Resources(), workers=1), DeepListener())
        coordinator.rows.add_variations()
        partition = next(
            each for each in coordinator.rows.by_variation if each.name == "partitions"
        )
        points = Points(space, coordinator)
        full = Point(3, (partition,))
        plain = full._replace(is_plain=True)
        assert dict(points.scope_of(plain).rules) == {"partitions": 1, "detector": "perfect"}
        assert points.row_variations(full) == [partition]
        assert points.row_variations(plain) == []


@pytest.mark.ci
def test_shrinking_one_violation_leaves_the_work_for_the_other_properties(monkeypatch):
    def shrink_laboriously(shrinker, finding):
        shrinker.work += 10**9
        return finding

    monkeypatch.setattr("splitbrain.deep.shrinking.Shrinker.shrink", shrink_laboriously)

    @sb.invariant()
    def all_up(nodes, world):
        return not world.down

    @sb.invariant()
    def most_up(nodes, world):
        return len(world.down) < 2

    @sb.tolerates(bounds={"nodes": ()})
    class Declared(FailsAtRestart):
        properties = (*FailsAtRestart.properties, all_up, most_up)

    violated = {summary.split()[0] for summary in failures(Declared())}
    assert violated == {"low", "all_up", "most_up"}


@pytest.mark.ci
def test_each_listed_number_of_a_bound_is_tried():
    @frozen
    class Declared(Counting):
        most: Literal[1, 2, 3] = sb.bound(1)

    assert failures(Declared(), crashes=0) == ["low fails with most=3"]


@pytest.mark.ci
def test_a_lower_bound_that_causes_a_violation_is_named_and_fails_only_its_row():
    @sb.tolerates(bounds={"nodes": (), "slots": (1,)})
    @frozen
    class Declared(Counting):
        slots: int = sb.bound(2)

        def ready(self, s):
            return s.term < 4 - self.slots

    report = sb.deep_check(Declared(), restarts=0, **CALM)
    assert [each.summary for each in report.violations] == ["low fails with slots=1"]
    assert (report.grades["slots=1"], report.grades["crashes"]) == (Grade.BUG, Grade.HOLDS)


@frozen
class Payment:
    pass


@frozen
class Account:
    id: sb.Id
    has_sent: bool = sb.durable(False)
    paid: int = sb.durable(0)
    has_seen: bool = False


@sb.invariant()
def paid_once(nodes):
    return all(node.paid <= 1 for node in nodes)


@sb.tolerates(bounds={"nodes": ()})
@frozen
class ForgetsDuplicates(sb.Protocol):
    nodes: int = 2
    environment = sb.Environment(budget=sb.Budget(crashes=1, restarts=1))
    properties = (paid_once,)

    def initial(self, id):
        return Account(id)

    @sb.timeout(when=lambda s: not s.has_sent)
    def send(self, s):
        return sb.Outcome(evolve(s, has_sent=True), sb.to(self.others(s), Payment()))

    @sb.upon(Payment)
    def book(self, s, msg, src):
        if s.has_seen:
            return sb.Outcome(s)
        return sb.Outcome(evolve(s, has_seen=True, paid=s.paid + 1))


@pytest.mark.ci
def test_an_unclaimed_fault_is_searched_together_with_the_models_own(full_work):
    report = sb.deep_check(ForgetsDuplicates(), **CALM)
    report.assert_passes()
    assert report.grades["duplicates"] is Grade.LIMIT
