"""The folder of `--findings`: a `.trace` file for each finding, and the accepted ones in `accepted/`.

A saved run is replayed with the parameters and the scope of the present hunt. Only the settings that
a hunt chooses come from its file.
"""

import sys
from collections.abc import Iterator
from functools import partial
from hashlib import sha256
from pathlib import Path
from typing import Any

import attrs

from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report, Result
from splitbrain.errors import UsageError
from splitbrain.runs.library_log import save_log
from splitbrain.runs.recording import Recorder, record
from splitbrain.runs.simulation import Simulation
from splitbrain.search.api import Progress
from splitbrain.search.hunt.recovery.stalls import described_by, first_stall
from splitbrain.search.hunt.saved_runs import symptom_of
from splitbrain.search.hunt_outcome import SavedRun, Unrepeated
from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action
from splitbrain.semantics.system import System
from splitbrain.spec.options import options_of
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.real_code.recovery import is_recovers_name
from splitbrain.spec.stored_values import is_stored_as
from splitbrain.traces.characters import printable
from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats import jsonl
from splitbrain.traces.formats.files import read_text, require_expendable, write_whole
from splitbrain.traces.formats.matching import is_event
from splitbrain.traces.formats.schedule import Schedule, dump, load
from splitbrain.traces.render import render
from splitbrain.traces.trace import Trace

ACCEPTED = "accepted"
#: The most hunts of `--accept`. One bug can have several signatures, and each hunt shows one of them.
MAX_ACCEPTING_HUNTS = 12


def hunt_with_findings(
    plan: Plan,
    progress: Progress | None = None,
    begun: float | None = None,
    *,
    folder: Path,
    accept: bool = False,
) -> Report:
    """Replay the saved runs, hunt, and save the new findings. Raises UsageError or TraceError.

    accept: accept them instead, and hunt again until nothing is new.
    """
    if plan.request.search != "hunt" or not plan.subject.can_export:
        raise UsageError("--findings needs --search hunt, and an Implementation or Subprocess")
    target = folder / ACCEPTED if accept else folder
    _create(target)
    notes = []
    for _ in range(MAX_ACCEPTING_HUNTS):
        report = check(attrs.evolve(plan, saved_runs=_read_all(folder, plan)), progress, begun)
        # Each further hunt gets the whole time limit.
        begun = None
        paths = list(_save_findings(report, target))
        notes += [f"{'accepted' if accept else 'saved'}: {path}" for path in paths]
        if not (accept and paths) or report.exploration.interrupted or report.exploration.failure:
            break
    report = attrs.evolve(report, notes=(*report.notes, *dict.fromkeys(notes)))
    return save_unrepeated(report, folder)


def save_unrepeated(report: Report, folder: Path, prefix: str = "") -> Report:
    """Export the runs of the violations that did not repeat, and name the files in the report."""
    notes = []
    for number, unrepeated in enumerate(report.exploration.hunt.unrepeated, 1):
        path = folder / f"{prefix}unrepeated-{number}{jsonl.SUFFIX}"
        try:
            require_expendable(path)
            render(_inputs_only(report, unrepeated), path)
        except TraceError as error:
            notes.append(f"the run was not saved: {error}")
            continue
        notes.append(f"the run that violated {unrepeated.property_name} is saved as {path}")
    return attrs.evolve(report, notes=(*report.notes, *notes))


def _inputs_only(report: Report, unrepeated: Unrepeated) -> Trace:
    """A trace without steps. They would not replay, but the inputs have the original messages."""
    parameters = {**report.plan.parameters(), **unrepeated.settings}
    nodes = parameters.pop("nodes", report.plan.protocol.nodes)
    return Trace(
        model=report.plan.model.name,
        knobs=parameters,
        scope={"nodes": nodes},
        property=unrepeated.property_name,
        sentence="",
        reason=unrepeated.description,
        culprits=(),
        lanes=(),
        steps=(),
        inputs=tuple(unrepeated.inputs),
        harness=report.system.subject.harness.stored(),
    )


def _create(folder: Path) -> None:
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise UsageError(f"{folder}: cannot create this folder: {error.strerror}") from error


def _save_findings(report: Report, folder: Path) -> Iterator[Path]:
    for result in report.decisive:
        # An error in the adapter is not a finding.
        if result.property.kind == "error":
            continue
        try:
            yield _save(report, result, folder)
        except TraceError as error:
            # The report must still show the finding.
            print(printable(f"warning: the finding was not saved: {error}"), file=sys.stderr)


def _save(report: Report, result: Result, folder: Path) -> Path:
    trace = record(report, result)
    assert result.run
    system = result.system or report.system
    stall = None
    if result.property.kind == "recovery":
        stall = first_stall(system, result.run[-1][1])
    symptom = symptom_of(system, result.run, stall)
    # The same run always gets the same name, whichever command has found it.
    digest = sha256(dump(attrs.evolve(trace, model="")).encode()).hexdigest()
    path = folder / f"{result.property.name}-{digest[:8]}.trace"
    write_whole(path, dump(trace, symptom).encode())
    save_log(report, result, path)
    return path


def _read_all(folder: Path, plan: Plan) -> tuple[SavedRun, ...]:
    accepted = [_read(path, plan, is_accepted=True) for path in _traces_in(folder / ACCEPTED)]
    others = [_read(path, plan, is_accepted=False) for path in _traces_in(folder)]
    # The first run of a finding is shortened further, and an earlier hunt may have begun that.
    others.sort(key=lambda saved: saved.length)
    return (*accepted, *others)


def saved_traces(folder: Path) -> list[Path]:
    """The files that a hunt with this folder reads. Raises UsageError."""
    return [*_traces_in(folder / ACCEPTED), *_traces_in(folder)]


def _traces_in(folder: Path) -> list[Path]:
    try:
        return sorted(path for path in folder.iterdir() if path.suffix == ".trace")
    except FileNotFoundError:
        return []
    except OSError as error:
        raise UsageError(f"{folder}: cannot list this folder: {error.strerror}") from error


def _read(path: Path, plan: Plan, is_accepted: bool) -> SavedRun:
    # Imported late, because a model has no saved runs.
    from splitbrain.migrations.adapter_runs import current_wording
    from splitbrain.migrations.view_forms import earlier_view_forms

    schedule = load(read_text(path), str(path))
    settings = _settings(schedule, plan)
    follow = partial(_follow, schedule, plan)
    return SavedRun(
        str(path),
        schedule.property,
        current_wording(schedule.reason),
        schedule.symptom,
        settings,
        follow,
        is_accepted,
        schedule.length,
        earlier_view_forms,
    )


def _settings(schedule: Schedule, plan: Plan) -> dict[str, Any]:
    """The stored values of the parameters that the hunt varies, apart from their defaults."""
    settings = {}
    for name, (default, *others) in plan.options.items():
        for value in others:
            if value != default and is_stored_as(value, schedule.knobs.get(name)):
                settings[name] = value
    return settings


def _follow(schedule: Schedule, plan: Plan, system: System) -> tuple[Run, str]:
    plan = attrs.evolve(plan, protocol=system.protocol)
    start = Simulation.from_plan(plan, system)
    simulations, objection = start.follow(schedule)
    end = simulations[0] if simulations else start
    if objection and simulations and _is_withheld(system, end.run, schedule.steps[end.length]):
        objection = ""
    if objection:
        objection = f"step {end.length + 1}: {objection}"
    if system.subject.recovery and is_recovers_name(schedule.property):
        # This selects the stall that the hunt will see after the run.
        first_stall(system, end.state, described_by(schedule.reason))
    return end.run, _lost_setting(schedule, plan) or objection


def _is_withheld(system: System, run: Run, line: str) -> bool:
    """Whether a line delivers a message that the code has sent in this run, but not to that node.

    This is how a fix refuses a second vote. A renamed or postponed message has not been sent at all.
    """
    recorder = Recorder(system, ())

    def is_named(envelope: Envelope) -> bool:
        name = type(envelope.message).__name__
        delivery = Action("deliver", name, envelope.dst, envelope=envelope)
        actions = (version.action(delivery) for version in recorder.versions)
        return any(is_event(line, action, recorder.lanes) for action in actions)

    sent = [envelope for action, _ in run[1:] for envelope in action.sends]
    readdressed = (attrs.evolve(envelope, dst=id) for envelope in sent for id in system.ids)
    return any(map(is_named, readdressed)) and not any(map(is_named, sent))


def _lost_setting(schedule: Schedule, plan: Plan) -> str:
    """Describe a stored setting that a plan does not have; "" if it has all."""
    values = plan.values()
    chosen_by_hunts = {"nodes", *options_of(type(plan.protocol))}
    for name, stored in schedule.knobs.items():
        if name not in values:
            return f"the adapter has no parameter {name}"
        if name in chosen_by_hunts and not is_stored_as(values[name], stored):
            return f"it needs {name}={stored}, which this hunt does not use"
    return ""
