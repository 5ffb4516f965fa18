"""The log that real code writes during a run, and the file beside a trace that holds it."""

import sys
from bisect import bisect_right
from pathlib import Path
from weakref import WeakKeyDictionary

from splitbrain.checks.report import Report, Result
from splitbrain.runs.recording import Recorder
from splitbrain.search.hunt.recovery.stalls import first_stall
from splitbrain.search.runs import Run
from splitbrain.semantics.system import System
from splitbrain.traces.characters import printable
from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats.files import remove_own, write_whole
from splitbrain.traces.formats.signatures import LOG_HEADER
from splitbrain.traces.trace import StepLog

#: The log covers this many steps of a recovery phase, which can have thousands.
RECOVERY_STEPS = 200
#: A report shows this many lines from the end of a log.
EXCERPT_LINES = 15

#: The report and the saved file share one repetition of a run.
_LOGS = WeakKeyDictionary[System, dict[tuple[Run, bool], tuple[StepLog, ...]]]()


def log_of(system: System, run: Run, with_recovery: bool) -> tuple[StepLog, ...]:
    """The steps that log anything.

    Args:
        with_recovery: Continue into the phase that fails after the run.
    """
    stall = first_stall(system, run[-1][1]) if with_recovery else None
    whole_run = run
    if stall:
        whole_run = (*run, *stall.run[1 : RECOVERY_STEPS + 1])
    recorder = Recorder(system, ())
    log = []
    for step, lines in system.subject.library_log(whole_run).items():
        event = recorder.shown_line(whole_run[step][0]) if step else "start"
        heading = f"step {step}: {event}"
        if stall and step >= len(run):
            round_number = bisect_right(stall.round_starts, step - len(run) + 1)
            heading = f"recovery round {round_number}, {heading}"
        log.append(StepLog(step, printable(heading), tuple(lines)))
    if log and stall and len(stall.run) > RECOVERY_STEPS + 1:
        remark = (
            f"[splitbrain: the log omits all after {RECOVERY_STEPS} steps of the recovery phase]"
        )
        log.append(StepLog(len(whole_run), remark, ()))
    return tuple(log)


def _log_of_result(report: Report, result: Result) -> tuple[StepLog, ...]:
    assert result.run is not None
    system = result.system or report.system
    if system.subject.has_plain_states:
        return ()
    with_recovery = result.property.kind == "recovery"
    known = _LOGS.setdefault(system, {})
    key = (result.run, with_recovery)
    if key not in known:
        known[key] = log_of(system, result.run, with_recovery)
    return known[key]


def log_excerpt(report: Report, result: Result) -> list[str]:
    """A heading and the end of a finding's log; nothing if the library has logged nothing."""
    log = _log_of_result(report, result)
    lines = [f"  step {entry.step}: {line}" for entry in log for line in entry.lines]
    if not lines:
        return []
    heading = "the library's log"
    if len(lines) > EXCERPT_LINES:
        heading += f" (the last {EXCERPT_LINES} of {len(lines):,} lines; --out run.trace saves it)"
    return [f"{heading}:", *lines[-EXCERPT_LINES:]]


def save_log(report: Report, result: Result, trace_path: Path | str) -> Path | None:
    """Write the log of a finding beside its trace, as `run.log` for `run.trace`.

    Returns None if nothing was logged, or after a warning on stderr if it cannot be written.
    """
    log = _log_of_result(report, result)
    if not log:
        remove_log(trace_path)
        return None
    path = log_path(trace_path)
    text = LOG_HEADER
    for step in log:
        text += "\n".join(["", step.heading, *step.lines, ""])
    try:
        write_whole(path, text.encode())
    except TraceError as error:
        print(printable(f"warning: the library's log is not saved: {error}"), file=sys.stderr)
        return None
    return path


def remove_log(trace_path: Path | str) -> None:
    """Remove the log that was saved for an earlier trace at this path."""
    remove_own(log_path(trace_path))


def log_path(trace_path: Path | str) -> Path:
    """The path of the log that belongs to a trace."""
    return Path(trace_path).with_suffix(".log")
