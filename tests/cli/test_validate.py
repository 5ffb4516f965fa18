"""`splitbrain validate`, on the log of real etcd servers and on small models."""

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from splitbrain import ids
from splitbrain.runs.logs import validation
from splitbrain.runs.logs.event_log import wrong_type
from tests.support.output_schema import VALIDATOR
from tests.support.places import ROOT

LOGS = ROOT / "examples/logs"
FILES = sorted(LOGS.glob("etcd/n?.jsonl"))
SCOPE = "--set", "terms=100", "--requests", 0
TUTORIAL = ROOT / "examples/implementations/server.py"


def read(file):
    return [*map(json.loads, file.read_text().splitlines())]


def write(file, events):
    file.write_text("".join(f"{json.dumps(event)}\n" for event in events))
    return file


def role(node, name, term):
    return {"node": node, "state": {"role": name, "term": term}}


def vote(node, candidate, term):
    return {"node": node, "state": {"voted": candidate, "term": term}}


def convert(folder, logs):
    subprocess.run([sys.executable, LOGS / "convert_etcd.py", folder, *logs], check=True)
    return sorted(folder.glob("n?.jsonl"))


def test_the_log_of_real_etcd_servers_is_accepted(command, tmp_path):
    files = convert(tmp_path, sorted(LOGS.glob("etcd/e?.log")))
    assert [*map(read, files)] == [*map(read, FILES)]
    assert sum(e["state"].get("role") == "leader" for file in files for e in read(file)) >= 5
    found = command.json("validate", "raft", *files, *SCOPE)
    assert (found["exit_code"], found["matched"]) == (0, 44)
    VALIDATOR.validate(found)


def test_a_split_vote_of_etcd_is_accepted(command, tmp_path):
    split_vote = [
        "became follower at term 1",
        "became candidate at term 2",
        "has received 1 MsgVoteResp votes and 1 vote rejections",
        "has received 1 MsgVoteResp votes and 2 vote rejections",
        "became follower at term 2",
        "became candidate at term 3",
    ]
    logs = [
        write(
            tmp_path / f"{name}.log", [{"ts": "", "msg": f"{name} {text}"} for text in split_vote]
        )
        for name in ("e1", "e2", "e3")
    ]
    found = command.json("validate", "raft", *convert(tmp_path, logs), *SCOPE)
    assert (found["exit_code"], found["matched"]) == (0, 9)


def test_the_run_replays_on_the_model(command, tmp_path):
    assert command("validate", "raft", *FILES, *SCOPE, "--out", tmp_path / "run.trace") == 0
    assert command("replay", tmp_path / "run.trace") == 0


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("etcd"), reason="needs etcd")
def test_a_new_recording_is_accepted(command, tmp_path):
    subprocess.run([sys.executable, LOGS / "record_etcd.py", tmp_path, "5"], check=True)
    files = convert(tmp_path, sorted(tmp_path.glob("e?.log")))
    assert command("validate", "raft", *files, *SCOPE) == 0, command.out


#: The event to find, what replaces it, and the event that no run can match.
CORRUPTIONS = {
    "two leaders in a term": (
        role("n2", "follower", 7),
        [role("n2", "leader", 7)],
        role("n2", "leader", 7),
    ),
    "two votes in a term": (
        vote("n2", "n3", 5),
        [vote("n2", "n3", 5), vote("n2", "n1", 5)],
        vote("n2", "n1", 5),
    ),
    "a term that falls": (
        role("n1", "follower", 8),
        [role("n1", "follower", 8), role("n1", "follower", 6)],
        role("n1", "follower", 6),
    ),
    "a term without a candidate": (role("n1", "candidate", 4), [], role("n3", "follower", 4)),
    "a vote for a server that did not stand": (
        vote("n2", "n1", 9),
        [vote("n2", "n3", 9)],
        vote("n2", "n3", 9),
    ),
    "a candidate that skips a term": (role("n1", "candidate", 6), [], role("n1", "candidate", 7)),
}


def without_time(events):
    return [{key: event[key] for key in ("node", "state")} for event in events]


@pytest.mark.release
@pytest.mark.parametrize("merged", [True, False], ids=["one file", "a file per node"])
@pytest.mark.parametrize("name", CORRUPTIONS)
def test_a_corruption_is_rejected_at_its_line(command, tmp_path, name, merged):
    old, new, wrong = CORRUPTIONS[name]
    logs = [*map(read, FILES)]
    (log,) = (log for log in logs if old in without_time(log))
    at = without_time(log).index(old)
    log[at : at + 1] = [event | {"time": log[at]["time"]} for event in new]
    if merged:
        logs = [sorted((e for log in logs for e in log), key=lambda event: event["time"])]
    files = [write(tmp_path / f"{number}.jsonl", each) for number, each in enumerate(logs)]
    found = command.json("validate", "raft", *files, *SCOPE)
    first = found["blocked"][0]
    assert found["exit_code"] == 12
    assert without_time(read(Path(first["file"])))[first["line"] - 1] == wrong
    VALIDATOR.validate(found)
    assert first["possible"]


ELECTION = [role("n1", "candidate", 1), role("n2", "follower", 1), role("n1", "leader", 1)]


@pytest.fixture
def validate(command, tmp_path):
    def run(events, *options, model="raft"):
        return command("validate", model, write(tmp_path / "log", events), *options)

    return run


def test_a_rejection_shows_the_line_and_the_possible_steps(validate, command, tmp_path):
    assert (
        validate([ELECTION[0], ELECTION[2], role("n2", "follower", 0), role("n3", "follower", 0)])
        == 12
    )
    assert f"no run matches {tmp_path / 'log'}:2\n" in command.out
    assert "n1 election_timeout  →  role CANDIDATE, term 2" in command.out


def test_a_node_without_lines_is_unobserved(validate, command):
    assert validate([ELECTION[0], ELECTION[2]]) == 0
    assert "n2 RequestVote ← n1 (term 1, last_index 0, last_term 0)  [unobserved]" in command.out


def test_gaps_allow_missing_lines(validate):
    sampled = [role("n2", "follower", 0), role("n3", "follower", 0), role("n1", "leader", 2)]
    assert validate(sampled, "--requests", 0) == 12
    assert validate(sampled, "--requests", 0, "--gaps") == 0


@pytest.mark.release
@pytest.mark.parametrize("network", ["set", "bag", "fifo"])
def test_events_match_by_name_sender_and_fields(validate, network):
    ask = {"node": "n2", "event": "RequestVote", "from": "n1", "message": {"term": 1}}
    start, options = (
        {"node": "n1", "event": "election_timeout"},
        ("--network", network, "--requests", 0, "--set", "terms=1"),
    )
    # An unobserved n3 would reach the limit of terms, which leaves a mismatch undetermined.
    begin = [{"node": "n3", "view": {"id": "n3"}}, start]
    assert (
        validate([*begin, ask | {"view": {"voted": "n1", "log": [], "match": []}}], *options) == 0
    )
    assert validate([*begin, ask | {"from": "n2"}], *options) == 12
    assert validate([*begin, ask | {"message": {"term": 0}}], *options) == 12
    assert validate([*begin, ask | {"view": {"leads": True}}], *options) == 12
    assert validate([*begin, ask, ask], *options) == (0 if network == "set" else 12)


def test_a_crash_needs_no_line_but_a_budget(validate, command):
    restart = role("n1", "follower", 1) | {"event": "restart"}
    faults = "--crashes", 1, "--restarts", 1, "--requests", 0
    assert validate([*ELECTION, restart], *faults) == 0
    assert "n1 crash  [unobserved]" in command.out
    assert validate([*ELECTION, restart, restart], *faults) == 20
    assert "raise --restarts" in command.out
    assert validate([*ELECTION, restart]) == 2


def test_a_very_late_message_is_no_rejection(validate):
    waiting = [role("n3", "candidate", term) for term in range(1, validation.WINDOW + 3)]
    assert validate([ELECTION[0], *waiting, vote("n2", "n1", 1)], *SCOPE) == 0


def test_the_states_searched_grow_with_the_lines(command, tmp_path):
    def states(terms):
        events = [
            role(node, name, term)
            for term in range(1, terms + 1)
            for leader, voter in [("n1", "n2") if term % 2 else ("n2", "n1")]
            for node, name in [(leader, "candidate"), (voter, "follower"), (leader, "leader")]
        ]
        found = command.json("validate", "raft", write(tmp_path / "log", events), *SCOPE)
        assert found["verdict"] == "accepted"
        return found["distinct"]

    assert states(40) <= 15 * states(4)


def test_limits_give_no_verdict(validate, command):
    assert validate(ELECTION, "--max-states", 2) == 20
    assert validate(ELECTION, "--set", "terms=0") == 20
    assert "the limit of election_timeout" in command.out


@pytest.mark.parametrize(
    ("line", "message"),
    [
        (b"{", "not JSON"),
        (b"\xff", "can't decode"),
        (b"[]", "not a JSON object"),
        (b'{"nod": "n1"}', 'did you mean "node"'),
        (b'{"node": 1}', "'node' is not a string"),
        (b'{"node": "n4", "state": {"term": 1}}', "no node 'n4'"),
        (b'{"node": "n1"}', "needs 'event'"),
        (b'{"node": "n1", "state": {"trem": 1}}', 'did you mean "term"'),
        (b'{"state": {"term": 1}}', "needs 'node'"),
        (b'{"node": "n1", "event": "Voet"}', 'did you mean "Vote"'),
        (b'{"event": "Vote", "message": {"yes": 1}}', "Vote has no field 'yes'"),
    ],
)
def test_a_malformed_line_gets_its_number(command, tmp_path, line, message):
    (tmp_path / "log").write_bytes(json.dumps(ELECTION[0]).encode() + b"\n\n" + line)
    assert command("validate", "raft", tmp_path / "log") == 2
    assert f"{tmp_path / 'log'}:3: " in command.err
    assert message in command.err


def test_an_empty_log_and_a_node_in_two_files_are_errors(validate, command):
    assert validate([]) == 2
    assert command("validate", "raft", FILES[0], FILES[0]) == 2
    assert "n1 also has lines in" in command.err


@pytest.mark.release
def test_a_log_is_validated_against_real_code(validate):
    def view(node, leads):
        return {"node": node, "view": {"leads": leads, "term": 1}}

    events = [view("n1", False), view("n2", False), view("n3", False), view("n1", True)]
    assert validate(events, model=TUTORIAL) == 0
    # Unobserved heartbeats reach their limit. A log that has any must have all of them.
    assert validate([*events, view("n2", True)], model=TUTORIAL) == 20
    beat = {"node": "n1", "event": "heartbeat"}
    assert validate([*events, beat, view("n2", True)], model=TUTORIAL) == 12


@pytest.mark.parametrize(
    ("line", "problem"),
    [
        ({"state": {"term": "1"}}, 'state.term has the wrong type: "1" is a string'),
        ({"view": {"leads": 0}}, "0 is a number, but the model has a boolean"),
        ({"state": {"role": "leeder"}}, "state.role has no value 'leeder'"),
        ({"state": {"voted": "n9"}}, "state.voted has no value 'n9'"),
        ({"state": {"voted": 1}}, "state.voted has the wrong type"),
        ({"state": {"votes": "n1"}}, "but the model has an array"),
        ({"event": "RequestVote", "message": {"term": "1"}}, "message.term has the wrong type"),
    ],
)
def test_a_value_of_the_wrong_type_is_named(validate, command, line, problem):
    assert validate([{"node": "n1"} | line], "--requests", 0, "--set", "terms=1") == 2
    assert "log:1: " in command.err
    assert problem in command.err


def test_an_epoch_is_logged_as_its_number(validate):
    def terms(*numbers):
        known = [{"node": node, "state": {"term": 0}} for node in ("n2", "n3")]
        return known + [{"node": "n1", "state": {"term": term}} for term in numbers]

    assert validate(terms(1, 2), "--timing", "asynchronous", model="raft-election") == 0
    assert validate(terms(2), model="raft-election") == 12


BEATS = """
from attrs import evolve, frozen
from splitbrain import *

@frozen
class Node:
    id: Id
    sent: int = 0
    heard: int = 0

@frozen
class Beats(Protocol):
    nodes: int = 2
    most: int = 2

    def initial(self, id):
        return Node(id)

    @{decorator}
    def beat(self, s):
        return Outcome(evolve(s, sent=s.sent + 1), to(self.others(s), s.sent + 1))

    @upon(int)
    def hear(self, s, msg):
        return Outcome(evolve(s, heard=msg))
{more}
"""


@pytest.mark.parametrize(
    ("decorator", "more", "code", "why"),
    [
        ("timeout({when}, limit=lambda self, s: s.sent < self.most)", "", 20, "limit of beat"),
        (
            "request({when})",
            "    environment = Environment(budget=Budget(requests=2))",
            20,
            "--requests",
        ),
        (
            "timeout({when})",
            "    @bound()\n    def few(self, views): return views[0].sent < 2",
            20,
            "a bound",
        ),
        ("timeout(lambda s: s.id.number == 1 and s.sent < 2)", "", 12, "rejected"),
        ("request({when})", "", 20, "--requests"),
        ("request(lambda s: s.id.number == 1 and s.sent < 2)", "", 12, "rejected"),
    ],
    ids=["limit", "budget", "constraint", "guard", "no budget", "guard without a budget"],
)
def test_only_the_model_itself_rejects_a_log(
    validate, command, tmp_path, decorator, more, code, why
):
    model = tmp_path / "beats.py"
    decorator = decorator.format(when="lambda s: s.id.number == 1")
    model.write_text(BEATS.format(decorator=decorator, more=more))
    assert validate([{"node": "n2", "state": {"heard": 3}}], model=model) == code
    assert why in command.out


def test_reading_obeys_the_limits(validate, command):
    assert validate(ELECTION, "--max-memory", "1M") == 20
    assert "memory limit 1 MB: reading" in command.out


def test_a_wrong_type_is_found_inside_an_array():
    assert "votes[1] has the wrong type" in wrong_type("votes", [frozenset(ids("n", 1))], ["n1", 2])
    assert wrong_type("votes", [frozenset(), None], ["n1", 2]) == ""


def test_an_entry_needs_a_request(validate, command):
    assert (
        validate(
            [*ELECTION, {"node": "n1", "state": {"commit": 1}}, role("n3", "follower", 0)], *SCOPE
        )
        == 20
    )
    assert "raise --requests" in command.out


def test_a_timer_is_not_the_built_in_event_of_its_name(validate, tmp_path):
    def model(name):
        text = BEATS.format(decorator="timeout(lambda s: not s.sent)", more="")
        (tmp_path / f"{name}.py").write_text(text.replace("def beat", f"def {name}"))
        return tmp_path / f"{name}.py"

    assert validate([{"node": "n1", "event": "crash"}] * 2, model=model("crash")) == 12
    healing = model("heal")
    for first, code in ({"event": "heal"}, 12), ({"event": "heal", "node": "n1"}, 0):
        assert validate([first, {"event": "cut"}], "--partitions", 1, model=healing) == code
