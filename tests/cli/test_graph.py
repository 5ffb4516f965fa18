"""`splitbrain graph`: the state graph as a picture, and as data that the usual libraries read."""

import json
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import networkx as nx
import pytest

from tests.support.cli_samples import Command, write_model
from tests.support.processes import HUNG

RAFT = ("benchmarks/models/raft_election.py:RaftElection", "--set", "max_term=1")
#: Known from the TLA+ and Promela twins of the model: 3 servers, 1 term.
STATES, TRANSITIONS = 123, 294

needs_graphviz = pytest.mark.skipif(not shutil.which("dot"), reason="Graphviz is not installed")


def written(command: Command, file: Path, *args: Any) -> nx.MultiDiGraph[int]:
    """The graph that a command writes as JSON."""
    assert command("graph", *args, "--out", file) == 0
    graph: nx.MultiDiGraph[int] = nx.node_link_graph(json.loads(file.read_text()), edges="edges")
    assert graph.is_directed() and graph.is_multigraph()
    return graph


def test_graphml_has_values_with_their_types(command: Command, tmp_path: Path) -> None:
    file = tmp_path / "raft.graphml"
    assert command("graph", *RAFT, "--out", file) == 0
    assert command.out == f"{STATES} states, {TRANSITIONS} transitions: {file}\n"
    graph = nx.read_graphml(file, force_multigraph=True)
    assert (len(graph), graph.number_of_edges()) == (STATES, TRANSITIONS)
    assert [n for n, initial in graph.nodes(data="initial") if initial] == ["0"]
    assert max(nx.single_source_shortest_path_length(graph, "0").values()) == 6
    start = graph.nodes["0"]
    assert (start["processes.n1.term"], start["processes.n1.role"]) == (0, "FOLLOWER")
    assert "processes.n1.voted_for" not in start  # nobody
    assert json.loads(start["processes.n1.votes"]) == {"#set": []}
    assert {a for _, _, a in graph.edges(data="name")} == {
        *("election_timeout", "RequestVote", "Vote", "become_leader", "restart"),
    }
    terms = {a for _, _, a in graph.edges(data="envelope.message.term") if a is not None}
    assert terms == {1}


def test_json_has_data_and_the_shortest_way_to_a_violation(
    command: Command, tmp_path: Path
) -> None:
    ring = write_model(tmp_path)
    graph = written(command, tmp_path / "ring.json", ring, "--set", "keep=true")
    assert graph.nodes[0]["processes"]["n1"] == {"holds": True, "passed": 0}
    assert graph.nodes[0]["leads"] == {"n1": "term 1"}
    way = [node for node, marked in graph.nodes(data="on_counterexample") if marked]
    steps = [label for *_, label, on in edges(graph, "label", "on_counterexample") if on]
    assert steps == ["n1 pass_on", "n2 Token ← n1"]
    *before, last = (graph.nodes[node]["violates"] for node in way)
    assert before == [{}, {}] and "n1 and n2" in last["one_leader"]
    safe = written(command, tmp_path / "ring.json", ring)
    assert not any(marked for _, marked in safe.nodes(data="on_counterexample"))
    # Only the bound of the scope ends it.
    assert not any(rests for _, rests in safe.nodes(data="at_rest"))


def edges(graph: nx.MultiDiGraph[int], *names: str) -> list[tuple[Any, ...]]:
    """The edges with some of their attributes."""
    return [(*ends, *(data[name] for name in names)) for *ends, data in graph.edges(data=True)]


def test_no_label_of_an_edge_touches_the_edge(command: Command, tmp_path: Path) -> None:
    file = tmp_path / "ring.dot"
    assert command("graph", write_model(tmp_path), "--out", file) == 0
    labels = re.findall(r'-> \d+ \[label="(.*?)" ', file.read_text())
    assert labels and all(label == f"  {label.strip()}  " for label in labels)


def test_an_action_names_message_suspect_and_cut(command: Command, tmp_path: Path) -> None:
    graph = written(command, tmp_path / "bully.json", "bully", "--nodes", "2")
    labels = {label for *_, label in edges(graph, "label")}
    assert {"partition: n1 | n2", "n1 suspect n2", "n2 Election ← n1 (gen 2)"} <= labels
    assert graph.nodes[0]["at_rest"] and not graph.nodes[1]["at_rest"]
    (cut, *_) = (data for *_, data in graph.edges(data=True) if data["kind"] == "cut")
    assert cut["pairs"] == [["n1", "n2"], ["n2", "n1"]]


def test_a_promise_for_states_at_rest_is_broken_only_there(
    command: Command, tmp_path: Path
) -> None:
    rules = [part for rule in ("confirm", "quorum", "votes") for part in ("--set", f"{rule}=off")]
    graph = written(command, tmp_path / "bully.json", "bully", "--nodes", "2", *rules)
    two = [node for _, node in graph.nodes(data=True) if len(node["leads"]) == 2]
    assert {node["at_rest"] for node in two} == {True, False}
    for node in two:
        assert ("no_lasting_split_brain" in node["violates"]) == node["at_rest"]


def test_a_transition_that_breaks_a_property_is_marked(command: Command, tmp_path: Path) -> None:
    ring = write_model(tmp_path, ("leads=s.holds, term=1", "term=-s.passed"))
    graph = written(command, tmp_path / "x.json", ring, "--property", "terms_never_fall")
    broken = [(a, b) for a, b, violates in edges(graph, "violates") if violates]
    assert broken and broken[0] == (0, 1)
    assert [(a, b) for a, b, on in edges(graph, "on_counterexample") if on] == [(0, 1)]


def test_depth_and_symmetry_make_it_smaller(command: Command, tmp_path: Path) -> None:
    file = tmp_path / "raft.json"
    graph = written(command, file, *RAFT, "--depth", "2")
    depths = {data["depth"]: data["expanded"] for _, data in graph.nodes(data=True)}
    assert depths == {0: True, 1: True, 2: False}
    graph = written(command, file, *RAFT, "--symmetry")
    found = command.json("check", *RAFT, "--symmetry")
    assert (len(graph), graph.number_of_edges()) == (found["distinct"], found["transitions"])
    assert len(graph) < STATES / 3


@needs_graphviz
def test_a_picture_shows_any_text_as_it_stands(command: Command, tmp_path: Path) -> None:
    bad = r"\x1b\\N&amp;<b>'{x|y}\0"
    ring = write_model(tmp_path, ("passed: int = 0", f'passed: int = 0\n    name: str = "{bad}"'),
        ("class Token:\n    pass", f'class Token:\n    text: str = "{bad}"'),
        ("passed=s.passed + 1)", "passed=s.passed + 1, name=str(s.passed))"))  # fmt: skip
    assert command("graph", ring, "--out", tmp_path / "ring.svg") == 0
    root = ElementTree.parse(tmp_path / "ring.svg").getroot()
    texts = [(text.text or "").strip() for text in root.iter("{http://www.w3.org/2000/svg}text")]
    shown = r"\x1b\N&amp;<b>'{x|y}\x00"
    assert any(text.endswith(f"name {shown}") for text in texts)
    assert f"n2 Token ← n1 (text {shown})" in texts


@needs_graphviz
def test_a_picture_is_drawn(command: Command, tmp_path: Path) -> None:
    ring = write_model(tmp_path)
    for ending, start in ((".svg", b"<?xml"), (".png", b"\x89PNG"), (".pdf", b"%PDF")):
        file = tmp_path / f"ring{ending}"
        assert command("graph", ring, "--set", "keep=true", "--out", file) == 0
        assert file.read_bytes().startswith(start)
    texts = (tmp_path / "ring.svg").read_text()
    assert "n2 Token ← n1" in texts and "violates one_leader" in texts.replace("&#160;", " ")
    # A line is one span, because viewers drop the space between two.
    assert ">violates one_leader<" in texts and ">n1: " in texts


def test_dot_has_a_box_per_state(command: Command, tmp_path: Path) -> None:
    file = tmp_path / "raft.dot"
    assert command("graph", *RAFT, "--out", file) == 0
    text = file.read_text()
    assert text.count(" -> ") == TRANSITIONS
    assert sum("<B>" in line for line in text.splitlines()) == STATES
    # In a large graph, each box names the step of its one solid arrow.
    assert "<B>1. n1 election_timeout</B>" in text and text.count("style=solid") == STATES - 1
    if shutil.which("dot"):
        subprocess.run(["dot", "-Tcanon", file], check=True, capture_output=True, timeout=HUNG)


def test_states_that_differ_in_budget_or_history_are_told_apart(
    command: Command, tmp_path: Path
) -> None:
    options = ("--nodes", "2", "--property", "one_vote_per_term")
    graph = written(command, tmp_path / "bully.json", "bully", *options)
    states = [json.dumps(node["extra"]) for _, node in graph.nodes(data=True)]
    assert '"budget.partitions": 1' in states[0] and '"budget.partitions": 0' in states[1]
    assert "votes_given" in states[0]


def test_control_characters_leave_graphml_well_formed(command: Command, tmp_path: Path) -> None:
    ring = write_model(tmp_path, ('"holds the token"', r'"\x1b[2J\0\a"'))
    file = tmp_path / "ring.graphml"
    assert command("graph", ring, "--out", file) == 0
    notes = {note for _, _, note in nx.read_graphml(file, force_multigraph=True).edges(data="note")}
    assert r"\x1b[2J\x00\x07" in notes


def test_too_large_a_graph_is_refused(command: Command, tmp_path: Path) -> None:
    file = tmp_path / "bully.svg"
    assert command("graph", "bully", "--out", file) == 2
    assert "more than 200 states" in command.err
    fits = re.findall(r"--depth (\d+) fits", command.err)[0]
    assert command("graph", "bully", "--out", tmp_path / "fits.dot", "--depth", fits) == 0
    assert command("graph", "bully", "--out", file, "--depth", int(fits) + 1) == 2
    args = ("graph", *RAFT, "--out", tmp_path / "raft.json", "--max-states")
    assert command(*args, STATES - 1) == 2
    assert command(*args, STATES) == 0
    assert command("graph", *RAFT, "--out", tmp_path / "raft.txt") == 2
    assert not file.exists()


UNSAFE_BULLY = ("bully", "--nodes=2", "--set=confirm=off", "--set=quorum=off", "--set=votes=off")


def test_a_merged_graph_is_the_quotient(command: Command, tmp_path: Path) -> None:
    whole = written(command, tmp_path / "a.json", *UNSAFE_BULLY)
    merged = written(command, tmp_path / "b.json", *UNSAFE_BULLY, "--merge-by", "n1.role")

    def role(graph: nx.MultiDiGraph[int], node: int) -> str:
        return str(graph.nodes[node]["processes"]["n1"]["role"])

    steps = {(role(whole, a), role(whole, b)) for a, b in whole.edges()}
    moves = [(role(merged, a), role(merged, b)) for a, b in merged.edges()]
    assert sorted(moves) == sorted((a, b) for a, b in steps if a != b)
    for node, data in merged.nodes(data=True):
        members = [whole.nodes[n] for n in whole if role(whole, n) == role(merged, node)]
        assert data["states"] == len(members)
        assert {*data["violates"]} == {name for each in members for name in each["violates"]}
    assert any(0 < data["violating"] < data["states"] for _, data in merged.nodes(data=True))


def test_merging_keeps_a_violating_transition(command: Command, tmp_path: Path) -> None:
    ring = write_model(tmp_path, ("leads=s.holds, term=1", "term=-s.passed"))
    options = ("--property", "terms_never_fall", "--merge-by", "down")
    ((source, target, violates),) = edges(
        written(command, tmp_path / "x.json", ring, *options), "violates"
    )
    assert (source, target, [*violates]) == (0, 0, ["terms_never_fall"])


def test_two_leaders_and_violations_have_their_own_colours(
    command: Command, tmp_path: Path
) -> None:
    file = tmp_path / "bully.dot"
    for merging, kinds in (((), 4), (("--merge-by", "leads"), 3)):
        assert command("graph", *UNSAFE_BULLY, *merging, "--out", file) == 0
        boxes = re.findall(r'<B>(.*) fillcolor="(#\w+)"', file.read_text(encoding="utf-8"))
        looks = {("violates" in text or str(text.count(" leads")), fill) for text, fill in boxes}
        assert len(looks) == len({fill for _, fill in looks}) == kinds


def test_merging_refuses_an_unknown_field_and_symmetry(command: Command, tmp_path: Path) -> None:
    args = ("graph", *UNSAFE_BULLY, "--out", tmp_path / "x.dot", "--merge-by")
    assert command(*args, "rol") == 2
    assert 'did you mean "role"' in command.err
    assert command(*args, "role", "--symmetry") == 2
    assert "omit one" in command.err


def test_a_merged_state_violates_what_any_member_does(command: Command, tmp_path: Path) -> None:
    merged = written(command, tmp_path / "x.json", *UNSAFE_BULLY, "--merge-by", "down")
    assert merged.nodes[0]["initial"]
    assert "no_lasting_split_brain" in merged.nodes[0]["violates"]
