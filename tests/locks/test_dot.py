"""In the DOT of a lock's run, the store orders the calls that it executes."""

import networkx as nx

from tests.support.event_graphs import parsed
from tests.support.places import ROOT


def test_the_store_orders_the_calls_but_not_a_paused_contender(command, tmp_path):
    file = tmp_path / "run.dot"
    scope = ("--pauses=1", "--set=races=0", "--set=late_starts=0", "--set=repeats=1")
    job = ROOT / "examples/nightly_job.py"
    assert command("check", job, *scope, "--engine=reference", "--out", file) == 12
    graph = parsed(file.read_text(encoding="utf-8"))

    def event(text):
        (name,) = (name for name, label in graph.nodes(data="label") if text in label)
        return name

    takeover = event("SET job n2 NX EX 4 → OK")
    assert nx.has_path(graph, event("a key expires"), takeover)
    assert nx.has_path(graph, takeover, event("DEL job"))
    assert not nx.has_path(graph, takeover, event("(reads the reply)"))
