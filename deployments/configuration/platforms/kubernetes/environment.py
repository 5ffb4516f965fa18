"""The environment of a container: `envFrom`, `env` and `$(NAME)` references."""

import re
from collections.abc import Iterator

from attrs import define, evolve, field

from splitbrain.configuration.diagnostics import Diagnostic, InputError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.declarations import collecting, mark_placeholders
from splitbrain.configuration.platforms.interpolation import check_expansion, unresolved
from splitbrain.configuration.platforms.kubernetes import keys
from splitbrain.configuration.platforms.kubernetes.pod import Pod
from splitbrain.configuration.settings import Setting
from splitbrain.traces.characters import printable

_REFERENCE = re.compile(r"\$\$|\$\(([^)]{0,1000})\)")
_INJECTED = re.compile(r"\w+_SERVICE_(HOST|PORT\w*)|\w+_PORT_\d+_TCP\w*")
_KINDS = {"configMap": "ConfigMap", "secret": "Secret"}


@define
class ContainerEnvironment:
    """The variables of a container, and the sources of variables that could not be read."""

    pod: Pod
    variables: dict[str, Tree] = field(factory=dict)
    unread: list[Diagnostic] = field(factory=list)
    #: The variables that come from the fields of the pod.
    assigned: set[str] = field(factory=set)
    _added: int = 0

    def read(self, container: Tree) -> None:
        """Apply `envFrom`, then `env`. Raises InputError."""
        for entry in container.get("envFrom").elements:
            with collecting(self.unread):
                self._import(entry)
        for entry in container.get("env").elements:
            keys.VARIABLE.require(entry)
            name = entry.get("name").text
            value = entry.get("value")
            source = entry.get("valueFrom")
            if not name or re.search(r"\{\{|\$", name):
                raise InputError(entry.place, "this variable's name is missing or a placeholder")
            if source and value.text:
                raise InputError(entry.place, "a variable cannot have both value and valueFrom")
            if (
                found := self._value_from(name, source)
                if source
                else self.expand(value or Tree(entry.place, ""))
            ):
                self.variables[name] = found

    def settings(self) -> Iterator[tuple[str, Setting]]:
        """Yield the variables as settings."""
        for name, value in self.variables.items():
            # Kubernetes leaves ${NAME} alone. Unless the container defines NAME, it is meant for
            # a tool such as envsubst.
            names = re.findall(r"\$\{([A-Z_][A-Z0-9_]*)\}", "" if value.missing else value.text)
            undefined = tuple(
                key
                for key in names
                if key == name or (key not in self.variables and key != "HOSTNAME")
            )
            yield (
                name,
                mark_placeholders(
                    Setting(printable(name), value.text, value.place, value.missing or undefined)
                ),
            )

    def expand(self, scalar: Tree) -> Tree:
        """Replace `$(NAME)`. A name that is certainly undefined stays as it is written."""
        missing = dict.fromkeys(scalar.missing)

        def replace(match: re.Match[str]) -> str:
            name = match[1]
            if name is None:
                return "$"
            value = self.variables.get(name)
            if value is None:
                if not (
                    _INJECTED.fullmatch(name) or (self.unread and re.fullmatch(r"[A-Z0-9_]+", name))
                ):
                    return match[0]
                value = unresolved(name, scalar.place)
            self._added += len(value.text)
            check_expansion(self._added, scalar.place)
            missing.update(dict.fromkeys(value.missing))
            return value.text

        if "$" not in scalar.text:
            return scalar
        return evolve(scalar, data=_REFERENCE.sub(replace, scalar.text), missing=tuple(missing))

    def _import(self, entry: Tree) -> None:
        index = self.pod.index
        owner = self.pod.owner
        prefix = entry.get("prefix").text
        key = "secret" if entry.get("secretRef") else "configMap"
        name = entry.get(f"{key}Ref", "name")
        try:
            keys.ENV_FROM.require(entry)
            data = index.data(_KINDS[key], name, owner)
        except InputError:
            # A later source overrides the earlier ones.
            for variable in self.variables:
                if variable.startswith(prefix):
                    self.variables[variable] = unresolved(variable, name.place)
            raise
        index.use(_KINDS[key], name, owner, data)
        self.variables |= {prefix + variable: value for variable, value in data.items()}

    def _value_from(self, name: str, source: Tree) -> Tree | None:
        for prefix, kind in _KINDS.items():
            if reference := source.get(f"{prefix}KeyRef"):
                key = reference.get("key").text
                target = reference.get("name")
                try:
                    data = self.pod.index.data(kind, target, self.pod.owner)
                except InputError:
                    return unresolved(name, target.place)
                self.pod.index.use(kind, target, self.pod.owner, [key])
                if key in data or reference.get("optional").text == "true":
                    return data.get(key)
                return unresolved(name, target.place)
        path = source.get("fieldRef", "fieldPath").text
        name = path if path == "metadata.name" else name
        value = self.pod.field(path)
        if path:
            self.assigned.add(name)
        return unresolved(name, source.place) if value is None else Tree(source.place, value)
