"""Word expansion: braces, parameters, commands, arithmetic, field splitting and globs."""

import posixpath
import re
from collections.abc import Callable, Iterable, Iterator

from attrs import frozen

from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.shell import patterns
from splitbrain.configuration.shell.arithmetic import calculate
from splitbrain.configuration.shell.filesystem import File, FileSystem
from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.syntax import (
    ArithmeticExpansion,
    Assignment,
    Block,
    CommandSubstitution,
    Literal,
    Parameter,
    Parts,
    Word,
)
from splitbrain.configuration.shell.text import (
    MAX_WORDS,
    UNKNOWN,
    UNSET,
    Argument,
    Text,
    UndecidableError,
    derived,
    flatten,
    is_known,
    known,
    limit,
    names,
    placeholder,
    unset,
)

#: Text and how it was produced: "quoted", "literal", "expanded", or a "break" between array items.
_Piece = tuple[str, str]
_BRACES = re.compile(r"\{(?:(\d{1,9})\.\.(\d{1,9})(?:\.\.([1-9]\d{0,8}))?|([^{},]*,[^{}]*))\}")


def _braces(parts: Parts) -> Iterator[Parts]:
    for index, part in enumerate(parts):
        if isinstance(part, Literal) and not part.quoted and (match := _BRACES.search(part.text)):
            choices = match[4].split(",") if match[4] else _numbers(*match.groups("1")[:3])
            for choice in choices:
                text = part.text[: match.start()] + choice + part.text[match.end() :]
                yield from _braces((*parts[:index], Literal(text, False), *parts[index + 1 :]))
            return
    yield parts


def _numbers(first: str, last: str, step: str) -> Iterator[str]:
    sign = 1 if int(first) <= int(last) else -1
    width = max(len(first), len(last)) if re.match(r"0\d", first) else 0
    numbers = range(int(first), int(last) + sign, sign * int(step))
    if numbers[MAX_WORDS:]:
        return iter([placeholder("a_long_range")])
    return (str(n).zfill(width) for n in numbers)


def glob(pattern: str, files: FileSystem) -> list[str]:
    """Return the provided paths that match a pattern. Raises InputError and UndecidableError."""
    if not re.search(r"(?<!\\)(?:[*?]|\[.*\])", pattern):
        return []
    paths = ["/" if pattern.startswith("/") else ""]
    for component in filter(None, pattern.split("/")):
        if not re.search(r"(?<!\\)[*?[]", component):
            paths = [posixpath.join(path, re.sub(r"\\(.)", r"\1", component)) for path in paths]
            continue
        paths = [match for path in paths for match in _matching_entries(component, path, files)]
        limit(len(paths), MAX_WORDS)
    if pattern.endswith("/"):
        return [
            f"{p}/" for p in paths if (file := files.get(p)) and (file.directory or file.problem)
        ]
    return [path for path in paths if files.get(path)]


def _matching_entries(component: str, path: str, files: FileSystem) -> Iterator[str]:
    """Yield the paths in a folder that match one component of a pattern."""
    entries = files.list(path or ".")
    if not entries and not files.get(path):
        entries = files.provided.copied(path)
    for name in entries:
        is_hidden = name[0] == "." and component[0] != "."
        if not is_hidden and patterns.matches_glob(component, name):
            yield posixpath.join(path, name)


def _with_home(word: Word, parts: Parts) -> Parts:
    """Expand a leading tilde."""
    if word.raw[:2] in ("~", "~/") and isinstance(parts[0], Literal):
        return (Parameter("HOME", True), Literal(parts[0].text[1:], False), *parts[1:])
    return parts


@frozen
class WordExpander:
    """Expands words in a state. `capture` runs a command substitution and returns its output."""

    state: State
    capture: Callable[[Block, State], Text]

    def string(self, parts: Parts) -> str:
        """Expand without field splitting."""
        return "".join(text for text, _ in self._pieces(parts))

    def pattern(self, parts: Parts) -> str:
        """Expand to a pattern in which quoted text is escaped."""
        return _pattern(self._pieces(parts))

    def fields(self, words: Iterable[Word]) -> list[str]:
        """Expand the words of a command."""
        result: list[str] = []
        for word in words:
            for count, parts in enumerate(_braces(word.parts)):
                for pieces in self._split(self._pieces(_with_home(word, parts))):
                    for text in self._paths(pieces):
                        kept = isinstance(text, Argument)
                        result.append(text if kept else Argument(text, word.places))
                    limit(len(result), MAX_WORDS)
                limit(count, MAX_WORDS)
            limit(sum(map(len, result)))
        return result

    def assign(self, assignment: Assignment) -> None:
        """Perform an assignment."""
        name = assignment.name
        value = assignment.value
        items = dict(self.state.variable(name).items)
        if isinstance(value, Word):
            key = (
                "0" if assignment.index is None else self._key(name, self.string(assignment.index))
            )
            old = self.state.value(name) if key == "0" else items.get(key, "")
            text = self.string(_with_home(value, value.parts))
            if "i" in self.state.variable(name).attributes:
                text = calculate(f"{old}+({text})" if assignment.append else text, self.state)
            elif assignment.append:
                text = old + text
            if UNKNOWN.fullmatch(text) and names(text)[0].startswith(("output_of_", "line_")):
                text = placeholder(name)
            items[key] = text.replace(unset(name), "") if name in names(text) else text
        else:
            items = self._array(name, value, items if assignment.append else {})
        self.state.assign(name, items if is_known("".join(items)) else placeholder(name))

    def _array(self, name: str, words: list[Word], items: dict[str, str]) -> dict[str, str]:
        for word in words:
            if re.match(r"\[.*\]=", word.raw):
                key, _, value = self.string(word.parts)[1:].partition("]=")
                items[self._key(name, key)] = value
            else:
                start = max((int(key) + 1 for key in items if key.isdecimal()), default=0)
                items |= {str(at): item for at, item in enumerate(self.fields([word]), start)}
        return items

    def _key(self, name: str, subscript: str) -> str:
        variable = self.state.variable(name)
        if "A" in variable.attributes:
            return subscript
        key = calculate(subscript, self.state)
        return str(len(variable.items) + int(key)) if key.startswith("-") else key

    def _paths(self, pieces: list[_Piece]) -> list[str]:
        text = pieces[0][0] if len(pieces) == 1 else "".join(text for text, _ in pieces)
        if UNSET.fullmatch(text) and all(kind != "quoted" for _, kind in pieces):
            return []
        if "noglob" in self.state.options:
            return [text]
        try:
            return glob(_pattern(pieces), self.state.files) or [text]
        except InputError, UndecidableError:
            return [text.replace("*", placeholder("files"))]

    def _split(self, pieces: Iterable[_Piece]) -> Iterator[list[_Piece]]:
        field: list[_Piece] = []
        for text, kind in pieces:
            chunks = re.split(f"({separator(self.state)})", text) if kind == "expanded" else [text]
            for index, chunk in enumerate(chunks):
                if index % 2 or kind == "break":
                    if field or chunk.strip():
                        yield field
                    field = []
                elif chunk or kind == "quoted":
                    field.append((chunk, kind))
        if field:
            yield field

    def _pieces(self, parts: Parts) -> list[_Piece]:
        pieces: list[_Piece] = []
        size = 0
        for part in parts:
            kind = "quoted" if part.quoted else "expanded"
            start = len(pieces)
            match part:
                case Literal():
                    pieces.append((part.text, "quoted" if part.quoted else "literal"))
                case ArithmeticExpansion():
                    pieces.append((calculate(self.string(part.expression), self.state), kind))
                case CommandSubstitution():
                    pieces.append((self._substitute(part), kind))
                case Parameter():
                    try:
                        pieces += self._parameter(part, kind)
                    except UndecidableError:
                        pieces.append((self._undecided(part), kind))
            size += sum(len(text) for text, _ in pieces[start:])
            limit(size)
        return pieces

    def _undecided(self, part: Parameter) -> str:
        """Return an unknown value. Those of different elements of an array are distinct."""
        match part.index:
            case (Literal(text=index),) if index.isdecimal():
                pass
            case (Literal(text=name),) | (Parameter(name=name, operator="", prefix=""),):
                index = self.state.value(name)
            case _:
                index = ""
        if index.isdecimal():
            return placeholder(f"{part.name}_{index}")
        return derived(self.state.value(part.name), part.name)

    def _substitute(self, part: CommandSubstitution) -> str:
        state = self.state
        output = self.capture(part.body, state)
        if not part.as_file:
            text = flatten(output).rstrip("\n")
            # The outputs of alternative commands are one unknown value, not several lines.
            return (
                text
                if "\n" not in text or is_known(text) or UNKNOWN.sub("", text).strip()
                else derived(text, "")
            )
        path = f"/dev/fd/{id(part)}"
        state.files = state.files.put(path, File(output), state.place)
        return path

    def _parameter(self, part: Parameter, kind: str) -> list[_Piece]:
        name = part.name
        operator = part.operator
        index = self._index(part)
        if part.prefix == "!" and not index:
            if operator in ("@", "*"):  # `${!PREFIX*}` lists names.
                return self._list(
                    sorted(self.state.names(name)), operator, kind, quoted=part.quoted
                )
            name = known(self.state.value(name))
            if not re.fullmatch(r"\w+", name):
                raise UndecidableError
        several = index in ("@", "*")
        values = self._values(name, index, keys=part.prefix == "!")
        if operator.endswith(tuple("-=+?")):
            if (pieces := self._default(part, name, values, kind)) is not None:
                return pieces
            operator = ""
        if not values and not several:
            values = ["" if index and name in self.state.variables else self.state.value(name)]
        if part.prefix == "#":
            known("".join(values))
            return [(str(len(values if several else values[0])), kind)]
        if several and operator == ":":
            if name == index:  # `${@:0}` begins with `$0`.
                values = [self.state.script, *values]
            values = values[self._slice(part, len(values))]
        elif operator:
            values = [self._transform(part, value) for value in values]
        return self._list(values, index, kind, quoted=part.quoted)

    def _index(self, part: Parameter) -> str:
        """Return the subscript of a parameter, or "". `$@` and `$*` are their own subscripts."""
        if part.index:
            return self.string(part.index)
        return part.name if part.name in ("@", "*") else ""

    def _list(self, values: list[str], index: str, kind: str, *, quoted: bool) -> list[_Piece]:
        """Return one field for each value, or one for all as in `"$*"`."""
        if index == "*" and quoted:
            return [(self.state.value("IFS")[:1].join(values), kind)]
        return [piece for value in values for piece in ((" ", "break"), (value, kind))][1:]

    def _values(self, name: str, index: str, keys: bool) -> list[str]:
        state = self.state
        if name in ("@", "*"):
            return [placeholder("arguments")] if state.arguments is None else list(state.arguments)
        if not index or name not in state.variables:
            value = state.lookup(name)
            if name.isdecimal() and value is None:
                known("".join(state.arguments or ()))
            elif index and (state.host if value is None else UNKNOWN.fullmatch(value)):
                raise UndecidableError
            return [] if value is None else [value]
        items = state.variables[name].items
        order = sorted(items, key=lambda key: (len(key), key))
        if index in ("@", "*"):
            if keys:
                known("".join(items.values()))
            return order if keys else [items[key] for key in order]
        key = known(self._key(name, index))
        # An unknown item may stand for several, which would shift those after it.
        earlier = order[: order.index(key)] if key in items else order
        if any(UNKNOWN.fullmatch(items[other]) for other in earlier):
            raise UndecidableError
        return [items[key]] if key in items else []

    def _default(
        self, part: Parameter, name: str, values: list[str], kind: str
    ) -> list[_Piece] | None:
        """Apply `${name:-word}` and its relatives. Returns None if the value itself is the result."""
        action = part.operator[-1]
        text = UNSET.sub("", "".join(values))
        present = bool(text if part.operator[0] == ":" else values)
        if action == "+" and text and not UNKNOWN.sub("", text):
            raise UndecidableError
        if action == "?":
            if not present and self.state.unanswered and name in self.state.variables:
                self.state.abort()
            return None if present else [(placeholder(name), kind)]
        if present != (action == "+"):
            return None if present else [("", kind)]
        pieces = [
            (text, kind if how == "literal" else how) for text, how in self._pieces(part.first)
        ]
        if action == "=":
            self.state.assign(name, "".join(text for text, _ in pieces))
        return pieces or [("", kind)]

    def _slice(self, part: Parameter, size: int) -> slice:
        start = int(known(calculate(self.string(part.first), self.state)))
        if start < 0:
            start = start + size if -start <= size else size
        if part.second is None:
            return slice(start, None)
        length = int(known(calculate(self.string(part.second), self.state)))
        return slice(start, length if length < 0 else start + length)

    def _transform(self, part: Parameter, value: str) -> str:
        operator = part.operator
        if operator == ":":
            return known(value)[self._slice(part, len(value))]
        pattern = known(self.pattern(part.first))
        if operator[0] in "^," and not pattern:
            end = 1 if len(operator) == 1 else len(value)
            return (value[:end].upper() if operator[0] == "^" else value[:end].lower()) + value[
                end:
            ]
        if operator[0] == "/":
            return self._replace(part, pattern, value)
        if operator[0] not in "#%":
            raise UndecidableError
        limit(len(known(value)), 10_000)
        cuts = range(len(value) + 1)
        ordered_cuts = cuts if operator in ("#", "%%") else reversed(cuts)
        for cut in ordered_cuts:
            removed, kept = (value[:cut], value[cut:])[:: 1 if operator[0] == "#" else -1]
            if patterns.matches_glob(pattern, removed):
                return kept
        return value

    def _replace(self, part: Parameter, pattern: str, value: str) -> str:
        if part.operator != "//" or not re.fullmatch(r"\\.|[^*?]", pattern):
            known(value)
        anchors = {"/#": r"\A%s", "/%": r"%s\Z"}.get(part.operator, "%s")
        expression = anchors % patterns.from_glob(pattern) or "(?!)"
        replacement = self.string(part.second or ())
        result = ""
        end = 0
        for match in patterns.find_all(expression, value):
            result += value[end : match.start()] + replacement
            limit(len(result))
            end = match.end()
            if part.operator != "//":
                break
        return result + value[end:]


def separator(state: State) -> str:
    """Return the regular expression that separates fields under the current IFS."""
    characters = state.lookup("IFS")
    characters = " \t\n" if characters is None else characters
    blank, other = (
        f"[{re.escape(chosen)}]" if (chosen := re.sub(dropped, "", characters)) else "(?:(?!))"
        for dropped in (r"\S", r"\s")
    )
    return f"{blank}*{other}{blank}*|{blank}+"


def _pattern(pieces: Iterable[_Piece]) -> str:
    return "".join(patterns.escape(text) if kind == "quoted" else text for text, kind in pieces)
