"""An audit as one HTML page, beside the files of its traces."""

from collections import Counter
from collections.abc import Collection, Mapping
from functools import cache
from pathlib import Path

from splitbrain.audit.judgement import Audit, Judgement
from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.scenarios import DEEP_SCENARIOS, SCENARIOS
from splitbrain.configuration.secrets import Secrets
from splitbrain.configuration.walking import read_lines
from splitbrain.failures.cells import HEADINGS, Cell, rows

_MAX_LINE = 200


def to_html(
    audit: Audit,
    pages: Mapping[tuple[int, int], str],
    secrets: Secrets,
    stageable: Collection[str] = (),
) -> str:
    """Return the page. `pages` names the trace files by position of judgement and finding."""
    # Only `--out` needs the template engine.
    from jinja2 import Environment, StrictUndefined

    lines_of = cache(read_lines)

    def source_line(place: Place) -> str:
        line = "".join(lines_of(Path(place.file))[place.line - 1 : place.line])
        return secrets.quote(line).strip()[:_MAX_LINE]

    environment = Environment(autoescape=True, undefined=StrictUndefined, trim_blocks=True)
    template = environment.from_string(Path(__file__).with_name("index.html").read_text("utf-8"))
    return template.render(
        audit=audit,
        verdicts=Counter(judgement.verdict for judgement in audit.judgements),
        scenarios=_scenarios(audit),
        pages=pages,
        stageable=stageable,
        headings=HEADINGS,
        rows=rows,
        source_line=source_line,
        finding_of=_finding_of,
    )


def _scenarios(audit: Audit) -> dict[str, str]:
    """Return the description of each scenario that some table has."""
    used = {cell.scenario for j in audit.judgements for table in j.tables for cell in table.cells}
    return {name: faults for name, faults in (SCENARIOS | DEEP_SCENARIOS).items() if name in used}


def _finding_of(judgement: Judgement, cell: Cell) -> int | None:
    """Return the position of the finding that explains a cell."""
    findings = enumerate(judgement.findings)
    return next((n for n, f in findings if any(c.finding == cell.finding for c in f.cells)), None)
