"""One search of a failure table as plain data, and its result."""

import shlex
from collections.abc import Mapping
from typing import Any

import attrs
from attrs import field, frozen

from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan, change_environment, select_properties
from splitbrain.checks.planner import named_reductions
from splitbrain.checks.report import Report
from splitbrain.errors import ModelError, UsageError
from splitbrain.loading.registry import Model, find
from splitbrain.loading.scope import faults, objection, without_effect
from splitbrain.runs.recording import record
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.environment import Budget
from splitbrain.semantics.own_environment import own_environment
from splitbrain.spec.protocol import handlers
from splitbrain.traces.plain import plain
from splitbrain.traces.trace import Trace

#: A partition has several shapes and then heals, and a rollout restarts at least three nodes.
_RANKS = {"partitions": 3, "rollouts": 6}
_LIMITS = ("time", "memory", "states", "depth")


@frozen
class Job:
    """A search. Only values that differ from the model's defaults are listed, so equal ones match.

    walks: if not 0, the search is a hunt of this many walks.
    size_rank: a guess that only orders the searches: those with a higher rank take longer.
    """

    model: str
    parameters: tuple[tuple[str, Any], ...]
    environment: tuple[tuple[str, Any], ...]
    properties: tuple[str, ...]
    symmetry: bool = False
    reduce: bool = False
    walks: int = 0
    size_rank: int = field(default=0, eq=False, repr=False)

    @classmethod
    def of(cls, model: Model, plan: Plan, symmetry: bool = False, reduce: bool = False) -> Job:
        """Describe a plan."""
        defaults = {parameter.name: parameter.default for parameter in model.parameters()}
        usual = attrs.evolve(
            plan, environment=change_environment(own_environment(plan.protocol), {})
        )
        base = usual.scope()
        changed = {name: value for name, value in plan.scope().items() if value != base.get(name)}
        changed.pop("cuts", None)
        if plan.environment.budget.partitions and plan.environment.cuts != usual.environment.cuts:
            changed["cuts"] = plan.environment.cuts
        return cls(
            model.name,
            tuple(
                (name, value) for name, value in plan.values().items() if value != defaults[name]
            ),
            tuple(changed.items()),
            tuple(prop.name for prop in plan.properties),
            symmetry,
            reduce,
            size_rank=_size_rank(plan),
        )

    def plan(self, request: SearchRequest) -> Plan:
        """Return the plan that runs this search."""
        model = find(self.model)
        protocol = model.build(dict(self.parameters))
        environment = change_environment(own_environment(protocol), dict(self.environment))
        request = attrs.evolve(
            request,
            symmetry=self.symmetry,
            reduce=named_reductions(self.reduce),
            reduce_when_large=frozenset(),
        )
        if self.walks:
            limits = attrs.evolve(request.limits, walks=self.walks, states=None)
            request = attrs.evolve(request, search="hunt", engine="auto", seed=0, limits=limits)
        return Plan(
            model, protocol, environment, select_properties(protocol, self.properties), request
        )

    @property
    def command(self) -> str:
        """The command that runs this search."""
        words = ["splitbrain", "check", self.model]
        for name, value in self.parameters:
            text = option_text(value)
            words += ["--nodes", text] if name == "nodes" else ["--set", f"{name}={text}"]
        for name, value in self.environment:
            words += [f"--{name.replace('_', '-')}", option_text(value)]
        words += [word for name in self.properties for word in ("--property", name)]
        if self.walks:
            words += ["--search", "hunt", "--walks", str(self.walks), "--continue"]
        return shlex.join(
            [
                *words,
                *(["--symmetry"] if self.symmetry else []),
                *(["--reduce"] if self.reduce else []),
            ]
        )


def _size_rank(plan: Plan) -> int:
    """Each kind of fault or request multiplies the states."""
    budget = plan.environment.budget
    return sum(_RANKS.get(name, 1) for name in attrs.fields_dict(Budget) if getattr(budget, name))


def option_text(value: Any) -> str:
    """Return a value as the command line takes it."""
    if isinstance(value, tuple):
        return ",".join(value)
    return value if isinstance(value, str) else str(plain(value) if value else value).lower()


def scenario_plan(
    model: Model,
    parameters: Mapping[str, Any],
    changes: Mapping[str, Any],
    properties: tuple[str, ...],
) -> Plan:
    """Return the plan with exactly these faults. Raises UsageError if the model objects to them."""
    protocol = model.build(parameters)
    changes = {**dict.fromkeys(attrs.fields_dict(Budget), 0), **changes}
    if isinstance(changes.get("cuts"), str):
        changes["cuts"] = changes["cuts"].split(",")
    environment = change_environment(own_environment(protocol), changes)
    table = handlers(type(protocol))
    idle = without_effect(environment, table)
    # The command line warns of a rule without effect, so a cell's command omits it.
    changes = {k: v for k, v in changes.items() if k not in idle or hasattr(environment.budget, k)}
    environment = change_environment(own_environment(protocol), changes)
    if why := objection(protocol, environment):
        raise UsageError(why)
    return Plan(model, protocol, environment, select_properties(protocol, properties))


@frozen
class PropertyResult:
    """The verdict on one property. A counterexample comes as `trace`."""

    verdict: Verdict
    reason: str = ""
    kind: str = ""
    trace: Trace | None = None


@frozen
class JobResult:
    """The result of a search."""

    properties: Mapping[str, PropertyResult] = field(factory=dict)
    #: Faults and requests that were allowed but never occurred.
    absent: tuple[str, ...] = ()
    distinct: int = 0
    #: No limit cut it short, so another run gives the same result.
    final: bool = False
    coverage: Mapping[str, int] = field(factory=dict)

    @classmethod
    def undetermined(cls, job: Job, reason: str) -> JobResult:
        """Return the result of a search that did not run."""
        return cls(dict.fromkeys(job.properties, PropertyResult(Verdict.UNDETERMINED, reason)))


def run_job(job: Job, request: SearchRequest) -> JobResult:
    """Search until every property is decided. Raises ModelError if the model fails."""
    # The many searches of a table have little time for episodes, or for repeating calls.
    request = attrs.evolve(
        request, until="decided", may_be_idle=True, episodes="never", trusts_determinism=True
    )
    report = check(job.plan(request))
    exploration = report.exploration
    if exploration.interrupted:
        raise KeyboardInterrupt
    if exploration.failure is not None:
        raise ModelError(f"{exploration.failure.message}\n  in: {job.command}")
    properties = {
        result.property.name: PropertyResult(
            result.verdict,
            result.reason,
            result.property.kind,
            record(report, result) if result.verdict is Verdict.VIOLATED else None,
        )
        for result in report.results
    }
    decided = all(result.verdict is not Verdict.UNDETERMINED for result in report.results)
    counts = exploration.counts
    # A part of the state space may show a violation, but by another run than the whole would.
    is_cut_off = exploration.stopped is not None and exploration.stopped.kind in _LIMITS
    final = not is_cut_off and (decided or 0 < job.walks <= counts.walks)
    # A goal may be reached before a limit, while a fault has yet to occur.
    absent = _absent(report) if exploration.complete or is_cut_off else ()
    return JobResult(properties, absent, counts.distinct, final, counts.coverage)


def _absent(report: Report) -> tuple[str, ...]:
    environment = report.plan.environment
    coverage = report.exploration.counts.coverage
    table = handlers(type(report.plan.protocol))
    absent = [name for name in faults(environment, table, False) if not coverage.get(name)]
    keys = report.system.event_names.of_handlers
    requests = (coverage.get(keys[handler]) for handler in keys if handler.kind == "request")
    if environment.budget.requests and not any(requests):
        absent.append("client request")
    return tuple(absent)
