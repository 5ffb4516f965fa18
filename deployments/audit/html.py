"""An audit as one HTML page, alone or beside the files of its traces."""

import os
import re
from collections import Counter
from collections.abc import Collection, Mapping
from typing import TYPE_CHECKING
from urllib.parse import quote

from splitbrain.audit.digest import grouped, outline, qualification
from splitbrain.audit.judgement import Audit, Judgement
from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.scenarios import DEEP_SCENARIOS, OPTIONAL_SCENARIOS, SCENARIOS
from splitbrain.configuration.secrets import MASK, is_secret_name
from splitbrain.failures.cells import HEADINGS, Cell, rows
from splitbrain.failures.jobs import option_text
from splitbrain.host.ospath import Path
from splitbrain.traces.diagrams.drawing import draw
from splitbrain.traces.diagrams.svg import to_svg
from splitbrain.traces.naming import named

if TYPE_CHECKING:
    from markupsafe import Markup

_MAX_LINE = 200
_TITLE = b"<title>splitbrain audit</title>"
#: The position of a judgement, and that of one of its findings.
Position = tuple[int, int]


def to_html(audit: Audit, pages: Mapping[Position, str], stageable: Collection[str] = ()) -> str:
    """Return the page of an output folder. `pages` names the files of each trace."""
    diagrams = {position: f"{quote(page)}.svg" for position, page in pages.items()}
    return _page(audit, diagrams, pages, stageable)


def to_single_page(audit: Audit) -> str:
    """Return a page that contains its diagrams, and needs no other file."""
    diagrams = {}
    for number, judgement in enumerate(audit.judgements):
        for position, finding in enumerate(judgement.findings):
            if finding.trace:
                svg = to_svg(draw(finding.compared(named(finding.trace, finding.hosts))))
                diagrams[number, position] = f"data:image/svg+xml,{quote(svg)}"
    return _page(audit, diagrams, {}, ())


def is_page(file: os.PathLike[str]) -> bool:
    """Whether a file is empty, or the page of an earlier audit. Raises OSError."""
    with open(file, "rb") as stream:
        head = stream.read(1000)
    return not head or (head.startswith(b"<!doctype html>") and _TITLE in head)


def _page(
    audit: Audit,
    diagrams: Mapping[Position, str],
    pages: Mapping[Position, str],
    stageable: Collection[str],
) -> str:
    # Only `--out` needs the template engine.
    from jinja2 import Environment, StrictUndefined

    environment = Environment(autoescape=True, undefined=StrictUndefined, trim_blocks=True)
    environment.filters["prose"] = _prose
    template = environment.from_string(Path(__file__).with_name("index.html").read_text("utf-8"))
    return template.render(
        audit=audit,
        verdicts=Counter(judgement.verdict for judgement in audit.judgements),
        scenarios=_scenarios(audit),
        diagrams=diagrams,
        pages=pages,
        stageable=stageable,
        headings=HEADINGS,
        rows=rows,
        outline=outline,
        qualification=qualification,
        grouped=grouped,
        settings_at=_settings_at,
        finding_of=_finding_of,
    )


def _prose(text: object) -> Markup:
    """Escape a text, and show the parts that it has in backticks as code."""
    from markupsafe import Markup, escape

    return Markup(re.sub(r"`([^`]+)`", r"<code>\1</code>", str(escape(text))))


def _settings_at(judgement: Judgement, place: Place) -> str:
    """Quote the deciding settings of a line, and nothing else that the line has.

    A command, such as `rs.initiate`, has no settings: it is quoted as the parameters that it gives.
    """

    def is_here(other: Place | None) -> bool:
        return other is not None and (other.file, other.line) == (place.file, place.line)

    target = judgement.tables[0].check.target
    settings = [
        f"{setting.name}: {MASK if is_secret_name(setting.name) else setting.text}"
        for node in target.cluster.nodes
        for setting in node.document.settings.values()
        if is_here(setting.place) and setting.form not in ("image", "implied")
        if (spec := target.system.schema.spec(setting.name)) and not spec.ignored
    ]
    parameters = [
        f"{name}: {option_text(parameter.value)}"
        for table in judgement.tables
        for name, parameter in table.check.spec.parameters.items()
        if is_here(parameter.place) and parameter.origin.kind == "read"
    ]
    return "\n".join(line[:_MAX_LINE] for line in dict.fromkeys(settings or parameters))


def _scenarios(audit: Audit) -> dict[str, str]:
    """Return the description of each scenario that some table has."""
    used = {cell.scenario for j in audit.judgements for table in j.tables for cell in table.cells}
    known = SCENARIOS | DEEP_SCENARIOS | OPTIONAL_SCENARIOS
    return {name: faults for name, faults in known.items() if name in used}


def _finding_of(judgement: Judgement, cell: Cell) -> int | None:
    """Return the position of the finding that explains a cell."""
    findings = enumerate(judgement.findings)
    return next((n for n, f in findings if any(c.finding == cell.finding for c in f.cells)), None)
