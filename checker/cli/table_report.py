"""Prints a cluster's failure tables, findings and settings."""

import re
from collections.abc import Collection, Sequence

from attrs import field, frozen
from rich.console import Console
from rich.text import Text

from splitbrain.audit.judgement import Judgement
from splitbrain.cli.output import counted
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.procedures import Procedure
from splitbrain.configuration.rules.validation import unmodelled
from splitbrain.failures.cells import HEADINGS, name_cells, rows
from splitbrain.failures.fixes import VERIFIED, VerifiedFix
from splitbrain.failures.jobs import option_text
from splitbrain.failures.preparation import Check
from splitbrain.failures.table import FailureTable, Finding
from splitbrain.traces.characters import printable
from splitbrain.traces.console import open_console
from splitbrain.traces.naming import rename
from splitbrain.traces.story import story
from splitbrain.traces.summary import decisive_steps, outcome
from splitbrain.traces.text import ABRIDGED, Steps

STYLES = {
    **dict.fromkeys(("violated", "vacuous", "error"), "bold red"),
    **dict.fromkeys(("undetermined", "warning", "no verdict"), "yellow"),
    "holds": "green",
    "known limit": "cyan",
    "n/a": "dim",
}
#: How many of a cluster's input problems are printed without `--verbose`.
_MAX_PROBLEMS = 3
#: The least width of a column that wraps.
_NARROWEST = 40
#: The labels of the lines that many clusters share.
_FOOTNOTES = ("n/a", "assumed", "scope", "not covered")
#: A command in backticks stays on one line, so that it can be copied.
_WORD_OR_COMMAND = r"(?:`[^`]*`|\S)+"


def is_uniform(judgement: Judgement) -> bool:
    """Whether every cell holds, or every cell is undetermined for one reason."""
    cells = [c for table in judgement.tables for c in table.cells if c.label != "n/a"]
    results = {(cell.status, cell.reason) for cell in cells}
    return len(results) == 1 and cells[0].status in (judgement.verdict, "undetermined")


def common_reason(judgement: Judgement) -> str:
    """Return the reason why every cell is undetermined, if there is only one."""
    cells = (cell for table in judgement.tables for cell in table.cells if cell.label != "n/a")
    return next(cells).reason if is_uniform(judgement) else ""


def footnotes(judgement: Judgement) -> list[tuple[str, str]]:
    """Return the labels and texts of the lines that a quiet printer leaves out."""
    remarks = (line for table in judgement.tables for line in table.remarks())
    lines = (*remarks, *(("assumed", note) for note in judgement.notes))
    return [*dict.fromkeys(line for line in lines if line[0] in _FOOTNOTES)]


def _fix_text(fix: VerifiedFix) -> str:
    if remaining := name_cells(fix.remaining):
        return f"{fix.text} Still possible, but no longer an error: {remaining}."
    return fix.text


@frozen
class TablePrinter:
    """Prints to stdout. No text is interpreted as markup."""

    verbose: bool = False
    console: Console = field(factory=open_console)
    #: Leave out the tables that say one thing, and the lines of `footnotes`.
    quiet: bool = False

    def line(
        self,
        *parts: str | tuple[str, str],
        indent: int = 2,
        wrap: bool = True,
        hang: int = 2,
        words: str = r"\S+",
    ) -> None:
        """Print texts or (text, style) pairs, with a hanging indent. No match of `words` is broken."""
        styled = ((part, "") if isinstance(part, str) else part for part in parts)
        text = Text.assemble(*((printable(part), style) for part, style in styled))
        starts = [0]
        if wrap:
            for word in re.finditer(words, text.plain):
                margin = indent + hang if len(starts) > 1 else indent
                if word.start() >= hang and margin + word.end() - starts[-1] > self.console.width:
                    starts.append(word.start())
        for number, piece in enumerate(text.divide(starts[1:])):
            margin = indent + hang if number else indent
            self.console.print(Text(" " * margin) + piece, soft_wrap=True)

    def grid(self, table: Sequence[Sequence[str]], indent: int = 2) -> None:
        """Print aligned columns, with verdicts in colour."""
        widths = [max(map(len, column)) + 2 for column in zip(*table, strict=True)][:-1]
        for row in table:
            cells = zip(row, (*widths, 0), strict=True)
            self.line(
                *((c.ljust(w), STYLES.get(c, "")) for c, w in cells), indent=indent, wrap=False
            )

    def judgement(self, judgement: Judgement, provenance: bool = False) -> None:
        """Print the headline, then each table with its findings.

        provenance: print the settings too, and the verdict of a single table below it.
        """
        title = f"{judgement.title}  " if judgement.title else ""
        reason = common_reason(judgement) if self.quiet else ""
        text = (
            f"{judgement.verdict}: {judgement.health.state or reason}"
            if reason
            else judgement.headline
        )
        headline = text, STYLES[judgement.verdict]
        below = provenance and [bool(table.cells) for table in judgement.tables] == [True]
        self.line((title, "bold"), f"{judgement.place}  ", "" if below else headline, indent=0)
        stated: set[str] = set()
        for table in judgement.tables:
            uniform = self.quiet and is_uniform(judgement)
            if table.cells and not uniform:
                self._cells(table)
            if below:
                self.line(headline)
            self._findings(table, uniform, stated)
        shown = judgement.diagnostics[: None if self.verbose else _MAX_PROBLEMS]
        for diagnostic in shown:
            self.diagnostic(diagnostic)
        if more := len(judgement.diagnostics) - len(shown):
            self.line(f"and {more} more; --verbose shows all")
        if not self.quiet:
            for note in judgement.notes:
                self._remark("assumed", note, stated)
        self.known_messages(judgement)
        if judgement.remedy and not judgement.accepted:
            self.line(f"to resolve: {judgement.remedy}", wrap=False)
        if provenance or self.verbose:
            for table in judgement.tables:
                self.console.print()
                self.settings(table.check, stated)
        for label, text in (("accepted", judgement.accepted), ("written", judgement.picture)):
            if text:
                self.line(f"{label}: {text}")

    def known_messages(self, judgement: Judgement) -> None:
        """Print the explanations of the error messages in a text that could not be read."""
        for explanation in judgement.known_messages:
            self.line(("known message: ", "bold"), explanation, wrap=False)

    def repeat_fix(self, table: FailureTable, error: Finding) -> None:
        """Repeat the fix of an error, which its counterexample has pushed off the screen."""
        if table.fix:
            label = "verified fix: "
            text = _fix_text(table.fix)
            procedures = table.fix.procedures
        else:
            label = "fix: "
            text = error.diagnostic.fix
            procedures = error.procedures
        if not text:
            return
        if procedures:
            text = f"{text.rstrip('.')}. On a running cluster, follow the instructions above."
        self.console.print()
        self.line((label, "bold green"), text, indent=0)

    def verdict(self, judgement: Judgement) -> None:
        """Repeat the headline as the last line of a check."""
        self.console.print()
        headline = f"verdict: {judgement.headline.rstrip('.')}.", STYLES[judgement.verdict]
        self.line(
            headline, " This covers only the scenarios and assumptions above.", indent=0, wrap=False
        )

    def _cells(self, table: FailureTable) -> None:
        body = ((name, *(cell.label for cell in row)) for name, row in rows(table.cells).items())
        self.console.print()
        if table.check.spec.subject:
            self.line((table.check.spec.subject, "bold"))
        self.grid([("scenario", *HEADINGS), *body])
        self.console.print()

    def _remark(self, label: str, text: str, stated: set[str]) -> None:
        """Print a remark, unless it is an assumption that was stated before."""
        if (line := f"{label}: {text}") not in stated:
            self.line((line, STYLES.get(label, "dim")))
        if label == "assumed":
            stated.add(line)

    def _findings(self, table: FailureTable, uniform: bool, stated: set[str]) -> None:
        if table.answer and not (uniform and table.answer in {c.reason for c in table.cells}):
            self.line(table.answer)
        errors = [finding for finding in table.findings if finding.diagnostic.severity == "error"]
        for finding in errors:
            has_own_fix = not (table.fix and finding.cells)
            self.diagnostic(finding.diagnostic, with_fix=has_own_fix)
            if has_own_fix:
                self._procedures(finding.procedures, stated)
        if table.fix:
            self.line(("verified fix: ", "bold green"), _fix_text(table.fix))
            self.line((VERIFIED, "dim"), indent=4, hang=0)
            self._procedures(table.fix.procedures, stated)
        for finding in table.findings:
            if finding.diagnostic.severity != "error":
                self.diagnostic(finding.diagnostic)
                self._procedures(finding.procedures, stated)
        for label, text in table.remarks():
            if not (uniform or (self.quiet and label in _FOOTNOTES)):
                self._remark(label, text, stated)
        if self.verbose:
            for cell in table.cells:
                if cell.job:
                    self.line(f"{cell.scenario}, {cell.question}: {cell.job.command}", wrap=False)

    def _procedures(self, procedures: Sequence[Procedure], stated: set[str]) -> None:
        """Print the steps for a running cluster. A repeated procedure gets only its summary."""
        for procedure in procedures:
            summary, *details = procedure.lines()
            key = summary + procedure.warning
            if key in stated:
                first_sentence = summary.partition(". ")[0].rstrip(".")
                self.line(f"{first_sentence} (see above).", indent=4)
                continue
            stated.add(key)
            self.line(summary, indent=4)
            if procedure.warning:
                self.line((details.pop(0), "yellow"), indent=6)
            for step in details:
                self.line(step, indent=6, hang=3, words=_WORD_OR_COMMAND)

    def diagnostic(self, diagnostic: Diagnostic, with_fix: bool = True) -> None:
        """Print severity, rule id, location, message and fix."""
        label = f"{diagnostic.severity}[{diagnostic.rule}]", STYLES.get(diagnostic.severity, "dim")
        text = diagnostic.text if with_fix else diagnostic.message
        self.line(label, f" {diagnostic.location}: {text}")

    def settings(self, check: Check, stated: Collection[str] = ()) -> None:
        """Print each parameter with its origin, and the settings that are not modelled."""
        spec = check.spec
        names = {knob.name: knob.setting for knob in check.model.knobs()}
        values = [(n, option_text(v.value), str(v.origin)) for n, v in spec.parameters.items()]
        values += [(c.knob, " | ".join(c.values.values()), c.why) for c in spec.unspecified]
        values = [(names.get(n) or n, value, origin) for n, value, origin in values if value]
        widths = [max(map(len, column)) + 2 for column in zip(*values, strict=True)]
        for name, value, origin in values:
            start = name.ljust(widths[0]) + value.ljust(widths[1])
            hang = len(start) if len(start) + _NARROWEST <= self.console.width else 2
            self.line(start, "assumed (see above)" if origin in stated else origin, hang=hang)
        reasons: dict[str, list[str]] = {}
        for entry in unmodelled(check.target.cluster, check.target.system.schema):
            reasons.setdefault(entry.why, []).append(entry.setting.name)
        if reasons and not self.verbose:
            count = counted(sum(map(len, reasons.values())), "setting")
            self.line((f"not modelled: {count}; --verbose lists them", "dim"))
            return
        for reason, ignored in reasons.items():
            self.line((f"not modelled: {', '.join(ignored)}: {reason}", "dim"))

    def counterexample(self, finding: Finding, command: str, whole: bool, is_drawn: bool) -> None:
        """Print all steps of a finding or the decisive ones, and the command that finds them."""
        trace = finding.trace
        cell = finding.cells[0]
        assert trace is not None
        self.console.print()
        steps = counted(trace.length, "step")
        self.line(f"counterexample to {trace.property} in {cell.scenario}: {steps}", indent=0)
        trace = rename(trace, finding.lane_names)
        if whole:
            self.console.print(Steps(trace))
        else:
            told = story(trace)
            for number, text in decisive_steps(told, effects=False):
                self.line(f"step {number}: {text}")
            self.line(("; ".join(outcome(told)), "red"))
            if is_drawn:
                self.line((ABRIDGED, "dim"))
            else:
                self.line(("--verbose prints every step, and --out FILE.svg draws them", "dim"))
        self.line(f"rerun: {command}", indent=0, wrap=False)
