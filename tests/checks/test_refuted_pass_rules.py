"""A pass that has removed a message wrongly keeps its real runs, and shows nothing else."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.execution import passes
from splitbrain.errors import NotApplicableError

ENGINES = pytest.mark.parametrize(
    "engine", ["reference", pytest.param("table", marks=pytest.mark.ci)]
)


@frozen
class Letter:
    number: int


@frozen
class Node:
    id: sb.Id
    sent: int = 0
    is_open: bool = False
    read: frozenset[int] = frozenset()


@sb.invariant()
def sends_little(nodes):
    return nodes[0].sent < 6


@sb.invariant()
def reads_nothing_late(nodes):
    """Only a run with a letter that the first pass removes violates this."""
    return nodes[1].read != {5}


@sb.invariant()
def reads_only_letters(nodes):
    return all(number < nodes[0].sent for number in nodes[1].read)


@frozen
class Post(sb.Protocol):
    """n2 discards letters until it opens. The first pass does not know that it will."""

    nodes: int = 2
    properties = (sends_little, reads_nothing_late, reads_only_letters)

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: s.id.number == 1 and s.sent < 6)
    def send(self, s):
        return sb.Outcome(evolve(s, sent=s.sent + 1), sb.to(self.others(s), Letter(s.sent)))

    @sb.timeout(when=lambda s: s.id.number == 2 and not s.is_open)
    def open(self, s):
        return sb.Outcome(evolve(s, is_open=True))

    @sb.upon(Letter)
    def read(self, s, msg):
        return sb.Outcome(evolve(s, read=s.read | {msg.number}) if s.is_open else s)


def checked(*properties, engine="reference", **options):
    return sb.check(
        Post(), properties=properties, reduce=["dead-messages"], engine=engine, **options
    ).report


def verdicts(report):
    return [str(result.verdict) for result in report.results]


def passes_of(report):
    (search,) = report.searches
    return search.passes


@pytest.mark.ci
@ENGINES
def test_a_violation_of_the_first_pass_ends_the_check(engine):
    report = checked(sends_little, reads_only_letters, engine=engine)
    assert (verdicts(report), passes_of(report)) == (["violated", "undetermined"], 1)
    _, last = report.results[0].run[-1]
    assert len(last.flight) == 6, "the run has the messages that the pass had removed"


@pytest.mark.ci
def test_the_first_pass_of_this_model_is_refuted():
    report = checked(reads_only_letters)
    assert (verdicts(report), passes_of(report)) == (["holds"], 2)


@pytest.mark.ci
@ENGINES
def test_open_properties_get_another_pass(engine):
    report = checked(*Post.properties, engine=engine, go_on=True)
    assert (verdicts(report), passes_of(report)) == (["violated", "violated", "holds"], 2)


@pytest.mark.ci
def test_a_run_that_cannot_be_lifted_gets_another_pass(monkeypatch):
    lift = passes.lift
    attempts = []

    def fail_once(system, run, **options):
        attempts.append(run)
        if len(attempts) == 1:
            raise NotApplicableError("dead-messages", "a run needs a message that was removed")
        return lift(system, run, **options)

    monkeypatch.setattr(passes, "lift", fail_once)
    report = checked(sends_little)
    assert (verdicts(report), passes_of(report)) == (["violated"], 2)


def test_a_limit_in_the_second_pass_does_not_lose_the_violation_of_the_first(monkeypatch):
    one_pass = passes._one_pass
    tasks = []

    def limit_later_passes(task, explorer):
        tasks.append(task)
        if len(tasks) > 1:
            task = task.limited(evolve(task.request.limits, states=3))
        return one_pass(task, explorer)

    monkeypatch.setattr(passes, "_one_pass", limit_later_passes)
    report = checked(sends_little, reads_only_letters, go_on=True)
    assert (verdicts(report), passes_of(report)) == (["violated", "undetermined"], 2)


@pytest.mark.ci
def test_a_state_that_only_seems_quiescent_is_no_violation():
    @sb.at_rest()
    def has_read_something(nodes):
        return bool(nodes[1].read)

    @frozen
    class Patient(Post):
        """A letter waits until n2 has opened."""

        environment = sb.Environment(network="set")
        properties = (has_read_something,)

        @sb.upon(Letter)
        def read(self, s, msg):
            return super().read(s, msg) if s.is_open else ()

    report = sb.check(Patient(), reduce=["dead-messages"], engine="reference").report
    assert (verdicts(report), passes_of(report)) == (["holds"], 2)
