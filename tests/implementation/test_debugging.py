"""The library's log, the titles of deliveries, and the normal exit of drivers."""

import logging
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from splitbrain.checks.hunt_runner import hunting
from splitbrain.implementation.drivers import driver
from splitbrain.implementation.log_capture import LogBuffer, capturing_python_log
from splitbrain.implementation.stepping import logged_run
from splitbrain.implementation.view_data.views import ViewBuilder
from splitbrain.loading.transfer import MARK
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.traces.titles import titled
from splitbrain.traces.trace import Action, Envelope
from tests.support.processes import HUNG

DRIVER = (sys.executable, "-S", str(Path(__file__).with_name("logging_driver.py")))
IMPORTS = """
import logging
from splitbrain import Implementation, Recovery, Subprocess, timeout
from splitbrain.properties.election import election_safety
from splitbrain.properties.views.leaders import LeaderView
"""
TICKER = """
class Ticker(Subprocess):
    command = {command!r}
    view_class = LeaderView
    panic_pattern = "^panic:"
    properties = (election_safety,)

    @timeout(times=2)
    def tick(self):
        pass
"""
PINGER = """
class Pinger(Implementation):
    properties = (election_safety,)
    recovery = Recovery(periodic="tick")

    def __init__(self, id, peers, disk, send):
        self.peer = peers[0]
        self.send = send
        self.leads = False

    @timeout(times=1)
    def tick(self):
        self.send(self.peer, dict(type="ping", term=1))

    def receive(self, src, message):
        logging.getLogger("pinger").debug("[red]ping from %s", src)
        self.leads = {leads}

    def view(self):
        return LeaderView(id=self.id, leads=self.leads, term=1)
"""
CHECK = ("check", "adapter.py", "--workers=1", "--out=run.trace")
HUNT = (*CHECK, "--search=hunt", "--walks=30")
LOG = Path("run.log")


@pytest.fixture(autouse=True)
def own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(driver, "GRACE_SECONDS", HUNG)


def write_ticker(mode):
    Path("adapter.py").write_text(IMPORTS + TICKER.format(command=(*DRIVER, mode)))


def write_pinger(leads):
    Path("adapter.py").write_text(IMPORTS + PINGER.format(leads=leads))


@pytest.mark.parametrize("mode", ["continues", "stateless"])
@pytest.mark.parametrize("per_node", [False, pytest.param(True, marks=pytest.mark.release)])
def test_each_step_has_only_its_own_lines(command, mode, per_node):
    write_ticker(mode)
    with open("adapter.py", "a") as file:
        file.write(f"    process_per_node = {per_node}\n")
    assert command(*HUNT) == 12
    assert "run.log" in command.out
    text = LOG.read_text()
    ticks = re.findall(r"step \d: (n\d) tick\n\1\| timeout (\d)", text)
    assert sorted(count for _, count in ticks) == ["1", "1", "2", "2"]
    assert text.count("timeout") == 4
    assert text.count("| start") == 3


def test_only_the_driver_that_repeats_a_finding_is_asked_for_a_log(command, monkeypatch):
    monkeypatch.setenv("SPLITBRAIN_LOG", "inherited")
    write_ticker("records")
    assert command(*HUNT) == 12
    *searching, repeating = Path("launches").read_text().split()
    assert set(searching) == {"unset"}
    assert repeating == "1"


@pytest.mark.release
def test_the_log_includes_the_step_that_ends_the_driver(command):
    write_ticker("panics")
    assert command(*HUNT) == 12
    assert LOG.read_text().endswith("| panic: the last words\n")


@pytest.mark.release
@pytest.mark.parametrize("file", ["run.trace", "run.json"])
def test_replay_shows_records_under_the_titled_delivery(command, file):
    write_pinger(leads=True)
    assert command(*CHECK, "--out=run.json") == 12
    assert "Message" in Path(file).read_text(encoding="utf-8")
    diagrams = ["run.svg", "run.mmd", "run.html"]
    assert command("replay", file, "--model=adapter.py", *(f"--out={d}" for d in diagrams)) == 0
    step = r"n2 ping ← n1 \(term 1\)\n(    .*\n)* +n2\| DEBUG pinger: \[red\]ping from n1"
    assert re.search(step, command.out)
    for diagram in diagrams:
        assert not re.search(r"\bMessage\b", Path(diagram).read_text(encoding="utf-8"))


@pytest.mark.release
def test_the_log_covers_the_start_of_a_recovery_phase(command):
    write_pinger(leads=False)
    assert command(*HUNT, "--property=recovers") == 13
    assert command("replay", "run.trace", "--model=adapter.py") == 0
    for text in (command.out, LOG.read_text(encoding="utf-8")):
        assert re.search(r"recovery round 1, step \d+: n\d ping .*\n *n\d\| DEBUG", text)
        assert "omits all after 200 steps" in text
        assert "Message" not in text


def test_another_file_is_neither_replaced_nor_removed(command):
    write_pinger(leads=True)
    LOG.write_text("notes")
    assert command(*CHECK) == 12
    assert "log is not saved" in command.err
    command(*CHECK, "--nodes=1")
    assert LOG.read_text() == "notes"


@pytest.mark.release
def test_an_earlier_log_is_replaced_or_removed(command, monkeypatch):
    write_pinger(leads=True)
    assert command(*CHECK) == 12
    monkeypatch.setattr(logged_run, "MAX_LOG_CHARACTERS", 5)
    assert command(*CHECK) == 12
    assert LOG.read_bytes().count(b"DEBUG") == 1
    assert b"the log ends here" in LOG.read_bytes()
    monkeypatch.setattr(logging.getLogger("pinger"), "disabled", True)
    assert command(*CHECK) == 12
    assert not LOG.exists()


def test_a_log_is_bounded_and_printable():
    log = LogBuffer()
    log.write(b"\x1b[31mred\x1b[2J\xff\r\n" + b"middle\n" * 1_000 + b"x" * 100_000)
    lines = log.lines()
    assert len(lines) == 101
    assert lines[0] == "red\\x1b[2J\ufffd"
    assert "omitted: 902" in lines[50]
    assert lines[-1] == "x" * 1_000 + "…"


def test_capturing_keeps_the_order_and_restores_logging(monkeypatch, caplog):
    logger = logging.getLogger("private")
    monkeypatch.setattr(logger, "propagate", False)
    log = LogBuffer()
    with capturing_python_log(log):
        logger.info("one")
        print("two", file=sys.stderr)
    logging.getLogger("other").debug("three")
    logging.getLogger("other").warning("four")
    assert log.lines() == ["INFO private: one", "two"]
    assert caplog.messages == ["four"]


@pytest.mark.parametrize(
    ("label", "title"),
    [
        ("pre-vote(term 1)", "pre-vote"),
        ("MsgApp term=1", "MsgApp"),
        ("Rpc::Vote { term: 1 }", "Rpc::Vote"),
        ("(vote, 1)", "vote"),
        ("(Vote (last (1, 2)))", "Vote"),
        ("(head (a 1), body (b 2))", "Message"),
        ("(term 1)", "Message"),
        ("(n1, 2)", "Message"),
        ("b'abc'", "Message"),
        ("17", "Message"),
    ],
)
def test_the_title_is_the_type_in_the_label(label, title):
    action = Action("deliver", "Message", "n1", envelope=Envelope("n2", "n1", {"type": label}))
    assert titled(action).name == title


def test_an_undecorated_view_gets_advice():
    class Extended(LeaderView):
        voters: int = 0

    with pytest.raises(TypeError, match=r"'voters'.*@attrs\.frozen"):
        ViewBuilder().build(Extended, {"id": "n1", "voters": 3}, {})


def test_a_driver_exits_normally(tmp_path):
    driver.Driver((*DRIVER, "correct"), tmp_path).close()
    assert Path(f"{os.getpid()}.exited").exists()


def test_a_driver_that_ignores_the_end_of_input_is_killed(tmp_path, monkeypatch):
    monkeypatch.setattr(driver, "GRACE_SECONDS", 0.1)
    lingering = driver.Driver((*DRIVER, "lingers"), tmp_path)
    lingering.close()
    assert lingering._process.returncode not in (None, 0)
    waits = []
    monkeypatch.setattr(driver, "await_exits", lambda *arguments: waits.append(arguments))
    driver.Driver((*DRIVER, "lingers"), tmp_path).close()
    assert not waits


@pytest.mark.release
def test_the_driver_of_a_worker_exits_normally(command, tmp_path, monkeypatch):
    monkeypatch.delenv(MARK)
    monkeypatch.setattr(hunting, "ALONE_SECONDS", 0)
    write_ticker("correct")
    assert command("check", "adapter.py", "--search=hunt", "--walks=30", "--workers=2") == 20
    assert len(list(tmp_path.glob("*.exited"))) == 2


@pytest.mark.release
def test_the_command_ends_its_driver_before_it_exits(command, tmp_path):
    write_ticker("continues")
    assert command(*HUNT) == 12
    arguments = ["replay", "run.trace", "--model=adapter.py", "--quiet"]
    subprocess.run([sys.executable, "-m", "splitbrain", *arguments], check=True, timeout=HUNG)
    assert len(list(tmp_path.glob("*.exited"))) == 2
