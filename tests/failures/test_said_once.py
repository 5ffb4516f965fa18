"""A report states each finding once, and loses no caution or condition that its JSON has."""

import html
import re

import pytest
from attrs import evolve

from splitbrain.audit import markdown
from splitbrain.audit.digest import cause
from splitbrain.audit.html import to_html
from splitbrain.audit.judgement import Audit
from splitbrain.audit.plain import table_data
from splitbrain.cli.reports.audit_report import print_audit
from splitbrain.cli.reports.table_report import TablePrinter
from splitbrain.configuration.health import Health
from splitbrain.configuration.observations import Cause, Outage
from tests.failures.scripted import PLACE, UNSYNCED, finding, judged, ledger, when
from tests.support.places import ROOT

LOSES_WRITES = when("writes_survive", fsync=False)
DENIAL = finding("network/own", message="b is cut off. So is c", denies=("availability",))
SPLIT = Health(outages=(Outage(PLACE, Cause.SPLIT_BRAIN, "a and b both lead"),))
JUDGEMENTS = {
    "violated": lambda: judged(ledger(UNSYNCED), LOSES_WRITES),
    "contradicted": lambda: judged(ledger(diagnostics=(DENIAL,))),
    "unfinished": lambda: judged(ledger(), when("one_writer", "undetermined")),
    "open size": lambda: judged(ledger("sync: no\n"), when("writes_survive", fsync=False, nodes=3)),
    "split now": lambda: judged(ledger(health=SPLIT)),
    "invalid": lambda: judged(ledger("members: [a, b, c]\nsync: perhaps\n")),
}


def one_line(text):
    return " ".join(text.split())


@pytest.fixture
def reports(project, capsys):
    """Returns the reports of `check` and `audit` on a cluster, each as one line."""

    def render(judgement):
        printer = TablePrinter()
        printer.title(judgement)
        printer.judgement(judgement)
        printer.verdict(judgement)
        texts = {"check": capsys.readouterr().out}
        audit = Audit([judgement])
        print_audit(audit, printer)
        texts["audit"] = capsys.readouterr().out
        texts["markdown"] = html.unescape(markdown.to_markdown(audit))
        texts["html"] = html.unescape(to_html(audit, {}))
        return {name: one_line(text) for name, text in texts.items()}

    return render


@pytest.mark.release
@pytest.mark.parametrize("name", JUDGEMENTS)
def test_every_report_states_the_cause_once(name, reports):
    judgement = JUDGEMENTS[name]()
    assert judgement.verdict != "holds"
    for form, report in reports(judgement).items():
        body = report.rpartition("</dl> </details>")[2]
        assert body.count(cause(judgement)) == 1, form


def test_a_split_brain_that_exists_now_precedes_the_details(reports):
    for form, report in reports(JUDGEMENTS["split now"]()).items():
        assert report.index("split brain now") < report.index(str(Cause.SPLIT_BRAIN)), form


def test_a_cause_that_no_finding_has_stands_beside_the_verdict(reports):
    interrupted = evolve(judged(ledger()), verdict="undetermined", answer="interrupted", tables=())
    texts = reports(interrupted)
    assert "verdict: undetermined: interrupted." in texts["check"]
    assert all("interrupted" in report for report in texts.values())


def test_a_cluster_without_details_keeps_its_cause(project, capsys):
    violated = JUDGEMENTS["violated"]()
    others = [
        evolve(violated, verdict="undetermined", answer=f"why {n}", tables=()) for n in range(6)
    ]
    print_audit(Audit([violated, *others]), TablePrinter())
    report = one_line(capsys.readouterr().out)
    assert "more clusters" in report
    for judgement in (violated, *others):
        assert report.count(cause(judgement)) == 1


def test_markdown_that_is_cut_off_keeps_the_cause(project, monkeypatch):
    monkeypatch.setattr(markdown, "LONGEST", 300)
    report = markdown.to_markdown(Audit([JUDGEMENTS["violated"]()]))
    assert "too long" in report
    assert report.count("a crash loses writes") == 1


def test_a_cluster_that_stops_safely_has_a_violated_cell_and_its_earlier_json(reports):
    judgement = judged(ledger("members: [a, b]\n"), when("majority_is_up", nodes=2, crashes=1))
    assert table_data(judgement)["headline"].startswith("holds; warning: unavailable (node-down")
    for form, report in reports(judgement).items():
        assert "violated (warning)" in report.rpartition("</dl> </details>")[2], form


def protective_texts(cluster):
    """Yield the cautions, conditions, fixes and findings in the JSON of a cluster."""
    yield cluster["caution"]
    yield cluster["answer"]
    yield from (
        cell["reason"] for cell in cluster["scenarios"] if cell["verdict"] == "undetermined"
    )
    for fix in cluster["verified_fixes"]:
        yield fix["text"]
        yield fix["verified"]
    for each in cluster["findings"]:
        yield each["message"].rstrip(".")
        yield from (procedure["warning"] for procedure in each["procedures"])


@pytest.mark.release
@pytest.mark.parametrize(
    ("model", "path"),
    [
        pytest.param("elasticsearch", "examples/elasticsearch-unsafe.yml", marks=pytest.mark.ci),
        ("elasticsearch", "examples/infrastructure/search"),
        ("elasticsearch", "examples/infrastructure/metrics"),
        ("mongodb", "examples/mongodb/initiate.js"),
        ("etcd", "tests/systems/output/etcd-no-leader.txt"),
        ("zab", "tests/systems/zookeeper/contract/split-brain"),
    ],
)
def test_the_text_of_an_example_has_all_that_its_json_has(model, path, command, monkeypatch):
    monkeypatch.chdir(ROOT)
    check = ("check", model, "--config", path, "--workers", 1)
    cluster = command.json(*check)
    for arguments in (("audit", path, "--jobs", 1), check):
        command(*arguments)
        report = one_line(command.out + command.err)
        for text in filter(None, (*protective_texts(cluster), *cluster["limits"])):
            assert one_line(text) in report
        messages = [each["message"] for each in cluster["findings"]]
        first_sentence = messages[0].partition(". ")[0]
        sharing = {message for message in messages if first_sentence in message}
        assert report.count(first_sentence) == len(sharing)
    assert len(re.findall(r"(?m)^verdict:", command.out)) == 1
