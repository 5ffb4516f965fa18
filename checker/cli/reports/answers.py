"""The verdict of `check` on configuration files, and its explanation."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from splitbrain.checks.plan import Plan
from splitbrain.search.api import Progress
from splitbrain.search.monitor import Verdict

if TYPE_CHECKING:
    from rich.console import Console

    from splitbrain.cli.options.selection import Selection
    from splitbrain.configuration.conclusions import Choice
    from splitbrain.failures.sweeping import Finding, Sweep

COLOURS = {Verdict.HOLDS: "green", Verdict.VIOLATED: "red"}


def sweep_cases(
    selected: Selection, plan: Plan, progress: Progress, begun: float | None = None
) -> Sweep:
    """Check every cluster that the configuration allows, with the search options of `plan`."""
    # Only a check of files needs it.
    from splitbrain.failures.sweeping import sweep

    assert selected.configuration is not None
    cases = [case.searched(plan.request) for case in selected.cases]
    return sweep(selected.configuration.open, cases, progress, begun)


def hosts(selected: Selection, finding: Finding) -> dict[str, str]:
    """The configured host names of the processes in a finding; {} if unknown."""
    return finding.hosts(selected.configuration) if selected.configuration else {}


def print_answer(console: Console, selected: Selection, sweep: Sweep) -> None:
    """Print the verdict on the files, the clusters to which it applies, and the reason."""
    from rich.markup import escape

    shown = sweep.shown
    colour = COLOURS.get(sweep.verdict, "yellow")
    said = [sweep.answer(), *(choice.beyond for choice in sweep.choices), selected.reason(shown)]
    said.append(f"({shown.smaller.why})" if shown.smaller else "")
    first, *rest = [escape(line) for line in said if line] or [""]
    # Do not wrap in a pipe, so that grep finds whole sentences.
    whole = not console.is_terminal
    console.print(f"[bold {colour}]{sweep.verdict}[/]  {first}", soft_wrap=whole)
    for line in (*rest, *_limits(selected, sweep)):
        console.print(line, soft_wrap=whole)
    console.print()


def _limits(selected: Selection, sweep: Sweep) -> list[str]:
    """Return what limits the remedies, which are in the warnings and in a violation's reason."""
    # Only a check of files needs it.
    from splitbrain.configuration.diagnostics import AUDIT_AGAIN

    has_warnings = selected.configuration and selected.configuration.warnings
    return [AUDIT_AGAIN] if has_warnings or sweep.verdict is Verdict.VIOLATED else []


def unspecified(choices: Sequence[Choice]) -> list[dict[str, Any]]:
    """Return the `open` key of --json."""
    return [
        {"knob": c.knob, "values": list(c.values), "why": c.why, "beyond": c.beyond}
        for c in choices
    ]


def answer(selected: Selection, sweep: Sweep) -> dict[str, Any]:
    """The verdict on the files, for --json."""
    return {
        "verdict": str(sweep.verdict),
        "answer": sweep.answer(),
        "reason": selected.reason(sweep.shown),
        "open": unspecified(sweep.choices),
        "cases": [
            {
                "values": dict(finding.case.values),
                "verdict": str(finding.verdict),
                "complete": finding.report.exploration.complete,
                "distinct": finding.report.exploration.counts.distinct,
                "shown_by": finding.smaller.why if finding.smaller else None,
            }
            for finding in sweep.findings
        ],
        "hosts": hosts(selected, sweep.shown),
        "warnings": list(selected.configuration.warnings) if selected.configuration else [],
        "limits": _limits(selected, sweep),
    }
