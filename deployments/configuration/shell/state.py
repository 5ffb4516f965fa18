"""The state of a shell on one path through a script."""

import re
from collections.abc import Mapping
from typing import Literal

from attrs import define, evolve, field, frozen

from splitbrain.configuration.diagnostics import Diagnostic, Place, unknown
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.shell.filesystem import FileSystem
from splitbrain.configuration.shell.syntax import CommandNode
from splitbrain.configuration.shell.text import (
    Text,
    UndecidableError,
    concatenate,
    from_setting,
    limit,
    placeholder,
    unset,
)

_FLAGS = re.compile(r"(?:\w+_)?(?:FLAGS|OPTIONS|OPTS|ARGS)")
#: Variables that the shell or the machine sets. The values of the user who runs the check differ.
_DYNAMIC = re.compile(r"HOME|HOSTNAME|PATH|USER|E?UID|PPID|RANDOM|SECONDS|OSTYPE|PIPESTATUS|[$!_-]")
#: The `flow` of a path that repeats an unanswered request for ever.
WAITING = "waiting"


@frozen
class Variable:
    """A scalar, which has the key "0", or an array. It is unset if it has no items.

    setting: its definition in the deployment, while it is unchanged.
    """

    items: Mapping[str, str]
    place: Place = field(eq=False)
    exported: bool = False
    attributes: str = ""
    setting: Setting | None = field(default=None, eq=False)


def exported(environment: Mapping[str, Setting]) -> dict[str, Variable]:
    """Convert an environment to shell variables."""
    return {
        name: Variable({"0": from_setting(setting)}, setting.place, True, setting=setting)
        for name, setting in environment.items()
    }


Kind = Literal["server", "tool", "container", "input", "setup"]


@frozen
class Launch:
    """A command of interest, with the state in which it ran. Each word is a `Line`."""

    #: `input` is any other program that receives text on its standard input. `setup` builds an
    #: image or starts a Compose project.
    kind: Kind
    #: Equal for launches on different paths that are alternatives to each other.
    identity: tuple[str, ...]
    words: Text
    state: State
    #: The location of an undecidable condition under which it runs.
    condition: Place | None = None


@define
class State:
    """Its fields are replaced, never changed in place, so a shallow copy is independent.

    Attributes:
        user: Its numeric id; "" if unknown.
        status: Of the last command; None if unknown.
        flow, levels: A pending `break`, `continue`, `return` or `exit`, and the loops that it
            leaves; or WAITING.
        aborted: The last command was a failing `exit`, or an `&&` list that a failure cut short.
        unparsed: A script that could not be interpreted at all.
        shadowed: The outer values of the current function's local variables.
        stdin: None if unknown.
        stdout: None if it is discarded.
        trail: The undecidable conditions on this path, with the outcome taken.
        unanswered: The number of requests on this path that got no answer.
    """

    files: FileSystem
    place: Place = field(eq=False)
    variables: Mapping[str, Variable] = field(factory=dict)
    functions: Mapping[str, CommandNode | None] = field(factory=dict)
    shadowed: Mapping[str, Variable | None] = field(factory=dict)
    script: str = "sh"
    arguments: tuple[str, ...] | None = ()
    options: frozenset[str] = frozenset()
    hostname: str = ""
    user: str = ""
    status: int | None = field(default=0, eq=False)
    flow: str = ""
    levels: int = 0
    aborted: bool = field(default=False, eq=False)
    unparsed: Diagnostic | None = None
    stdin: Text | None = None
    stdout: Text | None = None
    launches: tuple[Launch, ...] = ()
    unknown: tuple[Diagnostic, ...] = ()
    unknown_environment: tuple[Diagnostic, ...] = ()
    trail: tuple[tuple[Place, bool], ...] = field(default=(), eq=False)
    unanswered: int = field(default=0, eq=False)

    @property
    def is_held_up(self) -> bool:
        """Whether a finished command has failed after an unanswered request, or still repeats it."""
        return self.flow == WAITING or bool(self.unanswered and self.status)

    @property
    def host(self) -> bool:
        """Whether the script runs outside a container, where its caller may set any variable."""
        return self.files.provided.host

    def names(self, prefix: str = "") -> list[str]:
        """Return the names of a container's variables. Raises UndecidableError if there may be more."""
        if self.host or self.unknown_environment:
            raise UndecidableError
        # The machine's own variables are left out, like those of the base image.
        return [
            name
            for name, variable in self.variables.items()
            if variable.items and name.startswith(prefix) and not name.endswith("PATH")
        ]

    def lookup(self, name: str) -> str | None:
        """Return a parameter's value, or None if the files do not set it."""
        if name in self.variables:
            return self.variables[name].items.get("0")
        if name in ("0", "BASH_SOURCE"):
            return self.script
        if name.isdecimal():
            return next(iter((self.arguments or ())[int(name) - 1 :]), None)
        special = {
            "?": placeholder("status") if self.status is None else str(self.status),
            "#": placeholder("arguments") if self.arguments is None else str(len(self.arguments)),
            "PWD": self.files.directory,
            "HOSTNAME": self.hostname,
            **dict.fromkeys(("EUID", "UID"), self.user),
            "IFS": " \t\n",
        }
        if special.get(name):
            return special[name]
        if self.unknown_environment or _DYNAMIC.fullmatch(name):
            return placeholder(name)
        return self.files.provided.workspace.environ.get(name) if self.host else None

    def value(self, name: str) -> str:
        """Return the expansion of `$name`."""
        if (value := self.lookup(name)) is not None:
            return value
        if name in self.variables or (name.isdecimal() and self.arguments is not None):
            return ""
        if "document" in self.options and self.files.provided.guest and _FLAGS.fullmatch(name):
            # A here-document expands what was meant for the unit that it writes.
            lines = (x for f in self.files.changes.values() if f for x in f.lines)
            if not (self.unknown or any(f"{name}=" in line.text for line in lines)):
                return ""
        inherited = re.fullmatch(self.files.provided.image.inherited, name)
        return placeholder(name) if self.host or inherited else unset(name)

    def variable(self, name: str) -> Variable:
        """Return a variable, which has no items if it is unset."""
        return self.variables.get(name) or Variable({}, self.place)

    def assign(self, name: str, value: str | Mapping[str, str], *, export: bool = False) -> None:
        """Set a scalar or a whole array."""
        old = self.variable(name)
        items = {**old.items, "0": value} if isinstance(value, str) else value
        if "n" in old.attributes:  # a name reference and its target are unknown from now on
            target = items.get("0", "")
            if target.isidentifier():
                self.restore(
                    {
                        target: Variable(
                            {"0": placeholder(target)},
                            self.place,
                            self.variable(target).exported,
                            "n",
                        )
                    }
                )
            elif not old.items:
                self.give_up("this name reference may change any variable")
            items = {"0": placeholder(name)}
        limit(sum(len(item) + 10 for item in items.values()))
        export = export or old.exported or "allexport" in self.options
        self.restore({name: Variable(items, self.place, export, old.attributes)})

    def restore(self, saved: Mapping[str, Variable | None]) -> None:
        """Replace variables; None removes one."""
        merged = {**self.variables, **saved}
        self.variables = {name: variable for name, variable in merged.items() if variable}

    def write(self, lines: Text) -> None:
        """Write to standard output."""
        if self.stdout is not None:
            self.stdout = concatenate(self.stdout, lines)

    def give_up(self, problem: str | Diagnostic, *, variables: bool = False) -> None:
        """Record a construct that may change any file and, optionally, any variable."""
        found = unknown(self.place, problem) if isinstance(problem, str) else problem
        self.unknown = self.unknown or (found,)
        self.status = None
        if self.host:
            for path, file in self.files.changes.items():
                if file and file.lines and (self.files.provided.guest or not file.source):
                    self.files = self.files.spoil(path, found)
        if variables:
            self.unknown_environment = self.unknown_environment or (found,)
            if self.host:
                for name in self.variables:
                    self.assign(name, {"0": placeholder(name)})

    def abort(self) -> None:
        """End the shell with an error."""
        self.flow = "exit"
        self.status = 1
        self.aborted = True

    def outcomes(self, place: Place) -> list[tuple[bool, State]]:
        """Return whether the last command succeeded; both outcomes if that is unknown."""
        if self.status is not None:
            return [(self.status == 0, self)]
        return [
            (success, evolve(self, status=int(not success), trail=(*self.trail, (place, success))))
            for success in (True, False)
        ]

    def after(self, child: State) -> State:
        """Return this state with the effects that outlive a subshell."""
        return evolve(
            self,
            files=evolve(child.files, directory=self.files.directory),
            status=child.status,
            aborted=child.aborted,
            unparsed=child.unparsed,
            stdin=child.stdin,
            stdout=child.stdout,
            launches=child.launches,
            unknown=child.unknown,
            trail=child.trail,
            unanswered=child.unanswered,
            flow=WAITING if child.flow == WAITING else self.flow,
        )
