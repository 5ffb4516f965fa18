"""A pass may use the tables of an earlier one, but nothing that rests on its assumptions."""

import pytest

import splitbrain as sb
from splitbrain.semantics.system import System
from splitbrain.table.encoding import schema
from splitbrain.table.tabulate.tables import SystemTables
from tests.support.late_listeners import AnnouncesAtOnce


def reduced_check(**options):
    return sb.check(AnnouncesAtOnce(), properties=["never_gets_1"], reduce=True, **options)


def test_a_message_that_was_removed_wrongly_arrives_in_the_next_pass():
    assert reduced_check(engine="table").verdict == "violated"


@pytest.mark.parametrize(
    ("memo", "kind", "value"),
    [
        ("combinations", schema.MEMO_WORD, -1),
        ("combinations", schema.MEMO_STEP, -1),
        ("sights", schema.SIGHT_STEP, -1),
        ("combinations", schema.MEMO_JOIN, 7),
    ],
)
def test_the_results_of_properties_are_forgotten(memo, kind, value):
    tables = SystemTables(System.checking(AnnouncesAtOnce(), sb.Environment(), []))
    entries = getattr(tables.storage, memo)
    entries.put(kind, 1, 2, 7)
    assert 7 in entries.block.flat
    tables.begin_pass()
    assert entries.get(kind, 1, 2) == value
    assert (7 in entries.block.flat) == (value == 7)
