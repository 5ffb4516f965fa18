"""`check --invariant` is an ordinary invariant, and no file can make the checker evaluate one."""

import shlex

import pytest

from tests.support.cli_samples import write_model

ONE_LEADER = "sum(n.leads for n in nodes) <= 1"


@pytest.fixture
def ring(tmp_path):
    return write_model(tmp_path)


@pytest.mark.ci
@pytest.mark.parametrize(("keep", "verdict"), [("false", "holds"), ("true", "violated")])
def test_an_expression_gets_the_verdict_of_the_same_property(command, ring, keep, verdict):
    options = ("check", ring, f"--set=keep={keep}")
    report = command.json(*options, "--invariant", ONE_LEADER)
    named = command.json(*options, "--property=one_leader")
    assert [each["name"] for each in report["properties"]] == ["invariant"]
    assert (report["verdict"], report["distinct"]) == (verdict, named["distinct"])


def test_each_expression_and_each_named_property_is_checked(command, ring):
    expressions = ("--invariant", "not nodes[2].leads", "--invariant", ONE_LEADER)
    report = command.json("check", ring, *expressions, "--property=one_leader", "--continue")
    verdicts = {each["name"]: each["verdict"] for each in report["properties"]}
    assert verdicts == {"one_leader": "holds", "invariant_1": "violated", "invariant_2": "holds"}


@pytest.mark.ci
def test_all_properties_include_the_expression(command, ring):
    assert command("check", ring, "--all-properties", "--invariant", "not nodes[2].leads") == 12


@pytest.mark.parametrize(
    ("expression", "message"),
    [
        ("leads <= 1", "`leads` is not defined: each view in `nodes` has id, up"),
        ("all(True or n.leeds for n in nodes)", 'no view has `leeds` (did you mean "leads"?)'),
        ("True or nodes[0].leeds", "no view has `leeds`"),
        ("True", "it does not use `nodes`"),
        ("all(n.leads <", "at column 4"),
        ("(yield nodes)", "'yield' outside function"),
        ("one_leader", "write --property one_leader"),
    ],
)
def test_a_mistake_is_refused_before_the_search(command, ring, expression, message):
    assert command("check", ring, "--invariant", expression) == 2
    assert message in " ".join(command.err.split())


@pytest.mark.ci
@pytest.mark.parametrize(
    ("expression", "message"),
    [
        ("all(n.id != 'n2' or not n.leads for n in nodes)", "is an id, and 'n2' is text"),
        ("not any(n.leads and n.id == 2 for n in nodes)", "is an id, and 2 is a number"),
        ("all(n.id not in ('n1', None) for n in nodes)", "compare str(id)"),
        ("'n2' not in [n.id for n in nodes if n.leads]", "compare str(id)"),
        ("all(n.leads != 'True' for n in nodes)", "'True' is text"),
        ("{n.id for n in nodes if n.leads} != {}", "write set()"),
    ],
)
def test_a_literal_of_another_kind_is_an_error(command, ring, expression, message):
    assert command("check", ring, "--invariant", expression) == 75
    assert message in " ".join(command.err.split())


@pytest.mark.parametrize(
    ("expression", "verdict"),
    [
        ("all(str(n.id) != 'n2' or not n.leads for n in nodes)", "violated"),
        ("all(n.follows != 'n2' and n.term in (1, 2) for n in nodes)", "holds"),
        ("all(n.term not in {1} for n in nodes)", "violated"),
        ("all('n' in str(n.id) and n.term == 1 for n in nodes)", "holds"),
    ],
)
def test_a_literal_of_the_same_kind_is_compared(command, ring, expression, verdict):
    assert command.json("check", ring, "--invariant", expression)["verdict"] == verdict


@pytest.mark.ci
def test_an_enum_is_known_by_its_name_and_equals_no_text(command, tmp_path):
    enum = 'from enum import Enum\n\nMood = Enum("Mood", "CALM ANGRY")\n\n@frozen\nclass Token'
    model = write_model(
        tmp_path,
        ("@frozen\nclass Token", enum),
        ("passed: int = 0", "passed: int = 0\n    mood: Mood = Mood.CALM"),
        ("(one_leader, terms_never_fall, a_leader_is_elected)", "()"),
        ("return (one_leader,)", "return ()"),
        ("return LeaderView(id=s.id, leads=s.holds, term=1)", "return s"),
    )
    assert command("check", model, "--invariant", "all(n.mood != 'CALM' for n in nodes)") == 75
    assert "such as Mood.CALM" in " ".join(command.err.split())
    assert command("check", model, "--invariant", "all(n.id != Mood.CALM for n in nodes)") == 75
    assert command("check", model, "--invariant", "all(n.mood != Mood.CALM for n in nodes)") == 12
    for test, code in [
        ("n.mood.name != 'calm'", 75),
        ("'CALM' != str(n.mood)", 75),
        ("n.mood.name not in ('Calm', 'ANGRY')", 75),
        ("n.mood.name != 'CALM'", 12),
        ("str(n.mood) != 'Mood.CALM'", 12),
    ]:
        assert command("check", model, "--invariant", f"all({test} for n in nodes)") == code, test


@pytest.mark.ci
def test_the_order_of_a_set_must_not_matter(command, ring):
    assert command("check", ring, "--invariant", "[*{n.id.number for n in nodes}][0] == 1") == 75
    assert "the order in which Python iterates over a set" in command.err


@pytest.mark.ci
def test_a_checkpoint_belongs_to_one_expression(command, ring, tmp_path):
    folder = tmp_path / "checkpoint"
    first = ("--invariant", ONE_LEADER, "--max-states=3", "--checkpoint", folder)
    assert command("check", ring, *first) == 20
    assert command("check", ring, "--invariant", "not nodes[0].leads", "--resume", folder) not in (
        0,
        12,
    )
    assert "properties" in command.err


@pytest.mark.ci
@pytest.mark.parametrize("suffix", [".trace", ".json"])
def test_a_stored_expression_is_evaluated_only_if_it_is_passed_again(
    command, ring, tmp_path, suffix
):
    trace = tmp_path / f"run{suffix}"
    command("check", ring, "--set=keep=true", "--invariant", ONE_LEADER, "--out", trace)
    assert command("replay", trace, "--model", ring, "--invariant", ONE_LEADER) == 0

    marker = tmp_path / "evaluated"
    harmful = f"open({marker.as_posix()!r}, 'w').close() or not nodes"
    trace.write_text(trace.read_text("utf-8").replace(ONE_LEADER, harmful), "utf-8")
    assert command("replay", trace, "--model", ring) == 2
    assert f"--invariant {shlex.quote(harmful)}" in command.err
    assert command("replay", trace, "--model", ring, "--invariant", ONE_LEADER) == 2
    assert command("check", ring, "--from", trace) == 12
    assert not marker.exists()


def test_an_expression_stays_text_in_the_report(command, ring):
    expression = "len('[red]') > len(nodes)"
    assert command("check", ring, "--invariant", expression, "--crashes=0") == 0
    assert f"`{expression}` holds" in command.out


@pytest.mark.ci
def test_a_deep_check_offers_a_command_with_the_expression(command, ring):
    expression = "all(n.up for n in nodes)"
    report = command.json("check", ring, "--deep", "--invariant", expression, "--workers=2")
    _, *words = shlex.split(report["findings"][0]["command"])
    assert expression in words
    assert command(*words) == 12


@pytest.mark.parametrize(
    ("expression", "message"),
    [
        ("[n.id for n in nodes if n.leads].count('n2') == 0", "compare str(id)"),
        ("all(str(n.id).isupper for n in nodes)", "`isupper` is never called"),
        ("all((a.leads for b in nodes) for a in nodes)", "put it into all() or any()"),
        ("all([a.leads for b in nodes] for a in nodes)", "put it into all() or any()"),
        ("bool((n.leads for n in nodes) or False)", "put it into all() or any()"),
        ("all(n.term == 1 or 2 for n in nodes)", "x in (a, b)"),
    ],
)
def test_a_guard_ends_the_check_with_its_reason(command, ring, expression, message):
    assert command("check", ring, "--invariant", expression) == 75
    assert message in " ".join(command.err.split())


@pytest.mark.ci
def test_json_has_the_text_of_each_expression(command, ring, tmp_path):
    trace = tmp_path / "run.trace"
    expressions = ("--invariant", "not nodes[2].leads", "--invariant", ONE_LEADER)
    report = command.json("check", ring, *expressions, "--property=one_leader", "--out", trace)
    texts = [each["expression"] for each in report["properties"]]
    assert texts == [None, "not nodes[2].leads", ONE_LEADER]
    replay = command.json("replay", trace, "--model", ring, *expressions[:2])
    assert replay["expression"] == "not nodes[2].leads"
