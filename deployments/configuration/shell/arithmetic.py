"""Shell arithmetic on 64-bit integers."""

import operator
import re
from collections.abc import Callable

from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.text import UNSET, UndecidableError, derived, known, placeholder

_TOKEN = re.compile(r"[\w#]+|\+\+|--|\*\*|&&|\|\||<<|>>|[-+*/%<>=!]=|\S")
_ASSIGNED = re.compile(
    r"(\w+)(?:\[.*?\])?\s*(?:(?:[-+*/%&|^]|<<|>>)?=(?!=)|\+\+|--)|(?:\+\+|--)(\w+)"
)


def _divide(left: int, right: int) -> int:
    return abs(left) // abs(right) * (1 if (left < 0) == (right < 0) else -1)


#: In order of rising precedence.
_LEVELS: tuple[dict[str, Callable[[int, int], int]], ...] = (
    {"||": lambda a, b: bool(a or b)},
    {"&&": lambda a, b: bool(a and b)},
    {"|": operator.or_},
    {"^": operator.xor},
    {"&": operator.and_},
    {"==": operator.eq, "!=": operator.ne},
    {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge},
    {"<<": lambda a, b: a << b % 64, ">>": lambda a, b: a >> b % 64},
    {"+": operator.add, "-": operator.sub},
    {"*": operator.mul, "/": _divide, "%": lambda a, b: a - b * _divide(a, b)},
    {"**": lambda a, b: pow(a, b, 2**64)},
)
_BINARY = {
    name: (rank, apply) for rank, level in enumerate(_LEVELS) for name, apply in level.items()
}


def calculate(expression: str, state: State) -> str:
    """Evaluate an expression. If that fails, it and the variables that it assigns are unknown."""
    assigned = [before or after for before, after in _ASSIGNED.findall(expression)]
    try:
        if assigned and re.search(r"&&|\|\||\?", expression):
            raise UndecidableError
        return str(_Evaluation(expression, state).result())
    except UndecidableError, ValueError, IndexError, ZeroDivisionError:
        for name in assigned:
            state.assign(name, placeholder(name))
        operands = "".join(state.value(name) for name in re.findall(r"[A-Za-z_]\w*", expression))
        return derived(expression + operands, f"line_{state.place.line}")


class _Evaluation:
    def __init__(self, expression: str, state: State) -> None:
        self.tokens: list[str] = _TOKEN.findall(known(expression))[::-1] or ["0"]
        self.state = state

    def result(self) -> int:
        value = self._conditional()
        while self._take(","):
            value = self._conditional()
        if self.tokens:
            raise UndecidableError
        return value

    def _take(self, *choices: str) -> str:
        return self.tokens.pop() if self.tokens and self.tokens[-1] in choices else ""

    def _before(self, closing: str) -> int:
        value = self._conditional()
        if not self._take(closing):
            raise UndecidableError
        return value

    def _conditional(self) -> int:
        value = self._binary(0)
        if not self._take("?"):
            return value
        then = self._before(":")
        otherwise = self._conditional()
        return then if value else otherwise

    def _binary(self, lowest: int) -> int:
        value = self._operand()
        while self.tokens and self.tokens[-1] in _BINARY and _BINARY[self.tokens[-1]][0] >= lowest:
            token = self.tokens.pop()
            rank, apply = _BINARY[token]
            value = (apply(value, self._binary(rank + (token != "**"))) + 2**63) % 2**64 - 2**63
        return value

    def _operand(self) -> int:
        token = self.tokens.pop()
        if token == "(":
            return self._before(")")
        if token in ("++", "--"):
            name = self.tokens.pop()
            return self._store(name, self._load(name) + int(token[0] + "1"))
        if token in "+-!~":
            value = self._operand()
            return {"+": value, "-": -value, "!": int(not value), "~": ~value}[token]
        if token[0].isdigit():
            base, _, digits = token.rpartition("#")
            return int(digits, int(base or (8 if re.match(r"0\d", digits) else 0)))
        if self._take("="):
            return self._store(token, self._conditional())
        value = self._load(token)
        if update := self._take("+=", "-=", "*=", "/=", "%="):
            return self._store(token, _BINARY[update[0]][1](value, self._conditional()))
        if step := self._take("++", "--"):
            self._store(token, value + int(step[0] + "1"))
        return value

    def _load(self, name: str) -> int:
        value = UNSET.sub("", self.state.value(name))
        if not name.isidentifier() or re.search("[A-Za-z_]", value):
            raise UndecidableError
        return _Evaluation(value, self.state).result()

    def _store(self, name: str, value: int) -> int:
        self.state.assign(name, str(value))
        return value
