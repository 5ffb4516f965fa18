"""Runs as text (`NAME.trace`): one step on each line, for people, diffs and `replay`.

A schedule holds no states, because the model determines them. Its head is TOML in the words of a
catalogue, and ends with an empty line. Then come the steps, as they are told in the terminal:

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

Where one event could have had several outcomes, the end of the line says which it had: `[→ n1 Yes]`.
The head of a run that ends in a trap also has `trapped`, the step after which the property is out of
reach, and `loop`, the step after which all is as it is again after the last one, if it ever is; or
`bounds`, whose limits the run comes to, if the trap is only suspected. The lasso of a liveness property
also has `epoch_shift`, by which its loop raises every epoch; that is 0 in a model without `Epoch`.
"""

import builtins
import re
import tomllib
from collections.abc import Mapping, Sequence, Sized
from itertools import count
from pathlib import Path
from typing import Any

from attrs import field, frozen

from splitbrain.traces import itf
from splitbrain.traces.errors import TraceError
from splitbrain.traces.files import read_text
from splitbrain.traces.itf_reader import Node, read_harness, read_trap
from splitbrain.traces.plain import MODEL_ERROR, NOTHING, short
from splitbrain.traces.story import action_text
from splitbrain.traces.trace import Action, State, Trace, Trap

#: The prefix of a partition's line.
CUT = "partition: "
#: The format version. A file without a `version` key has version 1.
VERSION = 1
_KEYS = (
    "model",
    "set",
    "default",
    "world",
    "harness",
    "property",
    "reason",
    "trapped",
    "loop",
    "bounds",
    "epoch_shift",
)


@frozen
class Schedule:
    """The events of a run in their order, and of which run.

    model: the name under which `splitbrain check` finds it. knobs: all of them, `nodes` included, as a
    catalogue writes them. world: its rules, and its budgets that are not 0. property, reason: the
    property that the last state decides, and why; "" if the run claims nothing.
    start: which initial state, where there are several. steps: their
    lines. trap: where the run ends in one.
    """

    model: str
    knobs: Mapping[str, Any]
    world: Mapping[str, Any]
    property: str
    reason: str
    start: str
    steps: tuple[str, ...]
    trap: Trap | None = None
    #: As in `Trace`.
    harness: Mapping[str, Any] = field(factory=dict)

    @builtins.property
    def length(self) -> int:
        """The number of steps."""
        return len(self.steps)


def event_line(action: Action, lanes: tuple[str, ...], blocked: Sized = ()) -> str:
    """An event as a schedule writes it, whatever came of it. blocked: as for `action_text`."""
    text = action_text(action, lanes, blocked)
    return one_line(f"{text}: {action.note}" if action.process and action.note else text)


def with_choice(line: str, choice: str) -> str:
    """The line of a step. choice: which outcome of the event it is, where there could be several."""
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


def dump(trace: Trace) -> str:
    """The text of a `.trace` file; equal traces give equal text."""
    known = {name: "none" if value == NOTHING else value for name, value in trace.knobs.items()}
    world = {name: value for name, value in trace.scope.items() if value and name != "nodes"}
    nodes = {"nodes": trace.scope["nodes"]} if "nodes" in trace.scope else {}
    head: dict[str, Any] = {
        "version": VERSION,
        "model": trace.model,
        "set": nodes | {name: known[name] for name in trace.chosen},
        "default": {name: value for name, value in known.items() if name not in trace.chosen},
        "world": world,
    }
    if trace.harness:
        head["harness"] = dict(trace.harness)
    if trace.property:
        head |= {"property": trace.property, "reason": trace.reason}
    if trace.trap is not None:
        head["trapped"] = trace.trap.first
        if trace.trap.loop is not None:
            head["loop"] = trace.trap.loop
        if trace.trap.bounds:
            head["bounds"] = list(trace.trap.bounds)
        if trace.trap.fair:
            head["epoch_shift"] = trace.trap.shift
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
    """The schedule in the text of a `.trace` file; `name` is what errors call the file."""
    head, _, body = text.replace("\r\n", "\n").partition("\n\n")
    try:
        document = Node(name, "", tomllib.loads(head))
    except tomllib.TOMLDecodeError as error:
        raise TraceError(f"{name}: not a trace: its header is not TOML: {error}") from None
    except (ValueError, RecursionError):
        raise TraceError(f"{name}: not a trace: its header has an invalid value") from None
    document.check_version(VERSION)
    for key in document.value:
        if key not in (*_KEYS, "version"):
            raise document.wrong(f"unknown key {key!r}: the header accepts {', '.join(_KEYS)}")
    knobs = document.at("set").record() | document.at("default").record()
    steps = _steps(body, name, head.count("\n") + 3)
    start = steps.pop(0, "")
    # A run without a claim has neither key.
    claims = {"property", "reason", "trapped"} & document.value.keys()
    claim, reason = (document.at(key).string() if claims else "" for key in ("property", "reason"))
    if claim == MODEL_ERROR and not steps:
        raise document.wrong("must have the step at which the model fails")
    return Schedule(
        model=document.at("model").string(),
        knobs=knobs,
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
    )


def _steps(body: str, name: str, first: int) -> dict[int, str]:
    """The lines of the steps by their numbers, which follow each other."""
    steps: dict[int, str] = {}
    for number, line in enumerate(body.splitlines(), first):
        match = re.fullmatch(r" *([0-9]{1,9}) +(\S.*)", line)
        expected = max(steps, default=0) + 1
        if match is None or (int(match[1]) != expected and (steps or match[1] != "0")):
            raise TraceError(
                f"{name}:{number}: must be step {expected}, as in '{expected}  n1 crash'"
            )
        steps[int(match[1])] = one_line(match[2])
    return steps
