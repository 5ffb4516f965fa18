"""Procedures that apply a fix to a cluster that already runs and has data.

Each system has a `procedures.toml`. The one beside this module has the procedures that they share.
"""

import tomllib
from collections import defaultdict
from collections.abc import Mapping
from enum import StrEnum
from fnmatch import fnmatchcase
from functools import cache
from importlib import resources
from string import Template
from typing import Any

from attrs import evolve, field, frozen


class Effect(StrEnum):
    """The way in which a changed setting takes effect."""

    RESTART = "restart"
    #: Only a new cluster, topic or index uses it. The steps change an existing one.
    CREATION = "creation"
    PROCEDURE = "procedure"


@frozen(kw_only=True)
class Procedure:
    """The steps for one kind of change.

    summary: says how the change takes effect.
    warning: says what can discard data or stop writes. Reports show it before the steps.
    steps: `$NAME` stands for the value that the fix gives to a parameter, or for a runbook's term.
    parameters: it applies to each `Fix` that changes one of these.
    rules: it applies to the advice of the findings whose ids match one of these glob patterns.
    models: it applies only to these models; empty for all.
    """

    effect: Effect = field(converter=Effect)
    summary: str
    warning: str = ""
    steps: tuple[str, ...] = field(default=(), converter=tuple)
    parameters: tuple[str, ...] = field(default=(), converter=tuple)
    rules: tuple[str, ...] = field(default=(), converter=tuple)
    models: tuple[str, ...] = field(default=(), converter=tuple)

    def lines(self) -> list[str]:
        """Return the summary, the warning and the numbered steps."""
        lines = [f"On a running cluster: {self.summary}"]
        if self.warning:
            lines.append(f"Caution: {self.warning}")
        lines.extend(f"{number}. {step}" for number, step in enumerate(self.steps, 1))
        return lines

    def has_rule(self, rule: str) -> bool:
        """Whether one of its patterns matches a rule id."""
        return any(fnmatchcase(rule, pattern) for pattern in self.rules)

    def has_model(self, model: str) -> bool:
        """Whether it applies to a model."""
        return not self.models or model in self.models


@frozen(kw_only=True)
class Runbook:
    """The procedures of a system.

    procedures: in the order in which several of them must be applied.
    shared: for the parameters and rules that none of `procedures` covers.
    terms: the system's phrases for the placeholders in both, such as `$healthy`.
    stored: by model, the assumption that no stored value overrides the files.
    """

    procedures: tuple[Procedure, ...] = ()
    shared: tuple[Procedure, ...] = ()
    terms: Mapping[str, str] = field(factory=dict)
    stored: Mapping[str, str] = field(factory=dict)

    def for_changes(self, model: str, changes: Mapping[str, Any]) -> tuple[Procedure, ...]:
        """Return the procedures for the changes of a fix, in the order of their application."""
        own = [p for p in self.procedures if p.has_model(model) and changes.keys() & p.parameters]
        uncovered = changes.keys() - {name for procedure in own for name in procedure.parameters}
        shared = [procedure for procedure in self.shared if uncovered & {*procedure.parameters}]
        # The shared ones include the move to persistent storage, which must precede any restart.
        return tuple(self._filled(procedure, changes) for procedure in (*shared, *own))

    def for_rule(self, model: str, rule: str) -> tuple[Procedure, ...]:
        """Return the procedures for the advice of a finding."""
        found = [p for p in self.procedures if p.has_model(model) and p.has_rule(rule)]
        if not found:
            found = [procedure for procedure in self.shared if procedure.has_rule(rule)]
        return tuple(self._filled(procedure, {}) for procedure in found)

    def _filled(self, procedure: Procedure, changes: Mapping[str, Any]) -> Procedure:
        # The advice of a finding has its value only in words.
        values = defaultdict(lambda: "VALUE", {**self.terms, **changes})
        steps: list[Any] = [Template(step).substitute(values) for step in procedure.steps]
        return evolve(
            procedure,
            summary=Template(procedure.summary).substitute(values),
            warning=Template(procedure.warning).substitute(values),
            steps=steps,
        )


@cache
def read_runbook(package: str) -> Runbook:
    """Read the `procedures.toml` of a package.

    A table with `like = "NAME"` applies the shared procedure of that name to its own parameters
    and rules.
    """
    shared = _read("splitbrain.configuration")
    document = _read(package)
    procedures = []
    for table in document["procedure"]:
        inherited = {}
        if "like" in table:
            inherited = {**shared[table.pop("like")], "parameters": (), "rules": ()}
        procedures.append(Procedure(**(inherited | table)))
    return Runbook(
        procedures=tuple(procedures),
        shared=tuple(Procedure(**table) for table in shared.values()),
        terms=document["terms"],
        stored=document.get("stored", {}),
    )


def _read(package: str) -> dict[str, Any]:
    file = resources.files(package) / "procedures.toml"
    return tomllib.loads(file.read_text(encoding="utf-8"))
