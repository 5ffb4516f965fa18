"""The `.trace` format: the events of a run, one on each line, for reading, diffs and `replay`.

A schedule has no states, because the model computes them. Its header is TOML with the keys of a
catalogue row, and ends with an empty line. The steps follow, as the terminal shows them:

    version = 1
    model = "bully"
    set = {nodes = 3, votes = "off"}
    default = {elections = 1}
    world = {timing = "asynchronous", crashes = 1}
    property = "one_leader"
    reason = "n1 and n2 both believe that they lead"

     1  n1 election_timeout
     2  n2 Election ← n1 (gen 2)
     3  n2 crash

If an event has several outcomes, the end of its line names the one taken: `[→ n1 Yes]`.
docs/reference/counterexample.md describes the optional keys of the header.
"""

import builtins
import re
import tomllib
from collections.abc import Mapping, Sequence, Sized
from itertools import count
from pathlib import Path
from typing import Any

from attrs import evolve, field, frozen

from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats import itf
from splitbrain.traces.formats.files import read_text
from splitbrain.traces.formats.itf_reader import ItfNode, read_harness, read_names, read_trap
from splitbrain.traces.plain import MODEL_ERROR, NOTHING, short
from splitbrain.traces.trace import Action, State, Trace, Trap
from splitbrain.traces.wording.actions import action_text

#: The prefix of a partition's line.
CUT = "partition: "
#: The newest format version, which adds `display_names`. Other files are written as version 1, which
#: is also that of a file without a `version` key.
VERSION = 2
_KEYS = (
    "model",
    "set",
    "default",
    "world",
    "harness",
    "display_names",
    "property",
    "expression",
    "reason",
    "symptom",
    "trapped",
    "loop",
    "bounds",
    "epoch_shift",
)


@frozen
class Schedule:
    """The content of a `.trace` file."""

    #: The name under which `splitbrain check` finds the model.
    model: str
    #: All parameters, including `nodes`.
    knobs: Mapping[str, Any]
    #: The rules of the fault model, and its budgets that are not 0.
    world: Mapping[str, Any]
    #: The property that the last state decides; "" if the run claims nothing.
    property: str
    reason: str
    #: Identifies the initial state, if there are several.
    start: str
    #: The line of each step.
    steps: tuple[str, ...]
    trap: Trap | None = None
    #: As in `Trace`.
    harness: Mapping[str, Any] = field(factory=dict)
    #: In a folder of findings: what a hunt compares besides the reason.
    symptom: str = ""
    #: As in `Trace`.
    expression: str = ""
    #: As in `Trace`, but not yet checked against the processes.
    display_names: Mapping[str, str] = field(factory=dict)

    @builtins.property
    def length(self) -> int:
        """The number of steps."""
        return len(self.steps)


def event_line(action: Action, lanes: tuple[str, ...], blocked: Sized = ()) -> str:
    """The line of an event, without its outcome.

    Args:
        blocked: As for `action_text`.
    """
    if action.envelope:
        action = evolve(action, envelope=action.envelope.stored)
    text = action_text(action, lanes, blocked)
    return one_line(f"{text}: {action.note}" if action.process and action.note else text)


def with_choice(line: str, choice: str) -> str:
    """The line of a step.

    Args:
        choice: Which outcome of the event it is, where there could be several.
    """
    return f"{line} [{choice}]" if choice else line


def choices(outcomes: Sequence[tuple[Action, State]]) -> list[str]:
    """Labels that distinguish the outcomes of an event: by messages, respondents or next state."""
    sent = [sent_text(action) for action, _ in outcomes]
    heard = [heard_text(action) for action, _ in outcomes]
    ends = differences([after.processes.get(str(action.process), {}) for action, after in outcomes])
    return next(texts for texts in (sent, heard, ends) if len({*texts}) == len(outcomes))


def differences(records: Sequence[Mapping[str, Any]]) -> list[str]:
    """Labels that distinguish records: the fields in which they differ, or else their number."""
    names = [name for name in records[0] if any(r.get(name) != records[0][name] for r in records)]
    texts = [", ".join(f"{name} {short(r.get(name, NOTHING))}" for name in names) for r in records]
    if len(set(texts)) < len(texts):
        return [f"{number} of {len(records)}" for number in range(1, len(records) + 1)]
    return [one_line(text) for text in texts]


def heard_text(action: Action) -> str:
    """Describe an outcome by the processes that replied."""
    return f"hears {' '.join(action.reads) or 'nobody'}"


def sent_text(action: Action) -> str:
    """Describe an outcome by the messages sent."""
    receivers: dict[str, list[str]] = {}
    for envelope in action.sends:
        receivers.setdefault(short(envelope.message), []).append(envelope.dst)
    return one_line(
        ", ".join(f"→ {' '.join(names)} {message}" for message, names in receivers.items())
        or "nothing"
    )


def one_line(text: str) -> str:
    """Collapse all whitespace to single spaces."""
    return " ".join(text.split())


def dump(trace: Trace, symptom: str = "") -> str:
    """The text of a `.trace` file; equal traces give equal text."""
    head = _head(trace, symptom)
    start, *steps = trace.steps
    lines = [
        with_choice(event_line(step.action, trace.lanes, step.state.blocked), step.choice)
        for step in steps
        if step.action is not None
    ]
    if start.choice:
        lines.insert(0, one_line(start.choice))
    width = len(str(len(steps))) + 1
    first = 0 if start.choice else 1
    body = "".join(f"{number:>{width}}  {line}\n" for number, line in zip(count(first), lines))
    text = f"{_toml(head)}\n{body}"
    # A trace that cannot be read again is better refused now than when it is replayed.
    load(text)
    return text


def _head(trace: Trace, symptom: str) -> dict[str, Any]:
    """The settings and the claim, which precede the steps."""
    known = {name: "none" if value == NOTHING else value for name, value in trace.knobs.items()}
    world = {name: value for name, value in trace.scope.items() if value and name != "nodes"}
    nodes = {"nodes": trace.scope["nodes"]} if "nodes" in trace.scope else {}
    head: dict[str, Any] = {
        "version": VERSION if trace.display_names else 1,
        "model": trace.model,
        "set": nodes | {name: known[name] for name in trace.chosen if name in known},
        "default": {name: value for name, value in known.items() if name not in trace.chosen},
        "world": world,
    }
    if trace.harness:
        head["harness"] = dict(trace.harness)
    if trace.display_names:
        head["display_names"] = dict(trace.display_names)
    if trace.property:
        head |= {"property": trace.property, "reason": trace.reason}
    if trace.expression:
        head["expression"] = trace.expression
    if symptom:
        head["symptom"] = symptom
    if trace.trap is not None:
        head["trapped"] = trace.trap.first
        if trace.trap.loop is not None:
            head["loop"] = trace.trap.loop
        if trace.trap.bounds:
            head["bounds"] = list(trace.trap.bounds)
        if trace.trap.fair:
            head["epoch_shift"] = trace.trap.shift
    return head


def _toml(head: Mapping[str, Any]) -> str:
    # Imported late: it takes longer than to draw a picture.
    import tomlkit

    document = tomlkit.document()
    for key, value in head.items():
        if isinstance(value, dict):
            document[key] = tomlkit.inline_table()
            document[key].update(value)
        else:
            document[key] = value
    return tomlkit.dumps(document)


def read(path: Path | str) -> Schedule | Trace:
    """Read a file with a schedule, or with a trace in the Informal Trace Format, which is JSON."""
    text = read_text(path)
    name = str(path)
    return itf.load(text, name) if text.lstrip()[:1] in ("{", "[") else load(text, name)


def load(text: str, name: str = "the trace") -> Schedule:
    """The schedule in the text of a `.trace` file; errors refer to the file by `name`."""
    head, _, body = text.replace("\r\n", "\n").partition("\n\n")
    try:
        document = ItfNode(name, "", tomllib.loads(head))
    except tomllib.TOMLDecodeError as error:
        raise TraceError(f"{name}: not a trace: its header is not TOML: {error}") from None
    except ValueError, RecursionError:
        raise TraceError(f"{name}: not a trace: its header has an invalid value") from None
    document.check_version(VERSION)
    for key in document.value:
        if key not in (*_KEYS, "version"):
            raise document.wrong(f"unknown key {key!r}: the header accepts {', '.join(_KEYS)}")
    parameters = document.at("set").record() | document.at("default").record()
    steps = _steps(body, name, head.count("\n") + 3)
    start = steps.pop(0, "")
    # A run without a claim has neither key.
    claims = {"property", "reason", "trapped"} & document.value.keys()
    claim = document.at("property").string() if claims else ""
    reason = document.at("reason").string() if claims else ""
    if claim == MODEL_ERROR and not steps:
        raise document.wrong("must have the step at which the model fails")
    return Schedule(
        model=document.at("model").string(),
        knobs=parameters,
        world=document.at("world").record(),
        property=claim,
        reason=reason,
        start=start,
        steps=tuple(steps.values()),
        trap=read_trap(
            document.maybe("trapped"),
            document.maybe("loop"),
            document.maybe("bounds"),
            len(steps),
            document.maybe("epoch_shift"),
        ),
        harness=read_harness(document.maybe("harness")),
        symptom=document.at("symptom").string() if "symptom" in document.value else "",
        expression=document.at("expression").string() if "expression" in document.value else "",
        display_names=read_names(document.maybe("display_names")),
    )


def _steps(body: str, name: str, first: int) -> dict[int, str]:
    """The lines of the steps by their numbers, which follow each other."""
    steps: dict[int, str] = {}
    for number, line in enumerate(body.splitlines(), first):
        if not line.strip():
            continue
        match = re.fullmatch(r" *([0-9]{1,9}) +(\S.*)", line)
        expected = next(reversed(steps), 0) + 1
        if match is None or (int(match[1]) != expected and (steps or match[1] != "0")):
            raise TraceError(
                f"{name}:{number}: must be step {expected}, as in '{expected}  n1 crash'"
            )
        steps[int(match[1])] = one_line(match[2])
    return steps
