"""`jq` programs that only assign constants and arguments to the keys of an object."""

import json
import re
from typing import Any

from splitbrain.configuration.shell.call import Call
from splitbrain.configuration.shell.text import UndecidableError, flatten, known, split_lines

_TARGET = re.compile(r"\s*((?:\.[A-Za-z_]\w*)+)\s*=(?!=)\s*")
_VARIABLE = re.compile(r"\$(\w+)")


def jq(call: Call) -> None:
    """Run `.a.b = VALUE | ...`. Raises UndecidableError, ValueError or LookupError otherwise."""
    words = call.arguments
    operands = []
    variables = {}
    while words:
        if (word := words.pop(0)) in ("--arg", "--argjson"):
            name = words.pop(0)
            value = words.pop(0)
            variables[name] = value if word == "--arg" else json.loads(value)
        elif not re.fullmatch("-[rM]+", word):
            operands.append(word)
    program, *paths = operands
    steps = _assignments(program, variables)
    if len(paths) > 1 or any(path.startswith("-") for path in paths):
        raise UndecidableError
    lines = call.input(paths)
    if any(line.conditions for line in lines):
        raise UndecidableError
    # An unknown part of the input could end its string, and add keys.
    document = json.loads(known(flatten(lines)))
    for keys, value in steps:
        document = _assigned(document, keys, value)
    text = json.dumps(document, indent=2, ensure_ascii=False) + "\n"
    places = {line.text.strip(" \t\r\n,"): line.place for line in lines}
    origins = [places.get(line.strip(" ,"), call.place) for line in text.split("\n")]
    call.state.write(split_lines(text, origins))


def _assignments(program: str, variables: dict[str, Any]) -> list[tuple[list[str], Any]]:
    steps = []
    rest = f"|{known(program)}"
    while rest:
        if not (rest[0] == "|" and (target := _TARGET.match(rest, 1))):
            raise UndecidableError
        if variable := _VARIABLE.match(rest, target.end()):
            value = variables[variable[1]]
            end = variable.end()
        else:
            value, end = json.JSONDecoder().raw_decode(rest, target.end())
        steps.append((target[1].split(".")[1:], value))
        rest = rest[end:].strip()
    return steps


def _assigned(document: Any, keys: list[str], value: Any) -> Any:
    if not keys:
        return value
    if not isinstance(document := {} if document is None else document, dict):
        raise UndecidableError
    return {**document, keys[0]: _assigned(document.get(keys[0]), keys[1:], value)}
