"""Finds the command-line options that the product's texts mention, and the command that each is for."""

import ast
import re
import tomllib
from collections.abc import Iterator
from pathlib import Path

import click
from attrs import frozen

from splitbrain.cli.main import cli
from splitbrain.configuration.conclusions import Choice

_OPTION = re.compile(r"(?<![\w-])--[a-z][a-z-]*[a-z](?![\w{-])")
#: A command that is named before one of these does not extend beyond it.
_BREAK = re.compile(r"[;:.]\s|, (?:or|and) | (?:or|and) (?!--|$)|\n| \| | && |`[^`]*`")
_OTHER_PROGRAM = re.compile(r"\b(?:redis-cli|etcdctl|docker|helm|kubectl|git|pip|\S+\.sh)\b")


@frozen
class Mention:
    """An option in a text. `command` is ours, another program, or "" if the text names none."""

    option: str
    command: str
    #: The text tells the user to drop it, or complains about it: the user has given it.
    is_given: bool


def options_by_command() -> dict[str, set[str]]:
    """Return the long options of each command, with those that are accepted in any position."""
    context = click.Context(cli)
    commands = {name: cli.get_command(context, name) for name in cli.list_commands(context)}
    return {name: _options(command) | _options(cli) for name, command in commands.items()}


def _options(command: click.Command) -> set[str]:
    # `get_params` would cache a help option that lacks the names from the real context.
    declared = (name for each in command.params for name in (*each.opts, *each.secondary_opts))
    return {"--help", *declared}


def mentions(text: str, commands: list[str]) -> Iterator[Mention]:
    """Yield the options in a text."""
    ours = re.compile(rf"(?:^|splitbrain |[`(]|\b[Uu]se |\bwith )({'|'.join(commands)})(?= )")
    for match in _OPTION.finditer(text):
        clause = _BREAK.split(text[: match.start()])[-1]
        named = ours.findall(clause) or _OTHER_PROGRAM.findall(clause)
        is_given = match.start() == 0 and not re.match(r"\S+ \w+s (?:the|it|them)\b", text)
        is_given |= bool(re.search(r"\b(?:omit|without) (?:--\S+ and )?$", clause))
        yield Mention(match[0], named[-1] if named else "", is_given)


def texts(path: Path) -> Iterator[str]:
    """Yield the texts that a source file, a table or a template may print."""
    source = path.read_text(encoding="utf-8")
    if not _OPTION.search(source):
        return
    if path.suffix == ".py":
        yield from filter(_is_prose, _literals(ast.parse(source)))
    elif path.suffix == ".toml":
        yield from _values(tomllib.loads(source))
    else:
        yield from re.findall(r"splitbrain .*", source)


def _is_prose(text: str) -> bool:
    """Whether it is neither a part of a command line, such as "--out {}", nor a regular expression."""
    has_words = any(word.isalpha() for word in text.split())
    return has_words and not re.search(r"\(\?|\\[bdswW]", text)


def _literals(node: ast.AST) -> Iterator[str]:
    if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
        return  # A docstring.
    if isinstance(node, ast.Constant) and isinstance(node.value, str):
        yield node.value
        return
    children = list(ast.iter_child_nodes(node))
    if isinstance(node, ast.JoinedStr):
        yield "".join(p.value if isinstance(p, ast.Constant) else "{}" for p in children)
        children = [part for part in children if not isinstance(part, ast.Constant)]
    if isinstance(node, ast.Call) and ast.unparse(node.func) == "Choice":
        options = (each for each in node.args[3:4] if isinstance(each, ast.Constant))
        yield from (f"specify {Choice('', {}, '', each.value).advice}" for each in options)
    for child in children:
        yield from _literals(child)


def _values(data: object) -> Iterator[str]:
    if isinstance(data, str):
        yield data
    elif isinstance(data, dict | list):
        for item in data.values() if isinstance(data, dict) else data:
            yield from _values(item)
