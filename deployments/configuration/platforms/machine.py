"""A machine, and the steps that provision it."""

import posixpath
import re
from collections.abc import Mapping, Sequence

from attrs import define, evolve, field

from splitbrain.configuration.container import Mount, Programs, Resource
from splitbrain.configuration.diagnostics import Diagnostic, InputError, Place, unknown
from splitbrain.configuration.distributions import BaseImage
from splitbrain.configuration.settings import Guess, Setting, Workload
from splitbrain.configuration.shell.excuses import with_guesses
from splitbrain.configuration.shell.filesystem import File, FileSystem
from splitbrain.configuration.shell.interpreter import Interpreter
from splitbrain.configuration.shell.mounts import Provided
from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.text import (
    Text,
    flatten,
    from_source,
    is_known,
    origin,
    render,
    split_lines,
)
from splitbrain.configuration.workspace import Workspace
from splitbrain.host.ospath import Path

#: Vagrant uploads a script to /tmp, where it may find files that were uploaded before.
_SCRIPT = "/tmp/provisioning-script"
#: A new machine has no file by which a script records that it has run, or overrides an Upstart job.
_NEW = BaseImage(
    absent=r".*/[\w.-]*(?:provisioned|installed|bootstrapped|initiali[sz]ed|[._-]done)|/etc/service/[\w-]+"
)
_PREPARED = Guess(
    "the image has the server that the script requires, but no settings for it",
    "image/prepared-machine",
)
#: Commands that change no settings, neither on the user's computer nor on a machine.
_INERT = re.compile(
    r"(?:sudo +)?(?:echo|printf|sleep|true|date|uname|hostname|whoami|id|nproc|sysctl|which|pwd|ls"
    r"|cat|grep|cut|head|tail|tr|wc|chmod|mkdir|ssh-(?:keygen|keyscan|add)|vagrant plugin"
    r"|VBoxManage list|ip (?:-\w+ )?route|netstat|getconf|wmic|terraform output|kubectl (?:get|wait)"
    r"|aws (?:--\S+ +[^\s-]\S* +)*[\w-]+ +(?:--(?:region|profile) +(?:[^\s-]\S* +)?)*"
    r"(?:update-kubeconfig|wait|describe-\S+)|kubectl config"
    r"|helm repo|touch|openssl|(?:az aks|gcloud container clusters) get-credentials"
    r")(?:\s.*)?|rm(?: -\w+| \S+\.(?:pem|pub))+|"
)
_QUOTED = re.compile(r"""\\.|'[^']*'|"(?:[^"\\]|\\.)*\"""", re.DOTALL)


def _plain(quoted: re.Match[str]) -> str:
    """Remove the separators from a quoted text, unless it runs a command."""
    runs = quoted[0][0] == '"' and re.search(r"`|\$\(", quoted[0])
    return quoted[0] if runs else re.sub(r"[;|&>\n`(]", " ", quoted[0])


def _unquoted(command: str) -> str:
    return _QUOTED.sub(_plain, command.replace("\\\n", " "))


def writes_input(command: str, workspace: Workspace) -> bool:
    """Whether a command's output may go to a settings file, or replace a file of the tree."""
    for target in re.findall(r"(?:>+| -out )\s*([^\s&;|]+)", _unquoted(command)):
        name = posixpath.basename(target.strip("'\""))
        settings = re.search(r"\.(?:hcl|json|ya?ml|conf|cfg|properties)$", name)
        key = name.endswith((".pem", ".pub", ".key", ".crt", ".csr"))
        if settings or name in workspace.by_name or not (key or is_known(name)):
            return True
    return False


def is_inert(command: str, workspace: Workspace) -> bool:
    """Whether a command on the user's computer is known to leave the deployment as it is."""
    commands = re.split(r"[;|\n`]|(?<!>)&|\$\(", _unquoted(command))
    return not writes_input(command, workspace) and all(
        _INERT.fullmatch(c.strip()) for c in commands
    )


@define(eq=False)
class Machine:
    """A machine that is being provisioned.

    Attributes:
        versions, calls: As for an Ansible host.
        problems: As for a playbook's run.
        doubts: The scripts that were not fully applied, each with its text.
        unapplied: The constructs that may change any server on it, at any time.
        suspects: The commands on the user's computer that show no way to reach it.
        hidden: The commands that start a server through an unknown program.
    """

    workload: Workload
    programs: Programs
    state: State
    versions: dict[str, Setting] = field(factory=dict)
    calls: list[Resource] = field(factory=list)
    doubts: dict[Diagnostic, str] = field(factory=dict)
    unapplied: list[Diagnostic] = field(factory=list)
    suspects: list[Diagnostic] = field(factory=list)
    hidden: list[Diagnostic] = field(factory=list)
    problems: dict[Diagnostic, str | None] = field(factory=dict)

    @classmethod
    def create(
        cls,
        workload: Workload,
        programs: Programs,
        workspace: Workspace,
        mounts: Sequence[Mount] = (),
    ) -> Machine:
        """Return a machine that has no files but those of its shared folders."""
        place = workload.place
        provided = Provided(workspace, place, tuple(mounts), image=_NEW, host=True, guest=True)
        state = State(FileSystem(provided, "/"), place, hostname=workload.hostname)
        return cls(workload, programs, state)

    def skip(self, place: Place, message: str, subject: str = "") -> None:
        """Record a step that is not applied, and may change any file written so far."""
        problem = unknown(place, message, "Check the settings files of the deployed servers.")
        self.problems[problem] = f"{self.workload.name} {subject}"
        self.state.give_up(problem)

    def distrust(self, place: Place, message: str) -> None:
        """Record a construct that is not applied, and denies the machine's servers a verdict."""
        fix = "Check the settings files of the deployed servers."
        self.unapplied.append(unknown(place, message, fix))

    def expect(self, path: str, file: File | None, problem: Diagnostic) -> None:
        """Make a file unknown, also for a restart of the running servers, unless it equals `file`."""

        def content(file: File | None) -> object:
            return file and (bool(file.problem), flatten(file.lines))

        def checked(state: State) -> State:
            same = content(state.files.at(path)) == content(file)
            return state if same else evolve(state, files=state.files.spoil(path, problem))

        launches = tuple(evolve(x, state=checked(x.state)) for x in self.state.launches)
        self.state = evolve(checked(self.state), launches=launches)

    def write(self, path: str, text: str, place: Place) -> None:
        """Create a file."""
        file = File(split_lines(text, origin(text, place)))
        self.state.files = self.state.files.put(self._expanded(path), file, place)

    def _expanded(self, path: str) -> str:
        return self.state.value("HOME") + path[1:] if path.startswith("~/") else path

    def upload(self, source: Path, target: str, place: Place) -> None:
        """Copy a file of the tree, or the content of a folder."""
        workspace = self.state.files.provided.workspace
        files = self.state.files
        target = self._expanded(target)
        try:
            found = workspace.find(source, place) if is_known(str(source)) else None
            if found is None:
                raise InputError(place, "the source of this step is not among the checked files")
            if found.is_file():
                if target.endswith("/") or ((old := files.get(target)) and old.directory):
                    target = posixpath.join(target, found.name)
                self.state.files = files.put(
                    target, File(from_source(workspace.read(found))), place
                )
            if found.is_dir():
                for child in sorted(found.iterdir()):
                    if child.name != ".git" and not child.is_symlink():
                        self.upload(child, posixpath.join(target, child.name), place)
        except InputError as error:
            self.state.files = files.spoil(target, unknown(place, error.diagnostic.message))

    def run(
        self, lines: Text, arguments: Text = (), environment: Mapping[str, str] | None = None
    ) -> None:
        """Run a script in a new shell. `arguments` is shell code."""
        if not lines:
            return
        place = lines[0].place
        state = evolve(self.state, place=place, unknown=(), unparsed=None)
        state.files = state.files.put(_SCRIPT, File(lines), place)
        for name, value in (environment or {}).items():
            state.assign(name, value, export=True)
        shell = "" if lines[0].text.startswith("#!") else "bash "
        command = split_lines(f"{shell}{_SCRIPT} {flatten(arguments)}", (place,))
        end, guesses = with_guesses(
            lambda programs: (Interpreter(programs).script(command, evolve(state)), ()),
            state,
            self.programs,
        )
        self.workload = self.workload.assuming(*guesses)
        if end.aborted and not state.files.provided.prepared:
            # The script may require the server that is taken to be absent at first.
            files = evolve(state.files, provided=evolve(state.files.provided, prepared=True))
            again = Interpreter(self.programs).script(command, evolve(state, files=files))
            if not again.aborted:
                end = again
                self.workload = self.workload.assuming(_PREPARED)
        for problem in end.unknown:
            words = render(flatten(tuple(x for x in lines if x.place == problem.location))).split()
            if any(
                self.programs.is_server((*words[n:],), "") for n in range(1, len(words[:20]) - 1)
            ):
                self.problems[problem] = " ".join(words)
                self.hidden.append(problem)
        self.doubts |= dict.fromkeys(end.unknown, render(flatten(lines)))
        self.state = self.state.after(evolve(end, files=end.files.remove(_SCRIPT)))
