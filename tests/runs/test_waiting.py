"""The final table of a violation at rest shows who waits for whom."""

import pytest

import splitbrain as sb
from splitbrain.properties.messages import no_stuck_messages
from splitbrain.runs.explanations import waiting
from splitbrain.traces.wording.story import story
from splitbrain.traces.wording.summary import final_table_lines
from tests.support.lock_server import Unreleased, with_property


def table(prop, **world):
    report = sb.check(with_property(Unreleased, prop)(), **world)
    return final_table_lines(story(report.traces[prop.name]))


def nobody_asks(nodes):
    return not any(node.has_asked for node in nodes)


def is_granted(nodes):
    return bool(nodes[0].holder) or not all(node.has_asked for node in nodes[1:])


@pytest.mark.parametrize("kind", [sb.at_rest, sb.eventually_always])
def test_the_table_adds_the_refused_message_and_what_its_handler_reads(kind):
    assert table(kind()(nobody_asks))[2:] == [
        "holder: n1 = n2 | n2 = none | n3 = none",
        "is_open: n1 = true | n2 = true | n3 = true",
        "undelivered messages: n1 = Acquire from n3 (refused)",
    ]


def test_the_table_of_an_invariant_has_only_what_it_reads():
    assert len(table(sb.invariant()(nobody_asks))) == 2


def test_a_message_behind_a_cut_is_not_called_refused():
    last = table(sb.at_rest()(is_granted), partitions=1)[-1]
    assert last.endswith("n1 = Acquire from n2 (link cut), Acquire from n3 (link cut)")


def test_a_property_of_messages_gets_the_best_fields(monkeypatch):
    monkeypatch.setattr(waiting, "MOST_FIELDS", 1)
    names = [line.partition(":")[0] for line in table(no_stuck_messages)]
    assert names == ["Final state, at rest", "holder", "undelivered messages"]
