"""The commands and scopes in examples/errata/README.md give the results that its tables state."""

import re
from itertools import starmap

import pytest
from attrs import frozen

from splitbrain.loading.registry import find_all
from tests.support.places import ROOT
from tests.tiers.markers import marked

FOLDER = ROOT / "examples/errata"
#: The faulty versions whose commands take a few seconds. Most others run in the release tier.
QUICK = {"Compacted", "Literal", "Craq", "Chord"}
#: Those whose commands take more than a minute, and run in the soak.
SLOW = {"CommitsInherited"}
#: The exit codes of the errors that do not violate an invariant.
EXIT_CODES = {"ideal_ring": 13, "model-error": 75}
VIOLATED = 12

pytestmark = pytest.mark.usefixtures("full_work")


@frozen
class Error:
    faulty: str
    options: list[str]
    property: str


@frozen
class Scope:
    """A scope in which a repair holds."""

    #: The name of the faulty class, which is in the file of the repair.
    error: str
    #: The arguments of `splitbrain check` for the repair.
    arguments: str
    #: Whether the faulty version fails there; None if no search has decided that.
    shows_error: bool | None

    @property
    def repair(self):
        return self.arguments.split()[0]

    @property
    def options(self):
        return self.arguments.split()[1:]


#: A scope of each repair that is small enough for the release tier.
QUICK_SCOPES = [
    Scope("OneBallot", "epaxos.py:EPaxos --requests 1 --reduce", shows_error=False),
    Scope("Compacted", "epaxos.py:EPaxos --requests 3 --set ballots=0", shows_error=True),
    Scope("MadeLive", "made_live.py:CrashVectors --set slots=1 --reduce", shows_error=False),
    Scope(
        "Literal", "made_simple.py:Paxos --set numbers=5 --network set --reduce", shows_error=True
    ),
    Scope("Craq", "craq.py:AtLeastClean --requests 10", shows_error=True),
    Scope("Chord", "chord.py:Corrected --nodes 5 --crashes 1", shows_error=None),
    Scope("Membership", "membership.py:Barrier --reduce", shows_error=False),
    Scope("CountsEarlierTerms", "figure8.py:Raft --set terms=2 --requests 1", shows_error=False),
    Scope("ReportsUnreachedTerms", "safekeepers.py:Safekeepers --set terms=3", shows_error=True),
    Scope(
        "CommitsInherited",
        "safekeepers.py:Safekeepers --set terms=2 --set records=1",
        shows_error=False,
    ),
]


def read_table(heading):
    """The cells of each row of the table under a heading."""
    page = (FOLDER / "README.md").read_text(encoding="utf-8")
    section = page.split(f"\n## {heading}\n")[1].split("\n#")[0]
    _header, _rule, *rows = [line for line in section.splitlines() if line.startswith("|")]
    return [row.strip("| ").split(" | ") for row in rows]


def code_in(cell):
    (code,) = re.findall(r"`(.+?)`", cell)
    return code


def parse_error(description, _source, command):
    faulty, *options = re.fullmatch(r"`splitbrain check (.+)`", command)[1].split()
    return Error(faulty, options, code_in(description))


def parse_scope(error, verified, scope, *_figures):
    shows_error = {"**yes**": True, "no": False, "unknown": None}[verified]
    return Scope(code_in(error), code_in(scope), shows_error)


def name(error):
    return error.faulty.partition(":")[2]


ERRORS = {name(error): error for error in starmap(parse_error, read_table("The errors"))}
MEASURED_SCOPES = list(starmap(parse_scope, read_table("The repairs")))


def in_its_tier(error):
    if name(error) in SLOW:
        return pytest.param(error, marks=pytest.mark.soak)
    marks = [] if name(error) in QUICK else [pytest.mark.release]
    return pytest.param(error, marks=marks)


def scope_cases(is_wanted=lambda scope: True):
    """The quick scopes, and for the soak the page's other scopes, which can take ten minutes."""
    quick = [pytest.param(scope, id=scope.error) for scope in QUICK_SCOPES if is_wanted(scope)]
    measured = [
        pytest.param(scope, id=f"{scope.error}-measured", marks=pytest.mark.soak)
        for scope in MEASURED_SCOPES
        if is_wanted(scope) and scope not in QUICK_SCOPES
    ]
    return quick + measured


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


@pytest.mark.release
@pytest.mark.parametrize("error", [in_its_tier(error) for error in ERRORS.values()], ids=name)
def test_the_command_finds_the_error(check, error):
    assert_violated(check(error.faulty, error.options), error.property)


@pytest.mark.release
@pytest.mark.parametrize("scope", marked(scope_cases(), soak=["Craq"]))
def test_the_repair_holds_in_its_scope(check, scope):
    assert_holds(check(scope.repair, scope.options))


@pytest.mark.release
@pytest.mark.parametrize("scope", scope_cases(lambda scope: scope.shows_error))
def test_the_faulty_version_fails_in_a_scope_that_is_large_enough(check, scope):
    error = ERRORS[scope.error]
    assert_violated(check(error.faulty, scope.options), error.property)


@pytest.mark.release
@pytest.mark.parametrize("scope", scope_cases(lambda scope: scope.shows_error is False))
def test_the_faulty_version_holds_in_a_scope_that_is_too_small(check, scope):
    assert_holds(check(ERRORS[scope.error].faulty, scope.options))


def test_each_error_has_a_measured_and_a_quick_scope_of_one_repair():
    measured = sorted((scope.error, scope.repair) for scope in MEASURED_SCOPES)
    assert measured == sorted((scope.error, scope.repair) for scope in QUICK_SCOPES)
    assert [error for error, _repair in measured] == sorted(ERRORS)


def test_the_tables_have_every_model():
    models = {
        f"{file.name}:{model.protocol.__name__}"
        for file in FOLDER.glob("*.py")
        for model in find_all(str(file))
    }
    faulty = {error.faulty for error in ERRORS.values()}
    assert models == faulty | {scope.repair for scope in MEASURED_SCOPES}


@pytest.mark.release
def test_each_quick_or_slow_error_is_in_the_table():
    assert (QUICK | SLOW).issubset(ERRORS)
