"""The options of `check` with which a hunt gates a build."""

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

import attrs
import click

from splitbrain.checks.report import Report
from splitbrain.errors import UsageError
from splitbrain.search.request import SearchRequest


def hunt_options[F: Callable[..., Any]](command: F) -> F:
    """Add the fields of `HuntOptions` to a command."""
    ci = click.option(
        "--ci",
        is_flag=True,
        help="Exit with 0 if a hunt finds nothing new and did exercise the code.",
    )
    findings = click.option(
        "--findings",
        type=click.Path(file_okay=False, path_type=Path),
        metavar="DIR",
        help="Save a hunt's findings here, and replay the saved ones first.",
    )
    accept = click.option(
        "--accept",
        is_flag=True,
        help="Accept the present findings, so that later hunts with --findings skip them.",
    )
    return ci(findings(accept(command)))


class HuntOptions(NamedTuple):
    """The values of those options."""

    ci: bool
    findings: Path | None
    accept: bool

    def refuse_conflicts(self, request: SearchRequest, start: str | None, config: object) -> None:
        """Raise UsageError if an option would be ignored. start, config: --from and --config."""
        if self.accept and not self.findings:
            raise UsageError("--accept needs --findings DIR, in which it stores the findings")
        if any(self) and (request.search != "hunt" or config):
            raise UsageError("--ci and --findings need --search hunt, without --config")
        if self.findings and start:
            raise UsageError("--findings replays whole runs, so it cannot be used with --from")

    def search(self, usual: Callable[..., Report]) -> Callable[..., Report]:
        """The function that checks a plan."""
        if not self.findings:
            return usual
        # Imported late, for the start-up time of other checks.
        from splitbrain.runs.saved_findings import hunt_with_findings

        return partial(hunt_with_findings, folder=self.findings, accept=self.accept)

    def with_unrepeated_saved(self, report: Report, out: tuple[str, ...]) -> Report:
        """No command finds such a run again, so it is saved even without --out."""
        if self.findings or not report.exploration.hunt.unrepeated:
            return report
        from tempfile import mkdtemp

        from splitbrain.runs.saved_findings import save_unrepeated

        try:
            if out:
                return save_unrepeated(report, Path(out[0]).parent, f"{Path(out[0]).stem}.")
            return save_unrepeated(report, Path(mkdtemp(prefix="splitbrain-")))
        except OSError as error:
            return attrs.evolve(report, notes=(*report.notes, f"the run was not saved: {error}"))
