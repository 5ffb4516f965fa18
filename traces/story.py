"""The content of a trace's diagram, derived from its states and actions.

`story` works out the rows, cells, message flights, partitions, leader bands and outages once; the
layout, the table and any other renderer only decide how they look.
"""

import re
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Mapping, Sized
from itertools import groupby
from operator import attrgetter
from typing import Literal, TypeVar

from attrs import evolve, frozen

from splitbrain.traces.changes import known, value_text
from splitbrain.traces.characters import printable
from splitbrain.traces.comparison_text import condition, fixed_text
from splitbrain.traces.messages import MESSAGE_LOST, Fate, Flight, flights
from splitbrain.traces.naming import with_roles, without_folder
from splitbrain.traces.partitions import Link, Pair, Partition, cut_links, order_lanes, partitions
from splitbrain.traces.partitions import label as cut_label
from splitbrain.traces.plain import order, short
from splitbrain.traces.scope import scope_text
from splitbrain.traces.trace import (
    Action,
    ClientOperation,
    Ending,
    Envelope,
    Explanation,
    KnownBug,
    RecoveryPhase,
    State,
    Trace,
    Trap,
)

Mark = Literal["dot", "crash", "restart", "pause", "resume"]

#: A diagram omits the fields that no view shows if a process has more changes than this in a step.
MANY_CHANGES = 5

#: The text for each mark of a fault.
MARKS: Mapping[Mark | None, str] = {
    "crash": "down",
    "restart": "up",
    "pause": "paused",
    "resume": "resumed",
}


@frozen
class Sent:
    """One message to one or more processes, with the same fate."""

    text: str
    lost: bool


@frozen
class Cell:
    """The content of one row of one lane."""

    lane: str
    row: int
    #: The symbol on the lifeline; None if the lane only changes along with another.
    mark: Mark | None = None
    title: str = ""
    note: str = ""
    #: The message that a delivery consumed. One that is too long to be written out again stands in
    #: full where it was sent: in the row `told`.
    received: str = ""
    told: int | None = None
    #: The label of a band that begins here.
    leads: str = ""
    #: All of them.
    changes: tuple[str, ...] = ()
    sent: tuple[Sent, ...] = ()
    #: The changes that a diagram has room for.
    shown: tuple[str, ...] = ()
    #: A summary of the messages that are left out of `sent`.
    folded: str = ""
    #: The action of a refined specification, in words.
    abstract: str = ""
    #: The outcome with the fix, if it differs.
    fixed: str = ""
    #: The file and line of the handler.
    location: str = ""


@frozen
class Banner:
    """An event of the network in a row, rather than of a process."""

    row: int
    kind: str
    text: str


@frozen
class Span:
    """A state of a lane that lasts from row `first` to row `last`."""

    lane: str
    first: int
    last: int
    label: str


@frozen
class Read:
    """A process that looked at the state of another."""

    row: int
    reader: str
    lane: str
    #: Whether the step changed that, too.
    changed: bool
    #: A one-way cut let its request through and blocked the reply.
    unanswered: bool = False


@frozen
class Story:
    """All that a picture shows. The lanes are in the order in which they are drawn."""

    title: str
    settings: tuple[str, ...]
    lanes: tuple[str, ...]
    rows: int
    cells: tuple[Cell, ...]
    banners: tuple[Banner, ...]
    flights: tuple[Flight, ...]
    partitions: tuple[Partition, ...]
    links: tuple[Link, ...]
    bands: tuple[Span, ...]
    down: tuple[Span, ...]
    paused: tuple[Span, ...]
    reads: tuple[Read, ...]
    culprits: tuple[str, ...]
    property: str
    sentence: str
    reason: str
    trap: Trap | None
    ends: Ending
    explanation: Explanation
    operations: tuple[ClientOperation, ...]
    recovery: RecoveryPhase | None
    folded_rows: frozenset[int] = frozenset()
    bug: KnownBug | None = None
    #: The initial cells of the lanes that are not drawn.
    idle: tuple[Cell, ...] = ()

    def marks(self) -> dict[str, set[int]]:
        """The marked rows, by what is known about them. None need hold the wrong rule."""
        if self.ends == "open":
            return {}
        found = self.explanation
        last = self.rows - 1
        written = {row for row, _, _ in found.changes}
        values = "the values of the goal" if self.ends == "reached" else "the conflicting values"
        # A model may lose its state at the restart instead of the crash.
        restarts = {(span.lane, span.last + 1) for span in self.down if span.first in found.faults}
        losses = {c.row for c in self.cells if c.changes and (c.lane, c.row) in restarts}
        differing = {each.step for each in found.differences if each.kind != "later"}
        marks = {
            f"where {values} were written": written,
            "the faults that the run needs": {*found.faults, *losses},
            f"what differs {condition(found.comparison)}": differing,
        }
        if self.trap is not None:
            marks["from where the goal is missed"] = {self.trap.first}
        elif self.ends == "violated" and not (self.recovery or (written and found.at_rest)):
            marks["the last step"] = {last} - written
            if not found.rows:
                leading = (b for b in self.bands if b.last == last and b.lane in self.culprits)
                marks["where the named nodes began to lead"] = {band.first for band in leading}
        return {meaning: rows - {0} for meaning, rows in marks.items() if rows - {0}}

    def deciding(self) -> set[int]:
        """All marked rows."""
        return set().union(*self.marks().values())

    def repeated(self) -> range:
        """The rows that repeat for ever."""
        loop = None if self.trap is None else self.trap.loop
        return range(0) if loop is None else range(loop + 1, self.rows)

    def ending(self) -> str:
        """A description of the trap in which the run ends; "" if there is none."""
        if self.trap is None:
            return ""
        since = f"after step {self.trap.first}" if self.trap.first else "from the start"
        rows = self.repeated()
        last = self.rows - 1
        if self.trap.bounds:
            names = ", ".join(self.trap.bounds)
            return f"possibly unreachable {since}; the trace ends at the limit of {names}"
        if len(rows) > 1:
            then = f"steps {rows[0]} to {last} repeat forever"
        elif rows:
            then = f"step {last} repeats forever"
        elif self.trap.fair:
            then = f"no fair step is enabled after step {last}, so nothing more need happen"
        elif self.trap.first == last:
            then = "no event is enabled"
        else:
            then = f"no event is enabled after step {last}"
        if self.trap.shift:
            then += f", with every term raised by {self.trap.shift}"
        return f"violated: {then}" if self.trap.fair else f"unreachable {since}; {then}"


def story(trace: Trace, fold: bool = False) -> Story:
    """The content of a picture of `trace`.

    Args:
        fold: Only name the messages that never arrive.
    """
    trace = with_roles(trace)
    states = [step.state for step in trace.steps]
    # A process cannot be cut off from itself, and there is no wall to draw for it.
    blocked = [frozenset(pair for pair in state.blocked if pair[0] != pair[1]) for state in states]
    lanes = order_lanes(trace.lanes, blocked)
    ways = flights(trace.steps)
    drawn = [way for way in ways if not (fold and is_folded(trace, way))]
    return Story(
        title=without_folder(trace.model),
        settings=_settings(trace),
        lanes=lanes,
        rows=len(states),
        cells=_cells(trace, lanes, ways, fold),
        banners=_banners(trace, lanes, blocked),
        flights=tuple(w for w in drawn if {w.envelope.src, w.envelope.dst} <= set(lanes)),
        partitions=partitions(lanes, blocked),
        links=cut_links(lanes, blocked),
        bands=_spans(lanes, states, lambda state, lane: state.leads.get(lane)),
        down=_spans(lanes, states, lambda state, lane: "down" if lane in state.down else None),
        paused=_spans(
            lanes, states, lambda state, lane: "paused" if lane in state.paused else None
        ),
        reads=_reads(trace),
        culprits=tuple(lane for lane in lanes if lane in trace.culprits),
        property=trace.property,
        sentence=trace.sentence,
        reason=without_folder(trace.reason),
        trap=trace.trap,
        ends=trace.ending,
        explanation=trace.explanation,
        operations=trace.operations,
        recovery=trace.recovery,
        bug=trace.bug,
    )


_InRow = TypeVar("_InRow", Cell, Banner)


def in_row(items: tuple[_InRow, ...], row: int) -> tuple[_InRow, ...]:
    """The cells or banners of one row. A story has them in the order of their rows."""
    row_of = attrgetter("row")
    return items[bisect_left(items, row, key=row_of) : bisect_right(items, row, key=row_of)]


def is_folded(trace: Trace, way: Flight) -> bool:
    """Whether a message never arrives, and is the subject of no step and no property."""
    if trace.ending == "open" or trace.explanation.reads_messages:
        return False
    if way.fate == "in flight" and trace.trap and trace.trap.loop is not None:
        # The next round of the cycle may deliver it.
        return way.sent <= trace.trap.loop
    return way.fate in ("in flight", "discarded")


def with_senders(trace: Trace) -> dict[int, Action]:
    """The actions by row, with the senders that a state omits because no handler reads them."""
    actions = {row: step.action for row, step in enumerate(trace.steps) if step.action}
    if any(action.envelope and not action.envelope.src for action in actions.values()):
        for way in flights(trace.steps):
            for row in filter(None, (way.copied, way.fate in ("delivered", "lost") and way.ended)):
                actions[row] = evolve(actions[row], envelope=way.envelope)
    return actions


def _settings(trace: Trace) -> tuple[str, ...]:
    """The caption: the parameters that were set, and the scope."""
    chosen = (
        f"{name} = {short(trace.knobs[name])}" for name in trace.chosen if name in trace.knobs
    )
    if trace.timeline:
        return trace.timeline.caption
    return tuple(filter(None, (", ".join(chosen), scope_text(trace.scope))))


def _spans(
    lanes: tuple[str, ...], states: list[State], label: Callable[[State, str], str | None]
) -> tuple[Span, ...]:
    """The runs of rows in which a lane has the same label."""
    spans = []
    for lane in lanes:
        labels = [(row, label(state, lane)) for row, state in enumerate(states)]
        for text, run in groupby(labels, key=lambda pair: pair[1]):
            rows = [row for row, _ in run]
            if text is not None:
                spans.append(Span(lane, rows[0], rows[-1], text))
    return tuple(spans)


def state_spans(trace: Trace, lanes: tuple[str, ...]) -> tuple[Span, ...]:
    """How long each process stays as it is. The label has all its fields, one on each line."""
    return _spans(lanes, [step.state for step in trace.steps], _all_fields)


def _all_fields(state: State, lane: str) -> str:
    fields = state.processes[lane].items()
    return "\n".join(printable(f"{name}: {value_text(value)}") for name, value in fields)


def _reads(trace: Trace) -> tuple[Read, ...]:
    return tuple(
        Read(
            row,
            step.action.process,
            lane,
            step.state.processes[lane] != trace.steps[row - 1].state.processes[lane],
            (lane, step.action.process) in step.state.blocked
            and (step.action.process, lane) not in step.state.blocked,
        )
        for row, step in enumerate(trace.steps)
        if step.action is not None and step.action.process is not None
        for lane in step.action.reads
        if lane != step.action.process
    )


def _banners(
    trace: Trace, lanes: tuple[str, ...], blocked: list[frozenset[Pair]]
) -> tuple[Banner, ...]:
    banners = []
    actions = with_senders(trace)
    for row in range(len(trace.steps)):
        action = actions.get(row)
        if action and action.process is None and action.action:
            banners.append(Banner(row, "abstract", _abstract(action)))
        if blocked[row] and (row == 0 or blocked[row] != blocked[row - 1]):
            words = cut_label(lanes, blocked[row])
            banners.append(Banner(row, "cut", f"partition: {words}"))
        told = bool(banners) and (banners[-1].row, banners[-1].kind) == (row, "cut")
        if action is None or action.process is not None or (action.kind == "cut" and told):
            continue
        if action.kind == "heal":
            banners.append(Banner(row, "heal", "healed"))
        else:
            banners.append(
                Banner(row, action.kind, world_text(action) + _further_losses(trace, row))
            )
    return tuple(banners)


def _further_losses(trace: Trace, row: int) -> str:
    """A step that closes a connection names only the oldest of its messages."""
    before, after = trace.steps[row - 1 : row + 1]
    if after.action is None or after.action.kind != MESSAGE_LOST:
        return ""
    others = len(before.state.network) - len(after.state.network) - 1
    return f", and {others} more" if others > 0 else ""


def world_text(action: Action) -> str:
    """An action of the network in words."""
    names = {
        "drop": "lost",
        MESSAGE_LOST: "lost in the outage",
        "duplicate": "duplicated",
        "heartbeats": "the failure detector listens for heartbeats instead of pinging",
    }
    text = names.get(action.kind, action.name)
    if action.envelope is not None:
        text += f": {envelope_text(action.envelope)}"
    # A property that fails says how: "one_leader raised ZeroDivisionError: ...".
    return f"{text} {action.note}" if action.note else text


def envelope_text(envelope: Envelope) -> str:
    """A message with its ends: `n1 → n2 Vote(term 2)`."""
    return f"{envelope.src} → {envelope.dst} {envelope.text}".lstrip()


def _cells(
    trace: Trace, lanes: tuple[str, ...], ways: tuple[Flight, ...], fold: bool
) -> tuple[Cell, ...]:
    leaving: dict[tuple[str, int], list[Flight]] = {}
    arrived: dict[tuple[str, int | None], Flight] = {}
    for way in ways:
        leaving.setdefault((way.envelope.src, way.sent), []).append(way)
        if way.fate == "delivered":
            arrived.setdefault((way.envelope.dst, way.ended), way)
    cells = (
        _cell(trace, lane, row, leaving.get((lane, row), []), arrived.get((lane, row)), fold)
        for row in range(len(trace.steps))
        for lane in lanes
    )
    return tuple(filter(None, cells))


def _cell(
    trace: Trace, lane: str, row: int, ways: list[Flight], arrived: Flight | None, fold: bool
) -> Cell | None:
    """The cell of one lane in one step.

    Args:
        ways: The messages that the lane sends.
        arrived: The message that it receives.
    """
    step = trace.steps[row]
    before = trace.steps[row - 1].state if row else None
    after = step.state
    action = step.action if step.action and step.action.process == lane else None
    leads = after.leads.get(lane)
    begins = leads is not None and (before is None or before.leads.get(lane) != leads)
    mark = _mark(before, after, lane) or ("dot" if action else None)
    if before is None:
        changed = shown = _unlike_others(after, lane)
    else:
        changed = shown = after.changes_since(before).get(lane, ())
        # A wrong rule may show in any field, unless a comparison has found it.
        may_omit = trace.ending != "violated" or trace.explanation.locates_fix
        if may_omit and len(changed) > MANY_CHANGES:
            shown = _shown(changed, [name for owner, name in step.unseen if owner == lane])
    folded = [way for way in ways if fold and is_folded(trace, way)]
    lines = _sent([way for way in ways if way not in folded]) if ways else ()
    differences = (d for d in trace.explanation.differences if (d.step, d.lane) == (row, lane))
    fixed = next((fixed_text(d, trace.explanation.comparison) for d in differences), "")
    if not (mark or begins or changed or lines or folded or fixed):
        return None
    if action and arrived:
        if before and before.processes == after.processes and not (ways or action.note):
            shown = ("no visible effect",)
        action = evolve(action, envelope=arrived.envelope)
    received, shortened = _received(action) if action else ("", False)
    if received and (empty := dict(trace.explanation.empty_fields).get(row)):
        received += f" with {empty}"
    return Cell(
        lane=lane,
        row=row,
        mark=mark,
        title=_title(action) if action else "",
        note=action.note if action else "",
        received=received,
        told=arrived.sent if arrived and shortened else None,
        leads=f"leads, {leads}" if leads and begins else "leads" if begins else "",
        changes=changed,
        sent=lines,
        shown=shown,
        folded=_folded(folded, ways, trace.recovery is not None) if folded else "",
        abstract=_abstract(action) if action else "",
        fixed=fixed,
        location=trace.code[row][0].location if action and row in trace.code else "",
    )


def _abstract(action: Action) -> str:
    return f"specification: {action.action}" if action.action else ""


def _folded(folded: list[Flight], ways: list[Flight], continues: bool) -> str:
    def kind(way: Flight) -> tuple[str, str]:
        return way.envelope.text.partition("(")[0], way.envelope.dst

    drawn = {kind(way) for way in ways if way not in folded}
    repeated = {name for name, _ in drawn.intersection(map(kind, folded))}
    receivers: dict[str, set[str]] = {}
    for name, lane in map(kind, folded):
        receivers.setdefault(f"other {name}" if name in repeated else name, set()).add(lane)
    sent = (f"{name} to {', '.join(sorted(lanes, key=order))}" for name, lanes in receivers.items())
    return f"{'not yet' if continues else 'not'} delivered: {'; '.join(sent)}"


def _shown(every: tuple[str, ...], unseen: list[str]) -> tuple[str, ...]:
    """The changes that a view shows, and the number of the others."""
    prefixes = tuple(name + end for name in unseen for end in ":[.")
    kept = [change for change in every if not change.startswith(prefixes)]
    omitted = len(every) - len(kept)
    noun = "more changes" if kept else "changes"
    return (*kept, f"+ {omitted} {noun}") if omitted > 1 else every


def _title(action: Action) -> str:
    name = f"{action.name} [{action.label}]" if action.label else action.name
    if action.peer is not None and action.peer not in action.name.split():
        return f"{name} {action.peer}"
    return name


def _received(action: Action) -> tuple[str, bool]:
    """The sender and text of a received message, and whether the text was too long to repeat."""
    if action.envelope is None:
        return "", False
    text = action.envelope.text
    shortened = known(text) != text
    said = _said(action, f"{text.partition('(')[0]}…" if shortened else text)
    source = f"{action.envelope.src or 'the initial network'} "
    received = f"{source}{said.removeprefix('…').lstrip(': ')}".strip()
    return f"← {received}", shortened


def _said(action: Action, message: str) -> str:
    """A message without its name where its handler, which is named already, is called alike."""
    name = re.match(rf"{re.escape(action.name)}\b", message)
    return message[name.end() :] if name else message


def action_text(action: Action, lanes: tuple[str, ...], blocked: Sized = ()) -> str:
    """An action in one line: `n1 Join ← n2 (round 1)`, `partition: n1 | n2 n3`.

    blocked: all pairs that are blocked after it.
    """
    if action.process is not None:
        text = f"{action.process} {_title(action)}"
        if action.envelope is not None:
            source = f" ← {action.envelope.src}" if action.envelope.src else ""
            text += f"{source} {_said(action, action.envelope.text)}"
        return text.rstrip()
    if action.kind == "cut":
        whole = len(blocked) <= len(action.pairs)
        return f"partition: {cut_label(lanes, frozenset(action.pairs), whole)}"
    return "healed" if action.kind == "heal" else world_text(action)


def received(cell: Cell) -> str:
    """A cell's received message, for text output, which has no arrow from the sending step."""
    return cell.received + (f", sent in step {cell.told}" if cell.told else "")


def _mark(before: State | None, after: State, lane: str) -> Mark | None:
    """The mark of a lane, derived from the states and not from the action's name."""
    if before is None:
        return "crash" if lane in after.down else "pause" if lane in after.paused else None
    if (lane in before.down) != (lane in after.down):
        return "crash" if lane in after.down else "restart"
    if (lane in before.paused) != (lane in after.paused):
        return "pause" if lane in after.paused else "resume"
    return None


def _unlike_others(state: State, lane: str) -> tuple[str, ...]:
    """The initial fields in which the processes of one kind differ, as `field: value`."""
    own = state.processes[lane]
    alike = [fields for fields in state.processes.values() if fields.keys() == own.keys()]
    return tuple(
        f"{name}: {value_text(value)}"
        for name, value in own.items()
        if any(fields[name] != value for fields in alike)
    )


def _sent(ways: list[Flight]) -> tuple[Sent, ...]:
    """The messages that a lane sends in a row: one line for each message and fate."""
    remarks: dict[Fate, str] = {
        "delivered": "",
        "lost": " (lost)",
        "discarded": " (lost)",
        "in flight": " (in flight)",
        "again": " (again)",
    }
    groups: dict[tuple[str, str], list[str]] = {}
    for way in ways:
        if way.copied is not None:
            continue
        receivers = groups.setdefault((way.envelope.text, remarks[way.fate]), [])
        if way.envelope.dst not in receivers:
            receivers.append(way.envelope.dst)
    return tuple(
        Sent(f"→ {' '.join(receivers)} {text}{remark}", lost=remark == " (lost)")
        for (text, remark), receivers in groups.items()
    )
