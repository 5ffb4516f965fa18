"""Collects one finding for each symptom of a hunt, and divides the time for shortening among them."""

from collections.abc import Callable, Iterator
from itertools import count
from math import inf
from time import monotonic

from splitbrain.search.hunt.findings import Investigation, StopTest
from splitbrain.search.hunt.hunter import Finding, Hunter
from splitbrain.search.repeating import panic_in, step_text
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.spec.panics import NO_PANIC, is_panic_group, no_panic
from splitbrain.spec.properties import Property
from splitbrain.spec.recovery import RECOVERS, is_stall_group, recovers

#: The most groups of panics that are reported. Their texts may contain data, and so all differ.
MAX_PANIC_GROUPS = 10
#: The share of the remaining time for shortening that a new finding gets at once. An interrupted hunt
#: then has readable traces, and time is left for later findings.
FIRST_PASS_SHARE = 0.2


class Findings:
    """The confirmed findings, by the name of their property or group."""

    def __init__(self, watchdog: Watchdog, shortening_seconds: float) -> None:
        self._watchdog = watchdog
        self._seconds_left = shortening_seconds
        self._investigations: dict[str, Investigation] = {}

    def __iter__(self) -> Iterator[str]:
        return iter(self._investigations)

    def __len__(self) -> int:
        return len(self._investigations)

    def __contains__(self, name: object) -> bool:
        """Whether another finding of this name would add nothing."""
        if name in self._investigations:
            return True
        if NO_PANIC not in str(name).split()[:-1]:
            return False
        panics = [other for other in self if NO_PANIC in other.split()[:-1]]
        return len(panics) >= MAX_PANIC_GROUPS

    def add(self, hunter: Hunter, name: str, finding: Finding) -> None:
        """Confirm and shorten a finding of the hunter's latest walk. Raises UnrepeatedError."""
        investigation = Investigation(hunter, name, finding)
        investigation.confirm()
        self._investigations[name] = investigation
        self._spend(investigation.shorten, FIRST_PASS_SHARE)

    @property
    def reserved_seconds(self) -> float:
        """The part of the time limit that `finish_shortening` may still need."""
        is_finished = all(
            each.is_shortened and not each.wants_other_walks
            for each in self._investigations.values()
        )
        if is_finished or self._seconds_left == inf:
            return 0
        return max(self._seconds_left, 0)

    @property
    def lacked_time(self) -> bool:
        """Whether some trace may still have steps that could be removed."""
        return not all(each.is_shortened for each in self._investigations.values())

    def finish_shortening(self) -> None:
        """Divide the remaining time equally."""
        investigations = self._investigations.values()
        self._spend_equally([each.shorten for each in investigations if not each.is_shortened])
        self._spend_equally([e.try_other_walks for e in investigations if e.wants_other_walks])

    def _spend_equally(self, tasks: list[Callable[[StopTest], None]]) -> None:
        for done, task in enumerate(tasks):
            self._spend(task, 1 / (len(tasks) - done))

    def _spend(self, task: Callable[[StopTest], None], share: float) -> None:
        begun = monotonic()
        deadline = begun + share * self._seconds_left

        def must_stop() -> bool:
            return self._watchdog.is_aborted() or monotonic() >= deadline

        task(must_stop)
        self._seconds_left -= monotonic() - begun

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
        shown_stalls = set()
        findings = {}
        for name, investigation in self._investigations.items():
            finding = investigation.result
            if is_panic_group(name):
                name = next(panic_names)
                reported[no_panic(name)] = None
            elif is_stall_group(name) and finding.stall:
                # A report shows the first ending that fails, in which two groups may coincide.
                if finding.stall.group in shown_stalls:
                    continue
                shown_stalls.add(finding.stall.group)
                name = requested.pop(0) if requested else next(stall_names)
                reported[recovers(name)] = None
            findings[name] = finding
        return tuple(reported), findings


def _numbered(first: str, taken: set[str]) -> Iterator[str]:
    for number in count(1):
        name = first if number == 1 else f"{first}_{number}"
        if name not in taken:
            yield name


def describe_unrepeated(hunter: Hunter, name: str, finding: Finding | None, objection: str) -> str:
    """A finding of the latest walk that did not repeat: its property, its panic and the difference."""
    subject, _, _ = name.partition(" ")
    if finding and finding.failure:
        objection = f"{step_text(finding.run, len(finding.run) - 1)} failed: {finding.failure.what}"
    elif finding:
        _, last_state = (finding.stall or finding).run[-1]
        if panic := panic_in(hunter.testbed(finding.settings).system, last_state):
            subject += f" ({panic})"
    first_line, _, _ = objection.partition("\n")
    return f"{subject}: {first_line}"
