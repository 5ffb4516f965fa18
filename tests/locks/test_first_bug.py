"""The first bug of a table is printed before the search goes on."""

import json

from splitbrain.locks import deepening
from tests.locks.support import keep_rows

NO_LOCK = """
import time
from splitbrain import Contenders
from splitbrain.stores import Plain

class Job(Contenders):
    stores = {"db": Plain({})}

    def main(self, node):
        with node.holding():
            time.sleep(1)
        node.db().get("job")
        time.sleep(1)
        assert False, "a later bug"
"""


def test_the_first_bug_precedes_the_rest_of_its_row(command, tmp_path, monkeypatch, capsys):
    keep_rows(monkeypatch)
    (tmp_path / "job.py").write_text(NO_LOCK)
    real_check = deepening.check
    printed = []

    def check(plan, *arguments):
        if any(prop.name == "no_error" for prop in plan.properties):
            printed.append(capsys.readouterr().err)
        return real_check(plan, *arguments)

    monkeypatch.setattr(deepening, "check", check)
    assert command("check", tmp_path / "job.py", "--nodes=2", "--json") == 12
    assert "first violation (no fault): n1 and n2 both hold the lock" in printed[-1]
    assert "--property exclusive" in printed[-1]
    assert "first violation" not in command.err
    cells = json.loads(command.out)["faults"][0]["cells"]
    assert "a later bug" in cells["no_error"]["reason"]
