"""Decides whether a violation is within what the model claims to survive, or is a known limit."""

import operator
import re
from collections.abc import Iterator
from functools import cache
from typing import Any, NamedTuple

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.deep.faults import FAULTS, UNFLUSHED_WRITES, FaultKind
from splitbrain.deep.space import Space, TrialScope, spent_budgets
from splitbrain.deep.variations import FAULT_BUDGETS
from splitbrain.errors import ModelError, SplitbrainError, did_you_mean
from splitbrain.search.runs import RunFilter
from splitbrain.semantics.environment import Budget
from splitbrain.spec.claims.majority import (
    claimed_crashes,
    declared_name,
    is_known_voter,
    process_names,
)
from splitbrain.spec.claims.tolerance import (
    CRASH_RECOVERY,
    CRASH_STOP,
    FAILURE_MODELS,
    declared_tolerance,
)
from splitbrain.spec.inspection.locations import class_location
from splitbrain.spec.parameters import parse_value
from splitbrain.spec.properties import Property
from splitbrain.traces.wording.scope import amount

_FAULTS = {fault.name: fault for fault in FAULTS}
_CRASHES = _FAULTS["crashes"]
_COMPARISONS = {"!=": operator.ne, "=": operator.eq, ">": operator.gt, "<": operator.lt}
_CONDITION = re.compile(r"(\w+)(?:\s*(!=|=|>|<)\s*(.*))?")


class _Condition(NamedTuple):
    """A comparison of a parameter, or of how often a fault may occur, with a value."""

    name: str
    comparison: str
    value: Any
    fault: FaultKind | None = None

    def is_met(self, plan: Plan) -> bool:
        if self.fault:
            actual = self.fault.amount(plan.environment)
        elif self.name == "requests" and not hasattr(plan.protocol, "requests"):
            actual = plan.environment.budget.requests
        else:
            actual = getattr(plan.protocol, self.name)
        if self.comparison in "<>" and not isinstance(actual, int | float):
            return False
        return bool(_COMPARISONS[self.comparison](actual, self.value))


class _Limit(NamedTuple):
    """A known limit that the model declares: the conditions under which properties may fail."""

    conditions: list[_Condition]
    #: The properties that may fail. An empty list stands for all properties.
    properties: list[str]
    reason: str

    def applies(self, plan: Plan, name: str) -> bool:
        if self.properties and name not in self.properties:
            return False
        return all(condition.is_met(plan) for condition in self.conditions)


def _needs_restart(name: str) -> bool:
    """Whether the fault of this name contradicts crash-stop."""
    return "restarts" in _FAULTS[name].changes


def _withdrawn_faults(failure_model: str, named: tuple[str, ...]) -> set[str]:
    """The faults that a model would claim by default, but that this failure model excludes."""
    if not failure_model:
        return set()
    # A one-way partition is a partition too.
    needed = {_FAULTS[name].budget for name in named}
    return {"restarts", "partitions", "pauses"} - {*FAILURE_MODELS[failure_model], *needed}


class FaultClaim:
    """The faults under which each property must hold.

    The constructor raises ModelError if the model's `@tolerates` is invalid.
    """

    def __init__(self, space: Space) -> None:
        self._space = space
        self._base = space.plan(TrialScope())
        self._owner, tolerance = declared_tolerance(space.model.protocol)
        protocol = space.protocol
        self._known_properties = {p.name for p in (*protocol.properties, *protocol.promises())}
        #: Whether some search has seen the model flush its writes.
        self.has_synced = False
        self._faults = tolerance.faults
        for name in tolerance.faults:
            if name not in _FAULTS:
                raise self._unknown("fault", name, [*_FAULTS, *FAILURE_MODELS])
            if tolerance.failure_model == CRASH_STOP and _needs_restart(name):
                raise self._error(
                    f'{name} needs a restart, which {CRASH_STOP} rules out: write "{CRASH_RECOVERY}"'
                )
        self._failure_model = tolerance.failure_model
        self._withdrawn = _withdrawn_faults(self._failure_model, tolerance.faults)
        for name in tolerance.properties:
            if name not in self._known_properties and self._is_own():
                raise self._unknown("property", name, sorted(self._known_properties))
        for name, values in tolerance.bounds.items():
            self._validate_bound(name, values)
        for name in tolerance.voters or ():
            self._validate_voter(name)
        self._limits = [self._limit(text, reason) for text, reason in tolerance.limits.items()]

    def limit(self, plan: Plan, name: str) -> str:
        """The reason why the named property need not hold in a plan's scope, or "" if it must hold."""
        if reason := self.declared_limit(plan, name):
            return reason
        for fault in FAULTS:
            if fault.amount(plan.environment) and not self._tolerates(fault, plan):
                return self._why_unclaimed(fault)
        most = claimed_crashes(plan.protocol)
        has_more = most is not None and _CRASHES.amount(plan.environment) > most
        if has_more and not self._is_own_fault(_CRASHES, plan):
            return f"The model claims to survive at most {amount(most, 'crashes')} at this size."
        return ""

    def _why_unclaimed(self, fault: FaultKind) -> str:
        if fault.name in self._withdrawn:
            return f"The model assumes {self._failure_model}, which has no {fault.name}."
        return f'The model does not claim to survive this; @tolerates("{fault.name}") would.'

    def declared_limit(self, plan: Plan, name: str) -> str:
        """The reason from the model's `limits=` that covers a property in a plan's scope, or ""."""
        for limit in self._limits:
            # The base scope is always claimed. A known limit whose conditions the base scope meets
            # would exempt every violation.
            if limit.applies(plan, name) and not limit.applies(self._base, name):
                return limit.reason
        return ""

    def repeated_faults(self) -> Iterator[tuple[str, dict[str, Any]]]:
        """Yield the reason of each known limit such as "crashes>1", and the fewest faults it covers."""
        for limit in self._limits:
            exceeding = [each for each in limit.conditions if each.fault and each.comparison == ">"]
            if not any(each.value for each in exceeding):
                continue
            rules: dict[str, Any] = dict.fromkeys(FAULT_BUDGETS, 0)
            for condition in exceeding:
                for name, value in _FAULTS[condition.name].changes.items():
                    is_count = name in FAULT_BUDGETS
                    rules[name] = max(rules[name], condition.value + 1) if is_count else value
            yield limit.reason, rules

    def limit_of_run(self, scope: TrialScope, name: str, left: Budget) -> str:
        """The reason why a run that ends with these budgets may violate a property, or "".

        Every scope has the faults of the user's options, so only the run shows whether a violation
        needs those faults.
        """
        plan = self._space.plan(scope)
        if not self.limit(plan, name):
            return ""
        budget = plan.environment.budget
        spent = spent_budgets(budget, left)
        fixed = {key: spent[key] for key in spent if key in self._space.rules}
        environment = attrs.evolve(plan.environment, budget=attrs.evolve(budget, **fixed))
        return self.limit(attrs.evolve(plan, environment=environment), name)

    def run_filter(self, scope: TrialScope) -> RunFilter:
        """A filter that applies the claim to the faults that a run has spent, not to its scope."""

        @cache
        def is_claimed(prop: Property, left: Budget) -> bool:
            spent = self._space.spent_scope(scope, left, prop)
            return not self.limit_of_run(spent, declared_name(prop), left)

        return lambda prop, run: is_claimed(prop, run[-1][1].world.budget)

    def properties(self, plan: Plan) -> list[Property]:
        """The properties that can be violated in a plan's scope, including optional ones."""
        optional = [
            prop for prop in self._space.optional_properties(plan) if not self.is_left_out(prop)
        ]
        return [prop for prop in (*plan.properties, *optional) if prop.kind != "reachable"]

    def is_left_out(self, prop: Property) -> bool:
        """Whether a known limit says that an optional property is not meant for the user's options."""
        naming = [limit for limit in self._limits if prop.name in limit.properties]
        return any(limit.applies(self._base, prop.name) for limit in naming)

    def _tolerates(self, fault: FaultKind, plan: Plan) -> bool:
        is_usual = fault.is_claimed_in(self._base.environment) and fault.name not in self._withdrawn
        if fault.name in self._faults or is_usual:
            return True
        if fault is UNFLUSHED_WRITES and self.has_synced:
            return True
        return self._is_own_fault(fault, plan)

    def _is_own_fault(self, fault: FaultKind, plan: Plan) -> bool:
        """Whether a plain check of the model allows this fault as often as the plan does."""
        base = self._base.environment
        # The model's own faults may depend on its size.
        own = self._space.environment_of(plan.protocol)
        return fault.amount(plan.environment) <= max(fault.amount(base), fault.amount(own))

    # -- reading the declaration -------------------------------------------------------------

    def _is_own(self) -> bool:
        """Whether the checked class itself has the `@tolerates`, and does not inherit it.

        A subclass may lack properties or values that an inherited declaration names.
        """
        return self._owner is self._space.model.protocol

    def _error(self, problem: str) -> ModelError:
        return ModelError(f"{class_location(self._owner)}: @tolerates: {problem}")

    def _unknown(self, what: str, name: str, known: list[str]) -> ModelError:
        hint = did_you_mean(name, known)
        return self._error(f"there is no {what} {name!r}{hint}: choose from {', '.join(known)}")

    def _validate_voter(self, name: str) -> None:
        protocol = self._space.protocol
        if self._is_own() and not is_known_voter(protocol, name):
            raise self._unknown("role or process", name, process_names(protocol))

    def _validate_bound(self, name: str, values: tuple[Any, ...]) -> None:
        parameters = {parameter.name: parameter for parameter in self._space.model.parameters()}
        if name not in parameters or (self._is_own() and not parameters[name].bounds):
            raise self._unknown(
                "bound", name, [each for each in parameters if parameters[each].bounds]
            )
        if not self._is_own():
            # The subclass may accept fewer values, and the table then shows the others as refused.
            return
        for value in values:
            try:
                self._space.model.values({name: value})
            except SplitbrainError as error:
                raise self._error(str(error)) from error

    def _limit(self, text: str, reason: str) -> _Limit:
        conditions = []
        properties = []
        for part in map(str.strip, text.split(",")):
            match = _CONDITION.fullmatch(part)
            if match is None:
                raise self._error(f"{part!r} is not a condition such as pauses or crashes>1")
            name, comparison, value = match.groups()
            if comparison:
                conditions.append(self._comparison(name, comparison, value))
            elif name in _FAULTS:
                conditions.append(_Condition(name, ">", 0, _FAULTS[name]))
            elif name in self._known_properties or not self._is_own():
                properties.append(name)
            else:
                known = [*_FAULTS, *sorted(self._known_properties)]
                raise self._unknown("fault or property", name, known)
        if not conditions:
            raise self._error(f"the known limit {text!r} names no fault, and compares no parameter")
        return _Limit(conditions, properties, reason)

    def _comparison(self, name: str, comparison: str, text: str) -> _Condition:
        parameters = {parameter.name: parameter for parameter in self._space.model.parameters()}
        if name not in (*parameters, *_FAULTS, "requests"):
            raise self._unknown("fault or parameter", name, [*_FAULTS, "requests", *parameters])
        if name not in parameters or comparison in "<>":
            if not text.isdecimal():
                raise self._error(f"{name}{comparison}{text} needs a whole number")
            fault = None if name in parameters else _FAULTS.get(name)
            return _Condition(name, comparison, int(text), fault)
        try:
            return _Condition(name, comparison, parse_value(parameters[name], text))
        except SplitbrainError as error:
            if self._is_own():
                raise self._error(str(error)) from error
            # The subclass does not have this value.
            return _Condition(name, comparison, text)
