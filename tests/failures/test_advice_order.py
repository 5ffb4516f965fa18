"""No advice restarts a node before the remedy of a split brain or of an unsafe restart."""

import shutil
from functools import partial

import pytest
from attrs import evolve

from splitbrain.audit.html import to_html
from splitbrain.audit.judgement import Audit
from splitbrain.cli.audit_report import REPORTS
from splitbrain.cli.table_report import TablePrinter
from splitbrain.configuration.health import outages
from splitbrain.configuration.observations import Cause, Outage
from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.rules.assumptions import FORGETS, NO_REJOIN
from splitbrain.failures.advice_order import in_safe_order
from splitbrain.failures.cells import Cell
from splitbrain.failures.fixes import VerifiedFix
from splitbrain.failures.table import FailureTable, Finding
from splitbrain.search.monitor import Verdict
from tests.failures.ledger import SYSTEM
from tests.failures.scripted import PLACE, finding, judged, ledger
from tests.systems.etcd.etcd_servers import Members

etcd_runbook = partial(read_runbook, "splitbrain.models.systems.etcd")


def advised(rule, cell="", severity="warning", **fields):
    cells = (Cell(*cell.split(), "violated", severity),) if cell else ()
    return Finding(
        finding(rule, severity, **fields), cells, procedures=etcd_runbook().for_rule("etcd", rule)
    )


def table(*findings, fix=None):
    cells = tuple(cell for own in findings for cell in own.cells)
    return FailureTable(None, Verdict.VIOLATED, cells=cells, findings=findings, fix=fix)


def postponed(tables):
    findings = (own for table in tables for own in table.findings)
    return {f.diagnostic.rule for f in findings if "not yet" in " ".join(f.instructions)}


TIMEOUT = advised("settings/short-timeout")
FLAG = advised("etcd/force-new-cluster", "restart split-brain", "error")
STORAGE = advised("etcd/ephemeral-storage", "rolling-restart availability")


@pytest.mark.parametrize(
    ("hazard", "state"),
    [
        (FLAG, "a restart is unsafe"),
        (STORAGE, "a restart is unsafe"),
        (advised("storage/hidden-volume", denies=FORGETS), "a restart is unsafe"),
        (advised("health/split-brain", severity="error"), "a split brain exists"),
        (advised("health/several-leaders", severity="error"), "a split brain may exist"),
        (advised("etcd/separate-clusters", "startup split-brain", "error"), "a split brain may"),
    ],
)
def test_a_hazard_postpones_the_restarts_of_every_table(hazard, state):
    caution, tables = in_safe_order(
        [table(TIMEOUT, advised("etcd/lists-only-itself")), table(hazard)]
    )
    assert caution.startswith(state)
    assert postponed(tables) == {"settings/short-timeout"}


@pytest.mark.parametrize(
    "others",
    [
        [advised("etcd/own", "restart data-loss", "known limit")],
        [advised("etcd/own", "restart data-loss", "error")],
        [advised("etcd/own", "partition split-brain", "error")],
        [advised("etcd/own", f"{row} availability", "error") for row in ("startup", "restart")],
    ],
)
def test_other_violations_postpone_nothing(others):
    caution, tables = in_safe_order([table(TIMEOUT, *others)], required=["data-loss"])
    assert caution == ""
    assert postponed(tables) == set()


def test_the_remedies_of_hazards_wait_for_each_other():
    caution, tables = in_safe_order(
        [table(advised("settings/harmful", denies=NO_REJOIN), STORAGE, FLAG)]
    )
    assert "etcd/force-new-cluster, then etcd/ephemeral-storage, then settings/harmful" in caution
    assert postponed(tables) == {"etcd/ephemeral-storage", "settings/harmful"}
    first = tables[0].findings[0]
    assert first.diagnostic == FLAG.diagnostic
    assert "loses its data (etcd/ephemeral-storage)" in first.procedures[0].warning


def test_a_verified_fix_waits_only_for_the_hazards_that_it_leaves():
    fix = VerifiedFix((), (), procedures=TIMEOUT.procedures)
    error = advised("etcd/unsafe-no-fsync", "restart data-loss", "error")
    _, (alone,) = in_safe_order([table(error, fix=fix)])
    _, (beside,) = in_safe_order([table(error, STORAGE, fix=fix)])
    assert alone.fix == fix
    assert "resolve etcd/ephemeral-storage first" in beside.fix.procedures[0].summary


def test_one_fix_removes_the_flag_before_it_moves_the_data():
    first, _ = etcd_runbook().for_changes("etcd", {"ephemeral": False, "force_new_cluster": False})
    assert "flag" in first.summary


def test_a_restart_beside_data_on_no_volume_has_a_caution():
    _, (own,) = in_safe_order([table(TIMEOUT, advised("storage/no-volume"))])
    assert "resolve storage/no-volume before" in own.findings[0].procedures[0].warning


@pytest.fixture
def split(project):
    health = outages([Outage(PLACE, Cause.SPLIT_BRAIN, "two leaders")])
    timeout = finding("settings/short-timeout", fix="Use the default.")
    return judged(
        ledger(system=evolve(SYSTEM, runbook=etcd_runbook), health=health, diagnostics=(timeout,))
    )


@pytest.mark.parametrize("verbose", [False, True])
def test_the_text_starts_with_the_caution_and_has_steps_only_if_verbose(split, capsys, verbose):
    TablePrinter(verbose).judgement(split)
    text = " ".join(capsys.readouterr().out.split())
    assert text.startswith("Caution: a split brain exists. First resolve health/split-brain.")
    assert ("Restart one server" in text) == verbose


def test_every_format_has_the_caution_before_the_advice(split):
    audit = Audit([split])
    for text in (to_html(audit, {}), *(write(12, audit) for _, write in REPORTS.values())):
        assert text.index("a split brain exists") < text.index("Use the default")


def test_each_part_of_a_combined_fix_has_its_own_turn():
    fix = VerifiedFix((), (), procedures=FLAG.procedures + TIMEOUT.procedures)
    caution, (own,) = in_safe_order([table(FLAG, STORAGE, fix=fix)])
    assert "etcd/force-new-cluster, then etcd/ephemeral-storage" in caution
    assert ["not yet" in procedure.summary for procedure in own.fix.procedures] == [False, True]


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("etcdctl"), reason="etcdctl is not installed")
@pytest.mark.parametrize(("flags", "size"), [([], 3), (["--force-new-cluster"], 1)])
def test_real_members_stay_together_only_if_the_flag_goes_first(tmp_path, flags, size):
    members = Members(tmp_path)
    try:
        members.form(["--force-new-cluster"])
        for number in (1, 2, 3):
            members.kill(number)
            members.start(number, flags=flags)
            assert members.ask(number, "put", "a", "1") == "OK"
            assert len(members.ask(number, "member", "list").splitlines()) == size
            if flags:
                # The next member contacts its former peers while it replays its log. If this one
                # answered in time that it has removed them all, the next one would exit.
                members.kill(number)
    finally:
        members.kill(*members.running)


def test_the_first_remedy_does_not_replace_a_container_without_a_volume():
    caution, (own,) = in_safe_order([table(FLAG, advised("storage/no-volume"))])
    assert "loses its data (storage/no-volume)" in caution
    assert "loses its data (storage/no-volume)" in own.findings[0].procedures[0].warning


def test_a_failed_member_is_restored_before_data_moves():
    _, tables = in_safe_order(
        [table(STORAGE, advised("health/member-down", "rolling-restart availability"))]
    )
    assert postponed(tables) == {"etcd/ephemeral-storage"}
