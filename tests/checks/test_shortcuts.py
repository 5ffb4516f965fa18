"""A shortcut saves states, and changes no verdict."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.loading.transfer import MARK
from splitbrain.properties.election import one_vote_per_term
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.search import thresholds

N1, N2 = sb.ids("n", 2)


@pytest.fixture(autouse=True)
def always_deferring(monkeypatch):
    monkeypatch.setattr(thresholds, "DEFERRED_TRIAL_STATES", 10**9)


@frozen
class Node:
    id: sb.Id
    count: int = 0


@frozen
class Ping:
    pass


def voters(*votes, view_id=None):
    """Each node goes through these pairs of a term and a candidate."""

    @frozen
    class Voters(sb.Protocol[Node]):
        properties = (one_vote_per_term,)

        def initial(self, id):
            return Node(id)

        @sb.timeout()
        def advance(self, s):
            later = range(s.count + 1, len(votes))
            return tuple(sb.Outcome(evolve(s, count=each)) for each in later)

        @sb.upon(Ping)
        def ping(self, s, msg, src):
            return sb.Outcome(s)

        def view(self, s):
            term, voted = votes[s.count]
            return LeaderView(id=view_id or s.id, term=term, voted=s.id if view_id else voted)

    return Voters(nodes=2)


def test_kept_votes_need_no_history():
    model = voters((0, None), (1, N1), (2, N2))
    reduced = sb.check(model, reduce=True)
    assert reduced.verdicts == {"one_vote_per_term": "holds"}
    assert (reduced.distinct, sb.check(model).distinct) == (9, 16)


@pytest.mark.parametrize(
    ("model", "verdict"),
    [
        (voters((1, N1), (1, N2)), "violated"),
        (voters((1, N1), (2, None), (1, N2)), "violated"),
        (voters((1, N1), view_id=N1), "violated"),
        (voters((1, N1), (1, None)), "holds"),
        (voters((1, None), (2, None)), "vacuous"),
    ],
)
def test_the_history_decides_if_the_stronger_property_does_not(model, verdict):
    assert sb.check(model, reduce=True).verdicts == {"one_vote_per_term": verdict}


@pytest.mark.parametrize(("term", "voted"), [(1, None), (1, N2), (0, N1), (None, N1)])
def test_a_step_that_could_lead_to_a_second_vote(term, voted):
    old = LeaderView(id=N1, term=1, voted=N1)
    new = LeaderView(id=N1, term=term, voted=voted)
    assert one_vote_per_term.implied_by.function((old,), (new,)) is not True


def test_a_changed_copy_of_the_property_gets_no_shortcut():
    one_vote = evolve(one_vote_per_term, function=lambda views, given: len(given) < 2)

    @frozen
    class Strict(type(voters((0, None), (1, N1)))):
        properties = (one_vote,)

    assert sb.check(Strict(nodes=2), reduce=True).verdict == "violated"


def test_the_order_of_sets_is_still_verified_in_this_process(command, monkeypatch, tmp_path):
    monkeypatch.delenv(MARK)
    monkeypatch.chdir(tmp_path)
    command("new", "votes")
    file = tmp_path / "votes.py"
    text = file.read_text().replace("one_leader", "one_vote_per_term")
    file.write_text(text.replace("id=s.id,", "id=s.id, voted=s.voted, term=list({1, 2})[0],"))
    assert command("check", file, "--nodes=2", "--reduce") == 75
    assert "order" in command.err


@sb.invariant(over="process")
def counts_to_one(view):
    """No count exceeds one."""
    return view.count <= 1


@sb.at_rest()
def all_have_counted(views):
    """Every node has counted."""
    return all(view.count for view in views)


@frozen
class Teller(sb.Protocol[Node]):
    may_omit: bool = False

    environment = sb.Environment(network="set")
    properties = (counts_to_one, all_have_counted)

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: s.id == N1 and not s.count)
    def tell(self, s):
        sends = sb.Outcome(evolve(s, count=1), [sb.Send(N2, Ping())])
        return (sends, sb.Outcome(sends.state)) if self.may_omit else sends

    @sb.upon(Ping)
    def ping(self, s, msg, src):
        return sb.Outcome(evolve(s, count=1))


def test_a_search_with_deferred_replies_never_decides_a_quiescent_property():
    report = sb.check(Teller(nodes=2), reduce=True)
    deferring = [each for each in report.report.searches if "deferred-replies" in each.reductions]
    assert (report.verdict, [each.properties for each in deferring]) == (
        "holds",
        [("counts_to_one",)],
    )


def test_a_state_that_is_quiescent_because_less_was_sent():
    report = sb.check(Teller(nodes=2, may_omit=True), reduce=True)
    assert report.verdicts["all_have_counted"] == "violated"
