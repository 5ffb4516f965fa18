"""Joining the states of different paths: whatever differs becomes unknown or conditional."""

import re
from collections.abc import Callable, Iterable, Sequence
from difflib import SequenceMatcher
from functools import reduce
from itertools import takewhile

from attrs import evolve

from splitbrain.configuration.diagnostics import Cause, Place, unknown
from splitbrain.configuration.distributions import ABRIDGED
from splitbrain.configuration.shell.filesystem import PROVIDE, File, FileSystem
from splitbrain.configuration.shell.state import WAITING, Launch, State, Variable
from splitbrain.configuration.shell.text import UNKNOWN, Line, Text, derived, placeholder

#: The most paths that are followed separately.
MAX_PATHS = 8
#: The equivalent commands between which scripts choose by what is installed.
_COMPOSE = re.compile(r"(?:sudo )?docker[ -]compose")


def compact(states: Iterable[State], *, by_status: bool = False) -> list[State]:
    """Join equal states, and all comparable states if there are too many."""
    groups: dict[object, list[State]] = {}
    for state in states:
        status = state.status if by_status or state.flow else 0
        started = any(launch.kind in ("server", "container") for launch in state.launches)
        group = groups.setdefault((state.flow, state.levels, status, started), [])
        if state in group:
            index = group.index(state)
            group[index] = join([group[index], state])
        else:
            group.append(state)
    kept = []
    for group in groups.values():
        if len(group) <= MAX_PATHS:
            kept += group
        else:
            kept.append(join(group))
    return kept


def join(states: Sequence[State], loop: Place | None = None) -> State:
    """Return a state that covers all of `states`.

    loop: they are iterations of this loop. The join is then coarser, so that it converges.
    """
    states = [state for state in states if state.flow != WAITING] or states
    return reduce(lambda first, second: _Join(first, second, loop).states(first, second), states)


class _Join:
    def __init__(self, first: State, second: State, loop: Place | None) -> None:
        pairs = zip(first.trail, second.trail, strict=False)
        self.trail = tuple(step for step, _ in takewhile(lambda pair: pair[0] == pair[1], pairs))
        rest = first.trail[len(self.trail) :] or second.trail[len(self.trail) :]
        self.place = loop or (rest[0][0] if rest else first.place)
        self.widen = loop is not None
        self.name = f"condition_at_line_{self.place.line}"

    def states(self, first: State, second: State) -> State:
        status = first.status if first.status == second.status else None
        joined = evolve(
            first, status=status, trail=self.trail, aborted=first.aborted and second.aborted
        )
        joined.unanswered = max(first.unanswered, second.unanswered)
        if first == second:
            return joined
        joined.variables = {
            name: self._variable(name, first, second)
            for name in {**first.variables, **second.variables}
        }
        joined.functions = {
            name: body if first.functions.get(name, body) is body else None
            for name, body in {**first.functions, **second.functions}.items()
        }
        joined.shadowed = {**second.shadowed, **first.shadowed}
        joined.unparsed = first.unparsed or second.unparsed
        joined.options |= second.options
        joined.options -= (first.options ^ second.options) & {"errexit"}
        joined.files = self._files(first.files, second.files)
        joined.launches = self._launches(first.launches, second.launches)
        joined.unknown = first.unknown or second.unknown
        joined.unknown_environment = first.unknown_environment or second.unknown_environment
        if first.arguments != second.arguments:
            joined.arguments = (placeholder("arguments"),)
        if first.stdin != second.stdin:
            joined.stdin = None
        if first.stdout != second.stdout:
            joined.stdout = (
                (Line(placeholder(self.name) + "\n", self.place),)
                if self.widen
                else self._texts(first.stdout or (), second.stdout or ())
            )
        return joined

    def _variable(self, name: str, first: State, second: State) -> Variable:
        left = first.variable(name)
        right = second.variable(name)
        if first.variables.get(name) == second.variables.get(name):
            return left
        if all(_COMPOSE.fullmatch(side.items.get("0", "")) for side in (left, right)):
            return left
        items = {"0": placeholder(name)}
        if not self.widen and left.exported == right.exported:
            for key, value in {**left.items, **right.items}.items():
                items[key] = (
                    value if left.items.get(key) == right.items.get(key) else placeholder(name)
                )
        place = left.place if left.items and not left.setting else right.place
        return Variable(items, place, left.exported or right.exported, left.attributes)

    def _files(self, first: FileSystem, second: FileSystem) -> FileSystem:
        paths = {**first.changes, **second.changes}
        return FileSystem(
            max(first.provided, second.provided, key=lambda provided: len(provided.mounts)),
            first.directory if first.directory == second.directory else placeholder("directory"),
            {path: self._file(first.at(path), second.at(path)) for path in paths},
            {**second.strays, **first.strays},
            {path: place for path, place in first.wiped.items() if path in second.wiped},
        )

    def _file(self, first: File | None, second: File | None) -> File | None:
        if first == second:
            return first
        present = [file for file in (first, second) if file]
        if spoiled := next((file for file in present if file.problem), None):
            return spoiled
        if all(file.directory for file in present):
            return present[0]
        stock = present[0].lines and present[0].lines[0].text == ABRIDGED
        if stock and len(present) == len({line.place for line in present[0].lines}) == 1:
            return present[0]  # A package is installed unless it already is.
        if first and second and not (self.widen or first.link or second.link):
            return File(self._texts(first.lines, second.lines))
        return File(present[-1].lines, unknown(self.place, Cause.CONDITION, PROVIDE))

    def _texts(self, first: Text, second: Text) -> Text:
        left, right = (
            (*text[:-1], text[-1]._replace(text=text[-1].text.removesuffix("\n") + "\n"))
            if text
            else ()
            for text in (first, second)
        )
        lines = self._align(left, right, self._line)
        if left == first or right == second:
            return lines
        return (*lines[:-1], lines[-1]._replace(text=lines[-1].text[:-1]))

    def _align(self, first: Text, second: Text, merge: Callable[[str, str], str | None]) -> Text:
        matcher = SequenceMatcher(None, [a.text for a in first], [b.text for b in second])
        result: list[Line] = []
        for _, start, end, other_start, other_end in matcher.get_opcodes():
            others = list(second[other_start:other_end])
            for line in first[start:end]:
                for index, other in enumerate(others[:8]):
                    text = line.text if line.text == other.text else merge(line.text, other.text)
                    if text is not None:
                        result += map(self._conditional, others[:index])
                        result.append(Line(text, line.place, line.conditions or other.conditions))
                        del others[: index + 1]
                        break
                else:
                    result.append(self._conditional(line))
            result += map(self._conditional, others)
        return tuple(result)

    def _conditional(self, line: Line) -> Line:
        return line._replace(conditions=line.conditions or (f"the condition at {self.place}",))

    def _line(self, first: str, second: str) -> str | None:
        """Merge two lines that give different values to the same setting."""
        for wide, narrow in ((first, second), (second, first)):
            if _covers(wide, narrow):
                return wide
        left, right = (re.findall(r"[^\s=]+|[\s=]+", text) for text in (first, second))
        if len(left) != len(right):
            return None
        pairs = list(zip(left, right, strict=True))
        key = 2 if first[:1].isspace() else 1
        for index, (a, b) in enumerate(pairs):
            keyword = index < len(pairs) - 2 and re.fullmatch(r"[a-z_.:-]+", a + b)
            if a != b and (index < key or keyword or re.search(r"[\s=]", a + b)):
                return None
        return "".join(a if a == b else self._value(a, b) for a, b in pairs)

    def _value(self, first: str, second: str) -> str:
        for wide, narrow in ((first, second), (second, first)):
            if _covers(wide, narrow):
                return wide
        # A lost quote would hide the following lines inside this value.
        opening, closing = (
            first[end] if first[end] == second[end] and first[end] in ('"', "'") else ""
            for end in (slice(1), slice(-1, None))
        )
        return opening + derived(first + second, self.name) + closing

    def _word(self, first: str, second: str) -> str | None:
        if first.startswith("-") or second.startswith("-") or "=" in first + second:
            return self._line(first, second)
        return self._value(first, second)

    def _launches(self, first: Sequence[Launch], second: Sequence[Launch]) -> tuple[Launch, ...]:
        result = []
        others = list(second)
        for launch in first:
            alike = [other for other in others if other.identity == launch.identity]
            if not alike:
                result.append(evolve(launch, condition=launch.condition or self.place))
                continue
            other = next((other for other in alike if other.words == launch.words), alike[0])
            others.remove(other)
            words = self._align(launch.words, other.words, self._word)
            state = self.states(launch.state, other.state)
            condition = launch.condition or other.condition
            result.append(evolve(launch, words=words, state=state, condition=condition))
        if self.widen:
            repeated = {launch.identity for launch in result if launch.condition}
            others = [other for other in others if other.identity not in repeated]
        return (
            *result,
            *(evolve(other, condition=other.condition or self.place) for other in others),
        )


def _covers(wide: str, narrow: str) -> bool:
    """Whether `narrow` is `wide` with one of its unknown values empty."""
    parts = UNKNOWN.finditer(wide)
    return any(part.start() > 0 and wide.replace(part[0], "") == narrow for part in parts)
