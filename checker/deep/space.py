"""The scopes around the base scope, which is the scope that the user has given."""

import shlex
from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

import attrs

from splitbrain.checks.plan import Plan, environment_with, select_properties, with_implied_faults
from splitbrain.deep.faults import total
from splitbrain.errors import UsageError
from splitbrain.loading.registry import Model
from splitbrain.loading.scope import objection, without_effect
from splitbrain.semantics.environment import FAULT_OF_RULE, LOSS_RULES, Budget, Environment
from splitbrain.semantics.property_forms.excuses import as_declared
from splitbrain.semantics.shares import is_unlimited
from splitbrain.spec.claims.tolerance import declared_tolerance
from splitbrain.spec.parameters import value_text
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol, handlers

Changes = tuple[tuple[str, Any], ...]

BUDGETS = tuple(field.name for field in attrs.fields(Budget))
#: The order of options in a command.
_OPTIONS = (*BUDGETS, *attrs.fields_dict(Environment))


class TrialScope(NamedTuple):
    """The parameters, rules and budgets in which a scope differs from the base scope.

    Build a scope with `Space.scope`, so that equal scopes compare equal. `TrialScope()` is the base
    scope.
    """

    parameters: Changes = ()
    rules: Changes = ()

    @property
    def losses(self) -> list[str]:
        """The `LOSS_RULES` that the deep check has turned on, and not the model or an option."""
        return [name for name, value in self.rules if LOSS_RULES.get(name) == value]


class _Cache(dict[Any, Any]):
    def __reduce__(self) -> tuple[type, tuple[()]]:
        """Pickle the cache without its entries, so that a worker begins with an empty cache."""
        return _Cache, ()


@attrs.frozen
class Space:
    """A model with the user's options. Every scope of the check keeps those options."""

    model: Model
    #: The model in the base scope.
    protocol: Protocol
    #: The parameters that the user has set.
    values: Mapping[str, Any]
    #: The changes that the user has made to the fault model.
    rules: Mapping[str, Any]
    #: The properties that the user has named, or whether all are wanted.
    names: tuple[str, ...]
    all_properties: bool
    #: A check asks for each scope many times, and `refusal` builds a whole system.
    _plans: _Cache = attrs.field(factory=_Cache, init=False, eq=False, repr=False)
    _refusals: _Cache = attrs.field(factory=_Cache, init=False, eq=False, repr=False)

    @classmethod
    def around(
        cls,
        plan: Plan,
        parameters: Collection[str],
        rules: Mapping[str, Any],
        names: Sequence[str],
        *,
        all_properties: bool,
    ) -> Space:
        """The space around a plan. The other arguments are the options that gave this plan."""
        protocol = plan.protocol
        values = {name: getattr(protocol, name) for name in parameters}
        rules = with_implied_faults(protocol, rules)
        return cls(plan.model, protocol, values, dict(rules), tuple(names), all_properties)

    @property
    def environment(self) -> Environment:
        """The fault model of the base scope."""
        return self.plan(TrialScope()).environment

    def environment_of(self, protocol: Protocol) -> Environment:
        """The fault model that the model has with other bounds, before a scope changes it."""
        return environment_with(protocol, self.rules)

    @property
    def implied_losses(self) -> dict[str, Any]:
        """Lossy links and abrupt crashes, unless the author or the user has chosen otherwise."""
        base = self.environment
        return {name: word for name, word in LOSS_RULES.items() if getattr(base, name) == "auto"}

    @property
    def implied_rules(self) -> dict[str, Any]:
        """The rules that every variation has, unless the author has set those rules.

        Without them, a fault could seem harmless because it loses no message, because no node notices
        the fault, or because no client has written anything.
        """
        rules: dict[str, Any] = self.implied_losses
        own = self.protocol.world() or Environment()
        kinds = {handler.kind for handler in handlers(self.model.protocol)}
        if kinds & {"suspect", "trust"} and not own.is_chosen("detector"):
            rules["detector"] = "perfect"
        if "request" in kinds and not own.budget.is_chosen("requests"):
            rules["requests"] = 1
        return rules

    def fixes(self, name: str) -> bool:
        """Whether the user has set a rule or budget. With "auto", the check chooses the losses."""
        return name in self.rules and not (name in LOSS_RULES and self.rules[name] == "auto")

    def build(self, parameters: Mapping[str, Any]) -> Protocol:
        """The model with other bounds. Unlike `evolve`, this derives dependent defaults again."""
        if not parameters:
            return self.protocol
        values = {**self.values, **self.model.values(parameters)}
        fields = attrs.fields_dict(self.model.protocol)
        return self.model.protocol(**{str(fields[name].alias): values[name] for name in values})

    def scope(self, parameters: Mapping[str, Any], rules: Mapping[str, Any]) -> TrialScope:
        """The scope with these changes, omitting any that the user has fixed or that do nothing."""
        parameters = {
            name: value
            for name, value in sorted(parameters.items())
            if value_text(value) != value_text(getattr(self.protocol, name))
        }
        rules = {name: rules[name] for name in _OPTIONS if name in rules and not self.fixes(name)}
        try:
            rules = self._effective(self.build(parameters), rules)
        except Exception:
            # `refusal` reports the error.
            return TrialScope(tuple(parameters.items()), tuple(rules.items()))
        ordered = [(name, rules[name]) for name in _OPTIONS if name in rules]
        return TrialScope(tuple(parameters.items()), tuple(ordered))

    def _effective(self, protocol: Protocol, rules: dict[str, Any]) -> dict[str, Any]:
        usual = self.environment_of(protocol)
        environment = environment_with(protocol, {**self.rules, **rules})
        for name in without_effect(environment, handlers(type(protocol))):
            if name in BUDGETS and name not in self.rules:
                rules[name] = 0
            else:
                rules.pop(name, None)
        plan = self._widest_plan(protocol, rules)
        links_lose = environment.links == "lossy" and plan.depends_on_links
        crashes_lose = environment.has_abrupt_crashes and plan.depends_on_crash_mode
        if not links_lose:
            rules.pop("links", None)
        if not crashes_lose:
            rules.pop("crash_mode", None)
        loses = links_lose or crashes_lose
        if loses and environment.detector == "none" and self._may_add_detector(protocol):
            # Otherwise a model that resends after a suspicion would get a false alarm.
            rules["detector"] = "perfect"
        return {name: value for name, value in rules.items() if value != setting(usual, name)}

    def _may_add_detector(self, protocol: Protocol) -> bool:
        own = protocol.world() or Environment()
        if own.is_chosen("detector") or "detector" in self.rules:
            return False
        return any(handler.kind == "suspect" for handler in handlers(type(protocol)))

    def _widest_plan(self, protocol: Protocol, rules: Mapping[str, Any]) -> Plan:
        """The plan with all properties that some search of the scope has."""
        plan = self._plan_of(protocol, rules)
        properties = (*plan.properties, *self.optional_properties(plan))
        return attrs.evolve(plan, properties=properties)

    def plan(self, scope: TrialScope, names: Sequence[str] = ()) -> Plan:
        """The plan of a scope with the named properties, or else with a plain check's properties."""
        key = scope, tuple(names)
        if key not in self._plans:
            protocol = self.build(dict(scope.parameters))
            self._plans[key] = self._plan_of(protocol, dict(scope.rules), names)
        plan: Plan = self._plans[key]
        return plan

    def _plan_of(
        self, protocol: Protocol, rules: Mapping[str, Any], names: Sequence[str] = ()
    ) -> Plan:
        environment = environment_with(protocol, {**self.rules, **rules})
        which: Any = "all" if self.all_properties else "promised"
        properties = select_properties(protocol, names or self.names, which, self.model.invariants)
        return Plan(self.model, protocol, environment, properties)

    def optional_properties(self, plan: Plan) -> list[Property]:
        """The properties that the model leaves out of this plan only because of their cost."""
        if self.names:
            return []
        _, tolerance = declared_tolerance(self.model.protocol)
        offered = [
            prop for prop in plan.protocol.properties if prop not in plan.declared_properties
        ]
        wanted = [prop for prop in offered if prop.name in tolerance.properties]
        return [as_declared(prop, plan.protocol) for prop in wanted]

    def refusal(self, scope: TrialScope) -> str:
        """The reason why the model does not accept a scope or cannot start in it, or ""."""
        if scope not in self._refusals:
            self._refusals[scope] = self._find_refusal(scope)
        return str(self._refusals[scope])

    def _find_refusal(self, scope: TrialScope) -> str:
        try:
            plan = self.plan(scope)
            if why := objection(plan.protocol, plan.environment):
                return why
            idle = without_effect(plan.environment, handlers(self.model.protocol))
            for name in BUDGETS:
                if name in idle and self.rules.get(name):
                    return f"--{name.replace('_', '-')} has no effect: {idle[name]}"
            if next(plan.system().initial_states(), None) is None:
                raise UsageError("it has no initial state")
        except Exception as error:
            return str(error).partition("\n")[0] or type(error).__name__
        return ""

    def spent_scope(self, scope: TrialScope, left: Budget, prop: Property) -> TrialScope:
        """A scope with only the faults that a run in it has spent.

        Args:
            left: The budgets at the end of the run.
            prop: The property that the run violates.
        """
        whole = self.plan(scope).environment.budget
        spent = spent_budgets(whole, left)
        if "requests" in spent:
            usual = min(whole.requests, self.environment.budget.requests)
            spent["requests"] = max(spent["requests"], usual)
        if "restart" in prop.after and spent.keys() >= {"crashes", "restarts"}:
            # Its recovery restarts the nodes that are still down.
            spent["restarts"] = max(spent["restarts"], min(spent["crashes"], total(whole.restarts)))
        smaller = self.scope(dict(scope.parameters), dict(scope.rules) | spent)
        return scope if self.refusal(smaller) else smaller

    def command(self, scope: TrialScope, options: Sequence[str]) -> str:
        """The plain command that checks a scope, with further options."""
        words = ["splitbrain", "check", self.model.name]
        for name, value in {**self.values, **dict(scope.parameters)}.items():
            if name == "nodes":
                words += ["--nodes", str(value)]
            else:
                words += ["--set", f"{name}={value_text(value)}"]
        budget = self.plan(scope).environment.budget
        for name, value in {**self.rules, **dict(scope.rules)}.items():
            # Such a rule would imply a fault that the scope has removed.
            if name in FAULT_OF_RULE and not getattr(budget, FAULT_OF_RULE[name]):
                continue
            words += [f"--{name.replace('_', '-')}", _option_text(name, value)]
        return shlex.join([*words, *options])


def spent_budgets(whole: Budget, left: Budget) -> dict[str, int]:
    """How much a run has spent of each budget that is a plain number."""
    spent = {}
    for name in BUDGETS:
        allowed = getattr(whole, name)
        if isinstance(allowed, int) and not is_unlimited(allowed):
            spent[name] = allowed - total(getattr(left, name))
    return spent


def setting(environment: Environment, name: str) -> Any:
    """A rule or a budget of a fault model."""
    return getattr(environment.budget if name in BUDGETS else environment, name)


def _option_text(name: str, value: Any) -> str:
    if name in BUDGETS:
        return str(Budget(**{name: value}).plain()[name])
    return ",".join(value) if name == "cuts" else str(value)
