"""GNU sed: addresses, ranges, blocks and the commands s, d, p, a, i, c and q."""

import re
from collections.abc import Iterator

from attrs import define, field

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.distributions import ABRIDGED
from splitbrain.configuration.shell import patterns
from splitbrain.configuration.shell.call import Call
from splitbrain.configuration.shell.filesystem import File
from splitbrain.configuration.shell.text import (
    UNSET,
    Line,
    Text,
    UndecidableError,
    flatten,
    is_known,
    known,
    limit,
    names,
    split_lines,
)

_ESCAPES = {"n": "\n", "t": "\t", "r": "\r"}


@define
class _Command:
    """One command of a sed script."""

    #: Line numbers, "$" or patterns.
    addresses: list[int | str]
    negated: bool
    name: str
    pattern: str = ""
    text: str = ""
    flags: str = ""
    #: The unknown parts of `pattern`.
    missing: tuple[str, ...] = ()
    body: list[_Command] = field(factory=list)
    active: bool = False


@define
class _SedParser:
    rest: str
    extended: bool
    previous: str = ""

    def _take(self, pattern: str) -> str:
        match = re.match(pattern, self.rest, re.S)
        if not match:
            raise UndecidableError
        self.rest = self.rest[match.end() :]
        return match[match.lastindex or 0]

    def commands(self, closing: str = r"\Z") -> Iterator[_Command]:
        while self._take(r"(?:[\s;]|#[^\n]*)*(?=([^}]?))"):
            addresses = self._address()
            if self._take(r" *(,?) *"):
                addresses += self._address()
            command = _Command(addresses, bool(self._take(" *(!?) *")), self._take("[sdpaicq{]"))
            if command.name == "{":
                command.body = list(self.commands(r"\}"))
            elif command.name in "aic":
                text = self._take(r"[ \t]*(?:\\\n?)?((?:\\.|[^\\\n])+)")
                command.text = re.sub(r"(?s)\\(.)", lambda m: _ESCAPES.get(m[1], m[1]), text)
            elif command.name == "s":
                self._substitution(command)
            yield command
        self._take(closing)

    def _substitution(self, command: _Command) -> None:
        delimiter = self._take(".")
        pattern = self._pattern(delimiter)
        command.text = self._take(rf"((?:\\.|[^\\\n])*?){re.escape(delimiter)}")
        command.flags = self._take(r"([gpiI0-9]{0,9})[ \t]*(?=[;}\n]|\Z)")
        if pattern == command.text and UNSET.fullmatch(pattern):
            pattern = command.text = "\0"  # Whether sed fails or not, the text stays as it is.
        command.missing = names(pattern)
        command.pattern = "(?i)" if "i" in command.flags.lower() else ""
        command.pattern += patterns.from_posix(pattern, self.extended)

    def _pattern(self, delimiter: str) -> str:
        text = self._take(rf"((?>\\.|{patterns.BRACKET}|[^\\\n])*?){re.escape(delimiter)}")
        self.previous = text.replace("\\" + delimiter, delimiter) or self.previous
        if not self.previous:
            raise UndecidableError
        return self.previous

    def _address(self) -> list[int | str]:
        start = self._take(r"[1-9][0-9]{0,8}|[$/]|\\.|")
        if start.isdecimal() or start in ("", "$"):
            return [int(start)] if start.isdecimal() else [*start]
        return [patterns.from_posix(known(self._pattern(start[-1])), self.extended)]


@define
class _Cycle:
    """The processing of one line."""

    line: Line
    number: int
    last: bool
    #: Its number does not depend on conditional lines.
    exact: bool
    place: Place
    output: list[Line] = field(factory=list)
    appended: list[Line] = field(factory=list)
    stopped: str = ""

    def run(self, commands: list[_Command]) -> None:
        for command in commands:
            if self.stopped or self._selects(command) == command.negated:
                continue
            added = Line(command.text, self.place, self.line.conditions)
            if command.name == "s":
                self._substitute(command)
            elif command.name == "p":
                self.output.append(self.line)
            elif command.name == "a":
                self.appended.append(added)
            elif command.name == "i" or (command.name == "c" and not command.active):
                self.output.append(added)
            if command.name in "cdq":
                self.stopped = command.name
            self.run(command.body)

    def _at(self, address: int | str) -> bool:
        if isinstance(address, int):
            if not self.exact and self.number <= address:
                raise UndecidableError
            return self.number == address
        if address == "$" and self.last and self.line.conditions:
            raise UndecidableError
        if address == "$":
            return self.last
        found = bool(patterns.search(address, self.line.text))
        if not found and patterns.reaches_unknown(address, self.line.text):
            raise UndecidableError
        return found

    def _selects(self, command: _Command) -> bool:
        if len(command.addresses) < 2:
            return all(map(self._at, command.addresses))
        if not self.exact:
            raise UndecidableError
        start, end = command.addresses
        if not command.active and not self._at(start):
            return False
        if isinstance(end, int):
            overrun = command.active and self.number > end
            command.active = self.number < end
            return not overrun
        command.active = not ((command.active or end == "$") and self._at(end))
        return True

    def _substitute(self, command: _Command) -> None:
        line = self.line
        first = int(re.sub(r"\D", "", command.flags) or 1)
        found = list(patterns.find_all(command.pattern, line.text))
        found = found[first - 1 : None if "g" in command.flags else first]
        doubt = (f"the pattern at {self.place}",)
        if not found:
            if patterns.reaches_unknown(command.pattern, line.text):
                self.line = line._replace(conditions=doubt)
            return
        text = ""
        end = 0
        for match in found:
            text += line.text[end : match.start()] + _replacement(command.text, match)
            limit(len(text))
            end = match.end()
        conditions = line.conditions
        if command.missing:
            conditions = doubt
            self.output.append(line._replace(conditions=conditions))
        text += line.text[end:]
        self.line = Line(text, line.place if text == line.text else self.place, conditions)
        if "p" in command.flags:
            self.output.append(self.line)


def _replacement(template: str, match: patterns.Match) -> str:
    def expand(token: re.Match[str]) -> str:
        char = token[1] or "0"
        if char.isdecimal() and int(char) <= len(match.groups()):
            return match[int(char)] or ""
        if char.isalnum() and char not in _ESCAPES:
            raise UndecidableError
        return _ESCAPES.get(char, char)

    limit(len(match[0]) * (template.count("&") + template.count("\\")))
    return re.sub(r"(?s)\\(.)|&", expand, template)


def _needs_whole_file(command: _Command, lines: Text) -> bool:
    """Whether a command may depend on the comments or line numbers that an abridged file lacks."""
    if len(command.addresses) > 1 or any(isinstance(a, int) for a in command.addresses):
        return True
    if command.addresses == ["$"]:
        return command.name != "a"
    pattern = str(next(iter(command.addresses), command.pattern))
    if command.name == "d" or any(patterns.search(pattern, line.text) for line in lines):
        return False
    # A path that no setting has can only be replaced within a comment.
    if command.name == "s" and not command.addresses and re.fullmatch(r"\\?/[\w/.\\-]+", pattern):
        return "\n" in command.text.replace("\\n", "\n")
    # A replacement for a setting that the file lacks has no effect.
    name, equals, value = command.text.partition("=")
    if name == r"\1" and (key := re.match(r"\^?\(([\w.]+)\)=", pattern.replace("\\", ""))):
        name = key[1]
    same = equals and name.strip("# ") in pattern.replace("\\", "")
    return command.name not in "sc" or not same or "\n" in value.replace("\\n", "\n")


def _inserts_by_number(command: _Command) -> bool:
    numbered = [type(address) for address in command.addresses] == [int]
    return numbered and command.name in "ai" and not (command.negated or "\\" in command.text)


def _edit(lines: Text, script: str, flags: str, place: Place) -> Text:
    commands = list(_SedParser(script, "E" in flags or "r" in flags).commands())
    limit(len(lines) * len(commands))
    if flatten(lines[:1]) == ABRIDGED:
        if "n" not in flags and all(map(_inserts_by_number, commands)):
            # The line may land before or after one that sets the same name, or beyond the end.
            added = "".join(f"{command.text}\n" for command in commands)
            return lines + split_lines(added, (place,), (f"the line number at {place}",))
        if any(_needs_whole_file(command, lines) for command in commands):
            raise UndecidableError
    return _run_cycles(lines, commands, place, quiet="n" in flags)


def _run_cycles(lines: Text, commands: list[_Command], place: Place, *, quiet: bool) -> Text:
    """Apply the commands to each line. `quiet` is the option `-n`."""
    result: list[Line] = []
    size = 0
    for number, line in enumerate(lines, 1):
        if line.opaque:
            raise UndecidableError(line.text)
        bare = line._replace(text=line.text.removesuffix("\n"))
        cycle = _Cycle(bare, number, number == len(lines), not line.conditions, place)
        cycle.run(commands)
        if not quiet and cycle.stopped in ("", "q"):
            cycle.output.append(cycle.line)
        if not is_known(line.text) and not cycle.output and quiet:
            raise UndecidableError(line.text)
        for written in cycle.output + cycle.appended:
            size += len(written.text) + 1
            limit(size)
            for part in split_lines(written.text + "\n", (written.place,), written.conditions):
                result.append(part._replace(place=line.place) if part.text == line.text else part)
        if bare == line and cycle.output[-1:] == [cycle.line] and not cycle.appended:
            result[-1] = result[-1]._replace(text=result[-1].text[:-1])
        if cycle.stopped == "q":
            break
    return tuple(result)


def _arguments(call: Call) -> tuple[str, str, list[str]]:
    """Return the script, the one-letter flags and the files."""
    long = {"--in-place": "-i", "--expression": "-e", "--regexp-extended": "-E", "--quiet": "-n"}
    words = call.arguments
    scripts = []
    operands = []
    flags = ""
    while words:
        word = words.pop(0)
        name, _, value = word.partition("=")
        word = long[name] + value if name in long else word
        if not word.startswith("-") or word == "-":
            if word:
                operands.append(word)
        elif match := re.fullmatch(r"(?s)-([nEru]*)(?:([ief])(.*))?", word):
            flags += match[1] + (match[2] or "")
            if match[2] in ("e", "f") and (match[3] or words):
                value = match[3] or words.pop(0)
                scripts.append(value if match[2] == "e" else flatten(call.input([value])))
        elif word not in ("--", "--follow-symlinks"):
            raise UndecidableError
    return "\n".join(scripts or operands[:1]), flags, operands if scripts else operands[1:]


def sed(call: Call) -> None:
    """Run sed. After an edit of an unknown file, its last known text includes the script."""
    script, flags, paths = _arguments(call)
    state = call.state
    place = call.place
    if "i" not in flags:
        state.write(_edit(call.input(paths), script, flags, place))
        return
    for path in paths:
        file = state.files.original(path, place)
        if file.problem:
            lines = file.lines + split_lines(script + "\n", (place,))
            state.files = state.files.put(path, File(lines, file.problem), place)
        elif not state.files.is_absent(path):
            state.files = state.files.put(
                path, File(_edit(file.lines, script, flags, place)), place
            )
