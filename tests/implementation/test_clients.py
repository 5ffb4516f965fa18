"""Operations of clients in real code."""

import json
import sys

import pytest

from splitbrain import Simulation, Subprocess, check, request
from splitbrain.errors import ModelError
from splitbrain.properties.objects import KeyValue, Register
from splitbrain.properties.views.leaders import LeaderView
from tests.implementation import stores
from tests.implementation.stores import Store

#: Answers every request with the parameter `answers`.
DRIVER = """
import json, sys
for line in sys.stdin:
    q = json.loads(line)
    answers = json.loads(q["parameters"]["answers"]) if "operation" in q["inputs"][-1] else None
    print(json.dumps({"view": {}, "answers": answers}), flush=True)
"""


class Scripted(Subprocess):
    answers: str = "[]"
    command = (sys.executable, "-S", "-c", DRIVER)
    view_class = LeaderView
    clients = Register()

    @request()
    def read(self, operation): ...


@pytest.mark.release
def test_a_stale_read_is_exported_and_replayed(command, tmp_path):
    trace, run = tmp_path / "run.trace", tmp_path / "run.jsonl"
    options = "--search", "hunt", "--walks", 100, "--workers", 1, "--property", "linearizable"
    files = "--out", trace, "--out", run
    assert command("check", stores.__file__, "--set", "bug=stale", *options, *files) == 12
    assert "linearizable: 4 steps" in command.out or "linearizable: 3 steps" in command.out
    last = json.loads(run.read_text().splitlines()[-1])
    assert last["answers"] == [{"id": last["input"]["operation"]["id"], "result": None}]
    assert command("replay", trace, "--model", stores.__file__) == 0


@pytest.mark.release
@pytest.mark.parametrize("engine", ["reference", "table"])
def test_an_exhaustive_search_tests_every_history(engine):
    def search(bug, requests):
        return check(Store.model(nodes=2, bug=bug), requests=requests, engine=engine)

    assert [search("", requests).verdict for requests in (1, 3)] == ["vacuous", "holds"]
    operations = search("stale", 3).traces["linearizable"].operations
    assert [(op.node, op.text, op.called, op.returned) for op in operations] == [
        ("n1", "put(x, 11)", 1, None),
        ("n1", "get(x) returns 11", 2, 2),
        ("n2", "get(x) returns none", 3, 3),
    ]
    assert (
        "put(x, 11) is refused at n1, and then"
        in search("refuses", 2).traces["linearizable"].reason
    )


def test_values_stay_unique_after_a_lost_disk():
    run = Simulation(Store.model(), requests=2, crashes=1, restarts=1, lost_disks=1)
    run.request("n1", "put(x)")
    run.crash("n1")
    run.step(kind="disk-lost")
    run.restart("n1")
    assert run.views["n1"].version == 0
    assert run.request("n1", "put(x)").label.endswith("put(x, 21)")


@pytest.mark.parametrize(
    ("answers", "error"),
    [
        ([{"id": "n7.1", "result": 0}], "'n7.1', which is not an operation"),
        ([{"id": "n1.1", "result": 0}, {"id": "n1.1", "refused": True}], "n1.1 twice"),
        ([{"id": "n1.1", "result": "0"}], "with '0': it must be int"),
        ([{"id": "n1.1", "result": False}], "with False: it must be int"),
        ([{"id": "n1.1"}], "needs either `result` or"),
        ([{"id": 1, "result": 0}], "`id` is not a string"),
    ],
)
def test_an_invalid_answer_is_an_error_with_the_request(answers, error):
    report = check(
        Scripted.model(nodes=1, answers=json.dumps(answers)), search="hunt", walks=9
    ).report
    message = report.exploration.failure.message
    assert report.exit_code == 75 and error in message
    request = json.loads(message.partition("request: ")[2].splitlines()[0])
    assert request["inputs"][-1] == {"type": "request", "name": "read", "operation": {"id": "n1.1"}}


@pytest.mark.parametrize(
    ("clients", "error"),
    [
        (None, "declare the object"),
        (KeyValue, r"KeyValue\(\)"),
        (Register(), "no operation Register.put"),
    ],
)
def test_a_wrong_object_is_an_error(clients, error):
    with pytest.raises(ModelError, match=error):
        type("Wrong", (Store,), {"clients": clients}).model()
