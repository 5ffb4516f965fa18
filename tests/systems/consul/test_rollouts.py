"""Rollouts, editions, autopilot's stored settings, and the warning about pre-vote."""

import pytest

from splitbrain.configuration.settings import Guess
from splitbrain.failures.evaluation import Evaluator, Policy
from splitbrain.failures.searcher import Searcher
from splitbrain.systems.consul.scenarios import scenarios
from tests.support.systems import audited, configured, write
from tests.systems.consul.inputs import AGENT, SERVER, chart, compose, server, three


def check_of(tmp_path, files):
    (prepared,) = audited(write(tmp_path, files))
    assert not prepared.problems
    return prepared.checks[0]


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (chart("replicas: 3\n  image: consul:1.5.2"), ("started", True, False)),
        (chart("replicas: 3\n  image: hashicorp/consul:1.16.6"), ("started", False, False)),
        (chart("replicas: 3\n  image: hashicorp/consul:1.21.0"), ("started", False, True)),
        (three(image="consul:1.5.2"), ("rejoined", False, False)),
    ],
)
def test_the_parameters_of_a_rollout(tmp_path, files, expected):
    values = next(check_of(tmp_path, files).cases())
    assert (values["gate"], values["new_address"], values["leave_on_terminate"]) == expected


def test_a_rollout_of_four_with_an_empty_server_is_reduced_by_question(tmp_path):
    check = check_of(tmp_path, compose(*[f"{AGENT} -bootstrap-expect=4"] * 4))
    values = {**next(check.cases()), "ephemeral": "3"}
    searched = {
        (search.parameters["nodes"], *search.properties)
        for search in scenarios(values)
        if search.scenario == "rolling-restart" and search.parameters["nodes"] < 4
    }
    assert searched == {(2, "split-brain", "data-loss"), (3, "availability")}


@pytest.mark.parametrize("flag", ["-read-replica", "-non-voting-server"])
@pytest.mark.parametrize(
    ("image", "votes"), [("consul:1.7.3", True), ("hashicorp/consul-enterprise:1.21-ent", False)]
)
def test_only_enterprise_has_non_voters(tmp_path, flag, image, votes):
    files = compose(*[f"{AGENT} -bootstrap-expect=3"] * 3, f"{AGENT} {flag}", image=image)
    check = check_of(tmp_path, files)
    assert (check.values["nodes"], check.values.get("late_voters", 0)) == (3 + votes, votes)
    assert ("consul/read-replica-votes" in {d.rule for d in check.spec.diagnostics}) is votes


@pytest.mark.parametrize(
    ("extra", "given", "nodes", "guessed"),
    [
        ("", {}, 3, True),
        ('license_path = "/l"', {}, 3, False),
        ("", {"enterprise": "false"}, 4, False),
    ],
)
def test_an_unknown_edition_is_a_guess(tmp_path, extra, given, nodes, guessed):
    files = {f"{name}/consul.hcl": f'{SERVER}node_name = "{name}"\n' for name in "abcd"}
    files["d/consul.hcl"] += f"read_replica = true\n{extra}"
    paths = [write(tmp_path, files) / name for name in files]
    (check,) = configured("consul", *paths, **given).checks
    ids = {note.id for note in check.spec.assumptions if isinstance(note, Guess)}
    assert (check.values["nodes"], "image/enterprise" in ids) == (nodes, guessed)


@pytest.mark.parametrize(
    ("setting", "stated"),
    [("min_quorum = 3", True), ("cleanup_dead_servers = false", True), ("", False)],
)
def test_autopilot_settings_count_only_at_the_first_bootstrap(tmp_path, setting, stated):
    check = check_of(tmp_path, server(f"autopilot {{\n{setting}\n}}"))
    assert any("first bootstrap" in note for note in check.spec.assumptions) is stated


@pytest.mark.release
@pytest.mark.parametrize(("version", "warns"), [("1.16.6", True), ("1.21", False)])
def test_a_release_without_pre_vote_gets_a_warning_with_a_trace(tmp_path, version, warns):
    check = check_of(tmp_path, three(image=f"hashicorp/consul:{version}"))
    parts = Evaluator(check, Searcher(), Policy()).evaluate(next(check.cases())).parts
    found = [part.finding.rule for part in parts if part.finding and part.result.trace]
    assert found == ["consul/pre-vote"] * warns
