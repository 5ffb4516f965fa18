"""A new user's first commands. `.ci/platforms` repeats these tests on other kinds of machines."""

import json
import re
import shutil
import subprocess
import sys

import pytest

from tests.support.places import ROOT
from tests.support.processes import HUNG
from tests.support.readme import blocks, first_check


@pytest.fixture
def splitbrain(tmp_path):
    """Run the command in a process of its own, beside a copy of the examples."""
    # Wine 8 lacks the call behind the default, copy2.
    shutil.copytree(ROOT / "examples", tmp_path / "examples", copy_function=shutil.copyfile)

    def run(words):
        command = [sys.executable, "-m", "splitbrain", *words.split(), "--time-limit", str(HUNG)]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, check=False)
        assert done.returncode == 12, done.stderr.decode()
        return done.stdout.decode()

    return run


def test_acceptance_of_the_first_check(splitbrain, tmp_path):
    output = splitbrain(" ".join(first_check()))
    finding = blocks("text")[0]
    assert " ".join(finding.split()) in " ".join(output.split())
    assert re.search(r"partition +violated +violated +holds", output)
    assert "<svg" in (tmp_path / "split-brain.svg").read_text("utf-8")

    # Only the whole trace has characters outside ASCII, which test the encoding of a pipe.
    whole_trace = splitbrain(re.search(r"rerun: splitbrain (.*)", output)[1])
    assert "→" in whole_trace and "\r" not in whole_trace


@pytest.mark.release
def test_acceptance_of_the_audit_of_the_examples(splitbrain, tmp_path):
    output = splitbrain("audit examples/infrastructure --out report --format json")
    verdicts = {cluster["file"]: cluster["verdict"] for cluster in json.loads(output)["clusters"]}
    assert verdicts == {
        "examples/infrastructure/search/docker-compose.yml": "violated",
        "examples/infrastructure/metrics/install.sh": "undetermined",
        "examples/infrastructure/logs/elasticsearch.yaml": "holds",
    }
    for name in ("audit.json", "audit.sarif", "audit.xml", "audit.md"):
        report = (tmp_path / "report" / name).read_text("utf-8")
        assert "examples/infrastructure/search" in report
        assert not re.search(r"(examples|report)\\", report)
