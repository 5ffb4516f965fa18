"""`check --profile` names the function that takes the time."""

import json
import signal

import pytest

from splitbrain import ids
from splitbrain.cli.options import call_fields
from splitbrain.cli.options.call_fields import CallLog, Field
from splitbrain.semantics.calls.invoke import HandlerCall
from tests.support.counting import Node

MODEL = """
from splitbrain import invariant
from tests.support import counting as base

@invariant()
def costly(views):
    "Always true."
    return sum(range({costly})) >= 0

@base.frozen
class Slow(base.Counting):
    properties = (costly,)

    def tick(self, s):
        sum(range({tick}))
        return super().tick(s)
"""


@pytest.mark.parametrize("name", ["costly", "tick"])
def test_the_costly_function_is_listed(command, tmp_path, name):
    file = tmp_path / "slow.py"
    file.write_text(MODEL.format_map({"costly": 0, "tick": 0, name: 300_000}))
    assert command("check", file, "--profile", "--json") == 0
    assert json.loads(command.out)["verdict"] == "holds"
    assert next(line for line in command.err.splitlines() if "slow.py:" in line).endswith(name)
    assert signal.getitimer(signal.ITIMER_PROF) == (0, 0)


@pytest.mark.parametrize("engine", ["reference", "table"])
def test_the_fields_of_a_handler_are_listed(command, tmp_path, engine):
    file = tmp_path / "slow.py"
    file.write_text(MODEL.format(costly=0, tick=0))
    assert command("check", file, "--profile", "--set", "most=5", "--engine", engine) == 0
    title, _, *rows = command.err.partition("\n\n")[2].splitlines()
    # Each of 3 processes ticks in 5 terms.
    assert "Slow.tick" in title
    assert title.endswith(" 15 distinct")
    assert [row.split() for row in rows] == [["3", "5", "s.term"], ["5", "3", "s.id"]]
    assert not HandlerCall.observers


def test_a_field_of_the_replies_is_ignored_in_all_of_them():
    n1, n2, n3 = ids("n", 3)
    log = CallLog(lambda s, votes: ())
    for at in range(18):
        votes = {n2: Node(n2, at % 3), n3: Node(n3, at // 3 % 3)}
        log.add((Node(n1, at // 9), votes))
        votes.clear()
    distinct, fields = log.analyse()
    assert (distinct, *fields[:2]) == (18, Field("votes[*].term", 2, 3), Field("s.term", 9, 2))


def test_only_the_first_calls_are_kept_and_compared_exactly(monkeypatch):
    monkeypatch.setattr(call_fields, "KEPT", 3)
    log = CallLog(lambda *arguments: ())
    for message in (1,), (True,), (1,), (2,):
        log.add((None, message))
    assert (log.count, *log.analyse()) == (4, 2, [Field("argument 2", 1, 2)])
