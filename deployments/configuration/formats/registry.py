"""The parsers that a system can choose by name."""

from collections.abc import Callable, Mapping
from functools import partial

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.formats.directives import read_directives
from splitbrain.configuration.formats.line_format import read_lines
from splitbrain.configuration.formats.properties_format import read_properties
from splitbrain.configuration.formats.yaml_format import flatten, parse
from splitbrain.configuration.process import Files
from splitbrain.configuration.settings import Document, Setting
from splitbrain.configuration.sources import Source

#: (text, variables, files that it may include) -> its settings. Raises InputError.
Parser = Callable[[Source, Mapping[str, str], Files], Document]


def relocate(document: Document, source: Source) -> Document:
    """Map the lines of an embedded or generated text to the user's files, and mark unknown ones."""
    if not (source.places or source.line or source.missing):
        return document
    starts = sorted({setting.place.line for setting in document.settings.values()})
    ends = dict(zip(starts, [*starts[1:], source.text.count("\n") + 2], strict=False))
    lines = source.text.split("\n")

    def located(setting: Setting) -> Setting:
        first = setting.place.line
        missing = list(setting.missing)
        for number in range(first, ends[first]):
            if number in source.missing and lines[number - 1].lstrip()[:1] not in ("", "#"):
                missing += source.missing[number]
        place = source.place(first, setting.place.column)
        return evolve(setting, place=place, missing=tuple(dict.fromkeys(missing)))

    return evolve(
        document,
        settings={name: located(setting) for name, setting in document.settings.items()},
        commented={name: source.place(at.line) for name, at in document.commented.items()},
        tab=document.tab and source.place(document.tab.line),
    )


def _parse(
    read: Callable[[str, str, Mapping[str, str]], Document],
    source: Source,
    environ: Mapping[str, str],
    files: Files,
) -> Document:
    # A variable that was unknown when the line was written does not take its later value.
    unresolved = {name for names in source.missing.values() for name in names}
    known = {name: value for name, value in environ.items() if name not in unresolved}
    try:
        return relocate(read(source.file, source.text, known), source)
    except InputError as error:
        problem = error.diagnostic
        place = source.place(problem.location.line, problem.location.column)
        raise type(error)(place, problem.message, problem.fix) from None


def _read_yaml(file: str, text: str, environ: Mapping[str, str]) -> Document:
    return flatten(file, text, parse(file, text), environ)


PARSERS: dict[str, Parser] = {
    "yaml": partial(_parse, _read_yaml),
    "properties": partial(_parse, read_properties),
    "lines": partial(_parse, read_lines),
    "directives": lambda source, environ, files: read_directives(source, files),
}
