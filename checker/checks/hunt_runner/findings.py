"""Collects the distinct findings of a hunt, and divides the time for shortening among them."""

from collections.abc import Callable, Iterator
from itertools import count
from math import inf
from time import monotonic

from splitbrain.search.hunt.causes import Causes, Sighting
from splitbrain.search.hunt.findings import Investigation, StopTest
from splitbrain.search.hunt.hunter import Hunter
from splitbrain.search.hunt.trial import Finding
from splitbrain.search.hunt_outcome import Unrepeated
from splitbrain.search.repeating import panic_in, step_text
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.spec.properties import Property
from splitbrain.spec.real_code.panics import NO_PANIC, is_panic_group, no_panic
from splitbrain.spec.real_code.recovery import RECOVERS, is_stall_group, recovers, stall_group
from splitbrain.spec.stored_values import stored_value

#: The most groups of panics that are reported. Their texts may contain data, and so all differ.
MAX_PANIC_GROUPS = 10
#: The share of the remaining time for shortening that a new finding gets at once. An interrupted hunt
#: then has readable traces, and time is left for later findings.
FIRST_PASS_SHARE = 0.2
#: The same for the violation of a safety property.
SAFETY_FIRST_PASS_SHARE = 0.5
#: The most findings that are shortened only to see whether they need more faults than an accepted one.
MAX_DOUBTFUL_FINDINGS = 30


class Findings:
    """The confirmed findings, by the name of their property or group."""

    def __init__(self, watchdog: Watchdog, shortening_seconds: float) -> None:
        self._watchdog = watchdog
        self._seconds_left = shortening_seconds
        #: Panics and stalls are found more often, and must not use up the time of a later violation.
        self._safety_seconds_left = shortening_seconds
        self._investigations: list[Investigation] = []
        self._causes: dict[str, Causes] = {}
        self._doubtful_findings = 0

    def __iter__(self) -> Iterator[str]:
        return (investigation.name for investigation in self._investigations)

    def __len__(self) -> int:
        return len(self._investigations)

    def __contains__(self, name: object) -> bool:
        """Whether this name has a finding, or is that of one panic too many."""
        if any(name == known for known in self):
            return True
        if not _is_panic(str(name)):
            return False
        panics = [other for other in self if _is_panic(other)]
        return len(panics) >= MAX_PANIC_GROUPS

    def add(self, hunter: Hunter, name: str, finding: Finding) -> None:
        """Confirm and shorten a finding of the hunter's latest walk. Raises UnrepeatedError."""
        is_doubtful = hunter.is_accepted(name, finding)
        if is_doubtful:
            self._doubtful_findings += 1
            if self._doubtful_findings > MAX_DOUBTFUL_FINDINGS:
                return
        investigation = Investigation(hunter, name, finding)
        investigation.confirm()
        if not is_doubtful:
            # It is reported even if the hunt is interrupted now.
            self._investigations.append(investigation)
        # A finding that is probably accepted must not use up that time either.
        is_safety = _is_safety(investigation) and not is_doubtful
        share = SAFETY_FIRST_PASS_SHARE if is_safety else FIRST_PASS_SHARE
        self._spend(investigation.shorten, share, is_safety=is_safety)
        if is_doubtful:
            self._investigations.append(investigation)
        if hunter.is_accepted(name, investigation.result, strictly=investigation.is_shortened):
            self._investigations.remove(investigation)
        elif is_stall_group(name) and not _is_panic(name):
            self._causes.setdefault(name, Causes()).add(investigation.ingredients)

    def suggests_another_cause(self, sighting: Sighting) -> bool:
        """Whether a walk has the symptom of a finding, but lacks the ingredients that it needs."""
        causes = self._causes.get(sighting.symptom)
        if causes is None:
            return False
        return causes.suggests_another(sighting.ingredients, is_shortened=sighting.is_shortened)

    @property
    def reserved_seconds(self) -> float:
        """The part of the time limit that `finish_shortening` may still need."""
        is_finished = all(
            each.is_shortened and not each.wants_other_walks for each in self._investigations
        )
        if is_finished or self._seconds_left == inf:
            return 0
        if any(_is_safety(each) and not each.is_shortened for each in self._investigations):
            return max(self._safety_seconds_left, 0)
        return max(self._seconds_left, 0)

    @property
    def lacked_time(self) -> bool:
        """Whether some trace may still have steps that could be removed."""
        return not all(each.is_shortened for each in self._investigations)

    def finish_shortening(self) -> None:
        """Spend the remaining time, first on the violations of safety properties."""
        self._remove_steps()
        worst_first = sorted(self._investigations, key=_is_safety, reverse=True)
        self._spend_equally(
            [each.try_other_walks for each in worst_first if each.wants_other_walks]
        )

    def continue_shortening(self) -> None:
        """Give saved runs the rest of the time limit, because no walk follows them."""
        self._seconds_left = self._watchdog.seconds_left()
        self._safety_seconds_left = self._seconds_left
        self._remove_steps()

    def _remove_steps(self) -> None:
        unfinished = [each for each in self._investigations if not each.is_shortened]
        # A short run needs little time, and leaves the rest of its share to the others.
        unfinished.sort(key=lambda each: len(each.result.run))
        self._spend_equally(
            [each.shorten for each in unfinished if _is_safety(each)], is_safety=True
        )
        self._spend_equally([each.shorten for each in unfinished if not _is_safety(each)])

    def _spend_equally(
        self, tasks: list[Callable[[StopTest], None]], *, is_safety: bool = False
    ) -> None:
        for done, task in enumerate(tasks):
            self._spend(task, 1 / (len(tasks) - done), is_safety=is_safety)

    def _spend(self, task: Callable[[StopTest], None], share: float, *, is_safety: bool) -> None:
        begun = monotonic()
        deadline = begun + share * (self._safety_seconds_left if is_safety else self._seconds_left)

        def must_stop() -> bool:
            return self._watchdog.is_aborted() or monotonic() >= deadline

        task(must_stop)
        spent = monotonic() - begun
        self._seconds_left -= spent
        if is_safety:
            self._safety_seconds_left -= spent

    def for_report(
        self, properties: tuple[Property, ...], taken_names: set[str]
    ) -> tuple[tuple[Property, ...], dict[str, Finding]]:
        """The properties with one more for each group, and the findings by their properties' names.

        taken_names: those of the adapter's own properties.
        """
        reported = dict.fromkeys(properties)
        requested = [prop.name for prop in properties if prop.kind == RECOVERS.kind]
        panic_names = _numbered(NO_PANIC, taken_names)
        stall_names = _numbered(RECOVERS.name, {*taken_names, *requested})
        findings = {}
        for investigation in self._distinct():
            name = investigation.name
            finding = investigation.result
            if is_panic_group(name):
                name = next(panic_names)
                reported[no_panic(name)] = None
            elif is_stall_group(name) and finding.stall:
                name = requested.pop(0) if requested else next(stall_names)
                reported[recovers(name)] = None
            findings[name] = finding
        return tuple(reported), findings

    def _distinct(self) -> list[Investigation]:
        """The findings without the stalls that have turned out to be variants of a simpler one."""
        distinct: list[Investigation] = []
        for new in self._investigations:
            if not any(_explains(old, new) for old in distinct):
                distinct = [old for old in distinct if not _explains(new, old)]
                distinct.append(new)
        return distinct


def _is_safety(investigation: Investigation) -> bool:
    return not (is_panic_group(investigation.name) or is_stall_group(investigation.name))


def _explains(simpler: Investigation, other: Investigation) -> bool:
    # On fresh nodes, a stall may have had another symptom than its name says.
    stall = simpler.result.stall
    other_stall = other.result.stall
    if stall is None or other_stall is None or stall.group != other_stall.group:
        return False
    return simpler.ingredients <= other.ingredients


def _is_panic(name: str) -> bool:
    """Whether a group is that of a panic, in a walk or in its recovery phase."""
    return is_panic_group(name.removeprefix(stall_group("")))


def _numbered(first: str, taken: set[str]) -> Iterator[str]:
    for number in count(1):
        name = first if number == 1 else f"{first}_{number}"
        if name not in taken:
            yield name


def unrepeated_finding(name: str, finding: Finding, objection: str) -> Unrepeated:
    """Describe the finding of a walk that did not repeat."""
    system = finding.testbed.system
    run = finding.run
    if finding.stall:
        run = (*run, *finding.stall.run[1:])
    subject, _, _ = name.partition(" ")
    if finding.failure:
        objection = f"{step_text(run, len(run) - 1)} failed: {finding.failure.what}"
    elif panic := panic_in(system, run[-1][1]):
        subject += f" ({panic})"
    first_line, _, _ = objection.partition("\n")
    settings = {parameter: stored_value(value) for parameter, value in finding.settings.items()}
    inputs = system.subject.exported_inputs(system.from_start(run))
    return Unrepeated(name, f"{subject}: {first_line}", settings, inputs)
