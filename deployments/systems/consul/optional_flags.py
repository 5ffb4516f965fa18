"""Variables in which a script collects addresses to join, in a loop or under conditions."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.workspace import Workspace, read_file
from splitbrain.host.ospath import Path

_VALUE = r"(?:[\w.:/-]|\$\$?\w+|\$\$?\{\w+\})+"
_FLAG = re.compile(rf" *(--?(?:(?:retry-)?join(?:-wan)?|recursor))[= ]{_VALUE} *")


def expanded(words: Sequence[Setting], workspace: Workspace) -> Iterator[Setting]:
    """Replace such a variable with each flag that it may hold. Their values stay unknown."""
    for word in words:
        flags = None
        if (name := re.fullmatch(r"\$\{(\w+)\}", word.text)) and name[1] in word.missing:
            with suppress(InputError):
                if workspace.find(word.place.file, word.place):
                    flags = _assigned_flags(name[1], read_file(Path(word.place.file)).text)
        yield from (
            (evolve(word, value=f"{flag}={word.text}") for flag in flags) if flags else [word]
        )


def _assigned_flags(name: str, script: str) -> list[str] | None:
    """Return the flags that a script assigns to a variable; None if it may hold anything else."""
    own = rf"\$\$?{name}\b|\$\$?\{{{name}(?::\+ )?\}}"
    flags = []
    initialised = False
    for use in re.finditer(rf"(?<![${{])\b{name}\b(.*)", script):
        assignment = re.fullmatch(r"""(\+?)=((?:"[^"]*"|''|[^\s"';])*)\s*(?:;.*)?""", use[1])
        if not assignment:
            return None
        text, references = re.subn(own, "", assignment[2])
        text = re.sub("[\"']", "", text)
        if _FLAG.sub("", text).strip():
            return None
        flags += _FLAG.findall(text)
        initialised |= not (references or assignment[1])
    indirect = re.search(rf"\$\{{{name}:?=", script)
    return [*dict.fromkeys(flags)] if initialised and not indirect else None
