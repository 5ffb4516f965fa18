"""`@tolerates` states crash-stop or crash-recovery, and the most crashes."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.grades import Grade
from splitbrain.errors import ModelError
from splitbrain.spec.claims.majority import Quorum, claimed_crashes
from splitbrain.spec.properties import Situation
from tests.support.streams import Atomic, Stream

#: Options that leave only the rows about crashes and partitions.
OUTAGES = {
    "pauses": 0, "drops": 0, "duplicates": 0, "lost_disks": 0, "storage": "write-through",
    "workers": 1,
}  # fmt: skip
CRASHES = OUTAGES | {"partitions": 0, "restarts": 0}


@frozen
class Node:
    id: sb.Id
    has_begun: bool = False


@sb.at_rest()
def two_survive(nodes, world):
    return len(nodes) - len(world.down) >= 2


@sb.invariant()
def at_most_one_is_down(nodes, world):
    return len(world.down) < 2


@frozen
class Idle(sb.Protocol):
    properties = (two_survive, at_most_one_is_down)

    def promises(self):
        return (two_survive,)

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: s.id.number == 1)
    def begin(self, s):
        return sb.Outcome(evolve(s, has_begun=True))


def declared(parent, *faults, sizes=(), environment=None, **options):
    body = {"__module__": __name__, "environment": environment}
    claim = sb.tolerates(*faults, bounds={"nodes": sizes}, **options)
    return claim(type("Declared", (parent,), body))


@pytest.mark.release
@pytest.mark.parametrize(
    ("faults", "restarts", "partitions"),
    [
        pytest.param(["crash-stop"], Grade.LIMIT, Grade.LIMIT, marks=pytest.mark.ci),
        (["crash-recovery"], Grade.BUG, Grade.LIMIT),
        (["crash-stop", "one_way_partitions"], Grade.LIMIT, Grade.BUG),
    ],
)
def test_faults_outside_the_failure_model_give_limits(faults, restarts, partitions):
    grades = sb.deep_check(declared(Stream, *faults)(), **OUTAGES).grades
    assert (grades["restarts"], grades["partitions"]) == (restarts, partitions)


@pytest.mark.ci
def test_zeros_in_a_budget_withdraw_no_claim_but_crash_stop_does():
    zeros = sb.Environment(budget=sb.Budget(crashes=1, restarts=0, partitions=0))
    assert sb.deep_check(declared(Stream, environment=zeros)(), **OUTAGES).verdict == "violated"
    sb.deep_check(declared(Stream, "crash-stop", environment=zeros)(), **OUTAGES).assert_passes()


@pytest.mark.ci
@pytest.mark.parametrize(
    ("most", "grade"), [("all-but-one", Grade.BUG), (5, Grade.BUG), (4, Grade.HOLDS)]
)
def test_the_claimed_number_is_tried_and_needs_progress(most, grade):
    report = sb.deep_check(declared(Idle, "crash-stop", max_crashes=most)(nodes=6), **CRASHES)
    assert report.grades["max_crashes"] is grade
    assert bool(report) == (grade is Grade.HOLDS)


@pytest.mark.ci
@pytest.mark.parametrize(("sizes", "verdict"), [((4,), "passed"), ((5,), "violated")])
def test_a_minority_grows_with_the_cluster(sizes, verdict):
    model = declared(Idle, max_crashes="minority", sizes=sizes)()
    assert sb.deep_check(model, properties=[at_most_one_is_down], **CRASHES).verdict == verdict


@pytest.mark.ci
def test_a_number_of_crashes_is_claimed_at_every_size_for_a_goal_as_it_is_written():
    assert (
        sb.deep_check(declared(Idle, max_crashes=1, sizes=(2,))(), **CRASHES).verdict == "violated"
    )


@pytest.mark.ci
def test_a_number_needs_fewer_survivors_of_a_shipped_goal_only_at_a_size_that_the_user_chose():
    goal = evolve(two_survive, holds="with-majority", is_shipped=True)

    class Shipped(Idle):
        properties = (goal,)

        def promises(self):
            return (goal,)

    model = declared(Shipped, max_crashes=1, sizes=(2,))
    sb.deep_check(model(), **CRASHES).assert_passes()
    assert sb.deep_check(model(nodes=2), **CRASHES).verdict == "violated"


def test_only_the_claimed_crashes_need_progress_without_a_majority():
    model = declared(Idle, max_crashes=2)(nodes=4)
    n1, n2, n3, n4 = model.processes()
    two_down = Situation(down=frozenset({n1, n2}))
    quorum = Quorum.of_any_voters(model)
    assert not quorum.is_lost(two_down)
    assert not quorum.is_lost(evolve(two_down, cut=frozenset({(n1, n3)})))
    assert quorum.is_lost(evolve(two_down, cut=frozenset({(n3, n4)})))
    assert quorum.is_lost(evolve(two_down, paused=frozenset({n3})))
    assert quorum.is_lost(Situation(down=frozenset({n1, n2, n3})))


def test_a_share_refers_to_the_declared_voters():
    model = declared(Idle, max_crashes="minority", voters=["n1", "n2", "n3"])
    assert claimed_crashes(model(nodes=5)) == 1


@pytest.mark.ci
@pytest.mark.parametrize(("crash_mode", "verdict"), [("auto", "violated"), ("clean", "passed")])
def test_crashes_are_abrupt_unless_the_model_chooses_clean_ones(crash_mode, verdict):
    model = declared(Stream, environment=sb.Environment(crash_mode=crash_mode))()
    scope = CRASHES | {"crashes": {"n1": 1}, "restarts": 1}
    assert sb.deep_check(model, **scope).verdict == verdict


@pytest.mark.ci
@pytest.mark.parametrize(
    ("rule", "word", "faults"),
    [
        ("crash_mode", "clean", {"crashes": {"n1": 1}, "restarts": 1}),
        ("links", "reliable", {"crashes": 0, "partitions": 1}),
    ],
)
def test_the_option_auto_loses_messages_as_the_default_does(rule, word, faults):
    model = declared(Stream, environment=sb.Environment(**{rule: word}))()
    scope = CRASHES | faults
    assert sb.deep_check(model, **scope).verdict == "passed"
    assert sb.deep_check(model, **scope, **{rule: "auto"}).verdict == "violated"


@pytest.mark.ci
@pytest.mark.parametrize(("crashes", "is_named"), [(1, True), ({"n1": 2}, True), (2, False)])
def test_the_verdict_names_claimed_crashes_that_an_option_leaves_out(crashes, is_named):
    model = declared(Idle, "crash-stop", max_crashes=2)(nodes=4)
    report = sb.deep_check(model, crashes=crashes, **CRASHES)
    assert ("Not checked: the claimed 2 crashes" in str(report)) == is_named


@pytest.mark.ci
@pytest.mark.parametrize(
    ("faults", "most", "message"),
    [
        ([], -1, "a whole number"),
        ([], True, "a whole number"),
        ([], "majority", '"minority"'),
        (["crash_stop"], None, "did you mean .?crash-stop"),
        (["crash-stop", "crash-recovery"], None, "only one"),
        (["crash-stop", "lost_disks"], None, "needs a restart"),
    ],
)
def test_an_invalid_claim_is_refused(faults, most, message):
    with pytest.raises(ModelError, match=message):
        sb.deep_check(declared(Idle, *faults, max_crashes=most)(), **CRASHES)


@pytest.mark.ci
def test_the_option_applies_to_the_crashes_that_the_check_adds(capsys):
    model = declared(Atomic, environment=sb.Environment(crash_mode="clean"))()
    report = sb.deep_check(model, properties=["all_or_nothing"], crash_mode="abrupt", **CRASHES)
    assert report.verdict == "violated"
    assert "no effect" not in capsys.readouterr().err
