"""YAML and JSON as trees of located values, for manifests, charts and API output."""

import sys
from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Any

import yaml
from attrs import define, evolve, field, frozen

from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.configuration.formats.yaml_format import LOADER, MAX_DEPTH, located_errors, too_deep
from splitbrain.configuration.settings import Setting, boolean
from splitbrain.configuration.sources import Source
from splitbrain.traces.characters import printable

#: Limit on the values of a text, with aliases expanded. Every 100 characters count as one more.
MAX_VALUES = 300_000

_NULL = ("", "~", "null", "Null", "NULL")
_CORE_TYPES = ("str", "int", "float", "bool", "null", "map", "seq", "merge")
_CORE_TAGS = {None, "!", *(f"tag:yaml.org,2002:{name}" for name in _CORE_TYPES)}


@frozen
class Tree:
    """A mapping, list or scalar with its location. Scalars stay text; null and absent are None."""

    place: Place
    data: dict[str, Tree] | tuple[Tree, ...] | str | None = None
    #: Whether a scalar is a literal block, whose lines are lines of the file.
    literal: bool = False
    #: Whether a scalar is unquoted, so that YAML may read it as a number or a boolean.
    plain: bool = False
    #: An application's tag, such as `!reset`.
    tag: str = ""
    #: The unresolved variables of a scalar, as in `Setting.missing`.
    missing: tuple[str, ...] = ()
    #: Whether a scalar is the entire text of the file at `place`.
    whole_file: bool = False

    def __bool__(self) -> bool:
        return self.data is not None

    def get(self, *path: str) -> Tree:
        """Return the value below these keys; a false Tree if there is none."""
        tree = self
        for key in path:
            tree = tree.entries[key] if key in tree.entries else Tree(tree.place)
        return tree

    @property
    def entries(self) -> Mapping[str, Tree]:
        """The entries of a mapping; empty for anything else."""
        return self.data if isinstance(self.data, dict) else {}

    @property
    def elements(self) -> tuple[Tree, ...]:
        """The elements of a list; empty for anything else."""
        return self.data if isinstance(self.data, tuple) else ()

    @property
    def text(self) -> str:
        """The text of a scalar; empty for anything else."""
        return self.data if isinstance(self.data, str) else ""

    @property
    def texts(self) -> dict[str, str]:
        """The entries of a mapping as text."""
        return {key: value.text for key, value in self.entries.items()}

    def scalars(self) -> Iterator[Tree]:
        """Yield every scalar in this tree."""
        if isinstance(self.data, str):
            yield self
        for child in self.elements or self.entries.values():
            yield from child.scalars()

    def unlocated(self) -> object:
        """Return the content as dicts, lists and strings, for comparison."""
        if isinstance(self.data, dict):
            return {key: value.unlocated() for key, value in self.data.items()}
        if isinstance(self.data, tuple):
            return [element.unlocated() for element in self.data]
        return self.data

    def put(self, value: Tree, *path: str) -> Tree:
        """Return a copy that has `value` below these keys."""
        if not path:
            return value
        return evolve(self, data={**self.entries, path[0]: self.get(path[0]).put(value, *path[1:])})

    def setting(self, name: str) -> Setting:
        """Return a scalar, or a list of scalars, as a setting."""
        if isinstance(self.data, tuple):
            missing = tuple(variable for element in self.data for variable in element.missing)
            return Setting(name, tuple(element.text for element in self.data), self.place, missing)
        value = self.data if isinstance(self.data, str) else None
        return Setting(name, value, self.place, self.missing)

    def flag(self, *path: str, default: bool = False) -> bool:
        """Return the boolean below these keys. Raises InputError."""
        tree = self.get(*path)
        return boolean(tree.setting(".".join(path) or "this value")) if tree else default

    def source(self, name: str) -> Source:
        """Return a scalar as an embedded file of this name."""
        file = self.place.file
        line = self.place.line
        if self.whole_file:
            return Source(file, self.text, name=name)
        lines = range(1, self.text.count("\n") + 2) if self.literal else (0,)
        unresolved_lines = self.text.split("\n") if self.missing else ()
        missing = {
            number: variables
            for number, text in enumerate(unresolved_lines, 1)
            if (variables := self.missing_in(text))
        }
        places = tuple(Place(file, line + n) for n in lines)
        return Source(file, self.text, places=places, missing=missing, name=name)

    def missing_in(self, part: str) -> tuple[str, ...]:
        """Return the unresolved variables that may affect a part of a scalar."""
        return tuple(
            name
            for name in self.missing
            if f"${{{name}}}" in part or f"${{{name}}}" not in self.text
        )


def load(
    source: Source, *, tags: Collection[str] = (), unique_keys: bool = False, offset: int = 0
) -> list[Tree]:
    """Parse the documents of a text, applying aliases and merge keys. Raises InputError.

    A mapping or list is located at its key.

    Args:
        tags: The application's tags; any other is an error.
        unique_keys: Reject a repeated key. By default the last one wins, as in Helm and kubectl.
        offset: The number of lines that were cut from the start of `source.text`.
    """

    def locate(line: int, column: int) -> Place:
        return source.place(line + offset, column)

    with located_errors(source.text, locate):
        events = yaml.parse(source.text, LOADER)
        missing = {line - offset: names for line, names in source.missing.items()}
        builder = _TreeBuilder(events, locate, tags, unique_keys, missing)
        return [builder.build(event, 0) for event in events if isinstance(event, yaml.NodeEvent)]


@define
class _TreeBuilder:
    """Builds trees from parser events. Unlike PyYAML's composer, it lets anchors be redefined."""

    events: Iterator[Any]
    locate: Callable[[int, int], Place]
    tags: Collection[str]
    unique_keys: bool
    missing: Mapping[int, tuple[str, ...]]
    #: Each anchor's tree, with its expanded size and its height.
    anchors: dict[str, tuple[Tree, int, int]] = field(factory=dict)
    size: int = 0
    deepest: int = 0

    def build(self, event: Any, depth: int, key: Place | None = None) -> Tree:
        place = self.locate(event.start_mark.line + 1, event.start_mark.column + 1)
        if isinstance(event, yaml.AliasEvent):
            if event.anchor not in self.anchors:
                raise InputError(place, "not valid YAML: found an undefined or recursive alias")
            tree, size, height = self.anchors[event.anchor]
            self._count(place, size, depth + height)
            return evolve(tree, place=key) if key and tree.entries else tree
        tag = "" if event.tag in _CORE_TAGS else event.tag
        if tag and tag not in self.tags:
            raise UnknownValueError(place, "unsupported YAML tag; quote a value that begins with !")
        size = self.size
        deepest = self.deepest
        self.deepest = depth
        self._count(place, 1, depth)
        if isinstance(event, yaml.ScalarEvent):
            tree = self._scalar(event, place, tag)
        elif isinstance(event, yaml.MappingStartEvent):
            tree = Tree(key or place, self._mapping(depth + 1), tag=tag)
        else:
            elements = tuple(self.build(child, depth + 1) for child in self._children())
            tree = Tree(key or place, elements, tag=tag)
        if event.anchor:
            self.anchors[event.anchor] = tree, self.size - size, self.deepest - depth
        self.deepest = max(self.deepest, deepest)
        return tree

    def _count(self, place: Place, size: int, depth: int) -> None:
        self.size += size
        self.deepest = max(self.deepest, depth)
        if depth > MAX_DEPTH:
            raise too_deep(place)
        if self.size > MAX_VALUES:
            raise InputError(place, f"the YAML expands to more than {MAX_VALUES:,} values")

    def _children(self) -> Iterator[Any]:
        while not isinstance(event := next(self.events), yaml.CollectionEndEvent):
            yield event

    def _scalar(self, event: Any, place: Place, tag: str) -> Tree:
        self.size += len(event.value) // 100
        plain = not event.style and event.tag != "tag:yaml.org,2002:str"
        value = None if plain and event.value in _NULL else sys.intern(event.value)
        missing: tuple[str, ...] = ()
        if self.missing:
            lines = range(event.start_mark.line, event.end_mark.line + bool(event.end_mark.column))
            missing = tuple(name for line in lines for name in self.missing.get(line + 1, ()))
        # All of a generated text, such as Helm's output, is located at one line of its input.
        literal = event.style == "|" and self.locate(event.start_mark.line + 2, 1) != place
        return Tree(place, value, literal, plain, tag, missing)

    def _mapping(self, depth: int) -> dict[str, Tree]:
        entries: dict[str, Tree] = {}
        inherited: dict[str, Tree] = {}
        for event in self._children():
            key = self.build(event, depth)
            if isinstance(key.data, dict | tuple):
                raise InputError(key.place, "a key must be text; render a template first")
            value = self.build(next(self.events), depth, key.place)
            if key.plain and key.text == "<<":
                for base in reversed(value.elements or (value,)):
                    if not isinstance(base.data, dict):
                        raise InputError(key.place, "a merge key (<<) needs a mapping")
                    inherited |= base.data
            elif self.unique_keys and key.text in entries:
                name = printable(key.text)
                first = entries[key.text].place
                raise InputError(key.place, f"the key {name} is already defined at {first}")
            else:
                entries[key.text] = value
        return inherited | entries
