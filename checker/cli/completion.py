"""What a shell offers while the name of a model is typed."""

import click
from click.shell_completion import CompletionItem

from splitbrain.loading.registry import installed


def complete_model(
    ctx: click.Context, param: click.Parameter, incomplete: str
) -> list[CompletionItem]:
    """The installed models that begin so, or else files, for a model may be in one."""
    names = [model.name for model in installed() if model.name.startswith(incomplete)]
    return [CompletionItem(name) for name in names] or [CompletionItem(incomplete, type="file")]
