"""`check --profile` names the function that takes the time."""

import json
import signal

import pytest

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


@pytest.mark.sampled(1)
@pytest.mark.parametrize("name", ["costly", "tick"])
def test_the_costly_function_is_listed(command, tmp_path, name):
    file = tmp_path / "slow.py"
    file.write_text(MODEL.format_map({"costly": 0, "tick": 0, name: 300_000}))
    assert command("check", file, "--profile", "--json") == 0
    assert json.loads(command.out)["verdict"] == "holds"
    assert next(line for line in command.err.splitlines() if "slow.py:" in line).endswith(name)
    assert signal.getitimer(signal.ITIMER_PROF) == (0, 0)
