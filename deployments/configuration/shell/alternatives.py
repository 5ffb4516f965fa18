"""Commands with `${NAME:+WORDS}`, where only the run decides whether NAME is empty."""

from attrs import evolve

from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.syntax import Parameter, Part, SimpleCommand
from splitbrain.configuration.shell.text import UNKNOWN, UNSET


def alternatives(command: SimpleCommand, state: State) -> list[SimpleCommand]:
    """Return the command with and without the optional words of one variable, if it has any."""
    names = (_undecided(part, state) for word in command.words for part in word.parts)
    if not (name := next(filter(None, names), "")):
        return []

    def decide(part: Part, present: bool) -> Part:
        if isinstance(part, Parameter) and _undecided(part, state) == name:
            # $0 is always set.
            return evolve(part, name="0", operator="+", first=part.first if present else ())
        return part

    return [
        evolve(
            command,
            words=[
                evolve(word, parts=tuple(decide(part, present) for part in word.parts))
                for word in command.words
            ],
        )
        for present in (True, False)
    ]


def _undecided(part: Part, state: State) -> str:
    if not isinstance(part, Parameter) or part.operator != ":+" or part.prefix or part.index:
        return ""
    text = UNSET.sub("", state.lookup(part.name) or "")
    return part.name if text and not UNKNOWN.sub("", text) else ""
