"""A report names the outage in which a goal fails, and prints no code that would hide the failure."""

import re

import pytest
from attrs import evolve

import splitbrain as sb
from tests.support import undeclared
from tests.support.places import ROOT
from tests.support.quorums import ALL, HALF, WITNESS, build_pings, write_pings

WEAKENING = re.compile(
    r"\b(holds|healed|limits|bounds|links|crash_mode)=|voters=\[\"|\bworld\.|^ +@\w+", re.MULTILINE
)
SECTION = '"Goals during an outage" in docs/authors/properties.md'
FEW_ROWS = ("--deep", "--drops", 0, "--duplicates", 0, "--pauses", 0, "--workers", 1)
ONLY_CRASHES = "--partitions 0"
ONLY_PARTITIONS = "--crashes 0"
#: The options of a deep check in which each model fails.
BUGS = {
    "AbortsFirst": f"--nodes 3 {ONLY_CRASHES}",
    "AcksOnce": ONLY_PARTITIONS,
    "AllDecide": f"--nodes 3 {ONLY_PARTITIONS}",
    "Announcement": f"--nodes 3 {ONLY_CRASHES}",
    "AsksOne": "--nodes 3",
    "ConfirmsFirst": ONLY_CRASHES,
    "ConfirmsOnHalf": ONLY_PARTITIONS,
    "CountsMisses": f"--nodes 3 {ONLY_PARTITIONS}",
    "HalfIsEnough": f"--nodes 4 {ONLY_PARTITIONS}",
    "LeadsAlone": f"--nodes 4 {ONLY_CRASHES} --restarts 0",
    "OneFailover": f"--nodes 3 {ONLY_CRASHES} --restarts 0",
    "OneHop": f"--nodes 4 {ONLY_CRASHES}",
    "StaleLeader": f"--nodes 3 {ONLY_PARTITIONS}",
    "VolatileCopies": f"--nodes 3 {ONLY_CRASHES}",
}


def flat(text):
    return " ".join(text.split())


@pytest.mark.release
@pytest.mark.parametrize("name", BUGS)
def test_a_deep_check_fails_and_prints_no_code_that_would_hide_the_bug(command, name):
    code = command("check", f"{undeclared.__file__}:{name}", *FEW_ROWS, *BUGS[name].split())
    assert code in (12, 13, 20)
    assert re.search("^(violated|undetermined): ", command.out, re.MULTILINE)
    assert not WEAKENING.search(command.out)


@pytest.mark.parametrize(
    ("faults", "outage"),
    [
        ({"crashes": 1}, r"n\d is down"),
        ({"partitions": 1}, "the network is partitioned"),
        ({"pauses": 1}, r"n\d is paused"),
    ],
)
def test_a_plain_check_and_a_test_name_the_outage(tmp_path, command, faults, outage):
    model = write_pings(tmp_path, ALL, kind="eventually_always")
    assert command("check", model, *(f"--{name}={count}" for name, count in faults.items())) == 13
    with pytest.raises(AssertionError) as error:
        sb.check(
            build_pings(tmp_path / "api", ALL, kind="eventually_always"), **faults
        ).assert_holds()
    for text in (command.out, str(error.value)):
        assert re.search(rf"goal fails while {outage}\.", flat(text))
        assert SECTION in flat(text)
        assert not WEAKENING.search(text)


@pytest.mark.release
def test_the_json_and_the_test_of_a_deep_check_name_the_outage(tmp_path, command):
    options = {"restarts": 0, "partitions": 0, "pauses": 0, "drops": 0, "workers": 1}
    small = '@tolerates(bounds={"nodes": ()})'
    arguments = [f"--{name}={value}" for name, value in options.items()]
    result = command.json("check", write_pings(tmp_path, above=small), "--deep", *arguments)
    outage, goals, claim = result["next_steps"]
    assert re.fullmatch(r"goal fails while n\d and n\d are down\.", outage)
    assert SECTION in goals
    assert "What a model tolerates" in claim
    with pytest.raises(AssertionError) as error:
        sb.deep_check(build_pings(tmp_path / "api", above=small), **options).assert_passes()
    assert str(error.value).endswith("\n".join(result["next_steps"]))


def test_a_doubt_about_the_voters_names_no_voters(tmp_path, command):
    model = write_pings(tmp_path, WITNESS, kind="shipped(at_rest)")
    assert command("check", model, *FEW_ROWS, "--partitions", 0, "--restarts", 0) == 20
    assert '"Voters" in docs/authors/deep-check.md' in command.out
    assert not WEAKENING.search(command.out)


def test_a_conflict_without_a_majority_is_explained(tmp_path, command):
    model = write_pings(tmp_path, HALF, kind='at_rest(holds="with-majority")')
    assert command("check", model, "--nodes", 4, "--partitions", 1) == 12
    assert "does not exempt it, because the nodes conflict" in flat(command.out)


def test_a_failure_that_needs_no_outage_names_none(tmp_path, command):
    model = write_pings(tmp_path, "def is_quorum(self, count):\n    return False")
    assert command("check", model, "--crashes", 1) == 12
    assert "outage" not in command.out


def test_each_section_that_the_source_names_exists():
    sources = [path.read_text(encoding="utf-8") for path in (ROOT / "checker").rglob("*.py")]
    named = set(re.findall(r'"([\w ]+)" in (docs/[\w/-]+\.md)', "".join(sources)))
    assert len(named) >= 4
    for title, page in named:
        assert f"# {title}\n" in (ROOT / page).read_text(encoding="utf-8")


def running_nodes_commit(nodes, world):
    return all(node.decision == "commit" for node in nodes if node.id not in world.down)


def decisions_agree(nodes):
    return len({node.decision for node in nodes} - {None}) <= 1


@pytest.mark.release
@pytest.mark.parametrize(
    ("model", "faults", "goal", "safety"),
    [
        (
            undeclared.AbortsFirst,
            {"crashes": 1},
            sb.at_rest(running_nodes_commit),
            decisions_agree,
        ),
        (
            undeclared.ConfirmsOnHalf,
            {"partitions": 1},
            sb.at_rest(holds="with-majority")(undeclared.confirmed_is_on_a_majority.function),
            undeclared.confirmed_is_on_a_majority.function,
        ),
        (
            undeclared.HalfIsEnough,
            {"partitions": 1},
            sb.at_rest(holds="with-all-nodes")(undeclared.one_leader.function),
            undeclared.no_two_leaders.function,
        ),
    ],
    ids=["world.down", "with-majority", "with-all-nodes"],
)
def test_an_invariant_finds_the_bug_that_an_exemption_of_the_manual_hides(
    model, faults, goal, safety
):
    class Exempting(model):
        properties = (goal,)

    class Separate(model):
        properties = (goal, evolve(sb.invariant(safety), name="safety"))

    assert sb.check(Exempting(), **faults).verdict == "holds"
    assert sb.check(Separate(), **faults).verdict == "violated"
