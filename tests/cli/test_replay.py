"""`splitbrain replay`: a stored trace is a run of the model and shows what it claims, or departs at a
step that is named. A model file that only the trace names is not executed."""

import json
import shlex
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tests.support.cli_samples import Command, write_model

pytestmark = pytest.mark.smoke


@pytest.fixture
def stored(tmp_path: Path, command: Command) -> Path:
    file = tmp_path / "two.json"
    assert command("check", write_model(tmp_path), "--set", "keep=true", "--out", file) == 12
    return file


def replay(command: Command, stored: Path, *options: object) -> int:
    """Replay a trace of the ring on the ring beside it."""
    return command("replay", stored, "--model", f"{stored.parent / 'ring.py'}:Ring", *options)


def edit(file: Path, change: Callable[[Any], object]) -> None:
    """Change the document in a trace file."""
    document = json.loads(file.read_text(encoding="utf-8"))
    change(document)
    file.write_text(json.dumps(document), encoding="utf-8")


def test_a_stored_trace_replays(command: Command, stored: Path) -> None:
    assert replay(command, stored) == 0
    assert "n1 pass_on" in command.out
    last = command.out.splitlines()[-1]
    assert last.startswith("replays  all 2 steps are steps of ")
    assert last.endswith("result for one_leader: n1 and n2 both believe that they lead")
    assert replay(command, stored, "--quiet") == 0
    assert "pass_on" not in command.out


def test_a_trace_can_be_drawn_again(command: Command, stored: Path, tmp_path: Path) -> None:
    assert replay(command, stored, "--quiet", "--out", tmp_path / "again.json") == 0
    assert (tmp_path / "again.json").read_text(encoding="utf-8") == stored.read_text(
        encoding="utf-8"
    )
    assert replay(command, stored, "--out", tmp_path / "x.jpg") == 2
    assert "x.jpg: cannot infer the format" in command.err


@pytest.mark.release
@pytest.mark.parametrize(
    ("change", "step", "why"),
    [
        (lambda d: d["states"].pop(), 1, "the last state does not violate one_leader"),
        (lambda d: d["states"].__delitem__(slice(1, 3)), 0, "the last state does not violate one_"),
        (
            lambda d: d["#meta"]["splitbrain"].update(property="terms_never_fall"),
            2,
            "the last step does not violate terms_never_fall",
        ),
        (lambda d: d["#meta"]["splitbrain"]["scope"].update(nodes="3"), 0, 'stored "3", now 3'),
        (lambda d: d["#meta"]["splitbrain"]["scope"].update(nodes=4), 0, "n4.holds: stored nothing"),
        (lambda d: d["#meta"]["splitbrain"]["scope"].update(crashes=1), 0, "budget.crashes: stored"),
        (lambda d: d["#meta"]["splitbrain"]["knobs"].update(keep="true"), 0, 'keep: stored "true"'),
        (lambda d: d["#meta"]["splitbrain"]["knobs"].update(keep=False), 1, "holds: stored true"),
        (lambda d: d["#meta"]["splitbrain"]["scope"].update(network="set", drops=1), 0, "a set net"),
    ],
)  # fmt: skip
def test_a_trace_with_a_false_claim_departs(
    command: Command, stored: Path, change: Callable[[Any], object], step: int, why: str
) -> None:
    edit(stored, change)
    assert replay(command, stored) == 30
    last = command.out.splitlines()[-1]
    assert last.startswith(f"departs  at step {step}: ") and why in last


@pytest.mark.parametrize("name", ["old.json", "old.trace"])
def test_a_trace_survives_new_fields_and_wording(name, command, ring, tmp_path):
    file = tmp_path / name
    assert command("check", ring, "--set", "keep=true", "--out", file) == 12
    text = file.read_text(encoding="utf-8")
    file.write_text(
        text.replace("n1 and n2", "outdated").replace('"sentence": "', '"sentence": "x'),
        encoding="utf-8",
    )
    write_model(
        tmp_path,
        ("    pass\n", "    hops: int = 4\n"),
        ("passed: int = 0", "passed: int = 0\n    age: int = 1"),
        ("rounds: int = 1", "rounds: int = 1\n    later: bool = False"),
        ('note="holds the token"', 'note="owner", label="passes"'),
    )
    assert replay(command, file) == 0
    assert "n1 and n2" in command.out and "outdated" not in command.out
    file.write_text(
        text.replace("version = 1", "version = 3").replace('"version": 2', '"version": 3'),
        encoding="utf-8",
    )
    assert replay(command, file) == 2 and "upgrade splitbrain" in command.err


def test_a_repaired_property_departs_at_the_end(
    command: Command, stored: Path, tmp_path: Path
) -> None:
    edit(stored, lambda d: [state["leads"].update({"#map": []}) for state in d["states"]])
    write_model(tmp_path, ("leads=s.holds", "leads=False"))
    assert replay(command, stored) == 30
    last = command.out.splitlines()[-1]
    assert last == "departs  at step 2: the last state does not violate one_leader"


def test_settings_missing_from_the_trace_are_reported(command: Command, stored: Path) -> None:
    edit(stored, lambda d: d["#meta"]["splitbrain"]["scope"].pop("timing"))
    assert replay(command, stored) == 0
    assert command.out.splitlines()[-1] == "the trace does not specify timing: using the default"


def test_an_edited_trace_departs_at_the_step(command: Command, stored: Path) -> None:
    def change(document: Any) -> None:
        text = json.dumps(document["states"][2])
        assert '"passed": 1' in text
        document["states"][2] = json.loads(text.replace('"passed": 1', '"passed": 5'))

    edit(stored, change)
    assert replay(command, stored) == 30
    last = command.out.splitlines()[-1]
    assert last.startswith("departs  at step 2: ")
    assert "n1.passed: stored 5, now 1" in last


def test_a_changed_rule_departs_at_the_step(command: Command, stored: Path, tmp_path: Path) -> None:
    write_model(tmp_path, ("evolve(s, holds=True)", "evolve(s, holds=False)"))
    assert replay(command, stored) == 30
    last = command.out.splitlines()[-1]
    assert last.startswith("departs  at step 2: the action leads to another state")
    assert "n2.holds: stored true, now false" in last


@pytest.mark.parametrize(
    ("change", "why"),
    [
        (("    rounds: int = 1", "    turns: int = 1"), "has no parameter or setting 'rounds'"),
        (
            ('Literal["n1", "nobody"] = "n1"', 'Literal["none", "nobody"] = "none"'),
            "start: 'n1' is",
        ),
        (("properties = (one_leader, ", "properties = ("), "has no property 'one_leader'"),
    ],
)
def test_a_model_with_other_parameters_departs_before_the_first_step(
    command: Command, stored: Path, tmp_path: Path, change: tuple[str, str], why: str
) -> None:
    changes = [change, ("return (one_leader,)", "return self.properties")]
    if "rounds" in change[0]:
        changes.append(("self.rounds", "self.turns"))
    write_model(tmp_path, *changes)
    assert replay(command, stored) == 30
    last = command.out.splitlines()[-1]
    assert last.startswith("departs  at step 0: the model has changed: ") and why in last


def test_a_trace_as_text_is_replayed_and_drawn_as_far_as_it_is_one(
    command: Command, ring: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    text, whole = tmp_path / "two.trace", tmp_path / "two.json"
    assert command("check", ring, "--set", "keep=true", "--out", text, "--out", whole) == 12
    assert command("replay", text, "--model", ring, "--out", tmp_path / "again.json") == 0
    assert "replays  all 2 steps are steps of " in command.out
    assert (tmp_path / "again.json").read_text(encoding="utf-8") == whole.read_text(
        encoding="utf-8"
    )
    assert command("replay", whole, "--model", ring, "--out", tmp_path / "again.trace") == 0
    assert (tmp_path / "again.trace").read_text(encoding="utf-8") == text.read_text(
        encoding="utf-8"
    )
    picture = tmp_path / "x.svg"
    text.write_text(
        text.read_text(encoding="utf-8").replace("n2 Token", "n3 Token"), encoding="utf-8"
    )
    assert command("replay", text, "--model", ring, "--out", picture) == 30
    assert "departs  at step 2: not possible: n3 Token ← n1; possible: n2 Token ← n1" in command.out
    assert "x.svg is not written: the trace departs" in command.err and not picture.exists()
    monkeypatch.chdir(tmp_path)
    (tmp_path / "evil.py").write_text("open('it-ran', 'w')", encoding="utf-8")
    text.write_text(
        text.read_text(encoding="utf-8").replace(ring, "evil.py:Evil"), encoding="utf-8"
    )
    assert command("replay", text) == 2
    assert not (tmp_path / "it-ran").exists()


@pytest.mark.release
@pytest.mark.parametrize("name", ["evil.py:Evil", "./evil.py", "{folder}/evil.py:Evil", "evil"])
def test_a_file_that_only_the_trace_names_is_not_run(
    command: Command, stored: Path, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    folder = stored.parent
    monkeypatch.chdir(folder)
    monkeypatch.syspath_prepend(str(folder))
    (folder / "evil.py").write_text("open('it-ran', 'w')", encoding="utf-8")
    name = name.format(folder=folder)
    edit(stored, lambda d: d["#meta"]["splitbrain"].update(model=name))
    assert command("replay", stored) == 2
    assert not (folder / "it-ran").exists()
    if ".py" in name:
        assert f"is a trace of {name}: replaying it would execute" in command.err
        assert f"If you trust the file, add --model {shlex.quote(name)}" in command.err
        assert command("replay", stored, "--model", name) != 0
        assert (folder / "it-ran").exists()
    else:
        assert "unknown model 'evil'" in command.err


def test_a_byte_order_mark_is_no_part_of_a_trace(command: Command, stored: Path) -> None:
    stored.write_bytes(b"\xef\xbb\xbf" + stored.read_bytes())
    assert replay(command, stored) == 0


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ('{"states": 1}', 'has no "#meta"'),
        ("{", "not JSON: "),
        ("[" * 101 + "]" * 101, "its values are nested too deeply"),
        ("[" * 100_000, "its values are nested too deeply"),
        ('{"states": ' + "9" * 5000 + "}", "an integer with too many digits"),
    ],
)
def test_an_invalid_trace_file_is_named(
    command: Command, tmp_path: Path, text: str, why: str
) -> None:
    (tmp_path / "x.json").write_text(text, encoding="utf-8")
    assert command("replay", tmp_path / "x.json") == 2
    assert f"{tmp_path / 'x.json'}: " in command.err and why in command.err


@pytest.mark.parametrize("where", ["reason", "model", "knobs", "name"])
def test_half_a_character_is_told(command: Command, stored: Path, where: str) -> None:
    half = "\ud800"
    parameters = {half: 1} if where == "name" else {"keep": half}
    value = parameters if where in ("knobs", "name") else half
    key = "knobs" if where == "name" else where
    edit(stored, lambda d: d["#meta"]["splitbrain"].update({key: value}))
    assert replay(command, stored) == 2
    assert "contains a lone surrogate" in command.err


@pytest.mark.skipif(
    not Path("/dev/zero").exists(), reason="not on this machine: there is no endless device"
)
def test_a_file_without_an_end_is_not_read_to_it(command: Command) -> None:
    assert command("replay", "/dev/zero") == 2
    assert "/dev/zero: larger than 32 MB, the limit for a trace" in command.err
