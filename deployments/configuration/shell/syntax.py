"""The syntax tree of a script. Nodes compare by identity."""

from __future__ import annotations

from collections.abc import Sequence

from attrs import define, frozen

from splitbrain.configuration.diagnostics import Place


@frozen(eq=False)
class Literal:
    """Text without expansions."""

    text: str
    quoted: bool


@frozen(eq=False)
class Parameter:
    """`${<prefix><name>[<index>]<operator><first>/<second>}`."""

    name: str
    quoted: bool
    prefix: str = ""
    index: Parts | None = None
    operator: str = ""
    first: Parts = ()
    second: Parts | None = None


@frozen(eq=False)
class CommandSubstitution:
    """`$(body)`, or `<(body)` if `as_file`."""

    body: Block
    quoted: bool
    as_file: bool = False


@frozen(eq=False)
class ArithmeticExpansion:
    """`$((expression))`."""

    expression: Parts
    quoted: bool


Part = Literal | Parameter | CommandSubstitution | ArithmeticExpansion
Parts = tuple[Part, ...]


@frozen(eq=False)
class Word:
    """A word, its text in the script, and the location of each of its lines."""

    parts: Parts
    raw: str
    places: Sequence[Place]


@frozen(eq=False)
class Assignment:
    """`name[index]=value`, or `+=`. The value of an array is a list."""

    name: str
    index: Parts | None
    append: bool
    value: Word | list[Word]


@define(eq=False)
class Redirect:
    """A redirection. `lines` is the body of a here-document, which the parser reaches later."""

    descriptor: str
    operator: str
    target: Word
    lines: Sequence[Word] = ()


@frozen(eq=False)
class CommandNode:
    """A command of any kind."""

    place: Place


Block = Sequence[CommandNode]


@frozen(eq=False)
class SimpleCommand(CommandNode):
    """A simple command. Its assignments include the operands of `export` and the like."""

    assignments: Sequence[Assignment]
    words: Sequence[Word]
    redirects: Sequence[Redirect]


@frozen(eq=False)
class CommandGroup(CommandNode):
    """Commands in braces or parentheses, or a compound command with redirections."""

    body: Block
    subshell: bool = False
    background: bool = False
    redirects: Sequence[Redirect] = ()


@frozen(eq=False)
class Pipeline(CommandNode):
    """`a | b`, or `! a`."""

    stages: Block
    negated: bool


@frozen(eq=False)
class AndOrList(CommandNode):
    """`a && b || c`. Each later command has the outcome after which it runs."""

    first: CommandNode
    rest: Sequence[tuple[bool, CommandNode]]


@frozen(eq=False)
class If(CommandNode):
    """`if`; an `elif` is nested in `otherwise`."""

    condition: Block
    then: Block
    otherwise: Block


@frozen(eq=False)
class While(CommandNode):
    """`while`, `until` (`expected` is false) or an arithmetic `for` (with a `step`)."""

    condition: Block
    body: Block
    expected: bool = True
    step: Block = ()


@frozen(eq=False)
class For(CommandNode):
    """`for name in words`. Without `words` it iterates over the arguments."""

    name: str
    words: Sequence[Word] | None
    body: Block


@frozen(eq=False)
class CaseCommand(CommandNode):
    """`case`, with the patterns and the body of each branch."""

    subject: Word
    branches: Sequence[tuple[Sequence[Word], Block]]


@frozen(eq=False)
class FunctionDefinition(CommandNode):
    """A function definition."""

    name: str
    body: CommandNode


@frozen(eq=False)
class Conditional(CommandNode):
    """`[[ words ]]`."""

    words: Sequence[Word]


@frozen(eq=False)
class Calculation(CommandNode):
    """`(( expression ))`."""

    expression: Parts


DECLARATIONS = frozenset({"export", "local", "declare", "typeset", "readonly"})
