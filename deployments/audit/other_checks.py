"""Finds the files of the models that `check --config` reads, but that have no failure table."""

import shlex
from collections.abc import Iterator

from splitbrain.configuration.diagnostics import Cause, Diagnostic, Place, unknown
from splitbrain.configuration.discovery.inventory import Inventory
from splitbrain.configuration.sources import lower_text
from splitbrain.failures.systems import readers_without_table
from splitbrain.traces.characters import printable


def point_to_other_checks(inventory: Inventory) -> None:
    """Add each such file to the skipped ones, with its command. A named one stays without a verdict."""
    for hint in _hints(inventory):
        problems = inventory.found.problems
        others = [problem for problem in problems if problem.location.file != hint.location.file]
        if len(others) < len(problems):
            inventory.found.problems = [*others, hint]
        else:
            inventory.skipped.append(hint)


def _hints(inventory: Inventory) -> Iterator[Diagnostic]:
    files = (path for path in inventory.walked if path.suffix in (".yml", ".yaml"))
    texts = {printable(str(path)): lower_text(path) for path in files if not path.is_symlink()}
    texts |= {source.file: source.text for source in inventory.sources if source.file not in texts}
    for model, module in readers_without_table().items():
        for file in (file for file, text in texts.items() if module.SIGN.match(text)):
            message = f"these are settings of {module.READER.system}, which has no failure table"
            name = "-" if file == "standard input" else shlex.quote(file)
            fix = f"Run: splitbrain check {model} --config {name}"
            yield unknown(Place(file, 1), message, fix, cause=Cause.OTHER_CHECK)
