"""`splitbrain lint`: report likely mistakes in a model."""

import sys
from contextlib import redirect_stdout

import attrs
import click

from splitbrain.cli.options.completion import complete_model
from splitbrain.cli.output import json_option, print_json
from splitbrain.errors import ModelError
from splitbrain.loading.drafts import draft_errors
from splitbrain.loading.lint import lint as findings_in
from splitbrain.loading.registry import Model, find_all
from splitbrain.traces.wording.scope import counted

#: The exit code if there are findings, as in ruff.
FOUND = 1


@click.command()
@click.argument("files", nargs=-1, required=True, metavar="FILE...", shell_complete=complete_model)
@json_option
def lint(files: tuple[str, ...], as_json: bool) -> int:
    """Report likely mistakes in the models in FILE.

    Finds mutable fields, missing returns, bounds outside `limit`, undecorated handlers, unhandled
    messages, discarded copies, unused roles, and properties that no model lists.
    The file is imported, but no handler runs.
    """
    # Keep the model's own output out of the result.
    with redirect_stdout(sys.stderr):
        models = _load(files)
        found = tuple(dict.fromkeys(f for model in models for f in findings_in(model.protocol)))
    code = FOUND if found else 0
    if as_json:
        print_json(code, {"command": "lint", "findings": [attrs.asdict(each) for each in found]})
        return code
    for each in found:
        click.echo(f"{each.file}:{each.line}: {each.text}")
    click.echo(counted(len(found), "findings") if found else "no findings")
    return code


def _load(files: tuple[str, ...]) -> list[Model]:
    """The models of all files. Raises one ModelError with the errors of all that cannot be loaded."""
    models: list[Model] = []
    errors = {}
    for file in files:
        try:
            models += find_all(file)
        except ModelError as error:
            if error.exit_code != ModelError.exit_code:
                raise
            errors[error] = "\n".join(draft_errors(file, error))
    if errors:
        raise ModelError("\n".join(errors.values())) from next(iter(errors))
    return models
