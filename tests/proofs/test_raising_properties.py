"""A property does not hold in a state in which it raises, or in which a view does."""

from random import Random
from textwrap import indent

import pytest

from splitbrain.proofs.walks import InstanceWalker, WalkState
from tests.proofs.support import EXAMPLE, EXAMPLE_PROOF, core_verdict, edited, load

MAJORITY = "2 * len(votes) > self.nodes"
DEFINITIONS = """
from splitbrain import invariant

@frozen
class Checked:
    ok: bool

    @property
    def value(self):
        assert self.ok

    def __str__(self):
        return {{True: "ok"}}[self.ok]

def rivals(a, b):
    return a.id != b.id and a.leads and b.leads

@invariant(fields=["leads"])
def one_leader(views):
    "At most one node leads."
    leaders = [view.id for view in views if view.leads]
    two = len(leaders) > 1
{}
    return True

@frozen
class MajorityVote"""
#: Each raises if and only if there are two leaders.
RAISING = (
    "assert len(leaders) <= 1, f'{leaders} lead'",
    "for a in views:\n for b in views:\n  if rivals(a, b):\n   raise ValueError",
    "for a in views:\n for b in views:\n  assert not rivals(a, b)",
    "x = [{False: 0}[rivals(a, b)] for a in views for b in views]",
    "x = any(Checked(not rivals(a, b)).value for a in views for b in views)",
    "x = sum({False: 0}[each] for each in (False, two))",
    "x = f'{Checked(not two).value}'",
    "x = sorted(views, key=lambda v: (0,)[two])",
    "x = [next(b for b in leaders if not two) for a in leaders]",
    "x = [max(b for b in leaders if not two) for a in leaders]",
    "x = [[b for b in leaders if not two][0] for a in leaders]",
    *(
        f"if two:\n {statement}"
        for statement in (
            "(x,) = leaders",
            "x = leaders[2]",
            "x = (0, 1)[len(leaders)]",
            "x = 1 // (len(leaders) - 2)",
            "x = {a: 0 for a in leaders}[None]",
            "x = leaders.index(None)",
            "x = list(zip((1, 2), (1,), strict=True))",
            "x = sorted([*leaders, None])",
            "x = max(views, key=lambda v: None)",
            "x = max(1, 2, default=0)",
            "x = leaders[::0]",
            "x = sum(('a',), '')",
            "x = {leaders}",
            "x = leaders in {1: 2}",
            "x = list(reversed(set(leaders)))",
            "x = list(enumerate([v for v in views if not two], None))",
            "x = leaders[:'a']",
            "x = [*None]",
            "x = f'{leaders:d}'",
            "x = f'{Checked(False)}'",
            "x = views[0] < LeaderView(id=None, leads=True)",
            "for a in leaders:\n  if not views[0].id.number:\n   y = a\n x = y",
        )
    ),
)
#: Each raises in the view of a node with nine votes.
RAISING_VIEWS = (
    "assert len(s.votes) < 9",
    "if len(s.votes) == 9:\n raise ValueError",
    "x = [{False: 0}[len(s.votes) == 9] for vote in s.votes]",
    "x = s.log[len(s.votes) // 9]",
    "x = 1 % (len(s.log) + len(s.votes) - 10)",
    "x = max(s.log[len(s.votes) // 9 :])",
    "x = s.log[:: len(s.votes) - 9]",
    "x = [entry.value for entry in s.log if len(s.votes) == 9]",
    "x = [str(entry) for entry in s.log if len(s.votes) == 9]",
    "if len(s.votes) == 9:\n return LeaderView(id=s.id, leads=s.leads, term=[])",
)
HARMLESS = (
    "x = [a.term for a in views]",
    "x = views[0] == evolve(views[0], leads=False)",
    "x = f'{leaders} lead, {len(leaders)} in all'",
    "x = leaders[0] if leaders else None",
    "x = sorted(leaders)[:2], max(leaders, default=None), len(set(leaders)), views[0].id.number",
    "x = [a != b and a is not b for _, a in enumerate(views) for b in reversed(views)]",
)


def subject(folder, check="assert not two", view="pass", quorum=MAJORITY):
    edits = {
        "@frozen\nclass MajorityVote": DEFINITIONS.format(indent(check, " " * 4)),
        "        return LeaderView": f"{indent(view, ' ' * 8)}\n        return LeaderView",
        "    asking: bool": "    log: tuple = ()\n    asking: bool",
        "return Node(id)": "return Node(id, log=(Checked(False),))",
        MAJORITY: quorum,
    }
    return load(folder, edited(EXAMPLE, edits))


def verdict(module):
    return core_verdict(module.MajorityVote(), "one_leader", EXAMPLE_PROOF)


def assert_python_raises(module, leaders):
    walker = InstanceWalker(module.MajorityVote(nodes=9), False, Random(0))
    votes = frozenset(walker.processes)
    log = (module.Checked(False),)
    nodes = [module.Node(id, None, votes, log, leads=id.number <= leaders) for id in sorted(votes)]
    assert not walker.satisfies(WalkState(tuple(nodes), frozenset(), ()), module.one_leader)


@pytest.mark.release
@pytest.mark.parametrize("check", RAISING)
def test_a_property_that_raises_from_six_nodes_is_not_proved(tmp_path, check):
    module = subject(tmp_path, check, quorum=f"{MAJORITY} or len(votes) >= 3")
    assert_python_raises(module, leaders=2)
    # Without lemmas, so that a lemma about the quorum is not the reason.
    empty = tmp_path / "empty.proof"
    empty.write_text('{"format": "splitbrain-proof", "version": 1, "lemmas": []}', encoding="utf-8")
    assert core_verdict(module.MajorityVote(), "one_leader", empty) == "not proved"


@pytest.mark.parametrize("view", RAISING_VIEWS)
def test_a_view_that_raises_prevents_a_proof(tmp_path, view):
    module = subject(tmp_path, view=view)
    assert_python_raises(module, leaders=1)
    assert verdict(module) == "not proved"


# The lemmas do not suffice for the three that pick from a collection which may be empty.
@pytest.mark.release
@pytest.mark.parametrize("check", RAISING[:8] + RAISING[11:12] + HARMLESS)
def test_an_unreachable_exception_allows_a_proof(tmp_path, check):
    view = "x = [entry.ok for entry in s.log[: len(s.log) - 1]]"
    assert verdict(subject(tmp_path, f"{check}\nassert not two", view)) == "proved"
