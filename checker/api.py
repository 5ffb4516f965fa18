"""Check a model from Python: `splitbrain.check(Raft(terms=1), crashes=1).assert_holds()`.

The modules that record, draw or save a run are imported late. They take longer to load than a small
check that holds takes to run.
"""

import inspect
import warnings
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, get_args

import attrs

from splitbrain.checks.check import check as check_plan
from splitbrain.checks.diagnosis.met_goals import warn_of_met_goals
from splitbrain.checks.gate import gate
from splitbrain.checks.long_search import with_storage
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import named_reductions, options_of, refuse, requested_plan
from splitbrain.checks.reducing.default_reductions import with_default_reductions
from splitbrain.checks.report import Report, Result
from splitbrain.checks.vacuity import NO_STEP
from splitbrain.errors import UsageError
from splitbrain.host.signals import deferring_termination
from splitbrain.host.undo import collect_garbage_rarely, restoring
from splitbrain.loading.ignored_settings import setting_remarks
from splitbrain.loading.registry import Model
from splitbrain.search.api import DEFAULT_WALKS, ENDLESS, Limits, Search
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import Engine, SearchRequest, Until
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol
from splitbrain.traces.wording.scope import counted

if TYPE_CHECKING:
    from splitbrain.runs.comparisons.controls import Controls
    from splitbrain.traces.trace import Trace


@attrs.frozen(repr=False)
class CheckReport:
    """The result of `check`.

    In a test, call `CheckReport.assert_holds`. A report has no truth value, so `assert report` raises
    `TypeError`. In Jupyter, a report displays its verdicts and diagrams.
    """

    #: All details of the search.
    report: Report
    _controls: Controls | None = None
    #: How to accept the findings of a hunt that has saved some.
    _accept_advice: str = ""

    def __repr__(self) -> str:
        size = counted(self.distinct, "distinct states")
        if not self.report.kind.counts_states:
            size = counted(self.report.exploration.counts.walks, "walks")
        details = [size, "complete" if self.complete else "not complete"]
        broken = [name for name, verdict in self.verdicts.items() if verdict is Verdict.VIOLATED]
        return f"<{self.verdict}: {', '.join([*broken, *details])}>"

    def __bool__(self) -> bool:
        """Raises TypeError, so that `assert report` cannot pass on a violation."""
        raise TypeError("a report has no truth value: call assert_holds(), or read its verdict")

    def _repr_html_(self) -> str:
        """The verdicts and diagrams, for Jupyter."""
        from splitbrain.checks.wording.assumptions import assumptions
        from splitbrain.checks.wording.summary import headline, remarks
        from splitbrain.traces.notebook import fragment

        report = self.report
        traces = [self._trace(run) for run in (*report.shown, report.endless) if run]
        facts = report.results, remarks(report), assumptions(report)
        return fragment("report", self.verdict, headline(report), *facts, traces)

    @property
    def verdict(self) -> Verdict:
        """The worst verdict of any property."""
        return self.report.verdict

    @property
    def distinct(self) -> int:
        """The number of distinct states visited."""
        return self.report.exploration.counts.distinct

    @property
    def complete(self) -> bool:
        """Whether every reachable state was explored."""
        return self.report.exploration.complete

    @property
    def reductions(self) -> list[str]:
        """The names of the reductions that were applied."""
        return self.report.reductions

    @property
    def limits_reached(self) -> tuple[str, ...]:
        """The handlers whose `limit` cut some run of a complete search short."""
        return self.report.limits

    @property
    def verdicts(self) -> dict[str, Verdict]:
        """The verdict on each property, by its name."""
        return {result.property.name: result.verdict for result in self.report.results}

    @property
    def traces(self) -> dict[str, Trace]:
        """The counterexamples by property name, shortest first."""
        return {r.property.name: self._trace(r) for r in self.report.decisive}

    def _trace(self, result: Result) -> Trace:
        from splitbrain.runs.comparisons.comparison import record_compared

        return record_compared(self.report, result, self._controls)

    def assert_holds(self) -> None:
        """Assert that every property holds.

        Raises:
            AssertionError: A property is violated, vacuous or undetermined, or none was checked.
                The message has the counterexample or the reason.
        """
        self._raise_violation()
        self._warn_of_doubts()
        if self.verdict is not Verdict.HOLDS:
            from splitbrain.runs.open_goals import open_goal_lines

            failed = [r for r in self.report.results if r.verdict is not Verdict.HOLDS]
            lines = [f"{r.property.name} is {r.verdict}: {r.reason}" for r in failed]
            lines += open_goal_lines(self.report)
            raise AssertionError(
                "\n".join(lines) or f"{self.verdict}: {self.report.exploration.stopped or NO_STEP}"
            )
        if not self.report.results:
            raise AssertionError("no property was checked: list some in the model's `properties`")

    def assert_passes(self) -> None:
        """Assert that a hunt exercised the code and found nothing new, as `--ci` does.

        A hunt only samples runs, so its verdict stays "undetermined". A hunt that ran out of time
        or tested no failover can pass with a warning.

        Raises:
            AssertionError: The hunt has a finding that is not accepted, did not exercise the code,
                or ended abnormally.
            UsageError: The search was not a hunt.
        """
        # pytest then shows the message without this method's source.
        __tracebackhide__ = True
        if self.report.plan.request.search != "hunt":
            raise UsageError('assert_passes() needs search="hunt": otherwise use assert_holds()')
        self._warn_of_doubts()
        _, reasons, shortfall = gate(self.report)
        if shortfall:
            warnings.warn(f"the hunt is incomplete: {shortfall}", stacklevel=2)
        recovery = self.report.plan.subject.recovery
        why = self.report.exploration.hunt.untested_failover
        if why and recovery and not (recovery.needs_all or reasons):
            warnings.warn(f"failover was not tested: {why}", stacklevel=2)
        if reasons:
            from splitbrain.traces.text.trace_text import trace_text

            traces = map(trace_text, self.traces.values())
            notes = [note for note in self.report.notes if note not in reasons]
            if self._accept_advice:
                notes.append(self._accept_advice)
            raise AssertionError("\n".join([*reasons, *traces, *notes]))

    def _warn_of_doubts(self) -> None:
        """A test that passes prints no report."""
        from splitbrain.checks.wording.summary import unlisted_text

        if text := unlisted_text(self.report.plan):
            warnings.warn(text, stacklevel=3)
        for text in setting_remarks(self.report.plan.protocol):
            warnings.warn(text, stacklevel=3)

    def _raise_violation(self) -> None:
        if self.verdict is Verdict.VIOLATED:
            from splitbrain.checks.diagnosis.outages import outage_remarks
            from splitbrain.checks.wording.assumptions import NO_DETECTOR
            from splitbrain.traces.text.trace_text import trace_text

            trace = trace_text(next(iter(self.traces.values())))
            advice = outage_remarks([(self.report, self.report.decisive[0])])
            if self.report.plan.lacks_detector:
                advice.append(NO_DETECTOR.sentence)
            raise AssertionError("\n".join([trace, *advice]))


@restoring
def check(
    model: Protocol,
    *,
    properties: Sequence[str | Property] = (),
    search: Search = "bfs",
    symmetry: bool = False,
    max_states: int | None = None,
    time_limit: float | None = None,
    go_on: bool = False,
    all_properties: bool = False,
    engine: Engine = "auto",
    workers: int = 1,
    depth: int | None = None,
    seed: int = 0,
    walks: int | None = None,
    max_memory: int | None = None,
    spill: str | Path | None = None,
    cluster: str | None = None,
    checkpoint: str | Path | None = None,
    resume: str | Path | None = None,
    reduce: bool | Iterable[str] | None = None,
    findings: str | Path | None = None,
    compare: Protocol | None = None,
    **world: Any,
) -> CheckReport:
    """Search the runs of a model for violations of its properties, as `splitbrain check` does.

    A violation does not raise an exception. If a resource limit ends the search early, the
    properties that are still open are "undetermined".

    Args:
        model: An instance of a model, such as `Raft(terms=1)`. For real code, pass the result of
            `Implementation.model` or `Subprocess.model`.
        properties: The names of the properties to check. If it is empty, the model's default
            properties are checked.
        search: `"bfs"` (breadth-first) and `"dfs"` (depth-first) visit every state. `"random"`
            takes random walks, and `"hunt"` takes walks that aim at bugs. Walks can find a
            violation, but cannot show that there is none.
        symmetry: Store only one of the states that differ by a renaming of interchangeable
            processes. The check looks for those unless `Protocol.symmetric` declares them.
        max_states: Stop after this many distinct states.
        time_limit: Stop after this many seconds. The default is 60 for a hunt, and otherwise
            unlimited.
        go_on: Continue after the first violation until every property is decided, like
            `--continue`.
        all_properties: Also check the properties that are not among the model's defaults.
        engine: `"reference"` runs in Python, and `"table"` is compiled. `"auto"` starts with the
            first, and changes to the second for a large search.
        workers: The number of threads, or of processes in a hunt.
        depth: The maximum number of steps in a run. By default an exhaustive search is unbounded, a
            random walk takes 100 steps, and a hunt chooses.
        seed: The seed of random walks or a hunt. The same seed gives the same walks.
        walks: The number of walks. The default is 100 for `"random"`, and unlimited for a hunt. A
            hunt that has not exercised the code by then takes up to 300 more.
        max_memory: Stop at this memory use, in bytes. The default is 80% of the available memory.
        spill: A directory in which the search continues when it reaches `max_memory`.
        cluster: The Ray cluster on which a large search continues: `"local"`, `"auto"` or
            `"HOST:PORT"`. This needs the `cluster` extra.
        checkpoint: A directory in which to save the search, periodically and when it stops early.
        resume: A directory with a checkpoint from which to continue.
        reduce: The reductions, which skip equivalent states. `"auto"` starts without them, and
            begins again with them once the search proves large. That is the default of a
            breadth-first search. Other
            searches refuse `"auto"`, and have no reductions by default. `True` applies every sound
            reduction from the start. `False` applies none, for plain state counts. You can also
            list some of `"symmetry"`, `"dead-messages"`, `"deferred-replies"`, `"echoes"` and
            `"set-network"`. The last two need `"dead-messages"`.
        findings: A directory in which a hunt saves its findings. The hunt first replays those that
            are already there, and does not report those in the subdirectory `accepted`.
        compare: The model with a presumed fix. A bound that it leaves at its default takes the
            value of `model`. Each counterexample then marks the steps in which
            that behaves differently. The fix itself is not checked.
        **world: Changes to the model's fault model. The keywords are the fields of `Budget` and
            `Environment`, as in `crashes=1` or `network="fifo"`.

    Returns:
        The verdict on each property, the counterexamples and the size of the search.

    Raises:
        UsageError: An argument is invalid.
        UnsoundError: The options could give a wrong verdict on this model.
        ModelError: The model is invalid.

    Example:
        ```python
        from splitbrain import check
        from splitbrain.models.raft.model import Raft

        report = check(Raft(nodes=2, terms=1), properties=("election_safety",), crashes=1)
        report.assert_holds()
        assert report.complete
        ```
    """
    if isinstance(model, type):
        call = ".model()" if hasattr(model, "__protocol__") else "()"
        raise UsageError(f"{model.__name__} is a class: write check({model.__name__}{call})")
    named = {"--seed": seed != 0, "--walks": walks not in (None, DEFAULT_WALKS)}
    if walks is None:
        walks = ENDLESS if search == "hunt" else DEFAULT_WALKS
    limits = Limits(max_states, depth, time_limit, max_memory, walks)
    until: Until = "decided" if go_on else "violated"
    request = SearchRequest(search, engine, symmetry, seed, workers, limits, until)
    if reduce == "auto":
        request = attrs.evolve(request, reduce_when_large=named_reductions(True))
    elif reduce is not None:
        request = attrs.evolve(request, reduce=named_reductions(reduce))
    # Any hunt may be given to `assert_passes`.
    request = attrs.evolve(request, seeks_evidence=search == "hunt")
    _validate(request)
    refuse(options_of(request) | {name for name, is_given in named.items() if is_given})
    cls = type(model)
    file = getattr(inspect.getmodule(cls), "__file__", cls.__module__)
    found = Model(f"{file}:{cls.__name__}", cls)
    plan = requested_plan(found, model, request, world, properties, all_properties)
    folders = _directory("checkpoint", checkpoint), _directory("resume", resume)
    if reduce is None:
        plan = with_default_reductions(plan)
    plan = with_storage(plan, _directory("spill", spill), cluster, *folders)
    controls = None if compare is None else _control(plan, compare)
    warn_of_met_goals(plan)
    collect_garbage_rarely()
    with deferring_termination():
        if folder := _directory("findings", findings):
            from splitbrain.runs.accept_advice import advice_for_call, has_findings
            from splitbrain.runs.saved_findings import hunt_with_findings

            report = hunt_with_findings(plan, folder=folder)
            advice = ""
            if has_findings(report):
                advice = advice_for_call(plan, model, folder, world, properties, all_properties)
            return CheckReport(report, controls, advice)
        return CheckReport(check_plan(plan), controls)


def _control(plan: Plan, fixed: Protocol) -> Controls:
    from splitbrain.runs.comparisons.controls import Control, instance_plan

    if not isinstance(fixed, Protocol):
        raise UsageError(f"compare: {fixed!r} is not an instance of a model, such as Raft(terms=1)")
    # Report an unsuitable model before the search.
    instance_plan(plan, fixed)
    return lambda shown, _: [Control(instance_plan(shown, fixed))]


def _directory(name: str, value: str | Path | None) -> Path | None:
    try:
        return None if value is None else Path(value)
    except TypeError as error:
        raise UsageError(f"{name}: {value!r} is not the path of a directory") from error


def _validate(request: SearchRequest) -> None:
    for name, choices in (("search", get_args(Search)), ("engine", get_args(Engine))):
        if getattr(request, name) not in choices:
            raise UsageError(
                f"{name}: {getattr(request, name)!r} is not one of {', '.join(choices)}"
            )
    limits = request.limits
    for name, value, least in (
        ("workers", request.workers, 1),
        ("walks", limits.walks, 1),
        ("depth", limits.depth or 0, 0),
        ("max_memory", limits.memory or 1, 1),
    ):
        if type(value) is not int or value < least:
            raise UsageError(f"{name}: {value!r} is not an integer of at least {least}")
