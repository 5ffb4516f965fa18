"""Every format shows exactly the links that are cut, for as long as they are."""

from itertools import permutations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain import Simulation
from splitbrain.models.raft.model import Raft
from splitbrain.traces.diagrams.drawing import draw
from splitbrain.traces.diagrams.html import to_html
from splitbrain.traces.diagrams.mermaid import to_mermaid
from splitbrain.traces.formats import schedule
from splitbrain.traces.partitions import cut_links, partitions
from splitbrain.traces.text.trace_text import trace_text
from tests.support.pictures import assert_clean

LANES = tuple("abcde")
CUTS = st.frozensets(st.sampled_from([*permutations(LANES, 2)]))


def two_links():
    sim = Simulation(Raft(nodes=5), partitions=2, cuts=("intersecting",))
    sim.partition("n1", "n5")
    sim.timeout("n1")
    sim.partition("n2", "n5")
    sim.timeout("n2")
    sim.heal()
    sim.timeout("n3")
    return sim


@pytest.mark.release
@settings(max_examples=60, deadline=None)
@given(st.lists(CUTS | CUTS.map(lambda cut: frozenset(permutations(LANES, 2)) - cut), max_size=5))
def test_walls_and_links_are_exactly_the_blocked_pairs_in_every_row(blocked):
    for row, cut in enumerate(blocked):
        walls = [w for p in partitions(LANES, blocked) if p.first <= row <= p.last for w in p.walls]
        links = [link for link in cut_links(LANES, blocked) if link.first <= row <= link.last]
        assert frozenset().union(*(part.pairs for part in (*walls, *links))) == cut


def test_a_link_joins_its_own_ends_and_outlasts_the_next_cut():
    picture = draw(two_links().trace())
    assert_clean(picture)
    lanes = {x: lane for lane, x in picture.columns}
    lines = {r: [x.points for x in picture.lines if x.role == r] for r in ("wall", "link", "bar")}
    assert lines["wall"] == []
    assert [[lanes[x] for x, _ in ends] for ends in lines["link"]] == [["n1", "n5"], ["n2", "n5"]]
    top, bottom = picture.rows[5]
    assert [top < end[1] < bottom for _, end in lines["bar"]] == [True, True]


def test_no_text_says_that_a_process_sees_one_that_it_is_cut_off_from():
    trace = two_links().trace()
    for text in schedule.dump(trace), trace_text(trace), to_mermaid(trace), to_html(trace):
        assert "n2 n3 n4 see both" in " ".join(text.replace("<br/>", " ").split())
        assert "n1 n3 n4 see" not in " ".join(text.replace("<br/>", " ").split())


def test_the_line_of_an_earlier_release_still_names_the_second_cut():
    text = schedule.dump(two_links().trace())
    old = text.replace("n2 ↔ n5 blocked\n", "n2 ↔ n5 blocked; n1 n3 n4 see both\n")
    assert old != text
    assert Simulation.from_trace(schedule.load(old)).state == two_links().state
