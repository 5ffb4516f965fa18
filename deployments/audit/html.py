"""An audit as one HTML page, beside the files of its traces."""

from collections import Counter
from collections.abc import Collection, Mapping

from splitbrain.audit.digest import grouped, outline, qualification
from splitbrain.audit.judgement import Audit, Judgement
from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.scenarios import DEEP_SCENARIOS, OPTIONAL_SCENARIOS, SCENARIOS
from splitbrain.configuration.secrets import MASK, is_secret_name
from splitbrain.failures.cells import HEADINGS, Cell, rows
from splitbrain.failures.jobs import option_text
from splitbrain.host.ospath import Path

_MAX_LINE = 200


def to_html(
    audit: Audit, pages: Mapping[tuple[int, int], str], stageable: Collection[str] = ()
) -> str:
    """Return the page. `pages` names the trace files by position of judgement and finding."""
    # Only `--out` needs the template engine.
    from jinja2 import Environment, StrictUndefined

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
        outline=outline,
        qualification=qualification,
        grouped=grouped,
        settings_at=_settings_at,
        finding_of=_finding_of,
    )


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
