"""A remedy is verified on the model's parameters, and the reports claim no more than that."""

import json

import pytest
from rich.console import Console

from splitbrain.audit.html import to_html
from splitbrain.audit.judgement import Audit
from splitbrain.cli.reports.audit_report import REPORTS, print_audit
from splitbrain.cli.reports.table_report import TablePrinter
from splitbrain.configuration.procedures import read_runbook
from splitbrain.configuration.system import Fix
from splitbrain.failures.cells import Cell
from splitbrain.failures.fixes import VerifiedFix
from tests.failures.scripted import PLACE, THREE, UNSYNCED, finding, judged, ledger, when
from tests.support.places import ROOT

AUDIT_AGAIN = "audit the edited files before you deploy them"
NO_COST = "No other cell gets worse"


def verified(system, model, changes, cost=()):
    runbook = read_runbook(f"splitbrain.systems.{system}")
    procedures = runbook.for_changes(model, changes)
    return VerifiedFix((Fix(changes, "edit", PLACE),), cost, procedures=procedures)


@pytest.mark.parametrize(
    ("system", "model", "changes"),
    [
        ("elasticsearch", "elasticsearch", {"version": "6.x"}),
        ("etcd", "etcd", {"atomic_apply": True}),
        ("etcd", "etcd", {"atomic_apply": True, "unsafe_no_fsync": False}),
        ("kafka", "kafka", {"version": "3.7"}),
        ("kafka", "kafka", {"eligible_leader_replicas_version": 1}),
        ("rocketmq", "rocketmq-controller", {"version": "5.1.1"}),
        ("rocketmq", "rocketmq-dledger", {"version": "4.7.1"}),
        ("zookeeper", "zookeeper", {"epoch_first": False}),
    ],
)
def test_an_upgrade_is_not_said_to_have_no_cost(system, model, changes):
    assert NO_COST not in verified(system, model, changes).text


def test_a_setting_is_said_to_have_no_cost_and_an_upgrade_keeps_its_known_cost():
    assert NO_COST in verified("etcd", "etcd", {"unsafe_no_fsync": False}).text
    cost = (Cell("restart", "availability", "violated", "warning"),)
    assert "Cost: " in verified("etcd", "etcd", {"atomic_apply": True}, cost).text


def reports(judgements, capsys):
    audit = Audit(judgements)
    print_audit(audit, TablePrinter(console=Console(width=200)))
    texts = {"text": capsys.readouterr().out, "html": to_html(audit, {})}
    return texts | {name: write(0, audit) for name, (_, write) in REPORTS.items()}


@pytest.mark.release
@pytest.mark.usefixtures("project")
def test_every_format_says_once_to_audit_the_edited_files(capsys):
    fixed = judged(ledger(UNSYNCED), when("writes_survive", fsync=False))
    warned = judged(ledger(diagnostics=(finding(fix="Change it."),)))
    for judgements in ([fixed], [warned], [fixed, warned]):
        for name, text in reports(judgements, capsys).items():
            # A CI server shows each test case on its own.
            assert text.count(AUDIT_AGAIN) == (len(judgements) if name == "junit" else 1), name


@pytest.mark.usefixtures("project")
def test_a_report_without_a_remedy_asks_for_no_second_audit(capsys):
    texts = reports([judged(ledger(THREE))], capsys)
    assert not [name for name, text in texts.items() if AUDIT_AGAIN in text]


@pytest.mark.release
@pytest.mark.parametrize("options", [(), ("--partitions", 1)], ids=["table", "one search"])
def test_check_also_says_to_audit_the_edited_files(command, options):
    file = ROOT / "examples/elasticsearch-unsafe.yml"
    arguments = ("check", "elasticsearch", "--config", file, "--workers", 1, *options)
    command(*arguments)
    assert " ".join(command.out.split()).count(AUDIT_AGAIN) == 1
    command(*arguments, "--json")
    assert AUDIT_AGAIN in json.loads(command.out)["limits"][-1]
