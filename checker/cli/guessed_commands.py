"""Recognises an unknown command that another tool has, or a model given without a command."""

import shlex
from collections.abc import Collection, Sequence

from splitbrain.loading.entry_points import entry_points

#: Our forms, each with the words that users of TLC, Apalache, SPIN, Quint or pytest try for it.
COMMAND_GUESSES = {
    "check MODEL": ("verify", "model-check", "modelcheck", "mc", "tlc", "run", "test", "search"),
    "check MODEL --search hunt": ("hunt", "fuzz"),
    "check MODEL --deep": ("deep",),
    "check MODEL --resume DIR": ("resume", "recover"),
    "simulate MODEL": ("run", "sim", "random", "walk"),
    "regress": ("test",),
    "audit PATH": ("scan",),
    "models": ("list", "ls", "examples"),
    "show MODEL": ("describe", "info", "inspect", "docs", "properties"),
    "bugs TERM": ("search", "catalogue", "catalog"),
    "explore MODEL": ("repl", "debug", "step", "serve", "ui", "gui"),
    "replay TRACE": ("trace", "trail"),
    "graph MODEL --out FILE.svg": ("draw", "dot", "graphviz", "dump", "visualise", "visualize"),
    "lint FILE": ("parse", "typecheck", "compile", "sany"),
    "new NAME": ("create", "generate", "scaffold"),
    "--version": ("version",),
}


def intended_command(args: Sequence[str], commands: Collection[str]) -> str:
    """Return what to write in place of arguments that begin with no command, or ""."""
    return " or ".join(f"`splitbrain {form}`" for form in _forms(args, commands))


def _forms(args: Sequence[str], commands: Collection[str]) -> list[str]:
    word, *rest = args
    if word in ("help", "man", "usage"):
        if rest and rest[0] in commands:
            return [f"{rest[0]} --help"]
        return ["--help"]
    if word.endswith(".trace"):
        return [shlex.join(["replay", word])]
    if word.endswith(".py") or ".py:" in word or word.partition("/")[0] in entry_points():
        return [shlex.join(["check", word])]
    return [form for form, guesses in COMMAND_GUESSES.items() if word in guesses]
