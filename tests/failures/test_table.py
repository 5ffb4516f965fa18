"""Cells, severities and verified fixes, on a third party's system."""

import shlex

import pytest

from splitbrain.failures import searcher
from tests.support.systems import write

THREE, TWO = "members: [a, b, c]\n", "members: [a, b]\n"


def cell(cluster, scenario, question, subject=None):
    key = subject, scenario, question
    (found,) = [
        c for c in cluster["scenarios"] if (c["subject"], c["scenario"], c["question"]) == key
    ]
    return found["severity"] or found["verdict"]


def test_a_violation_that_the_reference_shares_is_a_known_limit(audit):
    cluster = audit(THREE)
    assert cluster["exit"] == 0 and len(cluster["scenarios"]) == 18
    assert cluster["headline"] == "holds; known limit: data loss (node-down, restart)"
    assert cell(cluster, "startup", "data-loss") == "holds"
    assert cell(cluster, "host-down", "data-loss") == "not applicable"


@pytest.mark.release
def test_a_known_limit_does_not_hide_a_worse_violation_in_its_cell(audit):
    cluster = audit(THREE + "sync: no\n")
    assert (cluster["exit"], cell(cluster, "restart", "data-loss")) == (12, "error")
    assert (cluster["findings"][0]["rule"], cluster["line"]) == ("ledger/no-fsync", 2)


@pytest.mark.release
def test_stopping_safely_is_a_warning_unless_it_is_required(audit):
    cluster = audit(TWO)
    assert (cluster["exit"], cell(cluster, "node-down", "availability")) == (0, "warning")
    cluster = audit(TWO, "--require", "availability")
    assert cluster["exit"] == 12 and cluster["verified_fixes"][0]["set"] == {"nodes": 3}


@pytest.mark.release
def test_no_fix_is_called_verified_if_none_passes(audit):
    cluster = audit(THREE, "--require", "data-loss")
    assert (cluster["exit"], cluster["verified_fixes"]) == (12, [])


@pytest.mark.release
def test_the_smallest_fix_combines_edits_and_passes(audit):
    broken = THREE + "sync: no\nfencing: no\n"
    (fix,) = audit(broken)["verified_fixes"]
    assert fix["set"] == {"fsync": True, "fencing": True}
    assert "(ledger.yml:2) and set fencing to true (ledger.yml:3)" in fix["text"]
    assert audit(broken, "--set", "fsync=true", "--set", "fencing=true")["exit"] == 0


@pytest.mark.release
def test_one_cluster_gets_a_table_for_each_model(audit, command):
    cluster = audit(TWO + "index: true\n")
    assert cell(cluster, "node-down", "availability") == "warning"
    assert (cluster["exit"], cell(cluster, "node-down", "availability", "index")) == (12, "error")
    assert command("check", "ledger", "--config", ".", "--workers", 1) == 0
    assert command("check", "ledger-index", "--config", ".", "--workers", 1) == 12


def test_a_cell_whose_write_never_happened_does_not_hold(audit):
    cluster = audit(THREE + "read.only: true\n")
    assert (cluster["exit"], cell(cluster, "startup", "data-loss")) == (20, "undetermined")
    assert "client request" in cluster["scenarios"][1]["reason"]


def test_a_cell_without_a_search_does_not_hold(audit):
    cluster = audit(THREE, "--deep")
    assert (cluster["exit"], cell(cluster, "pause", "split-brain")) == (20, "undetermined")


def test_the_time_limit_leaves_cells_undetermined(audit):
    assert audit(THREE, "--time-limit", 0)["exit"] == 20


@pytest.mark.release
def test_every_value_of_an_unspecified_size_is_checked(audit):
    cluster = audit("port: 1\n", "--require", "availability")
    assert (cluster["exit"], cluster["nodes"]) == (20, "2 to 3")
    assert cluster["answer"] == "violated with 2 servers, holds with 3; specify --set nodes=N"
    assert audit("sync: no\n")["exit"] == 12


def test_a_single_node_is_one_line(audit, command):
    assert audit("members: [a]\n")["scenarios"] == []
    assert command("audit", ".") == 0
    assert command.out.count("Ledger") == 1 and "single node" in command.out
    assert command.json("check", "ledger", "--config", ".")["scope"]["nodes"] == 1
    assert command("audit", ".", "--require", "availability") == 20


@pytest.mark.release
def test_each_command_reruns_its_cell(audit, command):
    for entry in audit(TWO + "fencing: no\n")["scenarios"][:9]:
        assert command.json(*shlex.split(entry["command"])[1:])["verdict"] == entry["verdict"]


@pytest.mark.release
def test_check_prints_the_table_of_audit(audit, command):
    cluster = audit(THREE + "sync: no\n")
    checked = command.json("check", "ledger", "--config", "ledger.yml")
    assert checked["scenarios"] == cluster["scenarios"] and checked["hosts"]["n1"] == "a"
    assert len(checked["properties"]) == 4


def test_a_fault_option_selects_one_search(audit, command):
    audit(THREE + "sync: no\n")
    arguments = "check", "ledger", "--config", ".", "--crashes", 0
    assert "scenarios" not in command.json(*arguments)
    assert command(*arguments, "--deep") == 2


@pytest.mark.release
def test_identical_clusters_are_searched_once(project, command, monkeypatch):
    jobs, run = [], searcher.run_job
    monkeypatch.setattr(
        searcher, "run_job", lambda job, request: jobs.append(job) or run(job, request)
    )
    write(project, {"a/ledger.yml": THREE, "b/ledger.yml": "members: [x, y, z]\n"})
    assert command("audit", ".", "--jobs", 1) == 0
    assert "2 clusters" in command.out and len(jobs) == 3


@pytest.mark.release
@pytest.mark.parametrize(
    ("line", "code", "rule"),
    [
        ("sync: ${SYNC}", 10, "input/unknown"),
        ("sync: {{ sync }}", 10, "input/unknown"),
        ("${EXTRA}: no", 10, "input/unknown"),
        ("sync: maybe", 10, "input/invalid"),
        ("log.fsinc: no", 10, "input/misspelt-setting"),
        ("compression: zstd", 0, "input/unknown-setting"),
    ],
)
def test_doubtful_input_is_reported_at_its_line(audit, line, code, rule):
    cluster = audit(f"{THREE}{line}\n")
    assert cluster["exit"] == code
    assert (rule, 2) in [(finding["rule"], finding["line"]) for finding in cluster["findings"]]


@pytest.mark.release
def test_an_unknown_value_that_cannot_decide_leaves_the_verdict(audit):
    assert audit(THREE + "port: ${PORT}\n")["exit"] == 0
    assert audit(THREE + "sync: ${SYNC}\n", "--set", "fsync=true")["exit"] == 0


def test_a_node_that_leaves_a_setting_unset_disagrees_with_one_that_sets_it(audit, project):
    write(project, {"a/ledger.yml": THREE, "b/ledger.yml": THREE + "sync: no\n"})
    cluster = audit("", "--exclude", "/ledger.yml")
    assert (cluster["exit"], cluster["also"]) == (10, [{"file": "b/ledger.yml", "line": 2}])


@pytest.mark.release
def test_an_option_without_effect_is_an_error(audit, command):
    audit(THREE)
    assert command("audit", ".", "--set", "fsinc=true") == 2
    assert 'did you mean "fsync"' in command.err


def test_a_subclass_is_searched_itself(project, command):
    model = "from tests.failures.ledger import Ledger, frozen\n@frozen\nclass Mine(Ledger): ...\n"
    write(project, {"ledger.yml": TWO, "mine.py": model})
    data = command.json("check", "mine.py", "--config", "ledger.yml")
    assert (data["model"], data["scope"]["nodes"], data.get("scenarios")) == (
        "mine.py:Mine",
        2,
        None,
    )
