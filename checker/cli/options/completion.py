"""Shell completion of model names."""

import click
from click.shell_completion import CompletionItem

from splitbrain.loading.registry import installed


def complete_model(
    ctx: click.Context, param: click.Parameter, incomplete: str
) -> list[CompletionItem]:
    """The installed models with this prefix, or else file names."""
    names = [model.name for model in installed() if model.name.startswith(incomplete)]
    return [CompletionItem(name) for name in names] or [CompletionItem(incomplete, type="file")]
