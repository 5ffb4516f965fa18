"""The known dangers in the sequence of remedies.

`test_order_rules.py` has its searches, and `systems/test_printed_order.py` checks whole reports.
"""

import shutil
from functools import partial
from types import SimpleNamespace

import pytest
from attrs import evolve

from splitbrain.audit.html import to_html
from splitbrain.audit.judgement import Audit
from splitbrain.cli.reports.audit_report import REPORTS
from splitbrain.cli.reports.table_report import TablePrinter
from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.health import outages
from splitbrain.configuration.observations import Cause, Outage
from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.rules.assumptions import FORGETS, NO_COPY, NO_REJOIN
from splitbrain.configuration.schema import assumed
from splitbrain.configuration.system import CheckSpec, Fix
from splitbrain.failures import advice_order
from splitbrain.failures.cells import Cell
from splitbrain.failures.fixes import VerifiedFix
from splitbrain.failures.step_search import StepResult
from splitbrain.failures.table import FailureTable, Finding
from splitbrain.search.monitor import Verdict
from tests.failures.ledger import SYSTEM
from tests.failures.scripted import PLACE, finding, judged, ledger
from tests.systems.etcd.etcd_servers import Members

etcd_runbook = partial(read_runbook, "splitbrain.systems.etcd")
NO_CONTAINERS = Cluster(())
CONTAINERS = SimpleNamespace(servers=[SimpleNamespace(contained=True, place=PLACE)], guesses=())


def in_safe_order(tables, **options):
    """Every searched step is safe."""
    return advice_order.in_safe_order(tables, lambda *step: StepResult(), **options)


def advised(rule, cell="", severity="warning", **fields):
    cells = (Cell(*cell.split(), "violated", severity),) if cell else ()
    if rule.startswith("health/"):
        fields["fix"] = "Repair it."
    return Finding(
        finding(rule, severity, **fields), cells, procedures=etcd_runbook().for_rule("etcd", rule)
    )


def table(*findings, fix=None, cluster=NO_CONTAINERS, **spec):
    cells = tuple(cell for own in findings for cell in own.cells)
    target = SimpleNamespace(system=SimpleNamespace(runbook=etcd_runbook), cluster=cluster)
    check = SimpleNamespace(target=target, spec=CheckSpec("etcd", PLACE, **spec))
    return FailureTable(check, Verdict.VIOLATED, cells=cells, findings=findings, fix=fix)


def verified(**changes):
    edits = tuple(Fix({name: value}, f"change {name}", PLACE) for name, value in changes.items())
    return VerifiedFix(edits, (), procedures=etcd_runbook().for_changes("etcd", changes))


def postponed(tables):
    findings = (own for table in tables for own in table.findings)
    return {f.diagnostic.rule for f in findings if "not yet" in " ".join(f.instructions)}


TIMEOUT = advised("settings/short-timeout")
FLAG = advised("etcd/force-new-cluster", "restart split-brain", "error")
STORAGE = advised("etcd/ephemeral-storage", "rolling-restart availability")
NO_VOLUME = advised("storage/no-volume")
UNSYNCED = advised("etcd/unsafe-no-fsync", "restart data-loss", "error")


@pytest.mark.parametrize(
    ("hazard", "state"),
    [
        (FLAG, "a restart is unsafe"),
        (STORAGE, "a restart is unsafe"),
        (advised("storage/hidden-volume", denies=FORGETS), "a restart may be unsafe"),
        (advised("storage/temporary-directory"), "a restart may be unsafe"),
        (advised("storage/shared-directory"), "a restart may be unsafe"),
        (advised("settings/harmful", denies=NO_REJOIN), "a restart may be unsafe"),
        (advised("quorum/two-voters", "rolling-restart availability"), "a restart can stop writes"),
        (advised("storage/no-volume"), "a container or pod that is replaced loses its data"),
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
    assert "Replace no container or pod before you come to etcd/ephemeral-storage." in caution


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


def test_a_restart_waits_until_the_data_is_on_a_volume():
    _, (own,) = in_safe_order([table(TIMEOUT, NO_VOLUME)])
    assert own.findings[0] == NO_VOLUME
    assert "resolve storage/no-volume first" in own.findings[1].procedures[0].summary


def test_missing_volumes_alone_need_no_caution():
    assert in_safe_order([table(NO_VOLUME)])[0] == ""


def test_a_searched_move_has_a_caution_although_nothing_waits_for_it():
    caution, _ = in_safe_order([table(NO_VOLUME, advised("etcd/lists-only-itself"))])
    assert "take its data along, and wait until `etcdctl endpoint health" in caution


def test_the_data_moves_before_a_remedy_that_replaces_servers_to_save_the_latest_writes():
    caution, tables = in_safe_order([table(UNSYNCED), table(NO_VOLUME)])
    assert "First resolve storage/no-volume, then etcd/unsafe-no-fsync." in caution
    assert postponed(tables) == {"etcd/unsafe-no-fsync"}


@pytest.mark.parametrize(
    "other",
    [
        FLAG,
        advised("etcd/separate-clusters", "startup split-brain", "error"),
        advised("health/split-brain", severity="error"),
        advised("settings/nodes-differ", denies=NO_COPY),
    ],
    ids=lambda other: other.diagnostic.rule,
)
@pytest.mark.parametrize("storage", [NO_VOLUME, STORAGE], ids=["no volume", "ephemeral"])
def test_remedies_that_need_each_other_get_the_guide_and_no_order(other, storage):
    caution, (own,) = in_safe_order([table(other, storage, TIMEOUT, cluster=CONTAINERS)])
    assert f"no safe order for {other.diagnostic.rule} and {storage.diagnostic.rule}" in caution
    assert "https://etcd.io/" in caution
    assert "First resolve" not in caution
    assert postponed([own]) == {"settings/short-timeout"}
    for procedure in (*own.findings[0].procedures, *own.findings[1].procedures):
        assert procedure.summary.startswith("not on its own")
        assert not procedure.steps


def test_a_flag_that_only_the_verified_fix_names_is_not_left_for_later():
    error = advised("etcd/ephemeral-storage", "restart data-loss", "error")
    fix = verified(ephemeral=False, force_new_cluster=False)
    caution, _ = in_safe_order([table(error, fix=fix, cluster=CONTAINERS)])
    assert 'no safe order for etcd/ephemeral-storage and "change force_new_cluster"' in caution


def test_an_edit_replaces_the_pods_of_an_operator():
    pod = SimpleNamespace(contained=False, volume="an emptyDir", place=PLACE)
    cluster = SimpleNamespace(servers=[pod], guesses=())
    assert "no safe order" in in_safe_order([table(FLAG, STORAGE, cluster=cluster)])[0]


def test_the_flag_of_a_single_member_waits_for_its_volume():
    flag = advised("etcd/force-new-cluster")
    _, tables = in_safe_order([table(flag, NO_VOLUME, cluster=CONTAINERS, single="one member")])
    assert postponed(tables) == {"etcd/force-new-cluster"}


def test_a_move_that_only_the_verified_fix_names_precedes_other_replacements():
    _, tables = in_safe_order(
        [table(UNSYNCED, fix=verified(ephemeral=False, unsafe_no_fsync=False))]
    )
    assert "must move" in tables[0].fix.procedures[0].summary
    _, tables = in_safe_order([table(TIMEOUT), *tables])
    assert '"change ephemeral"' in tables[0].findings[0].procedures[0].summary


def test_the_parts_of_a_fix_are_printed_in_the_order_of_the_sequence():
    two = advised("quorum/two-voters", "node-down availability", "error")
    error = advised("etcd/ephemeral-storage", "restart data-loss", "error")
    caution, (own,) = in_safe_order([table(error, two, fix=verified(ephemeral=False, nodes=3))])
    assert "First resolve quorum/two-voters, then etcd/ephemeral-storage." in caution
    assert [str(procedure.risk) for procedure in own.fix.procedures] == ["members", "storage"]


def test_an_earlier_part_of_a_fix_does_not_wait_for_a_later_one():
    error = advised("etcd/inconsistent-index", "restart data-loss", "error")
    fix = verified(unsafe_no_fsync=False, atomic_apply=True)
    caution, (own,) = in_safe_order([table(error, fix=fix)])
    assert 'First resolve "change unsafe_no_fsync", then etcd/inconsistent-index.' in caution
    assert own.fix == fix


def test_findings_that_one_part_of_a_fix_resolves_do_not_wait_for_each_other():
    error = advised("etcd/own", "restart split-brain", "error")
    _, tables = in_safe_order([table(error, STORAGE, fix=verified(ephemeral=False))])
    assert postponed(tables) == set()


def test_an_error_without_its_own_part_belongs_to_the_part_without_an_error():
    runbook = read_runbook("splitbrain.systems.redis")
    parts = runbook.for_changes("redis-cluster", {"ephemeral": False, "can_replicate": "yes"})
    empty = advised("redis/empty-restart", "restart data-loss", "error")
    password = advised("redis/replication-auth", "node-down data-loss", "error", denies=NO_COPY)
    edits = (Fix({"ephemeral": False}, "move it", PLACE),)
    caution, _ = in_safe_order(
        [table(empty, password, fix=VerifiedFix(edits, (), procedures=parts))]
    )
    assert "Replace no container or pod before you come to redis/empty-restart." in caution


def test_a_fix_that_moves_no_data_does_not_resolve_unsaved_data():
    error = advised("etcd/ephemeral-storage", "restart data-loss", "error")
    caution, (own,) = in_safe_order([table(error, UNSYNCED, fix=verified(unsafe_no_fsync=False))])
    assert "First resolve etcd/ephemeral-storage, then etcd/unsafe-no-fsync." in caution
    assert "must move" in own.findings[0].procedures[0].summary
    assert "resolve etcd/ephemeral-storage first" in own.fix.procedures[0].summary


def test_a_part_of_a_fix_that_needs_no_restart_precedes_the_move_of_the_data():
    runbook = read_runbook("splitbrain.systems.mongodb")
    parts = runbook.for_changes("mongodb", {"ephemeral": "none", "w": "majority"})
    error = advised("mongodb/weak-write-concern", "restart data-loss", "error")
    _, (own,) = in_safe_order([table(error, STORAGE, fix=VerifiedFix((), (), procedures=parts))])
    assert [part.restarts for part in own.fix.procedures] == [False, True]


def test_new_members_do_not_wait_for_an_outage_that_has_no_other_remedy():
    outage = advised("etcd/own", "rolling-restart availability")
    _, tables = in_safe_order([table(outage, advised("quorum/even-voters"), TIMEOUT)])
    assert postponed(tables) == {"settings/short-timeout"}


@pytest.mark.parametrize(
    "hazard",
    [
        advised("health/split-brain", severity="error"),
        advised("health/member-down", "rolling-restart availability"),
    ],
)
def test_new_members_wait_for_an_intact_cluster(hazard):
    _, tables = in_safe_order([table(advised("quorum/even-voters"), hazard)])
    assert postponed(tables) == {"quorum/even-voters"}


def test_nothing_waits_for_an_accepted_warning_but_an_accepted_error_is_still_a_hazard():
    accepted = ["etcd/ephemeral-storage", "etcd/force-new-cluster"]
    assert in_safe_order([table(TIMEOUT, STORAGE)], accepted=accepted)[0] == ""
    assert in_safe_order([table(TIMEOUT, FLAG)], accepted=accepted)[0]


def test_an_extra_election_is_no_hazard():
    cell = Cell("restart", "availability", "violated", "warning", advisory=True)
    election = evolve(advised("etcd/pre-vote"), cells=(cell,))
    assert in_safe_order([table(election, TIMEOUT)])[0] == ""


@pytest.mark.parametrize(
    ("own", "state"),
    [
        (table(UNSYNCED), "is"),
        (table(UNSYNCED, parameters={"pre_vote": assumed(True, "")}), "is"),
        (table(UNSYNCED, parameters={"unsafe_no_fsync": assumed(True, "")}), "may be"),
        (table(UNSYNCED, cluster=SimpleNamespace(servers=(), guesses=["a guess"])), "may be"),
        (evolve(table(UNSYNCED), cells=(Cell("restart", "data-loss", "undetermined"),)), "may be"),
    ],
    ids=["read", "other assumption", "assumed cause", "guess", "open value"],
)
def test_a_restart_is_unsafe_only_if_the_loss_is_established(own, state):
    caution, _ = in_safe_order([own])
    assert caution.startswith(f"a restart {state} unsafe.")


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
    caution, tables = in_safe_order([table(FLAG, NO_VOLUME)])
    assert "Replace no container or pod before you come to storage/no-volume." in caution
    assert postponed(tables) == {"storage/no-volume"}


def test_a_failed_member_is_restored_before_data_moves():
    _, tables = in_safe_order(
        [table(STORAGE, advised("health/member-down", "rolling-restart availability"))]
    )
    assert postponed(tables) == {"etcd/ephemeral-storage"}
