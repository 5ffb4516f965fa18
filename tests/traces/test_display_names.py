"""A stored run keeps the names of its nodes, and they never change what replays."""

import re
from xml.etree import ElementTree

import pytest
from attrs import evolve

from splitbrain import Simulation, check
from splitbrain.cli.commands.explore import _open_trace
from splitbrain.traces.formats import itf, schedule
from splitbrain.traces.naming import named
from splitbrain.traces.render import render
from tests.runs import voting
from tests.support.places import ROOT

MODEL = f"{voting.__file__}:Voting"
HOSTS = {"n1": "es-1", "n2": "es-3"}
IDS = re.compile(r"\bn[12]\b")


@pytest.fixture(scope="module")
def trace():
    return check(voting.Voting()).traces["one_winner"]


@pytest.fixture(params=["run.trace", "run.json"])
def file(request, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return tmp_path / request.param


@pytest.mark.release
def test_replay_shows_the_names_and_stores_them_again(trace, file, command):
    render(named(trace, HOSTS), file)
    drawn = [f"again.{suffix}" for suffix in ("txt", "svg", "mmd", "dot")]
    outputs = (f"--out={name}" for name in (*drawn, "again.trace", "again.json"))
    assert command("replay", file, "--model", MODEL, *outputs) == 0
    for text in (command.out, *(file.with_name(name).read_text("utf-8") for name in drawn)):
        assert "es-3" in text
        assert not IDS.search(text)
    for name in ("again.trace", "again.json"):
        assert schedule.read(name).display_names == HOSTS


def test_a_search_from_a_run_keeps_its_names(trace, file, command):
    render(named(evolve(trace, steps=trace.steps[:2], property="", ending="open"), HOSTS), file)
    assert command("check", MODEL, "--from", file, "--out", "on.trace") == 12
    assert "es-3" in command.out
    assert not IDS.search(command.out)
    assert schedule.read("on.trace").display_names == HOSTS
    assert command.json("check", MODEL, "--from", file)["hosts"] == HOSTS


def test_an_invariant_cannot_hold_because_it_has_a_printed_name(trace, file, command):
    render(named(trace, HOSTS), file)
    question = ("--invariant", "all(str(n.id) != 'es-3' for n in nodes)")
    assert command("check", MODEL, "--from", file, *question) == 2
    assert "write 'n2' for str(id)" in command.err
    cluster = ROOT / "examples/elasticsearch-unsafe.yml"
    assert command("check", "elasticsearch", "--config", cluster, *question) == 2
    assert "write 'n3' for str(id)" in command.err


def test_the_explorer_and_a_simulation_keep_the_names(trace, file):
    render(named(trace, HOSTS), file)
    assert Simulation.from_trace(file, voting.Voting).trace().display_names == HOSTS
    options = {"config": (), "nodes": None, "settings": (), "properties": ()}
    _, runs, path = _open_trace(str(file), MODEL, options | {"all_properties": False})
    assert runs.drawn(path)[0].lanes == ("es-1", "es-3")
    assert runs.trace(path).display_names == HOSTS


@pytest.mark.release
@pytest.mark.parametrize(
    "names",
    [
        {"n1": "n2", "n2": "n1"},
        {"n1": '<script>"[/red]\\', "n2": "a\n\n 1  n1 crash\x1b[2J\ud800"},
        {"n1": "#set", "n2": "***"},
    ],
)
def test_a_name_is_only_text(trace, file, command, names):
    render(named(trace, names), file)
    assert command("replay", file, "--model", MODEL, "--out=a.svg", "--out=a.trace") == 0
    assert "\x1b" not in command.out
    assert not ElementTree.parse("a.svg").findall(".//{*}script")
    assert schedule.read("a.trace").steps == schedule.load(schedule.dump(trace)).steps


@pytest.mark.parametrize(
    "names", [{"n1": "***", "n2": "***"}, {"n1": "n2"}, {"n1": " "}, {"crash": "restart"}]
)
def test_names_that_do_not_tell_the_processes_apart_are_ignored(trace, names):
    edited = itf.dump(evolve(trace, display_names=names))
    assert itf.load(edited).display_names == {}


def test_only_a_schedule_with_names_needs_the_second_version(trace):
    assert schedule.dump(trace).startswith("version = 1\n")
    assert schedule.dump(named(trace, HOSTS)).startswith("version = 2\n")
