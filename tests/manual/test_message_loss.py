"""The table of message loss says what the checker does.

The release tier generates the whole table again, in `tests/test_readme.py`.
"""

import runpy

from tests.support.places import ROOT


def table_rows():
    """The rows of the page, in which an empty cell has the value above it."""
    page = (ROOT / "docs/authors/model-reference.md").read_text(encoding="utf-8")
    part = page.partition("<!-- made from data: losses")[2].partition("<!-- end -->")[0]
    lines = [line for line in part.splitlines() if line.startswith("|")]
    rows = []
    for line in lines[2:]:
        cells = [cell.strip() for cell in line.split("|")[1:-1]]
        rows.append([cell or rows[-1][at] for at, cell in enumerate(cells)])
    return rows


def test_a_combination_of_each_row_has_its_results():
    program = runpy.run_path(str(ROOT / "docs/loss_table.py"))
    settings = program["SETTINGS"]
    rows = table_rows()
    assert len(rows) > 5
    for number, row in enumerate(rows):
        chosen = []
        for cell, all_values in zip(row, settings.values(), strict=False):
            values = all_values if cell == "any" else cell.split(", ")
            chosen.append(values[number % len(values)])
        assert program["results"](*chosen) == tuple(row[len(settings) :]), chosen
