"""Reports, traces and simulations in Jupyter."""

import json
import os
import re
import subprocess
import sys
from base64 import b64decode
from xml.etree import ElementTree

import pytest
from attrs import evolve

from splitbrain import Simulation, check
from splitbrain.loading.transfer import MARK
from splitbrain.models.bully.model import Bully
from tests.support.places import ROOT

MARKUP = '"></td><script>alert(1)</script>&amp;'
#: Prints the output of each cell's value. IPython takes over `__main__`, so it gets its own process.
RUNNER = """
import json, sys
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output

# Rich recognises a Jupyter kernel by this name.
shell = type("ZMQInteractiveShell", (InteractiveShell,), {}).instance()
values = []
with capture_output(display=False, stderr=False):
    for cell in json.load(sys.stdin)["cells"]:
        if cell["cell_type"] == "code":
            result = shell.run_cell("".join(cell["source"]))
            result.raise_error()
            values.append(result.result)
with shell.builtin_trap:
    print(json.dumps([shell.display_formatter.format(v)[0] for v in values if v is not None]))
"""


def diagrams(html):
    """The text of each diagram."""
    images = re.findall(r'base64,([^"]+)"', html)
    return [" ".join(ElementTree.fromstring(b64decode(image)).itertext()) for image in images]


@pytest.mark.release
def test_the_notebook_runs_without_graphviz(tmp_path, monkeypatch):
    monkeypatch.delenv(MARK, raising=False)
    done = subprocess.run(
        [sys.executable, "-c", RUNNER],
        input=(ROOT / "examples/tour.ipynb").read_bytes(),
        env={**os.environ, "PATH": str(tmp_path), "IPYTHONDIR": str(tmp_path)},
        capture_output=True,
        check=False,
    )
    assert (done.returncode, done.stderr) == (0, b"")
    outputs = json.loads(done.stdout)
    assert "n1 election_timeout" in outputs[-1]["text/plain"]
    holds, violated, trace = (output["text/html"] for output in outputs)
    assert "holds in this scope" in holds and ">3 nodes<" in holds and not diagrams(holds)
    assert "fails in this scope" in violated and "3 nodes, up to 1 crash" in violated
    assert "restart" in diagrams(violated)[0]
    assert "leads, term 1" in diagrams(trace)[0]


def test_text_stays_text_and_nothing_affects_other_cells():
    found = check(Bully(votes="off", quorum="off", confirm="off"), engine="reference")
    result = evolve(found.report.decisive[0], reason=MARKUP)
    found = evolve(found, report=evolve(found.report, results=(result,), notes=(MARKUP,)))
    (trace,) = found.traces.values()
    for html in found._repr_html_(), trace._repr_mimebundle_()["text/html"]:
        assert "&lt;script&gt;" in html and not re.search("<script|<style| id=", html)
        assert MARKUP in diagrams(html)[0]


def test_a_simulation_shows_its_run():
    simulation = Simulation(Bully(), pauses=1)
    simulation.step(kind="pause", process="n3")
    assert re.search(r"(?m)^\s*pause\s*$", diagrams(simulation._repr_html_())[0])
