"""Reads DOT with Graphviz's own parser."""

import json
import subprocess
from shutil import which

import networkx as nx
import pytest

from tests.support.processes import HUNG


def parsed(source: str) -> nx.MultiDiGraph[str]:
    """The graph as plain `dot` lays it out, which must give no warning."""
    if not which("dot"):
        pytest.skip("Graphviz is not installed")
    done = subprocess.run(
        ["dot", "-Tjson"], input=source.encode(), capture_output=True, timeout=HUNG
    )
    assert (done.returncode, done.stderr) == (0, b"")
    data = json.loads(done.stdout)
    graph: nx.MultiDiGraph[str] = nx.MultiDiGraph()
    names = [node["name"] for node in data["objects"]]
    graph.add_nodes_from(zip(names, data["objects"], strict=True))
    for edge in data.get("edges", ()):
        graph.add_edge(names[edge["tail"]], names[edge["head"]], **edge)
    return graph
