"""Parses the options of `splitbrain check`, and refuses those that conflict."""

from pathlib import Path
from typing import Any, NamedTuple

import attrs
import click

from splitbrain.checks.combinations import CHECKPOINT, CLUSTER, SPILL
from splitbrain.checks.planner import options_of, refuse
from splitbrain.cli.options.hunt_options import HuntOptions
from splitbrain.cli.options.model_options import GROUPS, named_inputs, writable_place
from splitbrain.cli.options.named_bug import refuse_other_parameters
from splitbrain.cli.options.search_options import take_request
from splitbrain.errors import UsageError
from splitbrain.search.request import SearchRequest


class StorageOptions(NamedTuple):
    """The options of a long search, in the order of the arguments of `with_storage`."""

    spill: Path | None
    cluster: str | None
    checkpoint: Path | None
    resume: Path | None
    checkpoint_every: float | None

    @property
    def options(self) -> set[str]:
        """Those that are given, by their names in the table of combinations."""
        is_given = {
            SPILL: self.spill is not None,
            CLUSTER: self.cluster is not None,
            CHECKPOINT: self.checkpoint is not None or self.resume is not None,
        }
        return {name for name in is_given if is_given[name]}


@attrs.frozen(kw_only=True)
class CheckArguments:
    """The options of one command, by their purpose."""

    #: The options that select the model, its faults and its properties, for `choose`.
    model_options: dict[str, Any]
    request: SearchRequest
    #: The given options that the planner cannot see in the request.
    named: set[str]
    storage: StorageOptions
    hunting: HuntOptions
    #: The `time.monotonic` value at which the command began, from which the time limit counts.
    begun: float | None
    #: The files that the options name as inputs.
    inputs: list[str]

    # These have the names of their options. `start` is --from.
    start: str | None
    out: tuple[str, ...]
    compare: tuple[str, ...]
    quiescent_faults: bool
    deep: bool
    require: tuple[str, ...]
    as_json: bool
    with_traces: bool
    verbose: bool

    @property
    def has_config(self) -> bool:
        """Whether configuration files describe the cluster."""
        return bool(self.model_options["config"])

    @property
    def has_stored_scope(self) -> bool:
        """Whether a trace or configuration files set the scope, rather than the options."""
        return bool(self.start) or self.has_config

    @property
    def prints_json(self) -> bool:
        """Whether the result is JSON, with or without the traces."""
        return self.as_json or self.with_traces

    @property
    def wants_table(self) -> bool:
        """Whether no option selects a single search, so that a table of faults may be filled."""
        if self.start or self.storage.options or self.storage.checkpoint_every:
            return False
        for name, value in self.model_options.items():
            is_given = value not in (None, ()) and value is not False
            if is_given and name not in ("model", *GROUPS["Model"]):
                return False
        request = self.request
        return request.search == "bfs" and not request.symmetry and request.limits.depth is None


def parse_arguments(
    *,
    start: str | None,
    out: tuple[str, ...],
    compare: tuple[str, ...],
    quiescent_faults: bool,
    deep: bool,
    require: tuple[str, ...],
    as_json: bool,
    with_traces: bool,
    verbose: bool,
    **options: Any,
) -> CheckArguments:
    """Group the values that Click has read. Raises UsageError or TraceError."""
    request, named = take_request(options)
    inputs = named_inputs(options["model"], start, *options["config"])
    _refuse_unwritable(out, inputs, options["findings"])
    refuse_other_parameters(options["model"], options["config"], start)
    storage = StorageOptions(*map(options.pop, StorageOptions._fields))
    hunting = HuntOptions(*map(options.pop, HuntOptions._fields))
    hunting.refuse_conflicts(request, start, options["config"])
    if options["invariants"] and hunting.findings:
        raise UsageError(
            "--findings stores runs by the name of their property: move --invariant into the model"
        )
    named |= storage.options
    if quiescent_faults:
        named.add("--quiescent-faults")
    if start:
        named.add("--from")
        refuse(named | options_of(request))
    return CheckArguments(
        model_options=options,
        request=request,
        named=named,
        storage=storage,
        hunting=hunting,
        begun=click.get_current_context().obj,
        inputs=inputs,
        start=start,
        out=out,
        compare=compare,
        quiescent_faults=quiescent_faults,
        deep=deep,
        require=require,
        as_json=as_json,
        with_traces=with_traces,
        verbose=verbose,
    )


def _refuse_unwritable(files: tuple[str, ...], inputs: list[str], findings: Path | None) -> None:
    """Reject unwritable output files before the search starts."""
    if not files:
        return
    # Imported lazily, because only --out needs it.
    from splitbrain.runs.saved_findings import saved_traces
    from splitbrain.traces.render import writable

    saved = saved_traces(findings) if findings else []
    for name in files:
        writable(name)
        writable_place(name, [*inputs, *saved])
