"""Follows a playbook over an inventory, each task on all hosts before the next."""

import json
import re
from collections import defaultdict
from collections.abc import Callable, Container, Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Any

from attrs import Factory, define, evolve, field

from splitbrain.configuration.container import Programs
from splitbrain.configuration.diagnostics import (
    Cause,
    Diagnostic,
    InputError,
    Place,
    unknown,
)
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.ansible import assumptions, dormant, modules, roles
from splitbrain.configuration.platforms.ansible.filters import to_bool
from splitbrain.configuration.platforms.ansible.inventory import Inventory
from splitbrain.configuration.platforms.ansible.platforms import Facts
from splitbrain.configuration.platforms.ansible.project import Project, mapping
from splitbrain.configuration.platforms.ansible.scope import HOSTS, OMIT, Host, HostScope
from splitbrain.configuration.platforms.ansible.task import (
    FREE,
    KEYWORD,
    AnsibleTask,
    admitted,
    entered,
    parse,
    printed,
    prints,
    runs_own_tool,
)
from splitbrain.configuration.platforms.ansible.values import (
    FAILURES,
    Lookup,
    RegisteredResult,
    as_list,
    native,
    to_text,
)
from splitbrain.configuration.settings import Guess, conditional_command
from splitbrain.configuration.shell.filesystem import FileSystem
from splitbrain.configuration.shell.merging import join
from splitbrain.configuration.shell.mounts import Provided
from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.text import Text, is_known, known, placeholder
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host.ospath import Path

_INCLUDES = ("include", "include_tasks", "import_tasks", "include_role", "import_role")
#: If one of these cannot be evaluated, any system may be affected.
_GENERAL = ("include", "include_tasks", "import_tasks", "include_vars", "set_fact")
_SILENT = ("debug", "assert", "fail", "pause", "local_action")
_LOCAL = ("localhost", "127.0.0.1")
_PLAY_HOSTS = ("play_hosts", "ansible_play_hosts", "ansible_play_hosts_all", "ansible_play_batch")
_INVENTORY = ("groups", "group_names", "hostvars", "ansible_hostname", "ansible_fqdn")
_BY_HOST = re.compile(r"group|host")
Scopes = Sequence[HostScope]


@define
class Run:
    """problems: the unapplied constructs, each with the text that shows which systems it concerns, or
    None if it may concern any."""

    project: Project
    inventory: Inventory
    programs: Programs
    #: Whether a text mentions a supported system.
    is_relevant: Callable[[str], bool] = lambda text: True
    #: The facts that all hosts are taken to have.
    platform: Facts = field(factory=dict)
    #: The conditions on registered results under which a file's first task runs; None for all.
    trusted: Container[Place] | None = None
    #: Those that were trusted, each with the lines that were written under it.
    guessed: dict[Place, set[Place]] = field(factory=dict)
    hosts: dict[str, Host] = field(factory=dict)
    problems: dict[Diagnostic, str | None] = field(factory=dict)
    #: The files of tasks that a variable turns off on some host.
    disabled: set[Source] = field(factory=set)
    #: The folder of the current play, whose group_vars and host_vars apply.
    _folder: Path = Factory(lambda self: Path(self.project.place.file).parent, takes_self=True)
    _handlers: list[tuple[Tree, Scopes]] = field(factory=list)
    _notified: dict[tuple[Host, str], Place | None] = field(factory=dict)
    #: The arguments of the tasks that have run on each host.
    _arguments: dict[Host, list[str]] = field(factory=lambda: defaultdict(list))
    #: The variables that follow from a search for a server that is taken to be absent.
    _sought: set[str] = field(factory=set)
    _ended: dict[Host, Place | None] = field(factory=dict)
    #: Whether the conditions of a line only test registered results.
    _probes: dict[Place, bool] = field(factory=dict)
    _finished_roles: set[str] = field(factory=set)

    def playbook(self, path: Path, importers: Sequence[Tree] = ()) -> None:
        """Run all plays. Raises InputError."""
        for play in self.project.tree(path).elements:
            self.project.budget.spend(100)
            task = parse(play)
            with self._reporting(play):
                if task.module in ("import_playbook", "include"):
                    name = task.arguments[FREE]
                    self.playbook(self.project.search(name, [path.parent])[0], [*importers, play])
                else:
                    self._play(play, path.parent, importers)

    def role(self, folder: Path) -> None:
        """Run a role on one host of an unknown inventory. Raises InputError."""
        magic = {name: placeholder(name) for name in (*_PLAY_HOSTS, *_INVENTORY, HOSTS)}
        scope = evolve(self._scope(placeholder("host")).having(magic=magic), folders=(folder,))
        self._run_role(folder, "main", [scope])
        self._flush()

    @contextmanager
    def _reporting(self, tree: Tree, *, general: bool = False) -> Iterator[None]:
        try:
            yield
        except (InputError, *FAILURES) as error:
            problem = unknown(
                tree.place, "this step of the playbook cannot be evaluated from the files"
            )
            subject = f"{Path(tree.place.file).parts[-3:]} {tree.unlocated()}"
            problem = error.diagnostic if isinstance(error, InputError) else problem
            self.problems[problem] = None if general else subject

    def _scope(self, name: str) -> HostScope:
        if name not in self.hosts:
            place = Place(str(self.inventory.path), 1)
            workspace = Workspace(None, vocabulary=self.project.workspace.vocabulary)
            files = FileSystem(Provided(workspace, place, host=True), "/root")
            variables = self.inventory.variables(name, self.project, self._folder)
            self.hosts[name] = Host(name, variables, State(files, place))
        magic = {
            "groups": {group: self.inventory.members(group) for group in self.inventory.groups},
            "hostvars": Lookup(self._host_variables),
            HOSTS: Lookup(self.inventory.select),
            "ansible_managed": "Ansible managed",
            "ansible_check_mode": False,
            "omit": OMIT,
            "ansible_facts": Lookup(lambda fact: self._scope(name).lookup(f"ansible_{fact}")),
            **{f"ansible_{fact}": value for fact, value in self.platform.items()},
        }
        return HostScope(self.project, self.hosts[name], magic)

    def _host_variables(self, name: str) -> Lookup:
        if name not in (*self.inventory.hosts, *_LOCAL):
            raise KeyError(name)
        return Lookup(self._scope(name).lookup)

    def _play(self, play: Tree, folder: Path, importers: Sequence[Tree]) -> None:
        if folder != self._folder:
            self._folder = folder
            for name, host in self.hosts.items():
                host.variables = self.inventory.variables(name, self.project, folder)
        controller = self._scope(_LOCAL[0]).having(variables=mapping(play.get("vars")))
        for name in as_list(native(play.get("vars_files"))):
            with suppress(InputError, *FAILURES):  # Its name may depend on the host.
                name = known(to_text(controller.expand(name)))
                controller = controller.having(variables=controller.load(name, play.place))
        terms = as_list(controller.expand(native(play.get("hosts"))))
        pattern = known(",".join(map(to_text, terms)))
        names = self.inventory.select(pattern) or ([pattern] if pattern in _LOCAL else [])
        if not names:
            return
        magic = {**dict.fromkeys(_PLAY_HOSTS, names), "playbook_dir": str(folder.absolute())}
        if play.get("serial"):
            magic |= dict.fromkeys(("play_hosts", "ansible_play_batch"), placeholder("batch"))
        scopes = [evolve(self._scope(n).having(magic=magic), folders=(folder,)) for n in names]
        scopes = [self._play_scope(scope, (play, *importers)) for scope in scopes]
        self._handlers = [(handler, scopes) for handler in play.get("handlers").elements]
        self._ended = {}
        self._finished_roles = set()
        self._tasks(play.get("pre_tasks"), scopes)
        for role in play.get("roles").elements:
            self._listed_role(role, scopes)
        for section in ("tasks", "post_tasks"):
            self._tasks(play.get(section), scopes)
            self._flush()

    def _play_scope(self, scope: HostScope, trees: Sequence[Tree]) -> HostScope:
        play = trees[0]
        files = trees[0].get("vars_files")
        for tree in trees:
            scope = entered(scope, tree)
        prompts = (prompt.get("name").text for prompt in play.get("vars_prompt").elements)
        scope = scope.having(variables={name: placeholder(name) for name in prompts})
        for name in as_list(native(files)):
            with self._reporting(files, general=True):
                scope = scope.having(variables=scope.load(to_text(scope.expand(name)), files.place))
        for entry in play.get("roles").elements:  # A play sees the variables of all its roles.
            for role in roles.find(roles.name_of(entry), scope):
                scope = roles.with_variables(scope, role)
        return scope

    # -- roles -------------------------------------------------------------------------------

    def _listed_role(self, entry: Tree, scopes: Scopes) -> None:
        if (key := json.dumps(entry.unlocated())) in self._finished_roles:
            return
        if not any(scope.conditions for scope in scopes):
            self._finished_roles.add(key)
        given = {
            k: v for k, v in mapping(entry).items() if k != "role" and not KEYWORD.fullmatch(k)
        }
        given = mapping(entry.get("vars")) | given
        with self._reporting(entry):
            inner = [entered(scope, entry).having(parameters=given) for scope in scopes]
            self._role(roles.name_of(entry), "main", entry.place, inner)

    def _role(self, name: str, start: str, place: Place, scopes: Scopes) -> None:
        role = next(iter(roles.find(known(name), scopes[0])), None)
        if role is None:
            message = "this role is not among the checked files"
            raise unknown(place, message, "Install it.", cause=Cause.ABSENT_TASKS).error()
        self._run_role(role, start, scopes)

    def _run_role(self, role: Path, start: str, scopes: Scopes) -> None:
        magic = {"role_path": str(role.absolute()), "role_name": role.name}
        scopes = [
            evolve(roles.with_variables(s, role), folders=(role, *s.folders)).having(magic=magic)
            for s in scopes
        ]
        for entry in roles.dependencies(role, self.project):
            self._listed_role(entry, scopes)
        for path in self.project.named(role / "handlers/main"):
            self._handlers += ((handler, scopes) for handler in self.project.tree(path).elements)
        for path in self.project.named(role / "tasks" / known(start)):
            self._tasks(self.project.tree(path), scopes)

    # -- tasks -------------------------------------------------------------------------------

    def _tasks(self, tasks: Tree, scopes: Scopes) -> None:
        for tree in tasks.elements:
            self._task(parse(tree), scopes)

    def _task(self, task: AnsibleTask, scopes: Scopes) -> None:
        tree = task.tree
        self.project.budget.spend(10 * len(scopes))
        fields: dict[Host, dict[str, Any]] = {}
        with self._reporting(tree, general=task.module in _GENERAL):
            scopes = [
                evolve(entered(scope, tree), undecided=self._ended.get(scope.host, scope.undecided))
                for scope in scopes
                if self._ended.get(scope.host, True)
            ]
            if task.module == "block":
                self._tasks(tree.get("block"), scopes)
                self._tasks(tree.get("always"), scopes)
            elif task.module in _INCLUDES:
                self._include(task, scopes)
            elif task.module not in _SILENT:
                once = to_bool(native(tree.get("run_once")))
                runners = scopes[:1] if once else scopes
                for scope in runners:
                    receivers = scopes if once else [scope]
                    results = self._iterate(task, scope, receivers)
                    fields |= {receiver.host: results for receiver in receivers}
        if not (name := tree.get("register").text):
            return
        for host in (s.host for s in scopes):
            host.facts[name] = RegisteredResult(f"{name}_of_{host.name}", fields.get(host, {}))

    def _iterate(self, task: AnsibleTask, scope: HostScope, receivers: Scopes) -> dict[str, Any]:
        """Run a task on one host, and return what is known of its result."""
        results = []
        for each in (self._admit(task, s) for s in task.iterations(scope)):
            fields = self._invoke(task, each, receivers) if each else {}
            results.append(fields if each and not each.undecided else {})
        if not task.loop:
            return results[0]
        name = f"result_of_{scope.host.name}"
        known_results = [
            RegisteredResult(f"{name}_{n}", fields) for n, fields in enumerate(results)
        ]
        return {"results": known_results} if all(results) else {}

    def _admit(self, task: AnsibleTask, scope: HostScope) -> HostScope | None:
        """Evaluate a task's conditions. A group that is empty here may have hosts elsewhere."""
        inner = admitted(scope, task.tree, self._probes)
        if not (inner or _BY_HOST.search(str(scope.conditions))):
            self.disabled.update(dormant.files_of(task, scope))
        if not inner and self._follows_search((scope.conditions, native(task.tree.get("when")))):
            guess = (
                f"the hosts have no server yet, so that the task at {task.tree.place} is skipped"
            )
            self.project.notes[Guess(guess, "ansible/new-hosts")] = None
        return inner

    def _follows_search(self, code: object) -> bool:
        return bool(self._sought) and not self._sought.isdisjoint(re.findall(r"\w+", str(code)))

    def _include(self, task: AnsibleTask, scopes: Scopes) -> None:
        tree = task.tree
        batches = defaultdict(list)
        given = mapping(tree.get("vars")) | (task.arguments if task.module == "include" else {})
        for scope in scopes:
            for index, each in enumerate(task.iterations(scope)):
                if inner := self._admit(task, each):
                    arguments = inner.expand(task.arguments)
                    name = arguments.get(FREE) or arguments.get("file") or arguments["name"]
                    key = index, to_text(name), to_text(arguments.get("tasks_from", "main"))
                    batches[key].append(inner.having(parameters=given))
        for (_, name, start), batch in batches.items():
            if task.module.endswith("_role"):
                self._role(name, start, tree.place, batch)
                continue
            paths = [
                p
                for p in batch[0].search(name, "tasks", tree.place)
                if str(p) != tree.place.file and p.is_file()
            ]
            if not paths:
                message = "these tasks are not among the checked files"
                raise unknown(tree.place, message, cause=Cause.ABSENT_TASKS).error()
            doubt = None if is_known(name) else tree.place
            for path in paths:
                self._tasks(
                    self.project.tree(path),
                    [evolve(s, undecided=s.undecided or doubt) for s in batch],
                )

    def _invoke(self, task: AnsibleTask, scope: HostScope, receivers: Scopes) -> dict[str, Any]:
        """Run one iteration, and return the known fields of its result. `receivers` get its facts."""
        arguments = {k: v for k, v in scope.expand(task.arguments).items() if v != OMIT}
        if task.module in ("set_fact", "include_vars"):
            variables = _variables(task, arguments, scope)
            for host in (receiver.host for receiver in receivers):
                if task.module == "set_fact":  # A fact replaces the earlier one, and is not merged.
                    host.facts.update(variables)
                else:
                    host.included.update(self.project.layered(host.included, variables))
            if self._follows_search((task.arguments, scope.conditions)):
                self._sought.update(variables)
            return {"ansible_facts": variables}
        if task.module in ("add_host", "group_by"):
            self.problems[unknown(task.tree.place, "this changes the inventory at run time")] = None
        elif self._misses_server(task, arguments, scope):
            return {"rc": 1, "failed": True, "stdout": "", "stdout_lines": []}
        elif task.module != "meta":
            return printed(self._apply(task, arguments, scope))
        elif arguments[FREE] == "flush_handlers":
            self._flush()
        elif arguments[FREE].startswith("end_"):
            self._ended[scope.host] = scope.undecided
        return {}

    def _misses_server(
        self, task: AnsibleTask, arguments: dict[str, Any], scope: HostScope
    ) -> bool:
        """Whether a command looks for a server that no earlier task on its host has named."""
        name = assumptions.sought_program(arguments)
        earlier = self._arguments[scope.host]
        absent = self.programs.is_service(name) and not any(name in text for text in earlier)
        earlier.append(str(arguments))
        if absent:
            self._sought.add(task.tree.get("register").text)
            self.project.notes[f"the task at {task.tree.place} finds no {name} yet"] = None
        return absent

    def _apply(self, task: AnsibleTask, arguments: dict[str, Any], scope: HostScope) -> Text:
        """Change a host, and return the output of the task's command."""
        tree = task.tree
        host = scope.host
        if delegate := to_text(scope.expand(native(tree.get("delegate_to")))):
            if known(delegate) not in self.inventory.hosts:
                return ()
            host = self._scope(delegate).host
        before = evolve(host.state, place=scope.undecided or tree.place, trail=())
        state = evolve(
            before, place=tree.place, unknown=(), stdout=() if prints(arguments) else None
        )
        after = modules.apply(
            modules.ModuleCall(task.module, arguments, tree.place, scope, state, self.programs)
        )
        output = after.stdout or ()
        after.stdout = None
        strays = after.files.strays != before.files.strays
        unclear = strays or (after.unknown and runs_own_tool(task.module, arguments, scope))
        unrelated = (unclear or after.unknown) and assumptions.is_unrelated(
            arguments, scope, self.is_relevant
        )
        if unclear and unrelated:
            self.project.notes[f"the task at {tree.place} changes no settings file"] = None
            return ()
        apart = unrelated or assumptions.names_no_system(arguments, before, after, self.is_relevant)
        if apart and assumptions.spare_settings(before, after, self.is_relevant):
            self.project.notes[
                Guess(f"the task at {tree.place} changes no settings file", "ansible/unread-task")
            ] = None
        condition = scope.undecided
        if condition and self._assume_written(task, condition, before, after):
            condition = None
        host.state = self._merge(tree, condition, before, after) if condition else after
        for name in as_list(native(tree.get("notify"))):
            if self._notified.get((host, name), True):
                self._notified[host, name] = condition
        return output

    def _assume_written(
        self, task: AnsibleTask, condition: Place, before: State, after: State
    ) -> bool:
        """Guess that a file's first task runs if a trusted probe guards it. Return whether it does."""
        is_trusted = self.trusted is None or condition in self.trusted
        if not (self._probes.get(condition) and is_trusted):
            return False
        files = assumptions.created(task, before, after)
        if not files:
            return False
        self.guessed.setdefault(condition, set()).update(x.place for f in files for x in f.lines)
        guess = f"the conditional task at {task.tree.place} writes its file"
        self.project.notes[Guess(guess, "ansible/conditional-file")] = None
        return True

    def _merge(self, tree: Tree, condition: Place, before: State, after: State) -> State:
        """Return the state of a host after a task that may or may not run."""
        state = join([evolve(after, place=before.place), before])
        if assumptions.starts_unless_running(tree, condition, before, after):
            state.launches = after.launches
            self.project.notes[conditional_command(tree.place)] = None
        return state

    def _flush(self) -> None:
        for handler, scopes in list(self._handlers):
            for name in (handler.get("name").text, *as_list(native(handler.get("listen")))):
                due = [s for s in scopes if (s.host, name) in self._notified]
                self._task(
                    parse(handler), [evolve(s, undecided=self._notified[s.host, name]) for s in due]
                )
        self._notified.clear()


def _variables(task: AnsibleTask, arguments: dict[str, Any], scope: HostScope) -> dict[str, Any]:
    variables = arguments
    if task.module == "include_vars":
        name = arguments.get(FREE) or arguments.get("file") or arguments["dir"]
        variables = scope.load(to_text(name), task.tree.place)
        variables = {arguments["name"]: variables} if "name" in arguments else variables
    # Exactly one file of with_first_found is loaded, and `load` has compared the candidates.
    if scope.undecided and not (task.tree.get("with_first_found") and not task.tree.get("when")):
        return {name: placeholder(name) for name in variables}
    return variables
