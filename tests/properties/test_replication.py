"""Every promise of `properties.replication`, in views that break it and in views that keep it."""

from typing import Any

import pytest
from attrs import evolve

from splitbrain.properties import replication as promised
from splitbrain.properties.election import a_working_leader_is_not_deposed
from splitbrain.properties.views.logs import ReplicaView
from splitbrain.spec.properties import Property
from splitbrain.spec.values import Id

N1, N2, N3 = (Id("n", number) for number in range(1, 4))


def view(id: Id, *terms: int, leads: bool = False, term: int = 1, commit: int = 0) -> ReplicaView:
    """A process whose log has entries of these terms."""
    log = tuple((entry, None) for entry in terms)
    committed = frozenset(enumerate(log[:commit], 1))
    return ReplicaView(id=id, leads=leads, term=term, log=log, committed=committed, version=commit)


def leader(id: Id, *terms: int, **more: Any) -> ReplicaView:
    return view(id, *terms, leads=True, **more)


def says(prop: Property, *args: object) -> bool | str:
    """Evaluate the property. Lists of views are given as tuples."""
    return prop.function(*args)


def committed(*entries: tuple[int, int, int]) -> frozenset[Any]:
    """Commitments, as (index, term of the entry, term in which it was committed)."""
    return frozenset((index, (entry, None), term) for index, entry, term in entries)


def test_a_match_index_never_falls() -> None:
    """Figure 2, matchIndex; it may be forgotten once it is committed, in another term, or by
    a former leader."""
    prop = promised.match_index_never_falls
    knows = evolve(leader(N1, 1, 1, commit=1), match=frozenset({(N2, 2)}))
    less = evolve(knows, match=frozenset({(N2, 1)}))
    none = evolve(knows, match=frozenset())
    for now, told in ((less, 1), (none, 0)):
        reason = f"n1 lowers its match index for n2 from 2 to {told}"
        assert says(prop, (knows,), (now,)) == reason
        for later in (evolve(now, term=2), evolve(now, leads=False)):
            assert says(prop, (knows,), (later,)) is True
        assert says(prop, (evolve(knows, leads=False),), (now,)) is True
    assert says(prop, (less,), (knows,)) is True
    assert says(prop, (knows,), (leader(N1, 1, 1, commit=2),)) is True


def test_an_entry_is_remembered_with_the_term_of_its_first_commit() -> None:
    update: Any = promised.entries_committed.update
    none, one = view(N1, 1, 2, term=2), view(N1, 1, 2, term=2, commit=1)
    seen = update(frozenset(), none, one)
    assert seen == committed((1, 1, 2))
    assert update(seen, None, view(N2, 1, 2, term=3, commit=2)) == committed((1, 1, 2), (2, 2, 3))
    assert update(seen, one, none) == seen
    assert update(frozenset(), None, none) == frozenset()
    assert update(seen, view(N2, 2), view(N2, 2, commit=1)) == committed((1, 1, 2), (1, 2, 1))


def test_reachability_properties() -> None:
    some = committed((1, 1, 1))
    for prop in (promised.an_entry_is_committed, promised.a_later_term_commits):
        assert says(prop, (), frozenset()) is False
    assert says(promised.an_entry_is_committed, (), some) is True
    assert says(promised.a_later_term_commits, (), some | committed((2, 1, 1))) is False
    assert says(promised.a_later_term_commits, (), some | committed((2, 2, 2))) is True
    assert says(promised.an_entry_is_appended, (view(N1, 1), leader(N2))) is False
    assert says(promised.an_entry_is_appended, (view(N1), leader(N2, 1))) is True
    for content, expected in ((None, False), ("no-op", False), (frozenset({N1}), True)):
        change = frozenset({(1, (1, content), 1)})
        assert says(promised.a_configuration_is_committed, (), change) is expected


def test_leader_append_only() -> None:
    check = promised.leader_append_only
    old = (leader(N1, 1, 1),)
    assert says(check, old, (leader(N1, 1, 1, 1),)) is True
    for log in ((1,), (), (1, 2)):
        broken = says(check, old, (leader(N1, *log),))
        assert broken == "n1 leads in term 1 and rewrites its log"
    assert says(check, old, (view(N1, 2),)) is True
    assert says(check, old, (leader(N1, 2, term=2),)) is True
    assert says(check, (view(N1, 1),), (leader(N1, 2),)) is True


@pytest.mark.parametrize(
    ("a", "b", "broken"),
    [
        ((1, 2), (1, 2), True),
        ((1,), (1, 2), True),
        ((1,), (2,), True),
        ((1, 2), (1, 3), True),
        ((1, 3), (2, 3), "n1 and n2 agree on the term of entry 2, but not on earlier entries"),
        (
            (1, 3, 3),
            (2, 3, 4),
            "n1 and n2 agree on the term of entry 2, but not on earlier entries",
        ),
    ],
)
def test_log_matching(a: Any, b: Any, broken: bool | str) -> None:
    assert says(promised.log_matching, (view(N1, *a), view(N2, *b))) == broken


def test_log_matching_compares_contents() -> None:
    other = ReplicaView(id=N2, log=((1, "x"),))
    assert says(promised.log_matching, (view(N1, 1), other)) != True  # noqa: E712
    assert says(promised.log_matching, (view(N1, 1), ReplicaView(id=N2))) is True


def test_leader_completeness() -> None:
    check, done = promised.leader_completeness, committed((2, 1, 2))
    assert says(check, (leader(N1, 1, 1, term=3), view(N2)), done) is True
    assert says(check, (leader(N1, term=2), leader(N2, term=1)), done) is True
    assert says(check, (view(N1, term=3),), done) is True
    for log in ((), (1,), (1, 2)):
        broken = says(check, (leader(N1, *log, term=3),), done)
        assert broken == (
            "n1 leads in term 3 without entry 2 of term 1, which was committed in term 2"
        )


def test_state_machine_safety() -> None:
    check = promised.state_machine_safety
    assert says(check, (), committed((1, 1, 1), (2, 1, 1))) is True
    broken = says(check, (), committed((1, 1, 1), (2, 1, 1), (2, 2, 2)))
    assert broken == "index 2 is committed with an entry of term 1 and one of term 2"
    views = (view(N1, 1), view(N2, 1, 1, commit=2), view(N3, 1, 2, commit=2))
    named = says(check, views, committed((1, 1, 1), (2, 1, 1), (2, 2, 2)))
    assert named == (
        "index 2 is committed with an entry of term 1 (by n2) and one of term 2 (by n3)"
    )


def test_committed_entries_are_durable() -> None:
    check, done = promised.committed_entries_are_durable, committed((1, 1, 1))
    assert says(check, (view(N1, 1), view(N2, 1, 2), view(N3)), done) is True
    broken = says(check, (view(N1, 1), view(N2, 2), view(N3)), done)
    assert broken == "entry 1 of term 1 is committed, and only n1 has it"
    nobody = says(check, (view(N1), view(N2)), done)
    assert nobody == "entry 1 of term 1 is committed, and no server has it"
    half = (view(N1, 1), view(N2))
    assert says(check, half, done) is not True
    outsider = evolve(view(N2), member=False)
    assert says(check, (view(N1, 1), outsider), done) is True


# -- leaders that work -----------------------------------------------------------------------


def test_a_working_leader_is_not_deposed() -> None:
    check = a_working_leader_is_not_deposed
    leads = ReplicaView(id=N1, leads=True, term=1, follows=N1)
    follows, silent = ReplicaView(id=N2, term=1, follows=N1), ReplicaView(id=N3, term=1)
    before = (leads, follows, silent)
    gone = (leads, evolve(follows, term=2, follows=None), silent)
    assert says(check, before, gone) == "n2 advances to term 2 while a majority follows n1"
    deposed = (evolve(leads, leads=False, term=2, follows=None), follows, silent)
    assert says(check, before, deposed) == "n1 advances to term 2 while a majority follows n1"
    assert says(check, before, (leads, follows, evolve(silent, term=2))) is True
    assert says(check, before, (leads, evolve(follows, follows=None), silent)) is True
    alone = (leads, evolve(follows, follows=None), silent)
    assert says(check, alone, (leads, evolve(follows, term=2), silent)) is True
