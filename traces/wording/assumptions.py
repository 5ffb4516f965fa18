"""The conditions of a verdict as data. The text report, the JSON and the HTML all show this list."""

from collections.abc import Iterable, Iterator
from textwrap import wrap
from typing import Literal, NamedTuple, get_args

#: In the order in which reports show them.
Kind = Literal["scope", "sampled", "excused", "assumes", "not checked"]
#: The column at which the text of a row begins.
_INDENT = len("not checked  ")
#: The least width of a text beside its option. With less room, the option gets a line of its own.
_MIN_TEXT_WIDTH = 30


class Assumption(NamedTuple):
    """One condition of a verdict.

    Attributes:
        text: A phrase for "not checked" and "sampled", and otherwise a phrase or a clause.
        option: The options of `check` that lift it; "" if there are none.
    """

    kind: Kind
    text: str
    option: str = ""

    @property
    def sentence(self) -> str:
        """For a message that has no room for a table."""
        label = "Only sampled" if self.kind == "sampled" else self.kind.capitalize()
        return f"{label}: {self.text}{f' (use {self.option})' if self.option else ''}."


def in_order(assumptions: Iterable[Assumption]) -> list[Assumption]:
    """Each assumption once, grouped by kind."""
    kinds = get_args(Kind)
    return sorted(dict.fromkeys(assumptions), key=lambda each: kinds.index(each.kind))


def prose(assumptions: Iterable[Assumption]) -> str:
    """The assumptions as sentences."""
    return " ".join(each.sentence for each in assumptions)


def table_lines(assumptions: Iterable[Assumption], width: int) -> Iterator[str]:
    """A row for each assumption. Texts wrap at this width, and options stay whole."""
    rows = [*assumptions]
    room = max(width - _INDENT, _MIN_TEXT_WIDTH)
    fitting = [row for row in rows if row.option and len(f"{row.text}  {row.option}") <= room]
    longest_option = max((len(row.option) for row in fitting), default=0)
    aligned = [len(row.text) for row in fitting if len(row.text) + 2 + longest_option <= room]
    column = max(aligned, default=0)
    last_kind = ""
    for row in rows:
        label = "" if row.kind == last_kind else row.kind
        last_kind = row.kind
        if row in fitting:
            yield f"{label:{_INDENT}}{row.text:{column}}  {row.option}"
            continue
        yield from labelled(label, row.text, width)
        if row.option:
            yield f"{'':{_INDENT}}  use {row.option}"


def labelled(label: str, text: str, width: int) -> list[str]:
    """The wrapped lines of one row. The further ones are indented, so that rows stay apart."""
    return wrap(
        text,
        max(width, _INDENT + _MIN_TEXT_WIDTH),
        initial_indent=f"{label:{_INDENT}}",
        subsequent_indent=" " * (_INDENT + 2),
        break_long_words=False,
        break_on_hyphens=False,
    )


def command_row(label: str, command: str) -> str:
    """A row that is never wrapped, so that it can be copied."""
    return f"{label:{_INDENT}}{command}"
