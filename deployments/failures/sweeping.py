"""Several checks for one question: where files leave a value open, all that it may be are checked.

One verdict for all of them stands; a difference is the answer: "holds up to 3 master-eligible nodes,
violated from 4". Nothing is said of a value that was not checked, unless an argument is given with it.
"""

from collections.abc import Callable, Mapping, Sequence
from itertools import product
from time import monotonic
from typing import Any

import attrs

from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import EXIT, STUCK, Report
from splitbrain.configuration.conclusions import Choice, Configuration
from splitbrain.failures.unspecified import Verdicts
from splitbrain.search.api import Limits, Progress
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SearchRequest
from splitbrain.traces.wording.scope import amount

#: Seconds that all checks of one command take at most, unless the user says otherwise.
SECONDS = 45.0
#: Seconds that each of them has in any case, and the share of a case's time for the first of two.
LEAST = 0.3
HALF = 0.5
#: How many random walks look at a cluster that is too large for a search, beside a smaller one that is
#: explored: a matter of seconds.
WALKS_OF_LARGE = 10
#: Distinct states that one more check may look at where others have given different verdicts.
STATES_FOR_DETAIL = 300_000


@attrs.frozen
class Smaller:
    """The check of a smaller cluster that tells something of a larger one."""

    plan: Plan
    #: A violation of the smaller one is one of the larger one.
    proves: bool
    #: The argument.
    why: str


@attrs.frozen
class Case:
    """One of the clusters that the files allow."""

    #: Of the parameters that they leave open.
    values: Mapping[str, Any]
    plan: Plan
    smaller: Smaller | None = None
    #: The qualified verdict that replaces "holds" if the cluster rests on a guess.
    doubt: str = ""

    @property
    def cost(self) -> tuple[int, bool]:
        """Orders cases by how soon they are decided."""
        if self.smaller and self.smaller.proves:
            return self.smaller.plan.protocol.nodes, False
        return self.plan.protocol.nodes, True

    def searched(self, request: SearchRequest) -> Case:
        """The case with another way to search. A smaller cluster is another search, of which no
        checkpoint is kept."""
        beside = attrs.evolve(request, checkpoints=None)
        smaller = self.smaller
        if smaller:
            smaller = attrs.evolve(smaller, plan=attrs.evolve(smaller.plan, request=beside))
        return attrs.evolve(self, plan=attrs.evolve(self.plan, request=request), smaller=smaller)


@attrs.frozen
class Finding:
    """The result of checking one case."""

    case: Case
    report: Report
    #: The smaller cluster that was explored, if one was.
    smaller: Smaller | None = None

    @property
    def verdict(self) -> Verdict:
        """The verdict on the case itself."""
        doubted = self.case.doubt and self._searched is Verdict.HOLDS
        return Verdict.UNDETERMINED if doubted else self._searched

    @property
    def _searched(self) -> Verdict:
        """The verdict of the search.

        A property may be vacuous in so small a scope. If the cluster reaches at least one of its
        goals, that is no finding about its settings.
        """
        verdict = self.report.verdict
        works = any(
            result.property.kind == "reachable" and result.verdict is Verdict.HOLDS
            for result in self.report.results
        )
        return Verdict.HOLDS if verdict is Verdict.VACUOUS and works else verdict

    @property
    def exit_code(self) -> int:
        """The exit code that says so."""
        same = self.verdict is self.report.verdict
        return self.report.exit_code if same else EXIT[self.verdict]

    def reason(self, configuration: Configuration) -> str:
        """Why the settings lead to this verdict, or why there is none."""
        if self.verdict is not self._searched:
            return self.case.doubt
        if self.verdict is Verdict.UNDETERMINED:
            stopped = self.report.exploration.stopped
            size = self.case.plan.protocol.nodes
            if stopped is None:
                # All was explored, and a bound of the scope leaves something open.
                return ""
            said = (
                f"No violation was found, but the search of {amount(size, 'nodes')} did not finish"
            )
            if stopped.kind == "time":
                return f"{said} within {stopped.amount:.10g} s: raise --time-limit."
            return f"{said}: {stopped}."
        return configuration.explain(self.case.plan.values(), self.verdict is Verdict.HOLDS)

    def hosts(self, configuration: Configuration) -> dict[str, str]:
        """The host names of the processes in the displayed run; {} if the files do not give them."""
        return configuration.host_names(self.report.system.ids)


@attrs.frozen
class Sweep:
    """The findings, one per case, in the order of the cases."""

    choices: tuple[Choice, ...]
    findings: tuple[Finding, ...]

    @property
    def verdict(self) -> Verdict:
        """The verdict of all cases if they agree; otherwise it depends on the open choices."""
        return self._verdicts.verdict

    @property
    def _verdicts(self) -> Verdicts:
        return Verdicts(self.choices, [(f.case.values, f.verdict) for f in self.findings])

    @property
    def exit_code(self) -> int:
        """The exit code that says so; interruptions and failures come before verdicts."""
        codes = {finding.exit_code for finding in self.findings}
        if len(codes) == 1 or codes - {*EXIT.values(), STUCK}:
            return max(codes)
        same = [f.exit_code for f in self.findings if f.verdict is self.verdict]
        return max(same, default=EXIT[Verdict.UNDETERMINED])

    @property
    def shown(self) -> Finding:
        """The finding worth showing: the first violated one, else that of the largest cluster."""
        violated = (f for f in self.findings if f.verdict is Verdict.VIOLATED)
        largest = max(self.findings, key=lambda finding: finding.case.plan.protocol.nodes)
        return next(violated, largest)

    def answer(self) -> str:
        """A sentence on the verdict for each value, and on how to specify the value; "" if no
        choice was open."""
        return self._verdicts.answer()


def cases_of(
    configuration: Configuration,
    values: Mapping[str, Any],
    plan: Callable[[Mapping[str, Any]], Plan],
) -> tuple[Case, ...]:
    """Every cluster that the configuration allows.

    Args:
        values: Of the parameters that are decided.
        plan: How a cluster with these parameters is checked.
    """
    cases = []
    for combination in product(*(choice.values for choice in configuration.open)):
        open = dict(zip([c.knob for c in configuration.open], combination, strict=True))
        whole = plan({**values, **open})
        stand_in = configuration.stand_in(whole.values())
        smaller = None
        if stand_in:
            smaller = Smaller(plan({**stand_in.knobs}), stand_in.proves, stand_in.why)
        cases.append(Case(open, whole, smaller, configuration.doubt))
    return tuple(cases)


def sweep(
    choices: tuple[Choice, ...],
    cases: Sequence[Case],
    progress: Progress | None = None,
    begun: float | None = None,
) -> Sweep:
    """Check every case, small clusters first, within the time that one check may take.

    begun: the moment, as `monotonic` tells it, from which that counts; now if not given.
    """
    request = cases[0].plan.request
    limits = request.limits
    if limits.seconds is None and request.checkpoints is None:
        limits = attrs.evolve(limits, seconds=SECONDS)
    begun = monotonic() if begun is None else begun
    found: dict[int, Finding] = {}
    order = sorted(range(len(cases)), key=lambda number: cases[number].cost)
    for done, number in enumerate(order):
        share = limits
        until = None
        if limits.seconds is not None:
            now = monotonic()
            until = now + (begun + limits.seconds - now) / (len(cases) - done)
        if {Verdict.HOLDS, Verdict.VIOLATED} <= {finding.verdict for finding in found.values()}:
            # The verdicts already differ, so large cases can only refine the answer.
            share = attrs.evolve(share, states=limits.states or STATES_FOR_DETAIL)
        found[number] = _check(cases[number], share, until, progress)
        if found[number].report.exploration.interrupted:
            break
    return Sweep(choices, tuple(found[number] for number in sorted(found)))


def _check(case: Case, limits: Limits, until: float | None, progress: Progress | None) -> Finding:
    """Check one case, with the smaller cluster that tells something of it, until this moment."""

    def within(share: float = 1.0) -> Limits:
        if until is None:
            return limits
        return attrs.evolve(limits, seconds=round(max(share * (until - monotonic()), LEAST), 1))

    smaller = case.smaller
    if smaller and smaller.proves:
        report = check(smaller.plan.searched(limits=within(HALF)), progress)
        if report.verdict is Verdict.VIOLATED:
            return Finding(case, report, smaller)
    last = not smaller or smaller.proves
    plan = case.plan.searched(limits=within(1.0 if last else HALF))
    if smaller and plan.request.has_levels and plan.walkable_only:
        walks = attrs.evolve(plan.request.limits, walks=WALKS_OF_LARGE)
        plan = plan.searched(
            search="random", workers=1, limits=walks, reduce_when_large=frozenset()
        )
    report = check(plan, progress)
    if smaller and not smaller.proves and report.verdict is Verdict.UNDETERMINED:
        right = check(smaller.plan.searched(limits=within()), progress)
        if right.verdict is Verdict.HOLDS:
            return Finding(case, report, smaller)
    return Finding(case, report)
