"""A deep check from Python: `splitbrain.deep_check(MyModel()).assert_passes()`."""

from collections.abc import Sequence
from time import monotonic
from typing import Any

import attrs

from splitbrain.checks.diagnosis.met_goals import warn_of_met_goals
from splitbrain.checks.grades import Grade
from splitbrain.checks.planner import requested_plan
from splitbrain.deep.next_steps import next_steps
from splitbrain.deep.progress import DeepListener
from splitbrain.deep.schedule import deep_table, effort_of, refuse_unsuitable
from splitbrain.deep.space import Space
from splitbrain.deep.table import Table
from splitbrain.deep.wording import TEXT_WORDS
from splitbrain.errors import UsageError
from splitbrain.host.processors import cores
from splitbrain.host.signals import deferring_termination
from splitbrain.loading.registry import model_of
from splitbrain.runs.recording import record
from splitbrain.search.api import Limits
from splitbrain.search.request import REDUCTIONS, SearchRequest
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.shorthands import name_of
from splitbrain.traces.text.trace_text import trace_text
from splitbrain.traces.trace import Trace


@attrs.frozen
class Violation:
    """A finding of `deep_check`."""

    #: The name of the violated property.
    property: str
    #: A sentence such as "one_leader fails with a crash and a restart".
    summary: str
    #: The reason why the finding is a known limit, or "" if it is within the model's claim.
    limit: str
    #: The command of a plain check that repeats the finding.
    command: str
    #: The counterexample.
    trace: Trace = attrs.field(repr=False)
    #: The reason why the check could not confirm the finding, or "" if the finding is confirmed.
    doubt: str = ""


@attrs.frozen(repr=False)
class DeepReport:
    """The result of `deep_check`. It is true if the check has passed."""

    _table: Table

    def __repr__(self) -> str:
        return f"<{self.verdict}: {self._table.conclusion(TEXT_WORDS)}>"

    def __bool__(self) -> bool:
        return self._table.exit_code == 0

    @property
    def verdict(self) -> str:
        """`"passed"`, `"violated"`, `"error"`, `"vacuous"` or `"undetermined"`."""
        return self._table.verdict

    @property
    def grades(self) -> dict[str, Grade]:
        """The result of each row, by a name such as `"restarts"` or `"nodes=4"`."""
        return {row.name: row.grade for row in self._table.rows}

    @property
    def violations(self) -> list[Violation]:
        """The findings, in this order: safety, progress, findings with a `doubt`, and known limits."""
        table = self._table
        return [
            Violation(
                finding.name,
                table.failure_text(finding),
                finding.limit,
                finding.command(table.space),
                record(finding.report, finding.result),
                finding.doubt,
            )
            for finding in table.findings
            if finding.limit or finding.prevents_pass
        ]

    def assert_passes(self) -> None:
        """Assert that the base scope holds, and that nothing within the claim was violated.

        Some rows may have been only sampled.

        Raises:
            AssertionError: The check has not passed. The message has the counterexample or the
                reason.
        """
        # pytest then shows the message without this method's source.
        __tracebackhide__ = True
        if self:
            return
        lines = [f"{self.verdict}: {self._table.conclusion(TEXT_WORDS)}"]
        for violation in self.violations:
            if not violation.limit:
                lines += [violation.command, trace_text(violation.trace)]
        lines += next_steps(self._table)
        lines += dict.fromkeys(each.loss_remark for each in self._table.failures)
        raise AssertionError("\n".join(filter(None, lines)))


def deep_check(
    model: Protocol,
    *,
    properties: Sequence[str | Property] = (),
    all_properties: bool = False,
    time_limit: float | None = None,
    workers: int | None = None,
    max_memory: int | None = None,
    **world: Any,
) -> DeepReport:
    """Search for the faults, sizes and bounds that break a model, as `splitbrain check --deep` does.

    Args:
        model: An instance of a model, such as `Raft()`. A bound that differs from its default
            stays fixed.
        properties: The properties to check. By default, the model's default properties and those
            that `tolerates` adds.
        all_properties: Check all properties of the model.
        time_limit: Search for this many seconds, instead of for a fixed amount of work.
        workers: The number of processes. The default is one for each core.
        max_memory: The memory of all processes, in bytes. The default is 2 GB.
        **world: Faults and rules that stay fixed, as in `crashes=0` or `network="fifo"`.

    Returns:
        The verdict, the result of each row and the violations.

    Raises:
        UsageError: An argument is invalid, or the model is real code.
        ModelError: The model or its `tolerates` is invalid.

    Example:
        ```python
        from splitbrain import deep_check
        from splitbrain.models.paxos.bugs import PrefersOwnValue

        report = deep_check(PrefersOwnValue())
        assert report.violations[0].property == "agreement"
        ```
    """
    begun = monotonic()
    if isinstance(model, type):
        raise UsageError(f"{model.__name__} is a class: write deep_check({model.__name__}())")
    workers = cores() if workers is None else workers
    for name, value in (("workers", workers), ("max_memory", max_memory or 1)):
        if type(value) is not int or value < 1:
            raise UsageError(f"{name}: {value!r} is not an integer of at least 1")
    request = SearchRequest(
        workers=workers, limits=Limits(seconds=time_limit, memory=max_memory), adds_outages=True
    )
    plan = requested_plan(model_of(type(model)), model, request, world, properties, all_properties)
    refuse_unsuitable(plan)
    warn_of_met_goals(plan)
    names = [name_of(each) for each in properties]
    space = Space.around(plan, _chosen(model), world, names, all_properties=all_properties)
    effort = effort_of(request, begun, frozenset(REDUCTIONS))
    with deferring_termination():
        return DeepReport(deep_table(space, effort, DeepListener()))


def _chosen(model: Protocol) -> list[str]:
    """The parameters that differ from their defaults. A default may depend on other parameters."""
    chosen = []
    for field in attrs.fields(type(model)):
        default = field.default
        if isinstance(default, attrs.Factory):  # type: ignore[arg-type]
            default = default.factory(model) if default.takes_self else default.factory()
        if field.init and getattr(model, field.name) != default:
            chosen.append(field.name)
    return chosen
