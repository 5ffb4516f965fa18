"""Bad input gets a message with the problem and its fix, and never a traceback."""

from pathlib import Path

import pytest

import splitbrain.cli.commands.check
from splitbrain.loading.entry_points import GROUP
from tests.support.cli_samples import Command, write_model

# -- usage: exit 2 ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("args", "message"),
    [
        (["chek", "bully"], "no command 'chek' (did you mean \"check\"?)"),
        (["bugs", "shw"], "no command 'shw' (did you mean \"show\"?)"),
        (["check", "buly"], "unknown model 'buly' (did you mean \"bully\"?); installed models: "),
        (["show", "buly"], '(did you mean "bully"?)'),
        (["check", "bully", "--propety", "x"], "--property"),
        (
            ["check", "bully", "--set", "quorm=off"],
            "'quorm' (did you mean \"quorum\"?); it has nod",
        ),
        (
            ["check", "bully", "--set", "quorum=of"],
            "quorum: 'of' is not one of off, half, majority (",
        ),
        (["check", "bully", "--set", "elections=two"], "elections: 'two' is not an integer"),
        (
            ["check", "bully", "--set", "probe_other_leader=si"],
            "probe_other_leader: 'si' is not true or false",
        ),
        (["check", "bully", "--set", "quorum"], "--set quorum: write it as NAME=VALUE"),
        (["check", "bully", "--set", "=off"], "--set =off: write it as NAME=VALUE"),
        (
            ["check", "bully", "--nodes", "4", "--set", "nodes=5"],
            "nodes is given twice: 4 by --nodes and 5 by --set",
        ),
        (["check", "bully", "--nodes", "0"], "'--nodes'"),
        (
            ["check", "bully", "--property", "one_leder"],
            '(did you mean "one_leader"?); it has elec',
        ),
        (
            ["check", "bully", "--network", "bagg"],
            "'bagg' is not one of bag, set, fifo (did you mean",
        ),
        (["check", "bully", "--timing", "synchron"], '(did you mean "synchronous"?)'),
        (["check", "bully", "--cuts", "oneway"], '(did you mean "one-way"?)'),
        (["check", "bully", "--search", "bfg"], "'bfs'"),
        (["check", "bully", "--config", "x.yml"], "bully reads no configuration files"),
        (["check", "bully", "--max-memory", "4X"], "'4X' is not a size: write 800M or 4G"),
        (["check", "bully", "--max-memory", "0"], "'0' is not a size"),
        (["check", "bully", "--suspicions", "1"], "choose the detector eventually"),
        (["check", "bully", "--network", "set", "--drops", "1"], "a set network includes loss"),
        (["check", "no/such.py:Ring"], "no/such.py: No such file or directory"),
        (["check", "no/such.py"], "no/such.py: No such file or directory"),
        (
            ["bugs", "show", "KAFKA-46233"],
            "unknown bug 'KAFKA-46233' (did you mean \"KAFKA-4623\"?)",
        ),
        (
            ["bugs", "--model", "bully", "show", "restart", "--model", "raft"],
            "--model is given twice",
        ),
        (
            ["regress", "late_victory_followed", "bully/late-victory-followed"],
            "bully/late-victory-followed is named twice",
        ),
        (["regress", "restart"], "several rows: write bully/restart or elasticsearch/restart or "),
        (["regress", "buly"], "unknown row or model 'buly' (did you mean \"bully\"?)"),
        (["regress", "--junit", "no/such/dir.xml"], "there is no directory no/such"),
        (["replay", "no-such.json"], "no-such.json"),
        (["graph", "bully", "--out", "x.jpg"], "x.jpg: unknown extension; use one of .svg, "),
        (["graph", "bully", "--out", "no/such/x.dot"], "there is no directory no/such"),
        (["graph", "bully", "--out", "never.dot", "--max-states", "5"], "more than 5 states"),
    ],
)
def test_a_usage_error_exits_with_2_and_suggests_a_fix(
    command: Command, args: list[str], message: str
) -> None:
    assert command(*args) == 2
    assert command.err.startswith("error: ") and message in command.err
    assert command.out == ""
    assert not Path("never.dot").exists()


@pytest.mark.parametrize("name", ["x.jpg", "x", "no/such/dir/x.svg", "/dev/null/x.svg"])
def test_where_no_file_can_be_written_the_search_does_not_begin(
    command: Command, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    monkeypatch.setattr(splitbrain.cli.commands.check, "check", None)
    assert command("check", "bully", "--out", name) == 2
    assert name in command.err


def test_a_directory_without_the_right_to_write_is_named_before_the_search(
    command: Command, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    # Tests may run as root, which ignores the permissions of a directory.
    monkeypatch.setattr("os.access", lambda place, mode: False)
    monkeypatch.setattr(splitbrain.cli.commands.check, "check", None)
    assert command("check", "bully", "--out", tmp_path / "x.svg") == 2
    assert f"the directory {tmp_path} is not writable" in command.err


def test_a_file_with_one_model_needs_no_name_of_a_class(command: Command, ring: str) -> None:
    assert command("check", ring.removesuffix(":Ring")) == 0
    assert ring in command.out


def test_a_file_is_told_which_models_it_has(command: Command, tmp_path: Path, ring: str) -> None:
    path = ring.removesuffix(":Ring")
    two = "class Bare(Protocol):\n    pass\n\n\n@frozen\nclass Ring"
    other = write_model(tmp_path, ("@frozen\nclass Ring", two), name="two.py")
    other = other.removesuffix(":Ring")
    assert command("check", other) == 2
    assert f"contains 2 models: name the class too, as in {other}:Bare, {other}:Ring" in command.err
    assert command("check", f"{path}:Rin") == 2
    assert "no model 'Rin' (did you mean \"Ring\"?)" in command.err
    assert command("check", f"{path}:Token") == 2
    assert "a model is a subclass of splitbrain.Protocol; the file has Ring" in command.err


# -- configuration: exit 10 ------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("a: [1", "bad.yml:"),
        (
            "discovery.zen.minimum_master_nodes: many\n"
            "discovery.zen.ping.unicast.hosts: [a, b, c]\n",
            "bad.yml:1: discovery.zen.minimum_master_nodes is 'many'",
        ),
    ],
)
def test_a_bad_configuration_ends_with_10(
    command: Command, tmp_path: Path, text: str, message: str
) -> None:
    (tmp_path / "bad.yml").write_text(text)
    assert command("check", "elasticsearch", "--config", tmp_path / "bad.yml") == 10
    assert message in command.err


def test_a_configuration_that_is_not_there_is_named(command: Command, tmp_path: Path) -> None:
    assert command("check", "elasticsearch", "--config", tmp_path / "no.yml") == 2
    assert "no.yml: cannot be read" in command.err


# -- the model's faults: exit 75, with file and line -----------------------------------------------

PASS_ON = 'return Outcome(s, [Send(after, Token())], note="holds the token")'
MUTATION = (
    "s = evolve(s, holds=self.keep, passed=s.passed + 1)",
    "object.__setattr__(s, 'passed', 7)",
)
COUNTER = "import itertools\nCOUNT = itertools.count(7)\n\n\n@frozen\nclass Token:\n    n: int = 0"


@pytest.mark.release
@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ([(PASS_ON, "return Outcome(s)"), MUTATION], "mutates"),
        ([(PASS_ON, "return 1 // 0")], "raised ZeroDivisionError"),
        ([(PASS_ON, "return s")], "return an Outcome, a tuple of Outcomes"),
        (
            [(PASS_ON, "return Outcome(evolve(s, holds=[1]))")],
            "Node.holds holds a list: use a tuple",
        ),
        (
            [(PASS_ON, "return Outcome(s, [Send(Id('n', 9), Token())])")],
            "not a node of this cluster",
        ),
        ([(PASS_ON, "raise SystemExit(0)")], "raised SystemExit: 0"),
        ([(PASS_ON, "raise KeyboardInterrupt")], "raised KeyboardInterrupt"),
        ([(PASS_ON, "return Outcome(evolve(s, holds=lambda: 1))")], "cannot be part of a state"),
        ([(PASS_ON, "return Outcome(evolve(s, holds=float('nan')))")], "cannot be part of a state"),
        (
            [("@frozen\nclass Token:\n    pass", "class Token:\n    pass")],
            "cannot be part of a state",
        ),
        (
            [("@frozen\nclass Token:", "@frozen(eq=False)\nclass Token:")],
            "attrs.frozen (and without eq=False)",
        ),
        (
            [
                ("@frozen\nclass Token:\n    pass", COUNTER),
                (PASS_ON, "return Outcome(s, [Send(after, Token(next(COUNT)))])"),
            ],
            "is not deterministic",
        ),
    ],
)
def test_a_handler_that_breaks_the_rules_is_named(
    command: Command, tmp_path: Path, changes: list[tuple[str, str]], message: str
) -> None:
    ring = write_model(tmp_path, *changes)
    assert command("check", ring) == 75
    # A failure at an event has a run that leads to it, which is part of the result.
    told = command.out + command.err
    assert message in told
    lines = (tmp_path / "ring.py").read_text().splitlines()
    at = next(i for i, line in enumerate(lines, 1) if "def pass_on" in line)
    places = [f"ring.py:{line}: " for line in range(at - 1, at + 4)]
    assert any(place in told for place in places) and "pass_on" in told


def test_a_start_that_is_no_value_is_named(command: Command, tmp_path: Path) -> None:
    change = ("holds=str(id) == self.start)", "holds=[str(id) == self.start])")
    assert command("check", write_model(tmp_path, change)) == 75
    assert "Ring.initial returned a value that cannot be part of a state" in command.err


def test_a_message_without_a_handler_is_named(command: Command, tmp_path: Path) -> None:
    ring = write_model(tmp_path, ("    @upon(Token)\n", ""))
    assert command("check", ring) == 75
    assert "add a method with @upon(Token)" in command.out


@pytest.mark.parametrize(
    ("changes", "line", "message"),
    [
        ([("class Token:", "class Token")], "class Token", "expected ':'"),
        (
            [("from typing import Literal", "import nothing_like_it")],
            "import noth",
            "ModuleNotFound",
        ),
        ([("properties = (", "properties = 1 / 0, (")], "properties =", "ZeroDivisionError"),
        ([("from typing import Literal", "import sys; sys.exit(0)")], "sys.exit", "SystemExit"),
        (
            [("@frozen\nclass Ring", "class Ring")],
            "class Ring",
            "Ring is not decorated: write @attrs",
        ),
        ([("@upon(Token)", "@upon(Token)\n    @timeout()")], "@upon", "two decorators"),
        ([("    properties = ", "    properties: tuple = ")], "class Ring", "has an annotation"),
        ([("rounds: int", "others: int")], "class Ring", "Ring.others shadows a method"),
    ],
)
def test_a_file_that_cannot_be_loaded_is_named_with_its_line(
    command: Command, tmp_path: Path, changes: list[tuple[str, str]], line: str, message: str
) -> None:
    ring = write_model(tmp_path, *changes)
    lines = (tmp_path / "ring.py").read_text().splitlines()
    at = [i for i, text in enumerate(lines, 1) if text.strip().startswith(line) or line in text]
    # A decorator is on the line before its class.
    places = [f"{tmp_path / 'ring.py'}:{n}: " for n in (at[-1] - 1, at[-1], at[-1] + 1)]
    assert command("check", ring) == 75
    assert any(place in command.err for place in places)
    assert message in command.err


def test_a_property_with_a_wrong_signature_is_named_with_its_line_once(
    command: Command, tmp_path: Path
) -> None:
    prop = (
        "from splitbrain import invariant\n\n\n@invariant()\ndef never(a, b):\n"
        '    """Nothing is ever wrong."""\n\n\n@frozen\nclass Ring('
    )
    ring = write_model(tmp_path, ("@frozen\nclass Ring(", prop))
    assert command("check", ring) == 75
    assert command.err.count("ring.py:") == 1
    assert "property never takes (a, b), but is called with (views)" in command.err


def test_a_model_that_is_no_text_is_named(command: Command, tmp_path: Path) -> None:
    (tmp_path / "wide.py").write_text("x = 1", "utf-16")
    assert command("check", tmp_path / "wide.py") == 75
    assert f"error: {tmp_path / 'wide.py'}:1: " in command.err
    assert "source code string cannot contain null bytes" in command.err


def test_a_property_without_a_decorator_is_named(command: Command, tmp_path: Path) -> None:
    ring = write_model(tmp_path, ("return (one_leader,)", "return (one_leader, len)"))
    assert command("check", ring) == 75
    assert "Ring lists <built-in function len> as a property" in command.err


def test_a_property_that_raises_is_named(command: Command, tmp_path: Path) -> None:
    prop = (
        "from splitbrain.spec.properties import invariant\n\n\n@invariant()\ndef never(views):\n"
        '    """Nothing is ever wrong."""\n    return views[99]\n\n\n@frozen\nclass Ring('
    )
    ring = write_model(
        tmp_path, ("@frozen\nclass Ring(", prop), ("return (one_leader,)", "return (never,)")
    )
    assert command("check", ring) == 75
    assert "property never raised IndexError" in command.out


def test_any_other_exception_of_a_model_is_a_model_error(command: Command, tmp_path: Path) -> None:
    ring = write_model(tmp_path, ("return (one_leader,)", "return self.nothing"))
    lines = (tmp_path / "ring.py").read_text().splitlines()
    line = 1 + next(i for i, text in enumerate(lines) if "self.nothing" in text)
    assert command("check", ring) == 75
    assert f"{tmp_path / 'ring.py'}:{line}: the model raised AttributeError" in command.err


def test_an_environment_that_is_none_is_named(command: Command, tmp_path: Path) -> None:
    ring = write_model(
        tmp_path, ("    properties = (", "    environment = 'bag'\n    properties = (")
    )
    assert command("check", ring) == 75
    assert "write environment = Environment(...)" in command.err


def test_one_broken_package_does_not_hide_the_others(
    command: Command, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    from importlib.metadata import EntryPoint

    entries = [
        EntryPoint("bully", "splitbrain.models.bully.model:Bully", GROUP),
        EntryPoint("broken", "no_such_package:Model", GROUP),
    ]
    monkeypatch.setattr("importlib.metadata.entry_points", lambda group: entries)
    # The entry points are read again for another import path.
    monkeypatch.syspath_prepend(tmp_path)
    assert command("check", "bully", "--max-states", "5") == 20
    assert command("models") == 75
    assert "the installed model broken (no_such_package:Model) cannot be loaded" in command.err


# -- our own faults: exit 70 -----------------------------------------------------------------------


def test_a_fault_of_ours_says_so(
    command: Command, ring: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def broken(*_: object) -> None:
        raise RuntimeError("a [red] herring")

    monkeypatch.setattr("splitbrain.cli.reports.text_report.print_report", broken)
    assert command("check", ring) == 70
    assert "internal error: RuntimeError: a [red] herring" in command.err
    assert "--debug" in command.err


@pytest.mark.parametrize("args", [["--debug", "check", "buly"], ["check", "buly", "--debug"]])
def test_debug_shows_the_traceback_wherever_it_stands(command: Command, args: list[str]) -> None:
    assert command(*args) == 2
    assert "Traceback" in command.err and "registry.py" in command.err
    assert "error: unknown model 'buly'" in command.err


@pytest.mark.release
def test_control_characters_from_a_file_are_escaped(command: Command, tmp_path: Path) -> None:
    file = tmp_path / "elasticsearch.yml"
    file.write_text('discovery.zen.minimum_master_nodes: 2\n"\\e[2J\\e]0;x\\a": 1\n')
    command("check", "elasticsearch", "--nodes", "3", "--config", file, "--max-states", 100)
    assert r"\x1b[2J" in command.out
    command("check", "bully", "--set", "\x1b[2J=1")
    assert r"\x1b[2J" in command.err
    assert not {"\x1b", "\x07"} & set(command.out + command.err)
