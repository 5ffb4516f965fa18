"""`splitbrain models` and `show`: everything that is known of a model."""

from pathlib import Path

import pytest

from splitbrain.catalogue.catalogue import read
from splitbrain.loading.registry import Model, find, installed
from tests.support.cli_samples import WITH_KEEPER, Command, write_catalogue, write_model


def test_every_installed_model_is_listed_with_its_first_line(command: Command) -> None:
    assert command("models") == 0
    lines = command.out.splitlines()
    assert [line.split()[0] for line in lines] == [model.name for model in installed()]
    assert lines[0].startswith("bully ") and "with the highest id is the leader." in lines[0]


def test_a_model_of_ones_own_is_shown_whole(command: Command, tmp_path: Path) -> None:
    ring = write_model(tmp_path)
    write_catalogue(tmp_path)
    assert command("show", ring) == 0
    lines = [" ".join(line.split()) for line in command.out.splitlines()]
    for line in (
        "Token: whoever holds the token leads.",
        "A ring of nodes; the holder passes the token on.",
        "keep bool = false",
        "Keep the token although it is passed on: two processes lead.",
        "start n1 | nobody",
        "rounds int = 1",
        "3 nodes; no crashes or partitions; messages may be reordered;"
        " timeouts may fire at any time",
        "ring/three holds: 7, 6, 6",
        "The token goes round.",
        "ring/RING-1 Two hold the token",
    ):
        assert line in lines
    starred = [line.split()[1] for line in lines if line.startswith("* ")]
    assert starred == ["one_leader"]
    (row,) = (line for line in lines if line.startswith("terms_never_fall"))
    assert row.startswith("terms_never_fall step: The term of a process never decreases")
    assert row.endswith("[Ongaro and Ousterhout 2014, section 5.1]")


@pytest.mark.release
@pytest.mark.parametrize("model", installed(), ids=lambda model: str(model.name))
def test_every_installed_model_tells_its_story_parameters_and_bugs(
    command: Command, model: Model
) -> None:
    assert command("show", model.name) == 0
    for parameter in model.parameters():
        assert (parameter.setting or parameter.name) in command.out
        assert parameter.doc, f"{parameter.name} has no #: comment"
    assert model.story.splitlines()[0] in command.out
    for bug in read(model).bugs if model.catalogue else ():
        assert bug.name in command.out


def test_a_bug_tells_its_own_story(command: Command, tmp_path: Path) -> None:
    """Not that of the file with all bugs, nor that of the model whose rule it replaces."""
    assert command("show", "raft:VotesWithoutLog") == 0
    assert command.out.splitlines()[2].startswith("A vote is granted without comparing logs")
    head = "class Keeper(Ring):\n"
    ring = write_model(tmp_path, WITH_KEEPER, (head, f'{head}    """Keeps the token."""\n\n'))
    file = ring.rpartition(":")[0]
    assert find(f"{file}:Keeper").story == "Keeps the token."
    assert find(ring).story.startswith("Token: whoever holds")


def test_a_model_that_shows_less_than_a_property_speaks_of_is_refused(
    command: Command, tmp_path: Path
) -> None:
    line = "from splitbrain.properties.views.leaders import LeaderView\n"
    ring = write_model(
        tmp_path,
        (line, f"{line}from splitbrain.properties.replication import log_matching\n"),
        ("terms_never_fall, a_leader_is_elected)\n", "terms_never_fall, log_matching)\n"),
    )
    for name in ("show", "check"):
        assert command(name, ring) == 75
        assert command.out == ""
        assert "ring.py:55: Ring lists the property log_matching" in command.err


def test_a_long_property_name_is_shown_whole(command: Command, monkeypatch) -> None:
    monkeypatch.setenv("COLUMNS", "80")
    assert command("show", "raft") == 0
    assert "  a_working_leader_is_not_deposed  " in command.out


def test_show_begins_with_a_summary(command: Command, tmp_path: Path) -> None:
    ring = write_model(tmp_path)
    write_catalogue(tmp_path)
    assert command("show", ring) == 0
    lines = [" ".join(line.split()) for line in command.out.splitlines()]
    assert lines[4:9] == [
        "Summary",
        "checks one_leader",
        "can also check terms_never_fall, a_leader_is_elected",
        "parameters nodes, keep, start, rounds",
        "catalogue 1 bug, 1 scope",
    ]


def test_the_default_scope_is_that_of_a_check(command: Command) -> None:
    # This model overrides `world()`.
    scope = command.json("check", "bully-election", "--max-states=1")["scope"]
    assert command.json("show", "bully-election")["scope"] == scope
    assert command("show", "bully-election") == 0
    assert "unlimited crashes of n3" in " ".join(command.out.split())
