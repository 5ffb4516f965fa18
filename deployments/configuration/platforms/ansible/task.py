"""The syntax of a task: its module, arguments, conditions and loop."""

import re
from collections.abc import Iterator
from typing import Any

from attrs import evolve, frozen

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.ansible import filters
from splitbrain.configuration.platforms.ansible.project import mapping
from splitbrain.configuration.platforms.ansible.scope import HostScope
from splitbrain.configuration.platforms.ansible.values import (
    FAILURES,
    RegisteredResult,
    as_list,
    certain,
    elements,
    native,
)
from splitbrain.configuration.shell.text import (
    Argument,
    Text,
    UndecidableError,
    flatten,
    origin,
    placeholder,
)

KEYWORD = re.compile(
    r"name|when|vars|args|tags|register|notify|listen|loop(?:_control)?|with_\w+|(?:become|sudo)\w*"
    r"|delegate_\w+|run_once|ignore_\w+|\w+_when|environment|until|retries|delay|no_log|async|poll"
    r"|check_mode|diff|connection|remote_user|any_errors_fatal|throttle|timeout|collections|static"
    r"|always_run|rescue|always|debugger|module_defaults"
)
#: The argument that holds text which is not NAME=value.
FREE = "_raw_params"
_VALUE = r"""("(?:\\.|[^"\\])*"|'[^']*'|(?:\{\{.*?\}\}|\S)*)"""
_QUOTED = r"'[^']*'|\"[^\"]*\"|(?:\||\bis(?: not)?\b) *\w+"
_VARIABLE = re.compile(r"(?<![\w.])[A-Za-z_]\w*")
_OPERATORS = {"and", "or", "not", "in", "true", "false", "True", "False"}
#: One command whose output is interpreted. In a list, a command that fails would be overlooked.
_PRINTS = re.compile(r"(?:sudo )?(?:\S*/)?(?:echo|printf|kubeadm) [^;&|\n]*\n?")
#: Ansible drops a lone backslash outside quotes, which YAML leaves of a continued line.
_FOLDED = re.compile(r"""("(?:\\.|[^"\\])*"|'[^']*')| \\(?= )""")
_COMMAND_OPTIONS = "chdir|creates|removes|executable|warn"


@frozen
class AnsibleTask:
    """A module, named without its collection, and its unevaluated arguments."""

    tree: Tree
    module: str
    arguments: dict[str, Any]

    @property
    def loop(self) -> str:
        """The keyword of its loop, or ""."""
        return next((k for k in self.tree.entries if k == "loop" or k.startswith("with_")), "")

    def iterations(self, scope: HostScope) -> Iterator[HostScope]:
        """Yield a scope for each item of its loop. One stands for all if the list is unknown."""
        if not (key := self.loop):
            yield scope
            return
        control = {"loop_var": "item", "index_var": "", **self.tree.get("loop_control").texts}
        try:
            items: list[Any] = [*enumerate(self._items(key, scope))]
        except FAILURES:
            items = [(placeholder("item"),) * 2]
            scope = evolve(scope, undecided=self.tree.place)
        for index, item in items:
            yield scope.having(magic={control["loop_var"]: item, control["index_var"]: index})

    def _items(self, key: str, scope: HostScope) -> list[Any]:
        value = scope.expand(native(self.tree.get(key)))
        if key == "with_fileglob":
            names = (name.replace("*", placeholder("name")) for name in as_list(certain(value)))
            paths = (
                path for name in names for path in scope.search(name, "files", self.tree.place)
            )
            return [str(path.absolute()) for path in paths]
        if key in ("with_nested", "with_together"):
            return elements(filters.FILTERS["product" if key == "with_nested" else "zip"](*value))
        if key == "with_inventory_hostnames":
            return elements(scope.lookup("lookup")["inventory_hostnames"][",".join(as_list(value))])
        if key == "with_sequence":
            return _sequence(certain(value))
        if key == "with_dict":
            return elements(filters.FILTERS["dict2items"](value))
        if key in ("with_items", "with_indexed_items") and isinstance(value, list):
            items = filters.flattened(value, 1)
            return items if key == "with_items" else [*enumerate(items)]
        if key in ("loop", "with_list") and isinstance(value, list):
            return value
        raise UndecidableError


def _sequence(terms: str) -> list[str]:
    options = dict(term.split("=") for term in terms.split())
    start = int(options.pop("start", 1))
    stop = int(options.pop("end")) + 1 if "end" in options else start + int(options.pop("count"))
    if options:
        raise UndecidableError
    return [*map(str, filters.numbers(start, stop))]


def parse(tree: Tree) -> AnsibleTask:
    """Read a task, whose arguments are a mapping or NAME=value words."""
    key = next((key for key in tree.entries if not KEYWORD.fullmatch(key)), "")
    given = tree.get(key)
    if key == "action":
        key, _, rest = (given.get("module") or given).text.partition(" ")
        given = given if given.entries else evolve(given, data=rest)
    module = key.rpartition(".")[2]
    arguments = mapping(tree.get("args")) | (mapping(given) if given.entries else {})
    if given.text:
        names = _COMMAND_OPTIONS if module in ("shell", "command", "raw", "script") else r"\w+"
        pair = re.compile(rf"(?<!\S)({names})={_VALUE}")
        places = given.source("").places
        for name, value in pair.findall(given.text):
            text = value[1:-1].replace('\\"', '"') if value.startswith(("'", '"')) else value
            arguments[name] = Argument(text.replace("\\n", "\n"), places)
        free = _FOLDED.sub(lambda match: match[1] or "", pair.sub("", given.text))
        arguments[FREE] = Argument(free.strip(), places)
    return AnsibleTask(tree, module, arguments)


def entered(scope: HostScope, tree: Tree) -> HostScope:
    """Add the variables, environment and conditions of a play, role, block or task."""
    scope = scope.having(variables=mapping(tree.get("vars")))
    environment = scope.expand(native(tree.get("environment")))
    if isinstance(environment, dict):
        scope = scope.having(environment=environment)
    never = [False] if "never" in as_list(native(tree.get("tags"))) else []
    return evolve(scope, conditions=(*scope.conditions, *never, *as_list(native(tree.get("when")))))


def prints(arguments: dict[str, Any]) -> bool:
    """Whether a task runs a command whose output may be known."""
    command = arguments.get("cmd") or arguments.get(FREE)
    return isinstance(command, str) and bool(_PRINTS.fullmatch(command))


def runs_own_tool(module: str, arguments: dict[str, Any], scope: HostScope) -> bool:
    """Whether a task runs an installed program, named like its role, on no file that was written."""
    command = arguments.get("cmd") or arguments.get(FREE)
    role = scope.magic.get("role_name")
    tool = rf"/usr/(?:local/)?s?bin/{re.escape(role or '/')}(?:[-_]\w[\w-]*)?(?: |$)"
    own = module == "command" and isinstance(command, str) and re.match(tool, command)
    named = map(scope.host.state.files.get, re.findall(r"/[\w./-]+", own.string if own else ""))
    return bool(own) and all(file.directory for file in named if file)


def printed(output: Text) -> dict[str, Any]:
    """Return the fields of a result for a command's output; none if it may have further lines."""
    if not output or any(line.opaque or line.conditions for line in output):
        return {}
    text = flatten(output).rstrip("\r\n")
    return {"stdout": text, "stdout_lines": text.splitlines()}


def admitted(scope: HostScope, tree: Tree, probes: dict[Place, bool]) -> HostScope | None:
    """Evaluate the pending conditions; None if the task is skipped.

    probes: records whether the conditions of a line only test registered results. Others come first.
    """
    for condition in scope.conditions:
        if (holds := scope.holds(condition)) is None:
            place = origin(condition, tree.place)[0]
            if not scope.undecided or probes.get(scope.undecided):
                scope = evolve(scope, undecided=place)
            names = {*_VARIABLE.findall(re.sub(_QUOTED, "", str(condition)))} - _OPERATORS
            registered = all(
                isinstance(scope.host.facts.get(name), RegisteredResult) for name in names
            )
            probes[place] = probes.get(place, True) and registered
        elif not holds:
            return None
    return evolve(scope, conditions=())
