"""Huge integers, long values and deep values reach every output, and are read back."""

from decimal import Decimal
from pathlib import Path

import graphviz
import pytest

from splitbrain.spec.values import DEEPEST
from splitbrain.traces.diagrams.dot import quoted
from splitbrain.traces.plain import plain
from tests.support.cli_samples import Command
from tests.support.event_graphs import parsed

MODEL = '''
from attrs import evolve, frozen

import splitbrain as sb


def chain(levels, end=0):
    for _ in range(levels):
        end = (end,)
    return end


@frozen
class Node:
    id: sb.Id
    term: object = 0
    leads: bool = False


@frozen
class Gift:
    term: object


@sb.invariant()
def one_leader(nodes):
    """Not both lead."""
    return not all(node.leads for node in nodes)


@frozen
class Large(sb.Protocol[Node]):
    nodes: int = 2
    properties = (one_leader,)

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: s.id.number == 1 and not s.leads)
    def begin(self, s):
        return sb.Outcome(Node(s.id, VALUE, True), sb.to(self.others(s), Gift(VALUE)))

    @sb.upon(Gift)
    def gift(self, s, msg):
        return sb.Outcome(evolve(s, term=msg.term, leads=True))
'''
HUGE = "7**6000"
#: A message lies in an envelope.
DEEP = f"chain({DEEPEST - 2})"
LONG = "'é' * 9000"
FAST = ("--engine", "reference")


def model(folder: Path, value: str, text: str = MODEL) -> str:
    (folder / "large.py").write_text(text.replace("VALUE", value), encoding="utf-8")
    return f"{folder / 'large.py'}:Large"


@pytest.mark.release
@pytest.mark.parametrize("value", [HUGE, LONG, DEEP])
def test_every_format_is_written_and_replays(command: Command, tmp_path: Path, value: str) -> None:
    name = model(tmp_path, value)
    endings = ("trace", "json", "svg", "html", "mmd", "txt", "dot")
    files = [tmp_path / f"run.{ending}" for ending in endings]
    assert command("check", name, *FAST, *(f"--out={file}" for file in files)) == 12
    assert not command.err and all(file.exists() for file in files)
    for file in files[:2]:
        assert command("replay", file, "--model", name) == 0
    assert len(parsed(files[-1].read_text(encoding="utf-8"))) == 4


def test_a_change_deep_in_a_value_fails_the_replay(command: Command, tmp_path: Path) -> None:
    file = tmp_path / "run.json"
    name = model(tmp_path, "chain(60, 'old')")
    assert command("check", name, *FAST, "--out", file) == 12
    file.write_text(file.read_text().replace('\\"old\\"', '\\"new\\"'))
    assert command("replay", file, "--model", name) != 0
    assert "differs" in command.out + command.err


@pytest.mark.parametrize("levels", [DEEPEST, 600])
def test_a_deeper_value_is_an_error_of_the_model(
    command: Command, tmp_path: Path, levels: int
) -> None:
    assert command("check", model(tmp_path, f"chain({levels})"), *FAST) == 75
    told = " ".join((command.out + command.err).split())
    assert "Large.begin returned a value" in told and f"more than {DEEPEST} levels" in told


def test_a_huge_argument_does_not_hide_an_error(command: Command, tmp_path: Path) -> None:
    text = MODEL.replace("term=msg.term,", "term=msg.term // 0,")
    assert command("check", model(tmp_path, HUGE, text), *FAST) == 75
    assert "ZeroDivisionError" in command.out


def test_huge_numbers_keep_their_digits_and_their_order() -> None:
    huge = 7**6000
    small, large = plain(frozenset({huge * 10, huge}))["#set"]
    assert (Decimal(small["#bigint"]), Decimal(large["#bigint"])) == (huge, huge * 10)


@pytest.mark.parametrize("value", [LONG, "tuple(range(5000))"])
def test_a_state_graph_has_a_long_value_in_its_tooltip(
    command: Command, tmp_path: Path, value: str
) -> None:
    file = tmp_path / "states.dot"
    assert command("graph", model(tmp_path, value), "--out", file) == 0
    state = parsed(file.read_text(encoding="utf-8")).nodes["1"]
    assert f"n1 term: {eval(value)}\n" in state["tooltip"]
    assert len(state["label"]) < 9000


@pytest.mark.parametrize("text", ["<b>", "\U0001f600" * 5000, 'x\\"' * 9000], ids=len)
def test_graphviz_reads_any_string(text: str) -> None:
    graph = graphviz.Digraph()
    graph.node("a", tooltip=quoted(text))
    assert parsed(graph.source).nodes["a"]["tooltip"] == text.replace("\\", "\\\\")
