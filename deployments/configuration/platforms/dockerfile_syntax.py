"""The instructions of a Dockerfile, and the substitution of variables in them."""

import json
import re
from collections.abc import Iterator
from contextlib import suppress

from attrs import frozen

from splitbrain.configuration.diagnostics import Place, UnknownValueError
from splitbrain.configuration.shell.expansion import WordExpander
from splitbrain.configuration.shell.parser import Parser
from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.text import Line, Text, placeholder
from splitbrain.configuration.sources import Source


@frozen
class Instruction:
    """An instruction with its continuation lines."""

    name: str
    #: Such as `--from=build`, without dashes.
    options: dict[str, str]
    text: str
    places: tuple[Place, ...]
    #: The lines of its here-documents, including their delimiters.
    document: Text = ()

    @property
    def place(self) -> Place:
        """The location of its first line."""
        return self.places[0]

    @property
    def exec_form(self) -> list[str] | None:
        """Its words, if they are written as a JSON list."""
        with suppress(ValueError, RecursionError):
            words = json.loads(self.text.replace("\\\n", ""))
            if isinstance(words, list) and all(isinstance(word, str) for word in words):
                return words
        return None

    def words(self, state: State) -> list[Line]:
        """Split the text, remove quotes and substitute variables. Raises InputError."""
        listed = self.exec_form
        text = " ".join(f'"{word}"' for word in listed) if listed else self.text
        parser = Parser(text, self.places)
        words = []
        while parser.take(r"(?:[ \t\n]|\\\n)*+(?=.)"):
            place = parser.place
            words.append(Line(expander(state).string(parser.parts(" \t\n")), place))
        return words


def expander(state: State) -> WordExpander:
    """Return an expander that runs no commands, as Docker runs none when it substitutes."""
    return WordExpander(state, lambda body, state: (Line(placeholder("command"), state.place),))


def instructions(source: Source) -> Iterator[Instruction]:
    """Parse a Dockerfile. Raises InputError."""
    if re.search(r"(?im)^# *escape *= *`", source.text):
        raise UnknownValueError(source.place(), "the escape directive is not supported")
    rows = (Line(row + "\n", source.place(at)) for at, row in enumerate(source.text.split("\n"), 1))
    code = (row for row in rows if row.text.strip()[:1] not in ("", "#"))
    for first in code:
        lines = [first]
        while lines[-1].text.rstrip().endswith("\\") and (following := next(code, None)):
            lines.append(following)
        whole = "\n".join(line.text.rstrip() for line in lines)
        head = re.match(r"\s*(\w+)((?:(?:\s|\\\n)+--\S+)*)(?:\s|\\\n)*", whole)
        if not head:
            raise UnknownValueError(first.place, "this is not a Dockerfile instruction")
        name = head[1].upper()
        text = whole[head.end() :]
        document = []
        if name in ("RUN", "COPY", "ADD"):
            for delimiter in re.findall(r"(?<!\S)<<-?['\"]?([A-Za-z_]\w*)", text):
                for row in rows:
                    document.append(row)
                    if row.text.strip() == delimiter:
                        break
        places = tuple(line.place for line in lines[head[0].count("\n") :])
        yield Instruction(
            name, dict(re.findall(r"--([\w-]+)=?(\S*)", head[2])), text, places, (*document,)
        )
