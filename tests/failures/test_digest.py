"""Reports for people give the verdict and its cause, and say each thing once."""

import pytest

from splitbrain.audit.digest import cause, qualified_verdict
from splitbrain.audit.html import to_html
from splitbrain.audit.judgement import Audit
from splitbrain.audit.markdown import to_markdown
from splitbrain.audit.plain import table_data
from splitbrain.cli.reports.audit_report import print_audit
from splitbrain.cli.reports.table_report import TablePrinter
from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.health import MEMBER_DOWN, Health
from splitbrain.configuration.rules.assumptions import with_denial
from splitbrain.failures.single_search import configuration_of
from splitbrain.systems.etcd.denials import DENIALS as ETCD_DENIALS
from splitbrain.systems.zookeeper.denials import DENIALS as ZOOKEEPER_DENIALS
from tests.failures.scripted import THREE, UNSYNCED, finding, judged, ledger, when
from tests.support import systems

pytestmark = pytest.mark.usefixtures("project")


@pytest.fixture
def reports(capsys):
    def render(judgement, verbose=False):
        audit = Audit([judgement])
        print_audit(audit, TablePrinter(verbose))
        return capsys.readouterr().out, to_markdown(audit), to_html(audit, {})

    return render


def test_a_violation_starts_with_its_cells(reports):
    judgement = judged(ledger(UNSYNCED), when("writes_survive", fsync=False))
    assert cause(judgement) == "a crash loses writes"
    for report in reports(judgement):
        assert report.index("data loss (") < report.index("a crash loses writes")


def test_the_cause_of_undetermined_is_the_warning_or_the_resource_limit():
    denial = finding("network/own", message="b is cut off. So is c", denies=("availability",))
    prepared = ledger(diagnostics=(finding(denies=()), denial))
    assert cause(judged(prepared)) == "b is cut off"
    unfinished = judged(ledger(), when("one_writer", "undetermined"))
    assert cause(unfinished) == "one_writer: scripted"


def test_holds_says_that_a_member_is_down_and_that_a_known_limit_loses_data(reports):
    health = Health(losses=(finding(MEMBER_DOWN, message="2 of 3 work: c is silent"),))
    judgement = judged(ledger(health=health), when("writes_survive", restarts=1))
    caveats = "members are down or behind: 2 of 3 work; known limit: data loss (restart)"
    assert qualified_verdict(judgement) == f"holds; {caveats}"
    text, markdown, html = reports(judgement)
    assert all(
        caveats in part for part in (" ".join(text.partition("\n\n")[0].split()), markdown, html)
    )


@pytest.mark.parametrize(
    ("text", "rule"),
    [
        ("members: [a]\n", "storage/temporary-directory"),
        (THREE, "etcd/unsafe-no-fsync"),
        (THREE, "zookeeper/known-bugs"),
    ],
)
def test_holds_names_a_warning_that_loses_data_outside_the_searched_rows(text, rule):
    warning = with_denial(finding(rule), ETCD_DENIALS | ZOOKEEPER_DENIALS)
    line = qualified_verdict(judged(ledger(text, diagnostics=(warning,))))
    assert line.startswith("holds; ")
    assert f"data can be lost: {rule}" in line


@pytest.mark.parametrize(("release", "loses_data"), [("3.5.1", True), ("3.4.23", False)])
def test_only_some_bugs_of_a_single_etcd_member_lose_data(tmp_path, release, loses_data):
    compose = f"services:\n  e:\n    image: quay.io/coreos/etcd:v{release}\n"
    (row,) = systems.audited(systems.write(tmp_path, {"compose.yml": compose}))
    assert ("etcd/known-bug" in qualified_verdict(judged(row))) == loses_data


def test_a_single_search_gives_common_advice_once():
    warnings = tuple(finding(message=f"{node} is odd", fix="Renumber.") for node in "ab")
    configuration = configuration_of(ledger(diagnostics=warnings).checks[0])
    assert configuration.warnings == ("ledger.yml:1: a is odd; ledger.yml:1: b is odd. Renumber.",)


def test_a_warning_for_each_node_is_merged_except_for_programs(reports):
    warnings = tuple(
        finding(message=message, location=Place("a.yml", line), fix="Renumber.", denies=())
        for line, message in ((2, "unnumbered"), (7, "unnumbered"), (9, "<b>misnumbered"))
    )
    judgement = judged(ledger(diagnostics=warnings))
    for report in reports(judgement):
        for part in ("ledger/own", "a.yml:2,7", "unnumbered", "a.yml:9", "misnumbered", "Renumber"):
            assert report.count(part) == 1, part
    assert not any("<b>" in markup for markup in reports(judgement)[1:])
    assert len(table_data(judgement)["findings"]) == 3


def test_merged_warnings_keep_their_different_fixes(reports):
    warnings = (finding(fix="Raise.", denies=()), finding(fix="Lower.", denies=()))
    for report in reports(judged(ledger(diagnostics=warnings))):
        assert "Raise." in report and "Lower." in report


def test_assumptions_and_settings_are_counted_and_listed_on_request(reports):
    judgement = judged(ledger(THREE + "port: 1\n", assumptions=("clocks agree", "disks work")))
    text, *others = reports(judgement)
    assert "--verbose lists 2 assumptions and 1 unmodelled setting\n" in text
    assert "clocks agree" not in text
    assert all(report.index("Assumptions: 2") < report.index("clocks agree") for report in others)
    text = reports(judgement, verbose=True)[0]
    assert "assumed: clocks agree" in text and "not modelled: port" in text
