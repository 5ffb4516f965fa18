"""The reports and the glossary have one vocabulary for results."""

import re

from splitbrain.checks.grades import Grade, result_word
from splitbrain.failures.cells import LABELS, STATUSES
from splitbrain.search.monitor import Verdict
from tests.support.places import ROOT


def glossary_rows():
    """Return the JSON column of each result that the glossary defines."""
    page = (ROOT / "docs/glossary.md").read_text(encoding="utf-8")
    table = page.partition("| result | meaning | in JSON |\n")[2].partition("\n\n")[0]
    return dict(re.findall(r"(?m)^\| ([a-z ]+) \| .* \| (.*) \|$", table))


def test_the_glossary_defines_each_word_with_its_json_values():
    rows = glossary_rows()
    assert set(rows) == set(map(result_word, Grade))
    assert len(rows) == 7
    for grade in Grade:
        assert f'`"{grade}"`' in rows[result_word(grade)]


def test_verdicts_and_the_cells_of_failure_tables_have_those_words():
    cells = {LABELS[status].partition(" (")[0] for status in STATUSES} - {"n/a"}
    assert cells | set(Verdict) <= set(glossary_rows())


def test_no_weaker_result_reads_as_holds():
    assert [grade for grade in Grade if "holds" in result_word(grade)] == [Grade.HOLDS]
    assert [status for status in STATUSES if "holds" in LABELS[status]] == ["holds"]
