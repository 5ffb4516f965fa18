"""Finds the files of the models that have no failure table."""

import re
import shlex
from collections.abc import Iterator

from splitbrain.configuration.diagnostics import Cause, Diagnostic, Place, unknown
from splitbrain.configuration.discovery.inventory import Inventory
from splitbrain.configuration.sources import Source, lower_text
from splitbrain.failures.systems import readers_without_table
from splitbrain.traces.characters import printable

_WORDS = ("spilo", "patroni", "zalan.do", "--leader-elect")
_PATRONI = re.compile(r"\b(?:image|repository): *\S*(?:spilo|patroni)|acid\.zalan\.do/v1")
_LEASE = re.compile(r"--leader-elect-(lease-duration|renew-deadline|retry-period)\W+(\d+(?=s))?")


def point_to_other_checks(inventory: Inventory) -> None:
    """Add each such file to the skipped ones, with its command. A named one stays without a verdict."""
    for hint in _hints(inventory):
        problems = inventory.found.problems
        others = [p for p in problems if p.location.file != hint.location.file or hint.subject]
        if len(others) < len(problems):
            inventory.found.problems = [*others, hint]
        else:
            inventory.skipped.append(hint)


def _hints(inventory: Inventory) -> Iterator[Diagnostic]:
    files = (path for path in inventory.walked if path.suffix in (".yml", ".yaml"))
    texts = {printable(str(path)): lower_text(path) for path in files if not path.is_symlink()}
    texts |= {source.file: source.text for source in inventory.sources if source.file not in texts}
    for model, module in readers_without_table().items():
        for file, text in texts.items():
            if module.SIGN.match(text):
                message = (
                    f"these are settings of {module.READER.system}, which has no failure table"
                )
                name = "-" if file == "standard input" else shlex.quote(file)
                fix = f"Run: splitbrain check {model} --config {name}"
                yield unknown(Place(file, 1), message, fix, cause=Cause.OTHER_CHECK)
    for file, text in texts.items():
        if any(word in text for word in _WORDS):
            yield from _unread_models(Source(file, texts[file]))


def _unread_models(source: Source) -> Iterator[Diagnostic]:
    """Name the command for a model whose settings are in a form that is not read."""
    flags = dict(_LEASE.findall(source.text)).items()
    options = " ".join(f"--set {k.title().replace('-', '')}={v or 'SECONDS'}" for k, v in flags)
    for sign, subject, command in (
        (_PATRONI, "Patroni", "patronictl show-config | splitbrain check patroni --config -"),
        (_LEASE, "leader election", f"splitbrain check kubernetes-lease {options}"),
    ):
        if match := sign.search(source.text):
            place = source.place_at(match.start())
            message = f"{subject} has no failure table"
            fix = f"Run: {command}"
            yield unknown(place, message, fix, cause=Cause.OTHER_CHECK, subject=subject)
