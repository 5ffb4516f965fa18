"""Each condition on which `audit` or `reproduce` exits with 0."""

from pathlib import Path
from unittest.mock import MagicMock, Mock

import pytest
from attrs import evolve

from splitbrain.audit import checking, declarations
from splitbrain.audit.baseline import Accepted, accept
from splitbrain.audit.judgement import NO_VERDICT, Audit, Judgement, unread
from splitbrain.audit.junit import to_junit
from splitbrain.audit.output_folder import OutputFolder
from splitbrain.audit.projects import Project
from splitbrain.audit.settings_file import Acceptance, AuditSettings, DeclaredScope
from splitbrain.cli.commands.audit import _exit_code, _write
from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.discovery.inventory import Inventory
from splitbrain.configuration.isolation import Isolation
from splitbrain.configuration.rules.assumptions import denied_questions
from splitbrain.configuration.settings import Guess
from splitbrain.errors import ModelError
from splitbrain.failures.evaluation import Policy
from splitbrain.failures.searcher import Searcher
from splitbrain.reproduce import staging, symptoms
from splitbrain.reproduce.driver import BASE_KEY
from splitbrain.reproduce.script import Milestone, Script
from splitbrain.reproduce.symptoms import Evidence
from tests.failures import conftest as plugin
from tests.failures.scripted import finding, ledger

project = plugin.project
PLACE = Place("a.yml", 1)
ERROR = Diagnostic("a/error", "error", PLACE, "broken")


def cluster(verdict, **fields):
    return evolve(Judgement("Ledger", "a", verdict, PLACE, files=("a.yml",)), **fields)


def accepting(guess="", rule="", name=""):
    return AuditSettings(
        accepted=(Acceptance(DeclaredScope(PLACE, cluster=name), guess, rule, "known"),)
    )


@pytest.mark.parametrize(
    ("fail_on", "codes"),
    [
        ("no-verdict", [12, 21, 20, 10, 0]),
        ("undetermined", [12, 21, 20, 0, 0]),
        ("violated", [12, 0, 0, 0, 0]),
        ("never", [0, 0, 0, 0, 0]),
    ],
)
def test_the_worst_verdict_that_is_not_accepted_decides(fail_on, codes):
    others = [cluster("holds"), cluster("violated", accepted="known")]
    verdicts = ("violated", "vacuous", "undetermined", NO_VERDICT, "holds")
    assert [_exit_code([*others, cluster(verdict)], fail_on) for verdict in verdicts] == codes


def test_an_audit_that_finds_nothing_fails():
    assert _exit_code([], "no-verdict") == 10


def test_an_unread_file_fails_beside_a_cluster_that_holds():
    inventory = Inventory([])
    inventory.found.problems.append(ERROR)
    judgements = Project(AuditSettings(), ["."], inventory, [None]).conclude([cluster("holds")])
    assert _exit_code(judgements, "no-verdict") == 10


@pytest.mark.parametrize("found", [[], [cluster(NO_VERDICT, diagnostics=(ERROR,))]])
def test_a_declared_cluster_needs_a_verdict(found):
    settings = AuditSettings("s.toml", subjects=(DeclaredScope(Place("s.toml", 1), cluster="a"),))
    judgements = Project(settings, ["."], Inventory([]), [None] * len(found)).conclude(found)
    assert _exit_code(judgements, "violated") == 10


@pytest.mark.parametrize("error", [KeyboardInterrupt(), ModelError("broken")])
def test_a_failed_check_fails_beside_a_tolerated_verdict(error, project, monkeypatch):
    monkeypatch.setattr(checking, "judge", Mock(side_effect=error))
    (failed,) = checking.judge_all([ledger()], Searcher(), Policy(), Mock(), Isolation())
    assert failed.verdict != "holds"
    assert _exit_code([failed], "never") != 0
    assert _exit_code([cluster("undetermined"), failed], "violated") != 0
    assert _exit_code([cluster("violated"), failed], "never") != 0


def test_a_baseline_does_not_accept_an_interruption():
    interrupted = cluster("undetermined", failure=checking.INTERRUPTED)
    entry = Accepted("a.yml", "a", "undetermined", "known")
    judgements, _ = accept([interrupted], Path("baseline.toml"), [entry])
    assert _exit_code(judgements, "no-verdict") == checking.INTERRUPTED


def test_a_report_that_cannot_be_written_fails(tmp_path):
    folder = Mock(OutputFolder, clear=Mock(side_effect=OSError("full")))
    assert _write(folder, Audit([]), 0)[1] != 0
    assert _write(tmp_path / "absent/audit.html", Audit([]), 0)[1] != 0


@pytest.mark.parametrize(
    "change", [{}, {"file": "b.yml"}, {"cluster": "c"}, {"verdict": "undetermined"}, {"rules": []}]
)
def test_a_baseline_accepts_only_what_it_names(change):
    entry = evolve(Accepted("a.yml", "a", "violated", "known", ["a/error"]), **change)
    judgements = [
        cluster("violated", diagnostics=(ERROR,)),
        cluster("violated", cluster="b"),
        unread(evolve(ERROR, location=Place("c.yml", 1))),
    ]
    marked, _ = accept(judgements, Path("baseline.toml"), [entry])
    assert [bool(judgement.accepted) for judgement in marked] == [not change, False, False]


@pytest.mark.parametrize(
    ("rules", "is_accepted"), [(["a/error"], False), (["a/error", "a/new"], True)]
)
def test_a_baseline_with_rules_must_name_every_error(rules, is_accepted):
    entry = Accepted("a.yml", "a", "violated", "known", rules)
    judgement = cluster("violated", diagnostics=(ERROR, evolve(ERROR, rule="a/new")))
    (marked,), _ = accept([judgement], Path("baseline.toml"), [entry])
    assert bool(marked.accepted) is is_accepted


@pytest.mark.parametrize(
    "change",
    [
        {},
        {"cluster": "b"},
        {"diagnostics": (ERROR, evolve(ERROR, rule="a/other"))},
        {"diagnostics": (evolve(ERROR, severity="warning"),)},
        {"guesses": (("files/unread", "it is so"),)},
        {"failure": 1},
    ],
)
def test_a_settings_file_accepts_a_verdict_only_with_all_its_causes(change):
    judgement = evolve(cluster("violated", diagnostics=(ERROR,)), **change)
    result = declarations.with_accepted_findings(accepting(rule="a/error", name="a"), judgement)
    assert bool(result.accepted) == (not change)


@pytest.mark.parametrize(
    ("id", "name", "remains"), [("a/b", "", False), ("a/c", "", True), ("a/b", "other", True)]
)
def test_only_the_named_guess_or_warning_of_the_named_cluster_is_lifted(id, name, remains, project):
    warning = finding("a/b", denies=("availability",))
    findings = warning, evolve(warning, severity="error")
    row = ledger(workload={"notes": (Guess("it is so", "a/b"),)}, diagnostics=findings)
    settings = accepting(id, id, name)
    row = declarations.without_accepted_guesses(settings, row, set())
    row = declarations.without_accepted_denials(settings, row)
    assert bool(row.target.cluster.doubt) == remains
    assert [bool(denied_questions(d)) for d in row.checks[0].spec.diagnostics] == [remains, True]


@pytest.mark.parametrize("verdict", ["violated", "vacuous", "undetermined", NO_VERDICT, "holds"])
def test_junit_passes_only_what_holds(verdict):
    report = to_junit(Audit([cluster(verdict, required=True)]))
    assert ("<failure" in report) == (verdict != "holds")


@pytest.mark.parametrize(
    ("followed", "observed", "control", "code"),
    [
        (True, False, False, 0),
        (True, True, False, 12),
        (False, False, False, 20),
        (False, False, True, 0),
        (False, True, True, 12),
    ],
)
def test_reproduce_passes_only_a_staged_run_without_the_symptom(
    followed, observed, control, code, monkeypatch
):
    driver = MagicMock(patience=0, symptoms={"safe": lambda client: Evidence(observed, "")})
    driver.nodes.return_value = ["n1"]
    driver.hosts.exits.return_value = {}
    servers = MagicMock(held=frozenset(), idle=frozenset())
    servers.client.leaders.return_value = ["n1"] if followed else []
    monkeypatch.setattr(staging, "Cluster", lambda driver: servers)
    monkeypatch.setattr(staging, "attach", lambda driver, program: "server")
    script = Script("safe", Milestone("n1", "leads"), (), (), frozenset())
    outcome = staging.Job(driver, script, control).run("server", Mock())
    assert staging.EXIT_CODES[outcome.verdict] == code


@pytest.mark.parametrize("is_healthy", [False, True])
@pytest.mark.parametrize(
    "name",
    [
        "lost_write",
        "lost_data_set",
        "no_running_copy",
        "two_writers",
        "no_writer",
        "not_rejoined",
        "stale_read",
    ],
)
def test_a_symptom_is_absent_only_from_a_healthy_cluster(name, is_healthy, monkeypatch):
    monkeypatch.setattr(symptoms, "within", lambda seconds, probe: probe())
    driver = Mock(settle=0, patience=0, nodes=lambda: ["a", "b"], follows=lambda node: "a")
    driver.stores.return_value = is_healthy
    driver.ready.return_value = is_healthy
    client = Mock(driver=driver, acknowledged=[BASE_KEY])
    client.running.return_value = ["a", "b"]
    client.writers.return_value = {"a": "x"} if is_healthy else {"a": "x", "b": "y"}
    client.reads = [("a", [] if is_healthy else [BASE_KEY])]
    assert bool(getattr(symptoms, name)(client)) != is_healthy
