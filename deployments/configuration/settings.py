"""Settings with the place where each stands, and their texts read as a type.

Values stay the text that stands in the file, as the real systems keep them, so that `no`, `09300`
or a date is not turned into something else by YAML's own typing. `integer`, `boolean` and `items`
read the text as a type and name the place where it does not fit.
"""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from difflib import get_close_matches
from enum import StrEnum
from typing import Self

from attrs import evolve, field, frozen

from splitbrain.configuration.diagnostics import (
    ContradictionError,
    InputError,
    Place,
    UnknownValueError,
)
from splitbrain.configuration.foreign import template
from splitbrain.spec.releases import EVER, Release, release_of
from splitbrain.traces.characters import printable

TRUE = ("true", "yes", "on", "1")
FALSE = ("false", "no", "off", "0")


@frozen
class Setting:
    """A setting under its full dotted name."""

    name: str
    #: Its text after substitution, a tuple of texts for a list, None where nothing is given.
    value: str | tuple[str, ...] | None
    place: Place
    #: Variables in it that have no value; the text still has their `${NAME}`.
    missing: tuple[str, ...] = ()
    #: How it was given where that was not in a settings file, such as "-E"; "implied" where a text
    #: says it only by what it leaves out.
    form: str = ""

    @property
    def text(self) -> str:
        """The value as it is shown to the user."""
        if self.value is None:
            return ""
        return printable(
            self.value if isinstance(self.value, str) else f"[{', '.join(self.value)}]"
        )


class Note(str):
    """An assumption with an id, by which code recognises it whatever its wording."""

    id: str

    def __new__(cls, text: str, id: str) -> Self:
        note = super().__new__(cls, text)
        note.id = id
        return note


class Guess(Note):
    """A note that the files only suggest. A violation stands with it, but nothing holds.

    Its id is a key of `guesses.GUESSES`.
    """


def conditional_command(place: Place) -> Note:
    """Return the assumption that a client's command under an undecided condition runs."""
    return Note(f"the conditional command at {place} runs", "conditional-command")


def with_id(notes: Iterable[str], id: str) -> list[Note]:
    """Return the notes that have this id."""
    return [note for note in notes if isinstance(note, Note) and note.id == id]


class Platform(StrEnum):
    """The deployment format of a workload. Each value is its label in reports."""

    FILE = ""
    ANSIBLE = "an Ansible playbook"
    API = "API output"
    CLOUDFORMATION = "a CloudFormation template"
    COMPOSE = "a docker-compose file"
    DOCKER = "a docker command"
    DOCKERFILE = "a Dockerfile"
    KUBERNETES = "a Kubernetes manifest"
    SCRIPT = "a shell script"
    SYSTEMD = "a systemd unit"
    TERRAFORM = "a Terraform configuration"
    VAGRANT = "a Vagrantfile"
    OTHER = "another format"


#: The platforms that start containers on a Docker host.
ON_DOCKER = (Platform.COMPOSE, Platform.DOCKER)
#: The platforms that define all their machines.
DEFINITIONS = (Platform.VAGRANT, Platform.TERRAFORM, Platform.CLOUDFORMATION)


@frozen
class Workload:
    """The description of some nodes in a Compose file, a manifest or a unit.

    Attributes:
        place: Where it begins.
        name: Its name in that file.
        wrapping: The label of its format, for reports only. A `Platform` here also sets `platform`.
        kind: The kind of its Kubernetes object.
        image: Its image, unless that is a well-known one.
        networks, container_name, replica: Those of a Compose service, and its number among the
            replicas.
        version: The release of the system, as the image's tag or a setting tells it.
        replicas: How many such nodes there are; None where nothing says so.
        scope: Identifies the network in which host names resolve: a Compose project with its
            profiles, a namespace of one set of manifests, a script. Empty for a plain file.
        hostname, aliases: The node's host name, and the other names and addresses that reach it.
        host: The machine or zone that the files pin the node to, if any.
        notes: Assumptions made while resolving the deployment, such as the active profiles.
        private_network: Loopback reaches only its own container or pod.
        default_bridge: It is on Docker's default network, where the names of containers do not
            resolve.
        published: Docker's port mappings, as (host, container); None if they are unknown or do not
            apply.
        virtual_ip: It is a Swarm service whose name leads to a load balancer, which hides each
            client's address.
        gate: The command, path or port of a readiness probe that a pod must pass before its peers
            start or can resolve its name.
        liveness: Likewise, of its liveness probe.
        readiness: Likewise, of the probe that a rolling update of its StatefulSet waits for; empty
            without a probe, and None without such updates.
        balanced: The aliases that lead to the cluster IP of a Kubernetes Service, and not to the
            pod's.
        machine: The provisioned machine on which it runs, if any.
        absent_service: Its `serviceName`, if the files have Services for its pods, but not this
            one.
        extra_hosts: The names that its container is given for other hosts, also as links.
        neighbours: The names of all services of its Compose project.
        sidecar_gates: Like `gate`, the probes of the pod's other containers that may test this one.
        max_unavailable: The number or percentage of its replicas that an update may stop at once.
        assigned_variables: Those that Kubernetes takes from the fields of its pod, such as its IP.
        unordered: The `podManagementPolicy` of its StatefulSet, if the pods may start together.
    """

    place: Place
    wrapping: str = ""
    name: str = ""
    version: Setting | None = None
    replicas: Setting | None = None
    scope: str = ""
    hostname: str = ""
    aliases: frozenset[str] = frozenset()
    host: str = ""
    notes: tuple[str, ...] = ()
    private_network: bool = False
    published: frozenset[tuple[str, str]] | None = None
    virtual_ip: bool = False
    gate: Setting | None = None
    liveness: Setting | None = None
    balanced: frozenset[str] = frozenset()
    default_bridge: bool = False
    machine: str = ""
    absent_service: str = ""
    readiness: Setting | None = None
    networks: frozenset[str] = frozenset()
    container_name: Setting | None = None
    replica: int = field(default=1, eq=False)
    platform: Platform = field()
    kind: str = ""
    image: str = ""
    extra_hosts: frozenset[str] = field(default=frozenset(), eq=False)
    neighbours: frozenset[str] = field(default=frozenset(), eq=False)
    sidecar_gates: tuple[Setting, ...] = ()
    max_unavailable: Setting | None = None
    assigned_variables: frozenset[str] = field(default=frozenset(), eq=False)
    unordered: Setting | None = None

    @platform.default
    def _platform(self) -> Platform:
        if isinstance(label := self.wrapping, Platform):
            return label
        return Platform.OTHER if label else Platform.FILE

    def assuming(self, *notes: str) -> Workload:
        """Return the workload with further notes."""
        return evolve(self, notes=(*self.notes, *notes))

    @property
    def release(self) -> Release:
        """The parsed version, or EVER if the files do not give it."""
        return release_of(self.version.text) if self.version else EVER

    @property
    def names(self) -> frozenset[str]:
        """The name, the host name and the aliases, in lower case."""
        return frozenset(name.lower() for name in (self.name, self.hostname, *self.aliases) if name)


@frozen
class Document:
    """One source, flattened."""

    file: str
    settings: Mapping[str, Setting]
    #: "yaml", "lines" (NAME=value, or options of a command) or "directives" (lines of words).
    format: str = "yaml"
    #: The workload that uses these settings, if their file describes it.
    workload: Workload | None = None
    #: Where the first tab stands, which some releases of some systems refuse.
    tab: Place | None = None
    #: Settings that are commented out. They have no effect, but a file as it is shipped names those
    #: of its release.
    commented: Mapping[str, Place] = field(factory=dict)
    #: Every line of words in its order, also where a name is repeated. Of these `settings` has the
    #: last.
    directives: tuple[Setting, ...] = ()


def merge(
    documents: Sequence[Document], shared: Mapping[str, Callable[[Setting], object]]
) -> dict[str, Setting]:
    """The settings that all files must agree on, each as it stands in the first file that has it.

    shared: full name -> how to read the setting; the value must be equal in every file that gives it.
    Settings that are not named may differ from node to node and are left out.
    """
    merged: dict[str, Setting] = {}
    for document in documents:
        for name, read in shared.items():
            setting = document.settings.get(name)
            if setting is None:
                continue
            first = merged.setdefault(name, setting)
            if read(first) != read(setting):
                raise ContradictionError(
                    f"{name} is {first.text} at {first.place} but {setting.text} at "
                    f"{setting.place}; it must be the same in every file",
                    first.place,
                    setting.place,
                )
    return merged


def refuse_misspelt(settings: Mapping[str, Setting], names: Mapping[str, str]) -> None:
    """Refuse a setting that looks like a misspelling of one that decides, where that one is missing.

    names: those that decide, as they stand among the settings, and as a person writes them.
    """
    for name, written in names.items():
        near = [] if name in settings else get_close_matches(name, settings, 1, 0.8)
        for one in near:
            wrong = settings[one]
            raise InputError(
                wrong.place, f"{printable(wrong.name)} is not known; did you mean {written}?"
            )


class UnsetVariableError(UnknownValueError):
    """Variables have no value.

    Args:
        variables: Each with the first setting that uses it.
    """

    def __init__(self, variables: Mapping[str, Setting]) -> None:
        self.variables = variables
        first = next(iter(variables))
        uses = ", ".join(f"{name} ({use.name}, {use.place})" for name, use in variables.items())
        plural = "s" if len(variables) > 1 else ""
        super().__init__(
            variables[first].place,
            f"the verdict depends on the environment variable{plural} {uses}: not set here",
            f"Pass the value that the node has, as in {first}=... splitbrain check ...",
        )

    @property
    def summary(self) -> str:
        """The variables without their locations, so that all nodes can share one warning."""
        settings = ", ".join(dict.fromkeys(use.name for use in self.variables.values()))
        plural = "s" if len(self.variables) > 1 else ""
        return f"{settings} depends on the unset variable{plural} {', '.join(self.variables)}"


def require_variables(settings: Iterable[Setting]) -> None:
    """Raise UnknownValueError if a setting is unresolved, naming all missing variables at once."""
    variables: dict[str, Setting] = {}
    for setting in settings:
        for name in setting.missing:
            depends = f"{setting.name} depends on {printable(name)}"
            if kind := template(name):
                message = f"{depends}: this is {kind}: render it first, and check the result"
                raise UnknownValueError(setting.place, message)
            if name.startswith("condition_at_line_"):
                message = f"{setting.name} depends on the {name.replace('_', ' ')}"
                raise UnknownValueError(setting.place, f"{message}, which is decided at run time")
            if not re.fullmatch(r"[\w.\-]+", name):
                raise UnknownValueError(setting.place, f"{depends}, which is not in the files")
            variables.setdefault(name, setting)
    if variables:
        raise UnsetVariableError(variables)


def integer(setting: Setting) -> int:
    """The value as a whole number in decimal."""
    if isinstance(setting.value, str) and re.fullmatch(r"[+-]?[0-9]{1,18}", setting.value.strip()):
        return int(setting.value)
    raise _mistyped(setting, "an integer, such as 2")


def boolean(setting: Setting) -> bool:
    """The value as true or false, in any of the spellings of YAML 1.1."""
    text = setting.value.strip().lower() if isinstance(setting.value, str) else ""
    if text in TRUE or text in FALSE:
        return text in TRUE
    raise _mistyped(setting, "true or false")


def items(setting: Setting) -> tuple[str, ...]:
    """The value as a list: a YAML list, or one text with commas. It may be empty."""
    if setting.value is None:
        raise _mistyped(setting, "a list or a comma-separated string")
    if isinstance(setting.value, str):
        return tuple(part.strip() for part in setting.value.split(",") if part.strip())
    return tuple(part.strip() for part in setting.value)


def _mistyped(setting: Setting, expected: str) -> InputError:
    if setting.value is None:
        found = "has no value"
    elif isinstance(setting.value, tuple):
        found = f"is the list {setting.text}"
    else:
        found = f"is {setting.value!r}"
        if unfilled(setting.value):
            expected += "; unresolved placeholder: render the template first"
    return InputError(setting.place, f"{setting.name} {found}; it should be {expected}")


def require_filled(setting: Setting) -> None:
    """Raise ConfigurationError where a word of the value is still to be written by another program."""
    values = (setting.value,) if isinstance(setting.value, str) else setting.value or ()
    if any(unfilled(value) or value.startswith("${") for value in values):
        raise UnknownValueError(
            setting.place,
            f"{setting.name} is {' '.join(values)}: unresolved placeholder: render the template first",
        )


def unfilled(text: str) -> bool:
    """Whether the text looks like a variable of a shell, of Ant, Puppet, Windows or a person."""
    return bool(
        re.fullmatch(
            r"\$\w+|\$?\{[^{}]+\}|\$\(\w+\)|@[\w.]+@|%+[\w.{}:]+%*|<[^<>]+>|__\w+__|#\{.*\}", text
        )
    )
