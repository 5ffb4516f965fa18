"""Audits as other programs read them: SARIF, JUnit, Markdown; and what a baseline accepts."""

from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import jsonschema
import pytest
from attrs import evolve
from markdown_it import MarkdownIt

from splitbrain.audit.baseline import accept, read_baseline
from splitbrain.audit.judgement import Audit, Judgement, unread, worst
from splitbrain.audit.junit import to_junit
from splitbrain.audit.markdown import LONGEST, to_markdown
from splitbrain.audit.sarif import to_sarif
from splitbrain.cli.reports.audit_report import REPORTS
from splitbrain.configuration.diagnostics import Diagnostic, Place, unknown
from splitbrain.errors import UsageError

LINE = Place("infra/my stack.yml", 6, 3)
ERROR = Diagnostic("cluster/split-brain", "error", LINE, "x_y is [1] | @all <b>", related=(LINE,))
BROKEN = Judgement(
    "Elasticsearch",
    "search",
    "violated",
    LINE,
    ERROR.message,
    files=(LINE.file,),
    diagnostics=(ERROR,),
)
OPEN = Judgement("Elasticsearch", "logs", "undetermined", LINE, "say --nodes", files=(LINE.file,))
UNREAD = unread(unknown(Place("a.j2", 1), "a template"))
SAFE = Judgement("Elasticsearch", "metrics", "holds", LINE, files=(LINE.file,))
ALL = [BROKEN, OPEN, UNREAD, SAFE]


def record(*needed: str, **parts: Any) -> dict[str, Any]:
    """An object with these parts and no others."""
    return {
        "type": "object",
        "properties": parts,
        "required": needed,
        "additionalProperties": False,
    }


def array(items: Any) -> dict[str, Any]:
    return {"type": "array", "items": items, "uniqueItems": True}


TEXT, NUMBER = {"type": "string", "minLength": 1}, {"type": "integer", "minimum": 1}
ADDRESS = {"type": "string", "pattern": "^[^ /][^ ]*$"}  # relative, and with no blank in it
LEVEL, MESSAGE = {"enum": ["none", "note", "warning", "error"]}, record("text", text=TEXT)
LOCATION = record(
    "physicalLocation",
    physicalLocation=record(
        "artifactLocation",
        artifactLocation=record("uri", uri=ADDRESS),
        region=record("startLine", startLine=NUMBER, startColumn=NUMBER),
    ),
)
#: The requirements of section 3 of the standard for the parts that we write.
SARIF = record(
    "version",
    "runs",
    version={"const": "2.1.0"},
    runs=array(
        record(
            "tool",
            tool=record(
                "driver",
                driver=record(
                    "name",
                    name=TEXT,
                    semanticVersion=TEXT,
                    rules=array(
                        record(
                            "id", id=TEXT, deprecatedIds=array(TEXT), shortDescription=MESSAGE,
                            defaultConfiguration=record(level=LEVEL),
                        )
                    ),
                ),
            ),
            columnKind={"enum": ["utf16CodeUnits", "unicodeCodePoints"]},
            results=array(
                record(
                    "message",
                    message=MESSAGE,
                    ruleId=TEXT,
                    ruleIndex={"type": "integer", "minimum": -1},
                    level=LEVEL,
                    locations=array(LOCATION),
                    relatedLocations=array(LOCATION),
                    partialFingerprints={"type": "object", "additionalProperties": TEXT},
                )
            ),
            invocations=array(
                record(
                    "executionSuccessful",
                    executionSuccessful={"type": "boolean"},
                    toolExecutionNotifications=array(record("message", message=MESSAGE, level=LEVEL)),
                )
            ),
        )
    ),
    **{"$schema": TEXT},
)  # fmt: skip


def test_sarif_points_at_the_line_and_is_as_the_standard_says() -> None:
    accepted = evolve(BROKEN, cluster="old", accepted="it goes in May")
    log = to_sarif(Audit([*ALL, accepted]), "1.0.0")
    jsonschema.Draft202012Validator(SARIF).validate(log)
    (run,) = log["runs"]
    rules = [rule["id"] for rule in run["tool"]["driver"]["rules"]]
    told = [(result["ruleId"], result["level"]) for result in run["results"]]
    assert told == [
        ("cluster/split-brain", "error"),
        ("cluster/undetermined", "warning"),
        ("input/unknown", "note"),
    ]
    assert all(rules[result["ruleIndex"]] == result["ruleId"] for result in run["results"])
    former = [rule["deprecatedIds"] for rule in run["tool"]["driver"]["rules"]]
    assert former == [["violated"], ["undetermined"], ["no-verdict"]]
    where = run["results"][0]["locations"][0]["physicalLocation"]
    assert where["artifactLocation"]["uri"] == "infra/my%20stack.yml"
    assert where["region"] == {"startLine": 6, "startColumn": 3}
    (note,) = run["invocations"][0]["toolExecutionNotifications"]
    assert note["message"]["text"].endswith("Elasticsearch old: accepted: it goes in May")


def test_a_result_keeps_its_fingerprint_when_lines_move() -> None:
    moved = evolve(BROKEN, diagnostics=(evolve(ERROR, location=Place(LINE.file, 60)),))
    marks = [
        result["partialFingerprints"]["cluster/v1"]
        for result in to_sarif(Audit([BROKEN, moved, OPEN]), "1")["runs"][0]["results"]
    ]
    assert marks[0] == marks[1] != marks[2]


def test_junit_has_a_case_for_each() -> None:
    (suite,) = ElementTree.fromstring(to_junit(Audit(ALL)))
    assert (suite.get("tests"), suite.get("failures"), suite.get("skipped")) == ("4", "2", "1")
    assert [[part.tag for part in case] for case in suite] == [
        ["failure"],
        ["failure"],
        ["skipped"],
        [],
    ]
    assert suite[0][0].get("message") == "violated: x_y is [1] | @all <b>."


@pytest.mark.parametrize(
    ("judgements", "code", "failures"),
    [
        ([], 10, ["no cluster was found"]),
        ([], 0, []),
        ([UNREAD], 10, ["no cluster was found"]),
        ([SAFE, UNREAD], 10, ["not every input has a verdict"]),
        ([OPEN], 20, ["undetermined: say --nodes."]),
    ],
)
def test_an_audit_that_fails_has_a_failure_in_junit(judgements, code, failures) -> None:
    _, write = REPORTS["junit"]
    report = ElementTree.fromstring(write(code, Audit(judgements)))
    assert [failure.get("message") for failure in report.iter("failure")] == failures


def test_markdown_is_a_table_in_which_no_text_is_a_mark() -> None:
    text = to_markdown(Audit(ALL))
    rows = [line for line in text.splitlines() if line.startswith("|")]
    assert len(rows) == 5 and {row.count("|") for row in rows} == {6}
    assert "@all" not in text and "<b>" not in text
    page = MarkdownIt().render(text)
    assert "x_y is [1] | @all &lt;b&gt;" in page and "a.j2:1: a template" in page


def test_a_comment_is_no_longer_than_github_takes() -> None:
    long = evolve(BROKEN, diagnostics=(evolve(ERROR, message="word " * 500),))
    text = to_markdown(Audit([long] * 100))
    assert len(text) < LONGEST + 5_000 and text.endswith("too long for a comment.\n")


def entry(**changes: str) -> str:
    told = {
        "file": LINE.file,
        "cluster": "search",
        "verdict": "violated",
        "reason": "a test",
    } | changes
    return "[[accepted]]\n" + "".join(
        f'{key} = "{value}"\n' for key, value in told.items() if value
    )


def test_a_baseline_accepts_one_verdict_on_one_cluster(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    file = Path("accepted.toml")
    file.write_text(entry() + entry(cluster="logs", verdict="violated"))
    marked, unused = accept(ALL, file, read_baseline(file))
    assert [one.accepted for one in marked] == ["a test", "", "", ""]
    # "logs" is undetermined, which nobody has accepted.
    assert [one.cluster for one in unused] == ["logs"]
    gravest = worst(marked)
    assert gravest is not None and gravest.cluster == "logs"


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (entry(reason=""), "entry 1: reason is missing"),
        (entry(verdict="broken"), "'broken' is not a verdict"),
        (entry(resaon="x"), 'did you mean "reason"?'),
        ("accepted = 3", "may contain only"),
        ("accepted = [3]", "expected a table"),
        ("version = 2", "newer release"),
        (entry(rules="x"), "list of rule ids"),
        ("[[", "cannot be read"),
    ],
)
def test_errors_in_a_baseline_are_reported(text: str, said: str, tmp_path: Path) -> None:
    file = tmp_path / "accepted.toml"
    file.write_text(text)
    with pytest.raises(UsageError, match=said.replace("?", r"\?")):
        read_baseline(file)


def test_an_entry_survives_regrouping_but_does_not_move_to_another_cluster(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    file = Path("accepted.toml")
    file.write_text(entry(cluster="es1, es2"))
    regrouped = evolve(BROKEN, files=("first.yml", LINE.file), aliases=frozenset({"es1", "es3"}))
    other = evolve(BROKEN, cluster="other")

    def reasons(*judgements):
        return [
            judgement.accepted for judgement in accept(judgements, file, read_baseline(file))[0]
        ]

    assert reasons(regrouped, other) == ["a test", ""]
    assert reasons(BROKEN) == ["a test"]
    assert reasons(BROKEN, other) == ["", ""]
