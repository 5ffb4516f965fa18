"""The variables that a task sees on one host, in Ansible's order of precedence."""

import json
import os
import re
from collections.abc import Iterator, Mapping
from typing import Any

from attrs import define, evolve, field, frozen

from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import (
    Cause,
    InputError,
    Place,
    unknown,
)
from splitbrain.configuration.platforms.ansible.jinja import Template
from splitbrain.configuration.platforms.ansible.project import SUFFIXES, Project
from splitbrain.configuration.platforms.ansible.values import Lookup, Undefined, bounded, truth
from splitbrain.configuration.settings import Guess, Note, Setting
from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.text import (
    Argument,
    UndecidableError,
    flatten,
    from_source,
    is_known,
    origin,
    placeholder,
)
from splitbrain.host import ospath
from splitbrain.host.ospath import Path

Variables = Mapping[str, Any]
_IP = re.compile(r"[\d.]+")
_PRIVATE = re.compile(r"(?:10|192\.168|172\.(?:1[6-9]|2\d|3[01]))\.[\d.]+")
_NOT_INSTALLED = re.compile(
    r"\bnot \w+\.stat\.exists\b|(?<![\w.])\w+\.stat\.exists *== *[Ff]alse\b"
)
_SECRETS = re.compile(r"(?i)secret|vault|credential|password")
#: Variables that hold a secret, or that Ansible itself provides.
_SAFE = re.compile(r"(?i)(?:password|secret|token)$|^(?:ansible_|inventory_|lookup$)")
#: The magic variable that selects hosts by a pattern. No template can name it.
HOSTS = "inventory hostnames"
OMIT = "__omit_place_holder__"


@define(eq=False)
class Host:
    """A managed machine.

    Attributes:
        variables: From the inventory.
        included, facts: From `include_vars`, `set_fact` and `register`.
        versions: The variables named *_version that its tasks use.
        calls: Modules that are not applied.
    """

    name: str
    variables: Variables
    state: State
    included: dict[str, Any] = field(factory=dict)
    facts: dict[str, Any] = field(factory=dict)
    versions: dict[str, Setting] = field(factory=dict)
    calls: list[Resource] = field(factory=list)


@frozen
class HostScope:
    """A host at one point of a play."""

    project: Project
    host: Host
    magic: Variables
    defaults: Variables = field(factory=dict)
    variables: Variables = field(factory=dict)
    parameters: Variables = field(factory=dict)
    environment: Variables = field(factory=dict)
    #: Where relative paths are looked up, innermost role first.
    folders: tuple[Path, ...] = ()
    #: The `when` of the enclosing blocks, roles and imports.
    conditions: tuple[Any, ...] = ()
    #: The location of a run-time condition under which the task runs.
    undecided: Place | None = None

    def having(self, **layers: Variables) -> HostScope:
        """Return a scope with further variables in these layers."""
        merged: dict[str, Any] = {n: {**getattr(self, n), **more} for n, more in layers.items()}
        for name in layers.keys() & {"defaults", "variables", "parameters"}:
            merged[name] = self.project.layered(getattr(self, name), layers[name])
        return evolve(self, **merged)

    def lookup(self, name: str) -> Any:
        """Return a variable, with the templates in its value evaluated."""
        host = self.host
        if name in self.magic:
            return self.magic[name]
        if not (name in self.parameters or name in host.facts or _SAFE.search(name)):
            for file in self.project.unread:
                self.project.notes[
                    Guess(f"{file} holds only secrets", "ansible/encrypted-file")
                ] = None
        layers = self.parameters, host.facts, host.included, self.variables, host.variables
        if given := [{name: layer[name]} for layer in (*layers, self.defaults) if name in layer]:
            layer = self.project.layered(*reversed(given))
            # Ansible rejects a variable that refers to itself, unless something overrides it.
            value = self.having(magic={name: placeholder(name)}).expand(layer[name])
            versioned = re.fullmatch(r"(.+?)(?:_?version|_ver)", name.lower())
            if versioned and isinstance(value, str | float):
                place = origin(layer[name], self.project.place)[0]
                host.versions[versioned[1]] = Setting(name, str(value), place)
            return value
        if name in ("inventory_hostname", "ansible_host", "ansible_ssh_host"):
            return host.name if name == "inventory_hostname" else self._address()
        if name in ("vars", "ansible_facts"):
            return Lookup(self.lookup if name == "vars" else self._fact)
        if name == "lookup":
            return {
                "vars": Lookup(self.lookup),
                "template": Lookup(self._template),
                "env": Lookup(self._controller_variable),
                "inventory_hostnames": self.magic[HOSTS],
            }
        if name == "inventory_hostname_short":
            return host.name.partition(".")[0]
        return self._fact(name[8:]) if name.startswith("ansible_") else Undefined(name)

    def _template(self, name: str) -> Any:
        """Render a template. As in Ansible, an object becomes data, despite trailing commas."""
        try:
            source = self.project.read(self.search(name, "templates", self.project.place)[0])
            places = [line.place for line in from_source(source)]
            lines = Template(self.lookup, places, self.project.budget).render(source.text)
        except InputError:
            raise UndecidableError from None
        if any(line.conditions for line in lines):
            raise UndecidableError
        self.host.state.files.provided.workspace.used.add(source.file)
        text = Argument(flatten(lines), [line.place for line in lines] or places)
        if not text.lstrip().startswith("{"):
            return text
        return json.loads(re.sub(r'("(?:\\.|[^"\\])*")|,(?=\s*[\]}])', r"\1", text), strict=False)

    def _controller_variable(self, name: str) -> Undefined:
        self.project.notes["no environment variable overrides a default of the playbook"] = None
        return Undefined(name)

    def _address(self) -> Any:
        given = map(self.host.variables.get, ("ansible_host", "ansible_ssh_host"))
        return self.expand(next(filter(None, given), self.host.name))

    def _fact(self, name: str) -> Any:
        """Facts are unknown, except for the names and private addresses in the inventory."""
        host = self.host.name
        address = str(self._address())
        unknown = placeholder(re.sub(r"\W", "_", f"{name}_of_{host}"))
        if name in ("hostname", "nodename", "fqdn") and not _IP.fullmatch(host):
            note = Note("each host has the name that the inventory gives it", "inventory-names")
            self.project.notes[note] = None
            return host.partition(".")[0] if name == "hostname" else host
        if name == "default_ipv4" and _PRIVATE.fullmatch(address):
            self.project.notes["each host's default address is the one in the inventory"] = None
            return Lookup(lambda key: address if key == "address" else unknown)
        if name == "service_mgr":
            self.project.notes["the hosts use systemd"] = None
            return "systemd"
        return unknown

    def expand(self, value: Any) -> Any:
        """Evaluate the templates in a value. Raises InputError."""
        self.project.budget.spend()
        if isinstance(value, dict):
            return bounded({self.expand(key): self.expand(item) for key, item in value.items()})
        if isinstance(value, list):
            return bounded([*map(self.expand, value)])
        if not (isinstance(value, str) and ("{{" in value or "{%" in value)):
            return value
        places = origin(value, self.project.place)
        # Outside template files, Ansible takes the backslashes of an expression literally.
        text = re.sub(r"(?s)\{\{.*?(?:\}\}|$)", lambda tag: tag[0].replace("\\", "\\\\"), value)
        return Template(self.lookup, places, self.project.budget).evaluate(text)

    def holds(self, condition: Any) -> bool | None:
        """Evaluate a `when`; None if it is decided at run time. Raises InputError."""
        if isinstance(value := self.expand(condition), str) and truth(value):
            template = Template(
                self.lookup, origin(condition, self.project.place), self.project.budget
            )
            value, guards = _NOT_INSTALLED.subn("true", value)
            if guards:
                self.project.notes["tasks that run only if a path does not exist have run"] = None
            value = template.evaluate(f"{{{{ {value} }}}}")
        # Releases differ on whether the text "false" is true.
        return None if isinstance(value, str) and value.lower() in ("false", "no") else truth(value)

    def search(self, name: str, kind: str, place: Place) -> list[Path]:
        """Find a file of a kind such as `templates`, for the task at `place`."""
        here = Path(place.file).parent
        bases = (
            (here, *self.folders) if kind == "tasks" else (*self.folders[:-1], here, *self.folders)
        )
        if name.startswith("/") and not here.is_absolute():
            name = ospath.relpath(name)
            bases = (Path(),)
        return self.project.search(name, (f for base in bases for f in (base / kind, base)))

    def load(self, name: str, place: Place) -> dict[str, Any]:
        """Read a file of variables. If its name is partly unknown, so are the values that differ."""
        paths = self.search(name, "vars", place)
        paths = [path for path in paths if is_known(name) or path.suffix in SUFFIXES]
        if not (paths or _SECRETS.search(os.path.basename(name))):
            samples = (self.search(sample, "vars", place) for sample in _samples(name))
            for path in (paths := next(filter(None, samples), [])):
                self.project.notes[
                    Guess(f"the real file of variables is like {path}", "ansible/example-variables")
                ] = None
        # A role loads its vars/main.yml itself; the file for a platform is another one.
        others = [path for path in paths if (path.parent.name, path.stem) != ("vars", "main")]
        candidates = [*map(self.project.variables, others or paths)]
        if not candidates and _SECRETS.search(os.path.basename(name)):
            self.project.unread[f"the absent file of variables at {place}"] = None
        elif not candidates:
            message = "this file of variables is not among the checked files"
            raise unknown(place, message, cause=Cause.ABSENT_TASKS).error()
        return {
            key: value if all(other.get(key) == value for other in candidates) else placeholder(key)
            for variables in candidates
            for key, value in variables.items()
        }


def _samples(name: str) -> Iterator[str]:
    stem, extension = os.path.splitext(name)
    for word in ("example", "sample", "dist"):
        yield from (f"{name}.{word}", *(f"{stem}{sign}{word}{extension}" for sign in "._-"))
