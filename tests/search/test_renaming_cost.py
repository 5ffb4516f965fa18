"""A search with deferred replies gives up a symmetry that costs far more than it stores."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.search import thresholds

GROUPS = tuple(sb.ids(kind, 3) for kind in "abc")
COLLECTOR = sb.Id("collector", 0)


@frozen
class Hello:
    pass


@frozen
class Node:
    id: sb.Id
    has_greeted: bool = False
    #: For each group, its first two members that were heard, in their order.
    heard: tuple[tuple[sb.Id, ...], ...] = ((), (), ())


@sb.invariant(over="process")
def hears_few(node):
    return all(len(members) <= 2 for members in node.heard)


@frozen
class Collecting(sb.Protocol):
    """The last local states of the collector have 216 renamings."""

    environment = sb.Environment(network="set")
    properties = (hears_few,)

    def processes(self):
        return (COLLECTOR, *sum(GROUPS, ()))

    def symmetric(self):
        return GROUPS

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: s.id != COLLECTOR and not s.has_greeted)
    def greet(self, s):
        return sb.Outcome(evolve(s, has_greeted=True), [sb.Send(COLLECTOR, Hello())])

    @sb.upon(Hello)
    def hear(self, s, msg, src):
        group = "abc".index(src.kind)
        is_due = group == 0 or len(s.heard[group - 1]) == 2
        if not is_due or src in s.heard[group] or len(s.heard[group]) == 2:
            return sb.Outcome(s)
        heard = [*s.heard]
        heard[group] += (src,)
        return sb.Outcome(evolve(s, heard=tuple(heard)))


MODEL = f"{__file__}:Collecting"


@pytest.fixture
def few_free_renamings(monkeypatch):
    monkeypatch.setattr(thresholds, "FREE_RENAMINGS", 100)


@pytest.mark.release
def test_a_small_search_keeps_its_symmetry(command):
    report = command.json("check", MODEL, "--reduce")
    assert (report["verdict"], report["symmetry"]) == ("holds", True)


@pytest.mark.usefixtures("few_free_renamings")
def test_a_costly_symmetry_is_dropped_and_the_report_says_so(command):
    assert command("check", MODEL, "--reduce") == 0
    assert "not applied: symmetry, because the 216 renamings" in command.out
    assert "reductions: dead-messages, deferred-replies" in command.out


@pytest.mark.release
@pytest.mark.usefixtures("few_free_renamings")
def test_a_symmetry_that_the_user_has_named_is_kept(command):
    report = command.json("check", MODEL, "--reduce", "--symmetry")
    assert (report["verdict"], report["symmetry"]) == ("holds", True)
