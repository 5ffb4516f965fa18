"""Without a majority, a lack of progress is excused, but a conflict is not."""

from itertools import product
from typing import NamedTuple

import pytest

from splitbrain import Id, at_rest, eventually_always, history, ids
from splitbrain.semantics.property_forms.excuses import with_majority
from splitbrain.spec.properties import Observation, Situation
from tests.support.counting import Counting, Node, engines, variant
from tests.support.quorums import ALL, HALF, RETRIES, write_pings

NODES = ids("n", 4)
SPLIT = Situation(cut=frozenset(product(NODES[:2], NODES[2:])))
KINDS = ("at_rest", "recoverable(healed=False)", "eventually_always", "infinitely_often")
EXCUSED = ("--property", "goal_with_majority")
STEPS_DOWN = (
    "@upon(DiskFailed)\ndef fail(self, s):\n    return Outcome(Node(s.id, is_broken=True))\n"
)


def exactly_one(nodes):
    return sum(node.term for node in nodes) == 1


def at_most_one(nodes):
    return sum(node.term for node in nodes) <= 1


def few_lack_one(nodes):
    return sum(not node.term for node in nodes) <= len(nodes) // 2


def unpacked(nodes):
    a, b, c, d = nodes
    return a.term + b.term + c.term + d.term == 1


def with_own_quorum(nodes):
    return len(nodes) < 3 or exactly_one(nodes)


def one_reaches_half(nodes):
    terms = [node.term for node in nodes if node.term]
    return len(terms) == 1 and 2 * terms[0] <= len(nodes)


def majority_agrees(nodes):
    terms = [node.term for node in nodes]
    return any(2 * terms.count(term) > len(nodes) for term in terms)


def majority_has_one_leader(nodes):
    return majority_agrees(nodes) and any(node.term for node in nodes)


def none_too_high(nodes):
    return all(node.term < 3 for node in nodes)


def begun_means_finished(nodes):
    terms = {node.term for node in nodes}
    return 1 not in terms or 2 in terms


@pytest.mark.parametrize(
    ("function", "terms", "is_excused"),
    [
        (exactly_one, (0, 0, 0, 0), True),
        (exactly_one, (1, 0, 1, 0), False),
        (at_most_one, (1, 1, 0, 0), False),
        (at_most_one, (1, 1, 1, 1), False),
        (few_lack_one, (0, 0, 0, 0), True),
        (one_reaches_half, (2, 0, 2, 0), False),
        (majority_agrees, (1, 1, 2, 2), True),
        (majority_has_one_leader, (1, 1, 2, 2), True),
        (none_too_high, (3, 0, 0, 0), False),
        (begun_means_finished, (1, 0, 0, 0), True),
        (unpacked, (0, 0, 0, 0), True),
        (unpacked, (1, 0, 1, 0), False),
        (with_own_quorum, (0, 0, 0, 0), True),
        (with_own_quorum, (1, 0, 1, 0), False),
    ],
)
def test_an_even_split_excuses_only_a_lack_of_progress(function, terms, is_excused):
    views = tuple(map(Node, NODES, terms))
    prop = with_majority(at_rest(function), Counting(nodes=4))
    assert not function(views)
    assert prop.function(views, SPLIT) is is_excused


def test_a_rival_of_the_initial_leader_is_not_excused():
    model = variant(initial=lambda self, id: Node(id, int(id == NODES[0])))(nodes=4)
    holds = with_majority(at_rest(exactly_one), model).function
    assert not holds(tuple(map(Node, NODES, (1, 0, 1, 0))), SPLIT)
    assert holds(tuple(map(Node, NODES, (0, 0, 0, 0))), SPLIT)


def test_each_side_may_hold_by_another_rule():
    """The first side needs the size of the cluster, and the second the absence of the first."""
    model = variant(initial=lambda self, id: Node(id, 2 * (id == NODES[0])))(nodes=4)
    holds = with_majority(at_rest(one_reaches_half), model).function
    assert not holds(tuple(map(Node, NODES, (2, 0, 1, 0))), SPLIT)


def test_two_leaders_on_one_side_violate_a_liveness_property():
    prop = with_majority(eventually_always(at_most_one), Counting(nodes=4))
    assert not prop.excuse.applies(
        Observation(tuple(map(Node, NODES, (1, 1, 0, 0))), (), (), SPLIT)
    )


def test_a_conflict_in_a_history_is_not_excused():
    class View(NamedTuple):
        id: Id
        term: int

    @history(frozenset())
    def leaders(seen, before, after):
        return seen | {after.id} if after.term else seen

    @at_rest(folds=[leaders])
    def one_ever_leads(nodes, leaders):
        return len(leaders) == 1

    holds = with_majority(one_ever_leads, Counting(nodes=4)).function
    assert not holds(tuple(map(View, NODES, (1, 0, 1, 0))), frozenset(NODES[::2]), SPLIT)
    assert holds(tuple(map(View, NODES, (0, 0, 0, 0))), frozenset(), SPLIT)


@pytest.mark.ci
@engines
@pytest.mark.parametrize("kind", KINDS)
def test_an_even_split_excuses_no_leader_but_not_two(tmp_path, command, kind, engine):
    trace = tmp_path / "run.trace"
    options = (*EXCUSED, "--nodes", 2, "--partitions", 1, "--engine", engine, "--out", trace)
    assert command("check", write_pings(tmp_path / "right", kind=kind), *options) == 0
    half = write_pings(tmp_path / "half", HALF, kind=kind)
    assert command("check", half, *options) in (12, 13)
    assert "if world.down" not in command.out
    assert command("replay", trace, "--model", half) == 0


@pytest.mark.ci
@engines
def test_retries_without_a_majority_are_not_suspected(tmp_path, command, engine):
    model = write_pings(tmp_path, RETRIES, kind="recoverable(healed=False)")
    assert (
        command("check", model, *EXCUSED, "--nodes", 2, "--partitions", 1, "--engine", engine) == 0
    )


@pytest.mark.ci
@engines
@pytest.mark.parametrize("kind", KINDS[:3])
def test_a_failed_disk_counts_as_a_lost_member(tmp_path, command, kind, engine):
    options = ("--failed-disks", 2, "--engine", engine)
    model = write_pings(tmp_path / "right", STEPS_DOWN, kind=kind)
    assert command("check", model, *options) in (12, 13)
    assert command("check", model, *options, *EXCUSED) == 0
    needs_all = write_pings(tmp_path / "all", STEPS_DOWN + ALL, kind=kind)
    assert command("check", needs_all, *options, *EXCUSED) in (12, 13)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("search", "code"),
    [
        (["dfs", "--engine", "table"], 0),
        (["random", "--engine", "table", "--walks", 50], 20),
        (["hunt", "--walks", 20], 20),
    ],
)
def test_every_search_passes_over_a_state_that_disks_excuse(tmp_path, command, search, code):
    model = write_pings(tmp_path, STEPS_DOWN)
    assert command("check", model, *EXCUSED, "--failed-disks", 2, "--search", *search) == code


@pytest.mark.ci
def test_a_checkpoint_does_not_resume_with_other_voters(tmp_path, command):
    options = (*EXCUSED, "--crashes", 2)
    folder = tmp_path / "checkpoint"
    command("check", write_pings(tmp_path), *options, "--checkpoint", folder, "--max-states", 3)
    model = write_pings(tmp_path, above="@tolerates(voters=())")
    assert command("check", model, *options, "--resume", folder) == 2
    assert "no voters" in command.err
