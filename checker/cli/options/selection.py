"""The search that the options of a command select."""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, NamedTuple

from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report
from splitbrain.checks.wording.assumptions import assumptions
from splitbrain.errors import UsageError
from splitbrain.traces.wording.assumptions import Assumption

if TYPE_CHECKING:
    from splitbrain.configuration.conclusions import Configuration
    from splitbrain.failures.sweeping import Case, Finding
    from splitbrain.runs.comparisons.controls import Control, Controls


def _catalogued_fixes(plan: Plan, violated: str) -> Iterable[Control]:
    # Only a counterexample needs the catalogue.
    from splitbrain.catalogue.fixes import catalogued_fixes

    return catalogued_fixes(plan, violated)


class Selection(NamedTuple):
    """A plan, with the origin of each parameter's value.

    cases: the clusters that a configuration allows, including the plan's.
    reason: explains the verdict on one case in terms of the configuration.
    start: the file and the length of the run from whose end the search starts.
    controls: the fixes with which a counterexample is compared.
    rules, names: the changes to the fault model, and the properties, that the options choose.
    display_names: those that the stored run has for its processes.
    """

    plan: Plan
    configuration: Configuration | None
    origins: Mapping[str, str]
    cases: tuple[Case, ...] = ()
    reason: Callable[[Finding], str] = lambda finding: ""
    start: tuple[str, int] | None = None
    controls: Controls | None = _catalogued_fixes
    rules: Mapping[str, Any] = MappingProxyType({})
    names: Sequence[str] = ()
    #: See `CheckArguments`.
    named: Collection[str] = ()
    display_names: Mapping[str, str] = MappingProxyType({})

    def assumptions(self, report: Report) -> list[Assumption]:
        """The conditions of the verdict on this selection."""
        return assumptions(report, self.start[0] if self.start else None, self.named)


def split_assignments(texts: Sequence[str], option: str = "--set") -> list[tuple[str, str]]:
    """Split each NAME=VALUE. Raises UsageError."""
    for text in texts:
        if "=" not in text[1:]:
            raise UsageError(f"{option} {text}: write it as NAME=VALUE")
    return [(text.partition("=")[0], text.partition("=")[2]) for text in texts]
