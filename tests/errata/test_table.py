"""The commands and scopes in examples/errata/README.md give the results that its table states."""

import re

import pytest
from attrs import frozen

from splitbrain.loading.registry import find_all
from tests.support.places import ROOT

FOLDER = ROOT / "examples/errata"
#: The faulty versions whose commands take a few seconds. The others run in the release tier.
QUICK = {"Compacted", "Literal", "Craq", "Chord"}
#: The exit codes of the errors that do not violate an invariant.
EXIT_CODES = {"ideal_ring": 13, "model-error": 75}
VIOLATED = 12

pytestmark = pytest.mark.usefixtures("full_work")


@frozen
class Row:
    property: str
    faulty: str
    options: list[str]
    repair: str
    repair_options: list[str]
    #: The text after the repair's arguments.
    remark: str


def parse_row(line):
    error, _, command, scope = line.strip("| ").split(" | ")
    (property,) = re.findall(r"`(.+?)`", error)
    faulty, *options = re.fullmatch(r"`splitbrain check (.+)`", command)[1].split()
    arguments, remark = re.fullmatch(r"`(.+?)`: (.+)", scope).groups()
    repair, *repair_options = arguments.split()
    return Row(property, faulty, options, repair, repair_options, remark)


def read_table():
    lines = (FOLDER / "README.md").read_text(encoding="utf-8").splitlines()
    _header, _rule, *rows = [line for line in lines if line.startswith("|")]
    return [parse_row(line) for line in rows]


ROWS = read_table()
FAILING_IN_SCOPE = [row for row in ROWS if "The faulty version fails there" in row.remark]
HOLDING_IN_SCOPE = [row for row in ROWS if "the faulty version also holds there" in row.remark]


def name(row):
    return row.faulty.partition(":")[2]


def in_its_tier(row):
    marks = [] if name(row) in QUICK else [pytest.mark.release]
    return pytest.param(row, marks=marks)


@pytest.fixture
def check(command, monkeypatch):
    """Run `splitbrain check` with the text report, for which a search has other defaults."""
    monkeypatch.chdir(FOLDER)

    def run(model, options):
        if "hunt" in options:
            # A hunt has a default time limit, which a busy machine could reach.
            options = [*options, "--time-limit", 86_400]
        return command("check", model, *options, "--workers", 1), command.out + command.err

    return run


def assert_violated(result, property):
    code, report = result
    assert code == EXIT_CODES.get(property, VIOLATED), report
    assert re.findall(r"^violated +(\S+)", report, re.MULTILINE) == [property]
    if property == "model-error":
        assert "version_reply raised KeyError" in report


def assert_holds(result):
    code, report = result
    assert code == 0, report
    assert re.search(r"^searched .* states, complete", report, re.MULTILINE), report


@pytest.mark.parametrize("row", [in_its_tier(row) for row in ROWS], ids=name)
def test_the_command_finds_the_error(check, row):
    assert_violated(check(row.faulty, row.options), row.property)


@pytest.mark.release(ci=1)
@pytest.mark.parametrize("row", ROWS, ids=name)
def test_the_repair_holds_in_its_scope(check, row):
    assert_holds(check(row.repair, row.repair_options))


@pytest.mark.release(ci=1)
@pytest.mark.parametrize("row", FAILING_IN_SCOPE, ids=name)
def test_the_faulty_version_fails_in_a_scope_that_is_large_enough(check, row):
    assert_violated(check(row.faulty, row.repair_options), row.property)


@pytest.mark.release(ci=1)
@pytest.mark.parametrize("row", HOLDING_IN_SCOPE, ids=name)
def test_the_faulty_version_holds_in_a_scope_that_is_too_small(check, row):
    assert_holds(check(row.faulty, row.repair_options))


@pytest.mark.parametrize("row", ROWS, ids=name)
def test_a_row_says_whether_its_scope_shows_the_error(row):
    assert (row in FAILING_IN_SCOPE) != ("**Too small" in row.remark)


def test_the_table_has_every_model():
    models = {
        f"{file.name}:{model.protocol.__name__}"
        for file in FOLDER.glob("*.py")
        for model in find_all(str(file))
    }
    assert models == {row.faulty for row in ROWS} | {row.repair for row in ROWS}


def test_each_quick_row_is_in_the_table():
    assert QUICK.issubset(name(row) for row in ROWS)
