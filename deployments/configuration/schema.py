"""The settings of a system, and their values on a node: set, unset or unknown."""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from attrs import frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Origin
from splitbrain.configuration.diagnostics import ContradictionError, Place, refusal
from splitbrain.configuration.settings import Setting, require_filled, require_variables
from splitbrain.spec.releases import EVER, Release


@frozen
class Value:
    """A value with its provenance. `place` is the line to edit, or None if it is unset."""

    value: Any
    origin: Origin
    place: Place | None = None


def derived(value: Any, rule: str, place: Place | None = None) -> Value:
    """Return a value that follows from the files by a rule."""
    return Value(value, Origin("derived", f"{rule} ({place})" if place else rule), place)


def assumed(value: Any, assumption: str) -> Value:
    """Return a value that the files do not show. The report prints the assumption."""
    return Value(value, Origin("assumed", assumption))


@frozen
class SettingSpec:
    """A setting. It can decide a result unless `ignored` gives the reason why it cannot.

    Attributes:
        name, aliases: `*` matches any text, as in `server.*`.
        parse: Converts the text, raising InputError for a value that the server rejects.
        default: The value if it is unset. `since` maps releases to the default from then on.
        parameter: The model parameter that takes the value directly, if there is one.
        partial: The system copes with an unresolved value (a password, a host name, a `Choice`). It
            then checks `Setting.missing` itself.
    """

    name: str
    parse: Callable[[Setting], Any] = lambda setting: setting.text
    default: Any = None
    since: Mapping[Release, Any] | None = None
    aliases: tuple[str, ...] = ()
    parameter: str = ""
    ignored: str = ""
    partial: bool = False


def choice(*words: str) -> Callable[[Setting], str]:
    """Return the `parse` of a setting that has one of these values in the known releases."""

    def parse(setting: Setting) -> str:
        require_filled(setting)
        if setting.text not in words:
            problem = f"{setting.name} is {setting.text!r}; it should be {' or '.join(words)}"
            raise refusal(setting.place, problem)
        return setting.text

    return parse


def ignored(reason: str, names: str) -> list[SettingSpec]:
    """Declare settings, separated by white space, that are not modelled for one reason."""
    return [SettingSpec(name, ignored=reason) for name in names.split()]


class Schema:
    """All known settings of a system. `normalise` maps equivalent spellings to one."""

    def __init__(self, specs: Iterable[SettingSpec], normalise: Callable[[str], str] = str) -> None:
        self.specs = tuple(specs)
        self.normalise = normalise
        self._names: dict[str, SettingSpec] = {}
        self._found: dict[str, SettingSpec | None] = {}
        for spec in self.specs:
            for name in (spec.name, *spec.aliases):
                self._names.setdefault(normalise(name), spec)
        self._patterns = [
            (re.compile(re.escape(name).replace(r"\*", ".*")), spec)
            for name, spec in self._names.items()
            if "*" in name
        ]

    def spec(self, name: str) -> SettingSpec | None:
        """Return the declaration of a name: an exact one, else the first pattern that matches."""
        if name not in self._found:
            key = self.normalise(name)
            matching = (spec for pattern, spec in self._patterns if pattern.fullmatch(key))
            self._found[name] = self._names.get(key) or next(matching, None)
        return self._found[name]

    def all(self, node: Node, name: str) -> list[Setting]:
        """Return every occurrence of a declared name or pattern, lowest precedence first."""
        spec = self._names[self.normalise(name)]
        document = node.document
        settings = document.directives or document.settings.values()
        return [setting for setting in settings if self.spec(setting.name) is spec]

    def find(self, node: Node, name: str) -> Setting | None:
        """Return the effective setting under any of its aliases, unparsed; None if it is unset."""
        return next(reversed(self.all(node, name)), None)

    def value(self, node: Node, name: str, release: Release = EVER) -> Value:
        """Return a node's value, or the default if it is unset. Raises InputError if it is unknown."""
        spec = self._names[self.normalise(name)]
        if setting := self.find(node, name):
            require_variables([setting])
            return Value(spec.parse(setting), Origin("read", str(setting.place)), setting.place)
        defaults = {(): spec.default, **(spec.since or {})}
        default = defaults[max(since for since in defaults if since <= release)]
        return Value(default, Origin("default", f"{spec.name} is not set"))

    def common(self, nodes: Sequence[Node], name: str, release: Release = EVER) -> Value:
        """Return the value that all nodes share. Raises ContradictionError if they differ."""
        values = [self.value(node, name, release) for node in nodes]
        for node, value in zip(nodes, values, strict=True):
            if value.value != values[0].value:
                first = values[0].place or nodes[0].place
                second = value.place or node.place
                raise ContradictionError(
                    f"{name} is {values[0].value} at {first} but {value.value} at {second}; it must"
                    " be the same on every node",
                    first,
                    second,
                )
        return next((value for value in values if value.place), values[0])

    def resolve(
        self, nodes: Sequence[Node], given: Mapping[str, Any], release: Release = EVER
    ) -> dict[str, Value]:
        """Return the model parameters that settings give directly, with `--set` applied."""
        return {
            spec.parameter: Value(given[spec.parameter], Origin("option", "--set"))
            if spec.parameter in given
            else self.common(nodes, spec.name, release)
            for spec in self.specs
            if spec.parameter
        }
