"""The `configure` hook of release 34e2fff and its result types, as a `Reader`."""

from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from attrs import frozen

from splitbrain.configuration import conclusions
from splitbrain.configuration.conclusions import Origin, Reader, Unmodelled
from splitbrain.configuration.diagnostics import Place, UnknownValueError
from splitbrain.configuration.formats.yaml_format import flatten, parse
from splitbrain.configuration.settings import Document, Setting, require_variables
from splitbrain.configuration.sources import read_source


@frozen
class Assumed:
    """A value that no file gives, and the reason for it."""

    name: str
    value: Any
    why: str


@frozen
class Configuration:
    """The result of `configure`. `nodes` is None if the files do not give the size."""

    knobs: Mapping[str, Any]
    nodes: int | None
    read: tuple[Setting, ...] = ()
    assumed: tuple[Assumed, ...] = ()
    unmodelled: tuple[Unmodelled, ...] = ()
    warnings: tuple[str, ...] = ()


def read_yaml(path: str | Path, environ: Mapping[str, str]) -> Document:
    """Parse a YAML settings file and substitute its variables."""
    source = read_source(str(path))
    document = flatten(source.file, source.text, parse(source.file, source.text), environ)
    require_variables(document.settings.values())
    return document


def as_reader(name: str, hook: Callable[[list[Document]], Configuration]) -> Reader:
    """Return a reader that passes every YAML setting to the hook."""

    def configure(
        documents: Sequence[Document], given: Mapping[str, Any]
    ) -> conclusions.Configuration:
        require_variables(s for document in documents for s in document.settings.values())
        result = hook(list(documents))
        nodes = given.get("nodes", result.nodes)
        if nodes is None:
            place = Place(documents[0].file, 1)
            raise UnknownValueError(place, "the files do not give the size", "Pass --nodes.")
        return conclusions.Configuration(
            {**result.knobs, "nodes": nodes},
            {assumed.name: Origin("assumed", assumed.why) for assumed in result.assumed},
            unmodelled=result.unmodelled,
            warnings=result.warnings,
        )

    return Reader(name, f"{name}.yml", lambda setting: True, configure)
