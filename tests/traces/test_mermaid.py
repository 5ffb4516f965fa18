"""Traces as Mermaid sequence diagrams."""

import re

from attrs import evolve

from splitbrain.traces.diagrams.mermaid import to_mermaid
from splitbrain.traces.naming import rename
from splitbrain.traces.trace import Trap
from tests.support.places import ROOT
from tests.support.traces_samples import split_brain


def test_every_step_and_delivery_appears_in_order():
    trace = split_brain()
    text = to_mermaid(trace)
    assert re.findall(r": ([1-9]\d*)\. ", text) == [str(n) for n in range(1, 11)]
    deliveries = sum(step.action.kind == "deliver" for step in trace.steps[1:])
    assert len(re.findall(r"p\d->>p\d", text)) == deliveries > 0


def test_a_cycle_is_a_loop():
    text = to_mermaid(evolve(split_brain(), trap=Trap(3, 8)))
    body = text.partition("loop forever\n")[2].partition("    end\n")[0]
    assert re.findall(r": (\d+)\. ", body) == ["9", "10"]


def test_names_cannot_add_statements_or_markup():
    text = to_mermaid(rename(split_brain(), {"n1": "a;\nend %%{init}%% <b>```$$#"}))
    assert text.count("\n") == to_mermaid(split_brain()).count("\n")
    assert not set(re.sub(r"#\d+;|<br/>", "", text)) & set(";%<`$#")


def test_no_arrow_crosses_a_one_way_cut_in_the_blocked_direction(command, tmp_path):
    stored = ROOT / "models/etcd/counterexamples/leader-only-sends.trace"
    assert command("replay", stored, "--out", tmp_path / "run.mmd") == 0
    arrows = [
        line.strip() for line in (tmp_path / "run.mmd").read_text().splitlines() if "->>" in line
    ]
    assert arrows == ["p1-->>p2: request", "p1-->>p3: request"]
