"""Variable substitution as the Compose specification defines it."""

import re
from collections.abc import Callable

from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.formats.tree import Tree

#: Limit on the characters that variables add to one value. It is Linux's limit for one variable.
MAX_EXPANSION = 131_072
MAX_NESTING = 20

#: Returns a variable's value, or None if it is unset.
Lookup = Callable[[str], Tree | None]

_REFERENCE = re.compile(r"\$(?:\$|([A-Za-z_]\w*)|\{(?:([A-Za-z_]\w*)(\}|:?[-+?]))?)", re.ASCII)
_BRACE = re.compile(r"[{}]")


def unresolved(name: str, place: Place) -> Tree:
    """Return the value of a variable that the files do not determine."""
    return Tree(place, f"${{{name}}}", missing=(name,))


def check_expansion(added: int, place: Place) -> None:
    """Raise InputError if variables have added too many characters to a value."""
    if added > MAX_EXPANSION:
        raise InputError(place, f"variables expand to more than {MAX_EXPANSION:,} characters")


def interpolate(scalar: Tree, lookup: Lookup, depth: int = 0) -> Tree:
    """Replace variables. An unset one without a default stays `${NAME}`. Raises InputError."""
    text = scalar.text
    place = scalar.place
    if "$" not in text:
        return scalar
    if depth > MAX_NESTING:
        raise InputError(place, f"variables are nested more than {MAX_NESTING} deep")
    parts: list[str] = []
    missing = dict.fromkeys(scalar.missing)
    position = added = 0
    while match := _REFERENCE.search(text, position):
        parts.append(text[position : match.start()])
        name = match[1] or match[2]
        operator = match[3]
        position = match.end()
        if match[0] == "$$":
            value = Tree(place, "$")
        elif not name:
            raise _malformed(place)
        elif operator in (None, "}"):
            value = lookup(name) or unresolved(name, place)
        else:
            end = _closing_brace(scalar, position)
            operand = interpolate(Tree(place, text[position:end]), lookup, depth + 1)
            value = _choose(name, lookup(name), operator, operand)
            position = end + 1
        added += len(value.text)
        check_expansion(added, place)
        parts.append(value.text)
        missing |= dict.fromkeys(value.missing)
    return Tree(
        place, "".join(parts) + text[position:], scalar.literal, False, scalar.tag, (*missing,)
    )


def _choose(name: str, value: Tree | None, operator: str, operand: Tree) -> Tree:
    if value and value.missing:
        return unresolved(name, operand.place) if "+" in operator else value
    if value and (value.text or ":" not in operator):
        return operand if "+" in operator else value
    if "?" in operator:
        return unresolved(name, operand.place)
    return operand if "-" in operator else Tree(operand.place, "")


def _closing_brace(scalar: Tree, start: int) -> int:
    depth = 1
    for brace in _BRACE.finditer(scalar.text, start):
        depth += 1 if brace[0] == "{" else -1
        if not depth:
            return brace.start()
    raise _malformed(scalar.place)


def _malformed(place: Place) -> InputError:
    return InputError(
        place, "invalid interpolation format", "Write ${NAME}, ${NAME:-default}, or $$ for a $."
    )
