"""Parses a text as a system's settings file, and explains why it is none."""

from collections.abc import Mapping
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration import foreign
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.line_format import is_lines
from splitbrain.configuration.formats.registry import PARSERS
from splitbrain.configuration.formats.templates import fill, told
from splitbrain.configuration.formats.yaml_format import parse
from splitbrain.configuration.process import Files
from splitbrain.configuration.settings import Document
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import SystemSpec
from splitbrain.errors import ConfigurationError


def parse_settings(
    source: Source, system: SystemSpec, environ: Mapping[str, str], files: Files
) -> Document:
    """Parse a settings file. A template's placeholders become unknown values. Raises InputError."""
    parser = PARSERS[system.format] if isinstance(system.format, str) else system.format
    if system.format == "yaml" and is_lines(source.text):
        parser = PARSERS["lines"]
    template = foreign.template(source.text) if system.templates else None
    if not template:
        return parser(source, environ, files)
    if filled := fill(source.text, directives=system.format == "directives"):
        chosen = {source.place(line).line: tag for line, tag in filled.chosen.items()}
        # A parse error would be about the masked text, which the user did not write.
        with suppress(ConfigurationError):
            document = parser(evolve(source, text=filled.text), environ, files)
            return told(document, filled._replace(chosen=chosen))
    raise UnknownValueError(
        source.place(), f"this is {template}: render it first, and check the result"
    )


def parse_named(
    source: Source, system: SystemSpec, environ: Mapping[str, str], files: Files
) -> Document:
    """Parse a text that the user named, although the system does not recognise it.

    Raises InputError if it appears to be another program's.
    """
    if is_lines(source.text) and system.format != "properties":
        document = PARSERS["lines"](source, environ, files)
    elif other := _other_kind(source, system):
        raise InputError(
            source.place(),
            f"this looks like {other}, not like {system.files[0]}",
            f"Give each {system.title} node's settings as a file, or as NAME=value lines.",
        )
    else:
        document = parse_settings(source, system, environ, files)
    specs = [system.schema.spec(name) for name in document.settings]
    known = [spec for spec in specs if spec]
    if not known:
        problem = f"no setting of {system.title} in this file{_hint(document, system)}"
        raise InputError(source.place(), problem)
    if 5 * len(known) < len(specs) and all(spec.ignored for spec in known):
        raise InputError(
            source.place(),
            f"few names in this file are settings of {system.title}: it is another program's",
            f"Give {system.files[0]}.",
        )
    return document


def _other_kind(source: Source, system: SystemSpec) -> str | None:
    if foreign.template(source.text):
        return None
    if kind := foreign.text(source.text):
        return kind
    if system.format == "yaml":
        return foreign.nodes(parse(source.file, source.text), system.vocabulary.lookalikes)
    is_yaml = source.basename.endswith((".yml", ".yaml"))
    return "a YAML file" if is_yaml and isinstance(system.format, str) else None


def _hint(document: Document, system: SystemSpec) -> str:
    names = list(document.settings)
    if not names:
        return ": it is empty or all comments; to check without a file, use `check MODEL --set`"
    for name in names:
        parts = name.split(".")
        for cut in range(1, len(parts)):
            if system.schema.spec(".".join(parts[cut:])):
                place = document.settings[name].place
                return f"; some are below {'.'.join(parts[:cut])} ({place}): give them as a file"
    shown = ", ".join(names[:3]) + (", ..." if len(names) > 3 else "")
    return f" ({shown}): it is another program's, or misspelt throughout"
