"""`@poll(select=...)`: the handler receives a part of each reply."""

import pytest
from attrs import evolve, frozen

from splitbrain import Outcome, check, not_inherited, poll
from splitbrain.errors import ModelError, UnsoundError
from splitbrain.spec.protocol import handlers
from splitbrain.spec.signatures import check_signatures
from splitbrain.table.tabulate import tables
from splitbrain.table.tabulate.handlers import HandlerTables
from tests.support.counting import Counting, engines


@frozen
class Whole(Counting):
    """A process falls back to term 0 if two peers are ahead of it."""

    def term(self, s):
        return s.term

    @poll(reply=term)
    def reset(self, s, replies):
        ahead = sum(term > s.term for term in replies.values())
        return Outcome(evolve(s, term=0)) if ahead > 1 else ()


@frozen
class Selecting(Whole):
    def ahead(self, s, peer, term):
        return False if term > s.term else None

    @poll(reply=Whole.term, select=ahead)
    def reset(self, s, replies):
        assert all(reply is False for reply in replies.values())
        return Outcome(evolve(s, term=0)) if len(replies) > 1 else ()


def selecting(ahead):
    return type("Variant", (Selecting,), {"ahead": ahead})


@pytest.mark.release
@engines
@pytest.mark.parametrize("options", [{}, {"symmetry": True}, {"drops": 1, "crashes": 1}])
def test_a_selection_gives_the_same_search(engine, options):
    whole, selected = (check(cls(), engine=engine, **options) for cls in (Whole, Selecting))
    selected.assert_holds()
    assert selected.report.exploration.counts == whole.report.exploration.counts


@pytest.mark.parametrize("bits", [tables.REPLY_BITS, 3], ids=["packed", "chained"])
def test_the_table_has_one_entry_for_each_combination_of_selected_parts(monkeypatch, bits):
    monkeypatch.setattr(tables, "REPLY_BITS", bits)
    replies = set()
    polled = HandlerTables._polled

    def recorded(self, heard, *poll):
        replies.update(reply for _, reply in heard)
        return polled(self, heard, *poll)

    monkeypatch.setattr(HandlerTables, "_polled", recorded)
    counts = check(Selecting(), engine="table").report.exploration.counts
    assert counts == check(Whole(), engine="reference").report.exploration.counts
    assert replies == {False}


@pytest.mark.ci
@engines
def test_symmetry_is_verified_for_a_selection(engine):
    model = selecting(lambda self, s, peer, term: False if peer > s.id else None)()
    with pytest.raises(UnsoundError, match="ahead"):
        check(model, engine=engine, symmetry=True)


@engines
@pytest.mark.parametrize(
    ("ahead", "message"),
    [
        (lambda self, s, peer, term: 1 // (2 - term) > 5, "ZeroDivisionError"),
        (lambda self, s, peer, term: [term], "cannot be part of a state"),
    ],
)
def test_a_faulty_selection_fails_in_its_poll(engine, ahead, message):
    with pytest.raises(AssertionError, match=rf"(?s)reset.*{message}"):
        check(selecting(ahead)(), engine=engine).assert_holds()


def test_the_signature_of_a_selection_is_checked():
    with pytest.raises(ModelError, match="s, peer, reply"):
        check_signatures(selecting(lambda self, s, term: None))


def test_a_selection_needs_a_reply():
    with pytest.raises(ModelError, match="add reply="):
        poll(select=Selecting.ahead)


def test_a_subclass_must_assign_a_selection_that_is_not_inherited():
    def selection(base, **body):
        return handlers(frozen(type("Child", (base,), body)))[-1].select

    base = selecting(not_inherited(lambda self, s, peer, term: None))
    assert selection(Selecting) == selection(base, ahead=base.ahead) == "ahead"
    assert selection(base) == ""


@pytest.mark.ci
def test_a_poll_of_a_subclass_keeps_the_selection_that_it_names():
    base = selecting(not_inherited(lambda self, s, peer, term: None))
    base.ahead.__name__ = "ahead"

    @frozen
    class Own(base):
        @poll(reply=base.term, select=base.ahead)
        def reset(self, s, replies):
            return Outcome(evolve(s, term=3)) if replies else ()

    check(Own()).assert_holds()
    check(type("Child", (Own,), {})()).assert_holds()
