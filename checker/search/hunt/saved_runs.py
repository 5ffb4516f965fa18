"""Replays the finding of an earlier hunt, and compares the result with the failure that was saved."""

import re
from collections.abc import Mapping
from enum import Enum, auto
from typing import NamedTuple

import attrs

from splitbrain.errors import ModelError
from splitbrain.search.hunt.baseline import is_same_explanation, without_numbers
from splitbrain.search.hunt.hunter import Hunter
from splitbrain.search.hunt.recovery.phase import Stall
from splitbrain.search.hunt.trial import Finding
from splitbrain.search.hunt_outcome import SavedRun
from splitbrain.search.repeating import FRESH_NODE_TRIES, panic_in
from splitbrain.search.runs import Run
from splitbrain.semantics.system import System
from splitbrain.spec.clients import Linearizability
from splitbrain.spec.properties import Property
from splitbrain.spec.real_code.panics import NO_PANIC, is_panic_group, is_panic_name
from splitbrain.spec.real_code.recovery import RECOVERS, is_recovers_name
from splitbrain.traces.trace import SURVIVE


class ReplayOutcome(Enum):
    """What a saved run does now."""

    SAME_FAILURE = auto()
    OTHER_FAILURE = auto()
    NO_FAILURE = auto()
    NOT_FOLLOWED = auto()


class SavedRunResult(NamedTuple):
    """The result of a saved run. Its findings belong to the hunter's present testbed."""

    outcome: ReplayOutcome
    findings: Mapping[str, Finding]
    #: Why the run cannot be followed.
    obstacle: str = ""

    def describe(self, saved: SavedRun) -> str:
        """A note for the report."""
        result = {
            ReplayOutcome.SAME_FAILURE: "still fails",
            ReplayOutcome.OTHER_FAILURE: "now fails in another way",
            ReplayOutcome.NO_FAILURE: "does not fail now",
            ReplayOutcome.NOT_FOLLOWED: f"cannot be followed ({self.obstacle})",
        }[self.outcome]
        if saved.is_accepted and self.outcome is not ReplayOutcome.SAME_FAILURE:
            return f"{saved.file} {result}, so it accepts nothing"
        if self.outcome is ReplayOutcome.NOT_FOLLOWED:
            result += ": update the file, or delete it if a fix has made this run impossible"
        return f"the saved run {saved.file} {result}"


def replay(hunter: Hunter, saved: SavedRun) -> SavedRunResult:
    """Follow a saved run as far as possible. One that meets an obstacle has not been tested."""
    # Threaded code may diverge now and then.
    for _ in range(FRESH_NODE_TRIES):
        result = _replay_once(hunter, saved)
        if result.outcome is not ReplayOutcome.NOT_FOLLOWED:
            break
    return result


def _replay_once(hunter: Hunter, saved: SavedRun) -> SavedRunResult:
    # Two saved runs may end in one state, and a system remembers only one stall for it.
    hunter.renew()
    testbed = hunter.testbed(saved.settings)
    run, obstacle = saved.follow(testbed.system)
    claimed = _claimed_names(hunter, saved)
    # A run often violates several properties. Each has its own file, so the others are not new.
    found = hunter.replay(testbed, run, claimed)
    for name, finding in found.items():
        is_same = _is_saved_failure(hunter, saved, name, finding)
        if is_same or _was_saved_in_other_form(hunter, saved, name, finding):
            return SavedRunResult(ReplayOutcome.SAME_FAILURE, {name: finding})
    if found := hunter.replay(testbed, run, [prop.name for prop in hunter.properties]):
        return SavedRunResult(ReplayOutcome.OTHER_FAILURE, found)
    if not (claimed or is_panic_name(saved.property)):
        obstacle = f"this hunt does not check {saved.property}"
    if obstacle:
        return SavedRunResult(ReplayOutcome.NOT_FOLLOWED, {}, obstacle)
    return SavedRunResult(ReplayOutcome.NO_FAILURE, {})


def _was_saved_in_other_form(hunter: Hunter, saved: SavedRun, name: str, finding: Finding) -> bool:
    """Whether the failure is the saved one if its explanation prints the views in another form."""
    present = finding.testbed.system
    subject = present.subject
    # The other properties may raise in that form.
    claimed = [prop for prop in hunter.properties if prop.name in _claimed_names(hunter, saved)]
    for form in saved.view_forms(present.views(finding.run[0][1])):
        model = subject.with_harness(attrs.evolve(subject.harness, view_form=form))
        system = System.checking(model, present.environment, claimed)
        try:
            if _fails_as_saved(system, claimed, saved, name):
                return True
        except ModelError:
            # The property is not written for this form.
            continue
        finally:
            system.subject.close()
    return False


def _fails_as_saved(system: System, claimed: list[Property], saved: SavedRun, name: str) -> bool:
    hunter = Hunter(lambda **settings: system, claimed, seed=0)
    testbed = hunter.testbed(saved.settings)
    run, _ = saved.follow(system)
    finding = hunter.replay(testbed, run, [prop.name for prop in claimed]).get(name)
    return finding is not None and _is_saved_failure(hunter, saved, name, finding)


def _claimed_names(hunter: Hunter, saved: SavedRun) -> list[str]:
    names = [prop.name for prop in hunter.properties if prop.name == saved.property]
    if not names and is_recovers_name(saved.property):
        return [prop.name for prop in hunter.properties if prop.kind == RECOVERS.kind]
    return names


def symptom_of(system: System, run: Run, stall: Stall | None) -> str:
    """The facts that identify a failure, but are not in its explanation."""
    _, state = (stall.run if stall else run)[-1]
    if panic := panic_in(system, state):
        return system.subject.raising_line(panic)
    if stall is None:
        return ""
    if stall.goal_reason:
        return f"{stall.group}: {without_numbers(stall.goal_reason)}"
    return stall.group


def _is_saved_failure(hunter: Hunter, saved: SavedRun, name: str, finding: Finding) -> bool:
    system = hunter.testbed(finding.settings).system
    # Files of --out and of release 0.6.0 have no symptom.
    if saved.symptom and saved.symptom != symptom_of(system, finding.run, finding.stall):
        return False
    if finding.stall:
        return _is_saved_stall(saved, finding.stall)
    if is_panic_group(name):
        _, is_panic, message = saved.reason.partition(" panics: ")
        return bool(is_panic) and _panic_text(message) == _panic_text(name.removeprefix(NO_PANIC))
    prop = next(prop for prop in hunter.properties if prop.name == name)
    reason = hunter.reason(prop, finding)
    if isinstance(prop, Linearizability):
        # Its numbers are the values, which show the kind of anomaly.
        return reason == saved.reason
    return is_same_explanation(without_numbers(reason), without_numbers(saved.reason))


def _is_saved_stall(saved: SavedRun, stall: Stall) -> bool:
    if stall.stage == SURVIVE:
        return _panic_text(stall.text) == _panic_text(saved.reason)
    first_clause, _, _ = saved.reason.partition(";")
    return first_clause.endswith(f" did not {stall.stage}")


def _panic_text(message: str) -> str:
    """The first line without numbers and folders, which change with every edit or checkout."""
    first_line, _, _ = message.strip().partition("\n")
    first_line = re.sub(r"\S*[/\\](?=[^\s/\\]+:\d)", "", first_line)
    return re.sub(r"(0x[0-9a-f]+|\d|#)+", "#", first_line)
