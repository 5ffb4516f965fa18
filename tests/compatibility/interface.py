"""Describes the installed splitbrain in the terms of `interface.json` and `commands.json`."""

import inspect

import click

from splitbrain.cli.main import cli


def flags(command=cli, path="splitbrain"):
    """The options of each command, and `OPTION=VALUE` for each choice."""
    options = [p for p in command.params if isinstance(p, click.Option)]
    names = [name for p in options for name in (*p.opts, *p.secondary_opts)]
    names += [f"{p.opts[0]}={value}" for p in options for value in getattr(p.type, "choices", ())]
    found = {path: names}
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in command.list_commands(context):
            found |= flags(command.get_command(context, name), f"{path} {name}")
    return found


def parameters(function):
    """The parameters of a callable: `name=` is optional, and `*name` is not positional."""
    return [
        ("*" if p.kind > p.POSITIONAL_OR_KEYWORD else "")
        + p.name
        + ("=" if p.default is not p.empty or p.kind in (p.VAR_POSITIONAL, p.VAR_KEYWORD) else "")
        for p in inspect.signature(function).parameters.values()
    ]


def key_paths(value, path=""):
    """The path of every key in a JSON value."""
    if isinstance(value, list):
        return {found for item in value for found in key_paths(item, path)}
    if isinstance(value, dict):
        return {
            found
            for key, item in value.items()
            for found in (f"{path}/{key}", *key_paths(item, f"{path}/{key}"))
        }
    return set()
