"""Orders the findings of a hunt for its report, and groups those that look alike."""

import re
from collections.abc import Hashable, Mapping
from enum import IntEnum

from splitbrain.search.hunt.trial import Finding
from splitbrain.search.repeating import panic_in, step_text
from splitbrain.spec.real_code.panics import panic_group


class Severity(IntEnum):
    """The order in which findings are reported."""

    SAFETY = 0
    PANIC = 1
    STALL = 2


def grouped(findings: Mapping[str, Finding]) -> tuple[tuple[str, ...], ...]:
    """The names of findings, the worst and shortest first, with those that look alike together.

    Only the text of a report uses the groups. Each finding is saved and accepted by itself.
    """

    def rank(name: str) -> tuple[int, bool, int]:
        finding = findings[name]
        # A trace lacks the steps of its recovery phase, so a panic in a walk is easier to read.
        return _severity(finding), finding.stall is not None, len(finding.run)

    groups: dict[Hashable, list[str]] = {}
    for name in sorted(findings, key=rank):
        groups.setdefault(_appearance(findings[name]), []).append(name)
    return tuple(map(tuple, groups.values()))


def _appearance(finding: Finding) -> Hashable:
    """The exception, the stage that a cluster misses, or else the steps of the run."""
    if panic := _panic_of(finding):
        # The message of a Python exception often has data, but its class and line do not.
        raised = re.match(r".+?\.py:\d+: \w+", panic)
        return raised[0] if raised else panic_group(panic)
    if finding.stall:
        return finding.stall.stage
    return tuple(step_text(finding.run, step) for step in range(1, len(finding.run)))


def _panic_of(finding: Finding) -> str:
    if finding.failure:
        return ""
    _, state = (finding.stall.run if finding.stall else finding.run)[-1]
    return panic_in(finding.system or finding.testbed.system, state)


def _severity(finding: Finding) -> Severity:
    if _panic_of(finding):
        return Severity.PANIC
    return Severity.STALL if finding.stall else Severity.SAFETY
