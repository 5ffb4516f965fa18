"""`hashi-up consul install`, which writes an agent's settings on a host and starts it."""

import re
from collections.abc import Iterator

from attrs import evolve

from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Setting

PROGRAM = "hashi-up consul install"
#: Its options that are flags of `consul agent`.
_FLAGS = {
    **{
        name: name for name in ("server", "bootstrap-expect", "datacenter", "retry-join", "encrypt")
    },
    **{name + end: name for name in ("bind", "advertise") for end in ("", "-addr")},
}


def as_agent(process: Process) -> Process:
    """Return the agent that the command starts. Raises UnknownValueError."""
    program = process.argv[0]
    words = (evolve(program, value=word) for word in ("consul", "agent"))
    return evolve(process, argv=(*words, *_flags(process.argv[3:])))


def _flags(words: tuple[Setting, ...]) -> Iterator[Setting]:
    given = []
    for index, word in enumerate(words):
        option, equals, value = str(word.value).partition("=")
        if re.fullmatch("-[cf]|--(?:(?:additional-)?config-)?file", option):
            message = "the files that hashi-up uploads may change any setting"
            raise UnknownValueError(word.place, message, "Check those files on their own.")
        if flag := option.startswith("-") and _FLAGS.get(option.lstrip("-")):
            given.append(flag)
            yield evolve(word, value=f"-{flag}{equals}{value}")
            if not equals and flag != "server":
                yield from words[index + 1 : index + 2]
        elif word.missing and not (index and words[index - 1].text.startswith("-")):
            yield word  # It may be any option.
    if "server" in given and "bootstrap-expect" not in given:
        yield evolve(words[0], value="-bootstrap-expect=1", missing=())
