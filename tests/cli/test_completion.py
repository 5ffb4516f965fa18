"""The shell completes every parameter that takes a path."""

import re

import click

from splitbrain.cli.main import cli


def test_every_path_is_completed() -> None:
    context = click.Context(cli)
    offered = {}
    for name in cli.list_commands(context):
        for parameter in cli.get_command(context, name).params:
            shown = parameter.metavar or parameter.name.upper()
            if re.search("FILE|DIR|FOLDER|PATH|TRACE|LOG|MODEL$", shown) and not getattr(
                parameter, "is_flag", False
            ):
                items = parameter.shell_complete(context, "./some")
                offered[name, parameter.name] = [item.type for item in items]
    assert offered["audit", "paths"] == offered["reproduce", "trace"] == ["file"]
    assert [key for key, types in offered.items() if types not in (["file"], ["dir"])] == []
