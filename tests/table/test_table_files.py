"""Tables on disk: a search has the same result with and without them."""

import json
import os
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from textwrap import dedent
from typing import Any

import attrs
import pytest
from attrs import frozen
from hypothesis import strategies as st

from benchmarks.models.raft_election import RaftElection
from splitbrain import Budget, Environment, Id, Outcome, invariant, reachable, timeout
from splitbrain.catalogue.catalogue import Scope, plan_of_bug, plan_of_scope, read
from splitbrain.checks import last_copies
from splitbrain.checks.execution.engines import Task, search
from splitbrain.checks.execution.tally import Tally
from splitbrain.loading.registry import find, installed
from splitbrain.models.raft.model import Raft
from splitbrain.search.api import Limits
from splitbrain.search.request import SearchRequest, Until
from splitbrain.search.sources import model_files
from splitbrain.semantics.calls.invoke import HandlerCall
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.spec.protocol import Protocol
from splitbrain.table.encoding.capacities import NORMAL, TINY
from splitbrain.table.native import private_files
from splitbrain.table.search import expansion, table_files
from splitbrain.table.search.table_files import TableFile, remove_old, table_file
from tests.support.cli_samples import Command
from tests.support.places import ROOT
from tests.support.purity import outside_of
from tests.support.strategies import PROPERTIES, UNTIL, drawn, drawn_from, environments
from tests.support.table_samples import ALL, Drawn, DrawnRoles, Question, told
from tests.support.wide_properties import WIDE
from tests.tiers.markers import iterations

NAME = "0123456789abcdef.tables"
RAFT = RaftElection(nodes=3, max_term=2)
ASKED = Question(RAFT, RAFT.environment, RAFT.promises())


@pytest.fixture(autouse=True)
def readable_sources(monkeypatch: pytest.MonkeyPatch) -> None:
    """Forget models that other tests have loaded from another folder: all sources must be found."""
    for module, file in model_files(RaftElection).items():
        if not Path(file).exists():
            monkeypatch.delitem(sys.modules, module)


@pytest.fixture
def place(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A folder in which every search saves its tables, however small."""
    folder = tmp_path / "cache/tables"
    monkeypatch.setattr(table_files, "folder", lambda: folder)
    monkeypatch.setattr(table_files, "LEAST", 1)
    return folder


@pytest.fixture
def runs(monkeypatch: pytest.MonkeyPatch) -> Callable[[], int]:
    """Tells how often handlers were run since it was asked last."""
    count = 0
    run = HandlerCall.__call__

    def counted(self: HandlerCall, *args: Any) -> Any:
        nonlocal count
        count += 1
        return run(self, *args)

    def since() -> int:
        nonlocal count
        was, count = count, 0
        return was

    monkeypatch.setattr(HandlerCall, "__call__", counted)
    return since


def searched(question: Question) -> dict[str, Any]:
    """The result of the table engine, which loads the existing table file and saves its own."""
    engine = question.engine(file=TableFile(NAME))
    answer = engine.explore(), engine.monitor
    engine.save()
    return told(answer)


def assert_alike(question: Question, place: Path, first: int = 20) -> None:
    """A search says the same whether it begins with nothing, with the tables of one that was stopped
    after so many states, or with its own."""
    for file in place.glob("*"):
        file.unlink()
    without = told(question.tables())
    stopped = attrs.evolve(question.limits, states=first)
    searched(attrs.evolve(question, limits=stopped, workers=1))
    other = TINY if question.capacities is NORMAL else NORMAL
    for asked in (question, attrs.evolve(question, workers=1, capacities=other)):
        assert searched(asked) == without


@pytest.mark.release
@pytest.mark.parametrize("many", iterations(20, soak=200))
def test_protocols_drawn_at_random(place: Path, many: int) -> None:
    def test(
        protocol: Any, environment: Any, properties: Any, until: Until, search: Any, workers: int,
        capacities: Any, first: int,
    ) -> None:  # fmt: skip
        limits = Limits(states=300, walks=20, depth=30 if search == "random" else None)
        question = Question(
            protocol, environment, properties, search, limits, until=until, capacities=capacities,
            workers=workers if search == "bfs" else 1,
        )  # fmt: skip
        with pytest.MonkeyPatch.context() as patch:
            # So that small levels are divided too.
            patch.setattr(expansion, "LEAST", 1 if workers > 1 else 64)
            assert_alike(question, place, first)

    searches, sizes = st.sampled_from(("bfs", "dfs", "random")), st.sampled_from((NORMAL, TINY))
    drawn_from(
        many, test, drawn(), environments(), PROPERTIES, UNTIL, searches, st.integers(1, 2), sizes,
        st.integers(1, 200),
    )  # fmt: skip


def rows() -> Iterator[Any]:
    """The release tier has the first row of each catalogue."""
    for model in installed():
        for at, row in enumerate(read(model).rows):
            marks = [] if at else [pytest.mark.release]
            yield pytest.param(model.name, row, id=f"{model.name}-{row.name}", marks=marks)


@pytest.mark.soak
@pytest.mark.parametrize(("model", "row"), [*rows()])
def test_rows_of_the_catalogues(place: Path, model: str, row: Any) -> None:
    of_scope = isinstance(row, Scope)
    plan = (plan_of_scope if of_scope else plan_of_bug)(find(model), row)  # type: ignore[operator]
    limits = attrs.evolve(plan.request.limits, states=500 if of_scope else 1_000)
    question = Question(
        plan.protocol, plan.environment, plan.properties, plan.request.search, limits,
        until=plan.request.until,
    )  # fmt: skip
    if any(prop.is_liveness for prop in plan.properties):
        assert table_file(plan.system(), plan.properties, plan.request) is None
    else:
        assert_alike(question, place)


@frozen
class Seen:
    id: Id
    place: int = 0


@frozen
class Turn(Seen):
    rounds: int = 0


class Turning(Protocol):
    """One process goes round twice, past so many places that the numbers of views outgrow their key."""

    def initial(self, id: Id) -> Turn:
        return Turn(id)

    @timeout(when=lambda s: s.id.number == 1, limit=lambda self, s: s.rounds < 2)
    def turn(self, s: Turn) -> Outcome:
        place = (s.place + 1) % 70
        return Outcome(Turn(s.id, place, s.rounds + (place == 0)))

    def view(self, s: Turn) -> Seen:
        return Seen(s.id, s.place)


@reachable()
def somebody_is_at_one(views: Any) -> bool:
    """Somebody is at the first place."""
    return any(view.place == 1 for view in views)


@invariant()
def nobody_is_beyond(views: Any) -> bool:
    """Nobody is beyond the last place."""
    return all(view.place < 70 for view in views)


def test_cached_tables_give_the_same_verdicts(place: Path) -> None:
    """The second time round properties are asked again, but not those that are decided."""
    properties = somebody_is_at_one, nobody_is_beyond
    assert_alike(Question(Turning(nodes=10), Environment(), properties, until="explored"), place)


def test_cached_tables_give_the_same_verdicts_on_messages_in_flight(place: Path) -> None:
    """Rows are repacked after a property is decided, and cached results must keep its bit."""
    names = "two_messages_are_on_their_way", "nobody_is_cut_off_at_two", "few_values"
    properties = tuple(prop for prop in ALL + WIDE if prop.name in names)
    budget = Budget(crashes={"n": 1}, restarts={"n": 1}, lost_disks=1, partitions={("n", "n"): 1})
    world = Environment(detector="perfect", budget=budget)
    protocol = DrawnRoles(nodes=2, seed=4840, parts=131, keepers=2)
    assert_alike(Question(protocol, world, properties, limits=Limits(states=300)), place, 1)


@pytest.mark.release
def test_a_model_is_not_asked_again(
    place: Path, runs: Callable[[], int], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Only the calls that assign numbers are repeated."""
    monkeypatch.setattr(table_files, "LEAST", 10)
    first = searched(ASKED)
    asked = runs()
    assert searched(ASKED) == first and 0 < 4 * runs() < asked
    whole = (place / NAME).stat().st_mtime_ns
    searched(ASKED)
    assert (place / NAME).stat().st_mtime_ns == whole


@pytest.mark.release
@pytest.mark.smoke
def test_reports_of_the_command_line(
    place: Path, runs: Callable[[], int], command: Command, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The whole report, but for times and memory, is as without tables on disk."""

    def report(*options: object) -> dict[str, Any]:
        command("check", "raft", "--max-states", 20_000, "--workers", 1, "--json-trace", *options)
        told = json.loads(command.out)
        return {
            name: value
            for name, value in told.items()
            if name not in ("seconds", "seconds_in", "states_per_second", "peak_memory_bytes")
        }

    for options in ([], ["--all-properties", "--continue"]):
        first, asked = report(*options), runs()
        assert list(place.glob("*.tables"))
        assert report(*options) == first and 1.5 * runs() < asked
    assert report(*options, "--no-cache") == first and runs() == asked


@pytest.mark.release
def test_tables_that_may_not_be_read_are_computed_again(
    place: Path, runs: Callable[[], int]
) -> None:
    first, asked = searched(ASKED), runs()
    file = place / NAME
    whole = file.read_bytes()

    def assert_anew() -> None:
        assert searched(ASKED) == first and runs() == asked
        place.chmod(0o700)
        file.chmod(0o644)
        assert searched(ASKED) == first and runs() < asked

    for damaged in (b"", whole[:-1], whole + b"\0", whole[:999] + b"?" + whole[1000:]):
        file.write_bytes(damaged)
        assert_anew()
    for changed, mode in ((file, 0o666), (place, 0o777)):
        changed.chmod(mode)
        assert_anew()
    if os.geteuid() == 0:
        os.chown(file, 4321, -1)
        assert_anew()


def test_a_search_begins_anew_where_a_model_answers_otherwise(
    place: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The name of a file tells models apart; this is in case that anything else has changed them."""
    monkeypatch.setattr(table_files, "table_file", lambda *args: TableFile(NAME))
    outdated = 0
    for seed, states in enumerate((20, 300, 20, 300)):
        limits = Limits(states=states)
        asked = Question(Drawn(nodes=2, seed=seed), RAFT.environment, (), limits=limits)
        request = attrs.evolve(asked.request, engine="table")
        task = Task(asked.begin()[0], (), request, Watchdog(), Tally(), unsaved=[])
        found = search(task)
        outdated += len(task.unsaved or ()) - 1
        for save in task.unsaved or ():
            save()
        assert told((found.exploration, found.monitor)) == told(asked.tables())
    assert outdated


def test_old_files_are_removed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(table_files, "MOST", 250)
    day = 24 * 3600
    for name, days in {
        "new.tables": 0, "used.tables": 2, "too-much.tables": 3, "old.tables": 31,
        "left.tables.7.part": 2, "half.tables.8.part": 0, "my-thesis": 99,
    }.items():  # fmt: skip
        (tmp_path / name).write_bytes(b"x" * 100)
        os.utime(tmp_path / name, (time.time() - days * day - 60,) * 2)
    remove_old(tmp_path)
    left = {file.name for file in tmp_path.iterdir()}
    assert left == {"new.tables", "half.tables.8.part", "my-thesis"}


# -- to which searches a file belongs ------------------------------------------------------------------


def name_of(protocol: Protocol, request: SearchRequest = SearchRequest(), **more: Any) -> str:  # noqa: B008
    properties = more.pop("properties", protocol.promises())
    system = Question(protocol, more.pop("environment", protocol.world()), properties).begin()[0]
    found = table_file(system, properties, request)
    return found._name if found else ""


@pytest.mark.release
def test_every_input_of_the_tables_changes_the_file_name(monkeypatch: pytest.MonkeyPatch) -> None:
    raft = find("raft").protocol()
    world = raft.world()
    names = [
        name_of(raft),
        name_of(attrs.evolve(raft, nodes=raft.nodes + 1)),
        name_of(raft, environment=attrs.evolve(world, network="fifo")),
        name_of(
            raft, environment=attrs.evolve(world, budget=attrs.evolve(world.budget, crashes=7))
        ),
        name_of(raft, properties=raft.promises()[:1]),
        name_of(raft, SearchRequest("dfs")),
        name_of(raft, SearchRequest("random")),
        name_of(raft, SearchRequest("random", seed=1)),
        name_of(find("paxos").protocol()),
    ]
    with monkeypatch.context() as patch:
        patch.setattr(table_files, "_engine", lambda: b"another version")
        names.append(name_of(raft))
    assert "" not in names and len(set(names)) == len(names)
    assert name_of(raft, SearchRequest(workers=2, limits=Limits(states=7))) == names[0]
    assert name_of(raft, SearchRequest(symmetry=True)) == ""


def test_a_model_that_was_edited_since_it_was_loaded_has_no_file() -> None:
    """The next check would take the answers of the old text for those of the new one."""
    edited = (ROOT / "models/raft/model.py").stat().st_ctime
    assert name_of(Raft(), SearchRequest(loaded_at=time.time()))
    assert not name_of(Raft(), SearchRequest(loaded_at=edited - 1))


def test_only_shipped_models_are_cached() -> None:
    class Made(Raft):
        pass

    assert name_of(Raft()) and not name_of(Made())
    deep, shallow = (SearchRequest("dfs", limits=Limits(depth=depth)) for depth in (None, 9))
    assert name_of(Raft(), deep) != name_of(Raft(), shallow)
    assert not name_of(RAFT)


MODEL = """
    import {module}
    from rules import quorum
    from splitbrain import Protocol

    def limit():
        return {asked}
"""


@pytest.mark.parametrize(
    ("module", "asked", "outside"),
    [
        ("math", "1", ""), ("time", "1", "model: time"), ("os.path", "1", "model: os.path"),
        ("math", "open('limit').read()", "model: open"), ("math", "hash('n1')", "model: hash"),
    ],
)  # fmt: skip
def test_models_that_ask_for_more_than_their_arguments(
    module: str, asked: str, outside: str
) -> None:
    text = dedent(MODEL.format(module=module, asked=asked)).encode()
    assert outside_of({"model": text, "rules": b"from . import more"}) == outside
    assert outside_of({"model": text}) != ""


@pytest.mark.release
def test_our_models_ask_for_nothing_else() -> None:
    """Their settings are read from files, before a search begins: these are among the parameters."""
    texts = {
        "splitbrain." + ".".join(file.relative_to(ROOT).with_suffix("").parts): file.read_bytes()
        for folder in ("models", "properties")
        for file in (ROOT / folder).rglob("*.py")
        if file.stem not in ("settings", "names", "answers", "voters", "driver", "instance")
    }
    # Readers of configuration files run before a model is built. Drivers, and the client program
    # that Eureka's driver starts, run after a check.
    texts = {name: text for name, text in texts.items() if ".systems." not in name}
    assert len(texts) > 50 and outside_of(texts) == ""


def test_a_package_counts_wherever_it_is_installed(monkeypatch: pytest.MonkeyPatch) -> None:
    files = model_files(RaftElection)
    assert files["benchmarks.models.raft_election"].endswith("raft_election.py")
    assert not {"attr", "typing", "splitbrain.table.explorer"} & files.keys()


def test_a_folder_for_files_of_this_user(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    assert table_files.folder() == tmp_path / "splitbrain/tables"
    assert private_files.make_folder(tmp_path / "splitbrain/tables")
    assert (tmp_path / "splitbrain/tables").stat().st_mode & 0o777 == 0o700


@pytest.mark.release
def test_second_copies_are_examined_once_and_with_all_calls(command, place, monkeypatch):
    known_calls = []
    examine = last_copies.second_copies_can_matter

    def counting(system, renamings):
        known_calls.append(len(system.model_cache.deliver.results))
        return examine(system, renamings)

    monkeypatch.setattr(last_copies, "second_copies_can_matter", counting)
    assert command("check", "multi-paxos", "--no-cache") == 0
    # The tables of an incomplete search have many calls, but not the answer.
    assert command("check", "multi-paxos", "--max-states=40000") == 20
    assert [*place.glob("*.tables")]
    for _ in range(2):
        report = command.json("check", "multi-paxos")
        assert (report["verdict"], report["states_in_all_passes"]) == ("holds", report["distinct"])
    without_tables, after_incomplete_tables = known_calls
    assert after_incomplete_tables == without_tables
