"""A search discards the output of Python code, and a report shows that of its counterexample."""

import io
import json
import subprocess
import sys
from pathlib import Path
from threading import Thread

import pytest
from rich.console import Console
from rich.file_proxy import FileProxy

from splitbrain.host.undo import UndoScope
from splitbrain.implementation.log_capture import discard, divert_output
from splitbrain.runs.library_log import EXCERPT_LINES
from tests.support.processes import HUNG

ADAPTER = """
import logging, sys, warnings
from sys import stderr
from splitbrain import Implementation, timeout
from splitbrain.properties.election import election_safety
from splitbrain.properties.views.leaders import LeaderView

print("importing")
early = logging.Logger("early")
early.addHandler(logging.StreamHandler(sys.stdout))

class Noisy(Implementation):
    properties = (election_safety,)

    def __init__(self, id, peers, disk, send):
        self.late = logging.Logger("late")
        self.late.addHandler(logging.StreamHandler())
        self.leads = False
        {at_start}

    @timeout(times=1)
    def tick(self):
        self.leads = True
        {at_tick}

    def view(self):
        return LeaderView(id=self.id, leads=self.leads, term=1)
"""
CHECK = ("check", "adapter.py", "--workers=1")


@pytest.fixture(autouse=True)
def own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write_adapter(at_tick="", at_start=""):
    Path("adapter.py").write_text(ADAPTER.format(at_tick=at_tick, at_start=at_start))


@pytest.mark.release
@pytest.mark.parametrize(
    "statement",
    [
        "print('chatter')",
        "stderr.writelines(['chat', 'ter'])",
        "print('chatter', file=sys.__stdout__)",
        "early.info('chatter')",
        "self.late.info('chatter')",
    ],
)
def test_only_the_output_of_the_counterexample_is_shown(command, statement):
    write_adapter(statement)
    assert command(*CHECK) == 12
    assert "chatter" not in command.err
    assert command.out.count("chatter") == 2


@pytest.mark.parametrize("search", ["hunt", "random"])
def test_the_output_of_walks_is_bounded(command, search):
    write_adapter("print('chatter\\n' * 1_000)", at_start="print('chatter')")
    assert command(*CHECK, f"--search={search}", "--walks=20") == 12
    assert "chatter" not in command.err
    assert command.out.count("chatter") == EXCERPT_LINES


@pytest.mark.release
def test_json_output_stays_valid(command):
    write_adapter("print('chatter')")
    assert command(*CHECK, "--json", "--out=run.trace") == 12
    assert json.loads(command.out)
    Path("adapter.py").rename("not_imported.py")
    assert command("replay", "run.trace", "--model=not_imported.py", "--json") == 0
    assert json.loads(command.out)
    assert "importing" in command.err


def test_a_node_that_cannot_start_has_its_output_in_the_error(command):
    write_adapter(at_start="print('no configuration'); sys.exit(1)")
    assert command(*CHECK) == 75
    assert "output: no configuration" in command.out + command.err


@pytest.mark.release
def test_a_breakpoint_and_a_warning_reach_the_user():
    write_adapter("warnings.warn('out' + 'dated'); breakpoint()")
    result = subprocess.run(
        [sys.executable, "-m", "splitbrain", *CHECK],
        input="print('answer', 6 * 7)\n" + "continue\n" * 100,
        capture_output=True,
        encoding="utf-8",
        timeout=HUNG,
    )
    assert "(Pdb) answer 42" in result.stderr
    assert "outdated" in result.stderr


def test_other_threads_and_later_code_still_print(capsys):
    with UndoScope():
        divert_output(discard)
        print("node")
        thread = Thread(target=print, args=["thread"])
        thread.start()
        thread.join()
    print("later")
    assert capsys.readouterr().out == "thread\nlater\n"
    assert "write" not in vars(sys.stdout)


def test_the_stream_behind_a_progress_line_is_diverted_without_stdout(monkeypatch):
    terminal = io.StringIO()
    monkeypatch.setattr(sys, "stderr", FileProxy(Console(file=terminal), terminal))
    monkeypatch.setattr(sys, "stdout", None)
    with UndoScope():
        divert_output(discard)
        terminal.write("chatter")
    assert not terminal.getvalue()


def test_a_diverted_stream_rejects_bytes():
    with UndoScope():
        divert_output(discard)
        with pytest.raises(TypeError):
            sys.stdout.write(b"")
