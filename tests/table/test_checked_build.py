"""With SPLITBRAIN_CHECK_BOUNDS=1, compiled kernels trap on an index outside its array."""

import os
import signal
import subprocess
import sys

import pytest

from tests.support.places import ROOT

pytestmark = pytest.mark.release

#: Looks at `count` entries of a part of an array that has four.
PLANTED = """
import resource, sys
from splitbrain.table.kernels.bfs import expanded_prefix
from splitbrain.table.native.buffer import Block
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
expanded_prefix(Block("int64", 8).part(0, 4), int(sys.argv[1]))
"""


def python(*args, checked="1"):
    env = os.environ | {"SPLITBRAIN_CHECK_BOUNDS": checked}
    return subprocess.run(
        [sys.executable, *args], cwd=ROOT, env=env, capture_output=True, text=True
    )


def test_a_planted_overrun_traps():
    assert python("-c", PLANTED, "4").returncode == 0
    assert python("-c", PLANTED, "5", checked="0").returncode == 0
    assert -python("-c", PLANTED, "5").returncode in (signal.SIGILL, signal.SIGTRAP)


def test_no_search_leaves_its_arrays():
    names = (
        "table/test_agreement", "table/test_random", "table/test_capacities", "search/test_symmetry",
        "search/test_recovery", "search/test_livelock", "oracle/test_oracle",
        "table/shards/test_compression", "table/shards/test_equivalence",
    )  # fmt: skip
    done = python("-m", "pytest", "-qx", "--tier=ci", *(f"tests/{name}.py" for name in names))
    assert done.returncode == 0, done.stdout[-2000:] + done.stderr[:2000]
