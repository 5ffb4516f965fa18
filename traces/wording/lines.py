"""Text in lines of a certain length, for terminals and boxes."""

import re
import textwrap

#: Text between two commas is broken only if it is longer than this.
_WHOLE = 44
#: Text in brackets is broken only if it is longer than this.
_WHOLE_BRACKETS = 24
#: A blank at which no line is broken.
_FIRM = "\xa0"


def broken(text: str, width: int, first: str = "", rest: str = "") -> list[str]:
    """Break a text at its commas and semicolons, and elsewhere only where that is not enough.

    first, rest: the prefixes of the first line and of the following ones. There is always one line.
    """
    room = width - len(rest)

    def firm(words: str, longest: int) -> str:
        return words if len(words) > min(longest, room) else words.replace(" ", _FIRM)

    text = re.sub(r"[({][^(){}]*[)}]", lambda group: firm(group[0], _WHOLE_BRACKETS), text)
    parts = re.split(r"(?<=[,;]) | (?=\()", text)
    lines = textwrap.wrap(
        " ".join(firm(part, _WHOLE) for part in parts),
        width,
        initial_indent=first,
        subsequent_indent=rest,
        break_on_hyphens=False,
    )
    return [line.replace(_FIRM, " ") for line in lines] or [first]
