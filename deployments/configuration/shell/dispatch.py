"""Runs a command whose words are expanded: a function, built-in, script, server or other program."""

import re
from collections.abc import Callable, Sequence

from attrs import evolve, frozen

from splitbrain.configuration.container import Programs
from splitbrain.configuration.diagnostics import Cause, InputError, unknown
from splitbrain.configuration.shell import archives, external, lists, packages, supervisor
from splitbrain.configuration.shell.builtin_commands import BUILTINS
from splitbrain.configuration.shell.call import Call
from splitbrain.configuration.shell.file_commands import FILE_COMMANDS, mount_memory
from splitbrain.configuration.shell.filesystem import IMAGE_DIRECTORY, STDIN, File, FileSystem
from splitbrain.configuration.shell.filters import FILTERS, PATH_OF
from splitbrain.configuration.shell.libraries import library_function
from splitbrain.configuration.shell.merging import join
from splitbrain.configuration.shell.mounts import Provided
from splitbrain.configuration.shell.parser import parse
from splitbrain.configuration.shell.state import WAITING, Kind, Launch, State, Variable, exported
from splitbrain.configuration.shell.syntax import Block
from splitbrain.configuration.shell.text import (
    Line,
    Text,
    UndecidableError,
    derived,
    flatten,
    is_known,
    limit,
    origin,
    render,
    split_lines,
    to_setting,
)

MAX_LAUNCHES = 200
DOCKER_RUN = re.compile(
    r"(?:docker|podman|nerdctl) (?:(?:container )?(?:run|create)|service create) "
)
_SETUP = re.compile(
    r"(?:docker|podman) (?:\w+ )?build |docker(?:[ -]compose (?:.* )?(?:up|scale)| stack deploy)\b"
)
#: Debian's former name for the client, or a variable that is named after it.
_DOCKER = re.compile(r"(?i)(?:.*/)?docker\.io|\$\{(?:docker|podman)(?:_?(?:bin|cmd|cli|path))?\}")
#: An option of the client that selects a daemon, and its value if that is attached.
_DAEMON = re.compile(r"(?:-H|--host|--context|--config)(.*)|--tls(?:verify)?")
_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
_SYSTEM_LIBRARIES = re.compile(
    r".*/(?:init-functions|init\.d/functions|os-release|lsb-release)|/etc/(?:profile|(?:bash\.)?bashrc)"
    r"|.*/(?:\.bashrc|\.bash_profile|\.profile|nvm\.sh|bin/activate)"
)
_SELECTS_DAEMON = re.compile(r"\$\{output_of_(?:docker_machine|minikube|ssh_agent)\}")
#: Installs a client library, which may have the name of its server.
_LIBRARY = re.compile(r"(?:gem|npm|yarn|go|cargo|cpanm) (?:install|get|add) ")
#: Unsupported options and malformed operands surface as these.
_UNSUPPORTED = (UndecidableError, ValueError, LookupError)


@frozen
class Dispatcher:
    """Runs expanded commands."""

    programs: Programs
    #: The container's image reference, or "".
    image: str
    #: Interprets a block.
    run: Callable[[Block, State], list[State]]

    def command(self, words: Sequence[str], state: State, *, functions: bool = True) -> list[State]:
        """Run a command, and return the states that may follow."""
        call = Call(words, state)
        name = words[0]
        if state.flow:  # The expansion of its words has ended the shell, or never returns.
            return [state]
        if functions and name in state.functions:
            return self._function(call)
        if name in ("exit", "return"):
            _leave(call)
            return [state]
        packages.record(call, self.programs)
        if packages.seeks_absent_server(call, self.programs):
            state.status = int("!" not in words)
            return [state]
        state.status = 0
        if _is_docker_variant(words):
            return self._program(Call(["docker", *_without_daemon(words[1:])], state))
        if located := re.fullmatch(rf"\$\{{{PATH_OF}([\w.-]+)\}}", render(name)):
            return self.command([located[1], *words[1:]], state, functions=False)
        if call.name == "xargs" and (commands := lists.xargs(call)):
            return self._in_turn(commands, state)
        library = "library" in state.options
        if (code := _evaluated_code(words, library=library)) is not None:
            # `eval "$(docker-machine env a)"`
            if _SELECTS_DAEMON.fullmatch(render(code)):
                return [state]
            return self.interpret(split_lines(code, (call.place,)), state)
        if name in (".", "source") and call.arguments:
            return self._source(call)
        if builtin := BUILTINS.get(name) or (library_function(name) if library else None):
            try:
                builtin(call)
            except _UNSUPPORTED:
                state.give_up("this command may change any variable or setting", variables=True)
            return [state]
        if inner := external.unwrap(words):
            return self._wrapper(call, inner)
        return self._shell(call) if call.name in external.SHELLS else self._program(call)

    def interpret(self, lines: Text, state: State) -> list[State]:
        """Run a script in the current shell."""
        try:
            body = parse(lines)
        except InputError as error:
            state.give_up(error.diagnostic, variables=True)
            state.unparsed = error.diagnostic
            return [state]
        return self.run(body, state)

    def script(self, path: str, state: State, *, search: bool = True) -> Text | None:
        """Return a provided shell script. A bare name is looked up in PATH if `search`."""
        candidates = _located(path, state) if search else [path]
        for candidate in candidates:
            file = state.files.get(candidate) or state.files.stock(candidate, state.place)
            if file and not file.problem and not file.directory:
                first = flatten(file.lines[:1])
                other = first.startswith("#!") and not re.search(r"\b(?:ba|a|da|k|z)?sh\b", first)
                other |= path.endswith((".yml", ".yaml", ".json", ".toml")) and first[:2] != "#!"
                return None if other else file.lines
        return None

    def _use(self, lines: Text, state: State) -> None:
        provided = state.files.provided
        provided.workspace.used.update({line.place.file for line in lines} - {provided.place.file})

    def _in_turn(self, commands: Sequence[Sequence[str]], state: State) -> list[State]:
        """Run commands as child processes without input."""
        for words in commands:
            ends = self.command(words, evolve(state, stdin=()), functions=False)
            state = join([state.after(end) for end in ends])
        return [evolve(state, status=None)]

    def _function(self, call: Call) -> list[State]:
        state = call.state
        if (body := state.functions[call.words[0]]) is None:
            state.give_up("this function's definition is only known at run time", variables=True)
            return [state]
        results = self.run([body], evolve(state, arguments=tuple(call.arguments), shadowed={}))
        for result in results:
            result.restore(result.shadowed)
            result.arguments = state.arguments
            result.shadowed = state.shadowed
            result.flow = result.flow.replace("return", "")
        return results

    def _source(self, call: Call) -> list[State]:
        state = call.state
        path, *arguments = call.arguments
        lines = self.script(path, state, search=False)
        if lines is None:
            if self.programs.is_harmless(render(path), self.image):
                state.options |= {"library"}
            elif self.programs.is_server(tuple(map(render, call.arguments)), self.image):
                self._launch("server", Call(call.arguments, state))
            elif not (_SYSTEM_LIBRARIES.fullmatch(path) or self._is_excused(call)):
                state.give_up(Cause.UNREAD_CODE, variables=True)
            return [state]
        self._use(lines, state)
        inner = evolve(state, arguments=tuple(arguments) or state.arguments)
        inner.assign("BASH_SOURCE", path)
        results = self.interpret(lines, inner)
        for result in results:
            result.restore({"BASH_SOURCE": state.variables.get("BASH_SOURCE")})
            result.flow = result.flow.replace("return", "")
            result.arguments = state.arguments if arguments else result.arguments
        return results

    def _wrapper(self, call: Call, words: list[str]) -> list[State]:
        if call.name in ("command", "builtin", "time") or words == [":"]:
            return self.command(words, call.state, functions=call.name == "time")
        child = evolve(call.state)
        options = call.words[1 : -len(words)]
        if call.name in ("gosu", "su-exec", "setpriv", "chroot"):
            child.user = "0" if {"root", "0"} & set(options) else "1000"
        elif call.name == "sudo":
            child.user = "" if any(o.startswith(("-u", "--user")) for o in options) else "0"
        if call.name == "env":
            _apply_env_options(options, child)
        while len(words) > 1 and re.match(r"[\w.-]+=", words[0]):
            name, _, value = words.pop(0).partition("=")
            child.assign(name, value, export=True)
        results = [call.state.after(end) for end in self.command(words, child, functions=False)]
        for result in results:
            if result.flow != WAITING:
                result.flow = "exit" if call.name == "exec" else ""
            elif call.name == "timeout":
                result.flow = ""
                result.status = 124
        return results

    def _shell(self, call: Call) -> list[State]:
        words = call.arguments
        flags = ""
        state = call.state
        while words and words[0].startswith(("-", "+")):
            option = words.pop(0)
            if not option.startswith("--"):
                flags += option
                del words[: option.endswith("o")]
        shell = f"{call.name} {flags}"
        if "c" in flags and words:
            lines = split_lines(words[0], origin(words[0], call.place))
            return self._child(lines, words[1:] or [call.name], shell, state)
        if words and "s" not in flags:
            return self._program(Call(words, state), shell=shell)
        if state.stdin is None:
            return [state]
        return self._child(call.input(), [call.name, *words], shell, state)

    def _child(self, lines: Text, words: Sequence[str], shell: str, state: State) -> list[State]:
        """Run a script in a new shell. `shell` is its command with options, or a shebang."""
        options = set()
        if "bash" not in shell and not re.search("alpine|busybox", self.image):
            options.add("xpg_echo")
        if re.match(r"(?:#!.*)?\w*sh +-[-a-z]*e", shell):
            options.add("errexit")
        child = evolve(
            state,
            variables={name: value for name, value in state.variables.items() if value.exported},
            script=words[0],
            arguments=tuple(words[1:]),
            options=frozenset(options),
        )
        return [state.after(end) for end in self.interpret(lines, child)]

    def _program(self, call: Call, shell: str = "") -> list[State]:
        """Run a program as the first kind that fits it."""
        state = call.state
        words = tuple(map(render, call.words))
        if not shell and (call.name in FILTERS or call.name in FILE_COMMANDS):
            self._utility(call)
        elif self.programs.is_unanswered(words):
            state.status = 1
            state.unanswered += 1
        elif self.programs.is_server(words, "") and not self._runs_container(call):
            self._launch("server", call)
        elif self.programs.is_tool(words):
            self._launch("tool", call)
        elif call.name in supervisor.NAMES and (started := supervisor.script(call)):
            self._supervise(call, started)
        elif remote := external.remote_command(call.words):
            self._remote(remote[0], Call(remote[1:], state))
        elif call.name == "ssh" and state.host:
            self._ssh(call)
        elif _only_builds(call.name, words):
            state.write(call.unknown_output())
        elif state.host and _SETUP.match(" ".join((call.name, *words[1:]))):
            self._launch("setup", call)
        elif DOCKER_RUN.match(" ".join((call.name, *words[1:4]))):
            self._launch("container", call)
        elif (lines := self.script(call.words[0], state, search=not shell)) is not None:
            self._use(lines, state)
            return self._child(lines, call.words, shell or flatten(lines[:1]), state)
        elif self._hands_over(call):
            return self.command(call.arguments, state, functions=False)
        elif self.programs.is_server(words, self.image):
            self._launch_from_image(call)
        elif _mounts_memory(call.name, words):
            _mount_operands(call)
        elif packages.installs(words):
            packages.install(words, state, self.programs, call.place)
        elif not (external.SILENT.fullmatch(call.name) or archives.interpret(call, self.programs)):
            self._unrecognised(call, script=bool(shell))
        return [state]

    def _supervise(self, call: Call, started: Text) -> None:
        """Run the commands that a supervisor starts, which are one line each."""
        state = call.state
        # The programs start together, so none prepares the files of another.
        ends = [
            join(self._child((line,), call.words, "bash", evolve(state, launches=())))
            for line in started
        ]
        state.launches += tuple(launch for end in ends for launch in end.launches)
        state.unknown = next(filter(None, (end.unknown for end in ends)), ())

    def _launch_from_image(self, call: Call) -> None:
        """Start a server with its image's command, which is unknown if a file replaces it."""
        program = call.words[0]
        if (file := call.state.files.get(program)) and "/" in render(program):
            call.state.give_up(file.problem or Cause.UNREAD_CODE)
        self._launch("server", call)

    def _hands_over(self, call: Call) -> bool:
        """Whether an image's entry point that writes no settings only runs the user's script."""
        base = self.programs.base_image(self.image)
        own = base.wrapper, base.entrypoint
        if not (base.wrapper and call.words[0] in own and call.arguments):
            return False
        if any(map(call.state.files.get, own)):
            return False
        return self.script(call.arguments[0], call.state) is not None

    def _runs_container(self, call: Call) -> bool:
        """Whether a host's script has the name of a server, which it starts in a container."""
        lines = self.script(call.words[0], call.state) if call.state.host else None
        return bool(DOCKER_RUN.search(flatten(lines or ())))

    def _remote(self, target: str, call: Call) -> None:
        """Record the tools that a command runs in another container, whose files are unknown."""
        state = call.state
        provided = Provided(state.files.provided.workspace, call.place)
        inner = State(FileSystem(provided, IMAGE_DIRECTORY), call.place, stdin=state.stdin)
        inner.variables = exported({"HOSTNAME": to_setting("HOSTNAME", target, call.place)})
        inner.unknown_environment = (unknown(call.place, "the container's variables are unknown"),)
        for launch in join(self.command(call.words, inner)).launches:
            if launch.kind == "tool" and launch not in state.launches:
                limit(len(state.launches), MAX_LAUNCHES)
                state.launches += (launch,)
        state.write(call.unknown_output())

    def _ssh(self, call: Call) -> None:
        """Record the servers that start on another host, if their arguments list their peers."""
        state = call.state
        command = external.ssh_command(call.words)
        provided = Provided(state.files.provided.workspace, call.place)
        inner = State(FileSystem(provided, IMAGE_DIRECTORY), call.place, stdin=state.stdin)
        for launch in join(self.interpret(split_lines(command, (call.place,)), inner)).launches:
            words = [word.text for word in launch.words]
            peers = any(word.count("://") > 1 for word in words)
            if launch.kind in ("server", "container") and peers:
                limit(len(state.launches), MAX_LAUNCHES)
                state.launches += (launch,)
        # A script that the other host only runs stays as it is.
        runs = re.fullmatch(r"(?:(?:sudo|bash|sh|chmod \S+) +|[\w~./-]+\.sh\b *|[;&]+ *)+", command)
        files = state.files
        self._unrecognised(call, script=False)
        state.files = files if runs and command != "sh" and not state.stdin else state.files

    def _utility(self, call: Call) -> None:
        has_no_answer = bool(call.state.unanswered) and call.state.stdin == ()
        try:
            (FILTERS.get(call.name) or FILE_COMMANDS[call.name])(call)
        except _UNSUPPORTED as error:
            if has_no_answer and external.is_silent_without_input(call):
                call.state.status = int("grep" in call.name)
                return
            if (
                call.name in FILE_COMMANDS or call.name in ("awk", "sort", "uniq")
            ) and external.may_write(call):
                external.spoil_named(call)
            call.print(derived(str(error) + flatten(call.unknown_output()), "") + "\n")

    def _unrecognised(self, call: Call, *, script: bool) -> None:
        """Make unknown whatever a program may change. `script`: a shell was told to run it."""
        state = call.state
        words = tuple(map(render, call.words))
        self._record_streams(call, words)
        if self._starts_init_script(call, words):
            state.give_up("this starts the server with the image's init script, which is not known")
        if (
            external.QUERIES.fullmatch(call.name)
            or words[0].startswith("/etc/init.d/")
            or self.programs.is_harmless(words[0], self.image)
        ):
            return
        if self._runs_unread_code(call, words, script=script):
            state.give_up(Cause.UNREAD_CODE)
            if not is_known(call.name):
                state.unparsed = unknown(call.place, "this command is only known at run time")
        if external.may_write(call):
            external.spoil_named(call, flatten(state.stdin or ()))

    def _record_streams(self, call: Call, words: tuple[str, ...]) -> None:
        """Keep the text that an unrecognised program receives, and write its output."""
        state = call.state
        if state.stdin and len(state.stdin) > 1:
            self._launch("input", call)
        # `source <(kubectl completion bash)`
        elif words[1:] == ("completion", "bash") and external.QUERIES.fullmatch(call.name):
            call.print(":\n")
        # `kubeadm token create --print-join-command`, whose output a later task runs.
        elif call.name == "kubeadm" and "--print-join-command" in words:
            call.print(f"kubeadm join {flatten(call.unknown_output())}")
        else:
            state.write(call.unknown_output())

    def _starts_init_script(self, call: Call, words: tuple[str, ...]) -> bool:
        """Whether a container starts its server as in `service zookeeper start`."""
        managed = call.name in ("service", "systemctl") or words[0].startswith("/etc/init.d/")
        starts = "start" in words or "restart" in words
        return (
            managed and starts and not call.state.host and any(map(self.programs.is_service, words))
        )

    def _runs_unread_code(self, call: Call, words: tuple[str, ...], *, script: bool) -> bool:
        """Whether a program may start a server, or change files that it does not name."""
        is_library_function = "library" in call.state.options and "_" in call.name
        wraps_server = self._wraps_server(call, words)
        # `ls | xargs sed -i s/2/1/`
        edits_unnamed_files = (
            call.name == "xargs"
            and not FILE_COMMANDS.keys().isdisjoint(words)
            and external.may_write(call)
        )
        is_script = script or _has_shebang(call) or external.is_script(call.words, self.image)
        if wraps_server or edits_unnamed_files:
            return True
        return (is_script or is_library_function) and not self._is_excused(call)

    def _wraps_server(self, call: Call, words: tuple[str, ...]) -> bool:
        """Whether a program's arguments contain a server's command, which it may run."""
        command = " ".join(words)
        only_lists = call.name == "find" and not any(re.match("-(?:exec|ok)", x) for x in words)
        if only_lists or external.TOOLS.fullmatch(call.name) or _LIBRARY.match(command):
            return False
        if call.state.host and not call.state.files.provided.guest:
            return False
        parts = tuple(command.split())
        return any(
            self.programs.is_server(parts[start:], "") for start in range(1, min(len(parts), 20))
        )

    def _is_excused(self, call: Call) -> bool:
        return self.programs.excuses(render(" ".join(call.words)), call.place)

    def _launch(self, kind: Kind, call: Call) -> None:
        state = call.state
        files = state.files
        if state.stdin is not None:
            files = files.put(STDIN, File(state.stdin), call.place)
        snapshot = State(
            files,
            call.place,
            {name: variable for name, variable in state.variables.items() if variable.exported},
            unknown=state.unknown,
            unknown_environment=state.unknown_environment,
        )
        words = tuple(Line(str(word), origin(word, call.place)[0]) for word in call.words)
        launch = Launch(kind, (kind, *_identity(kind, call)), words, snapshot)
        repeated = any(
            other.words == words
            and other.state.variables == snapshot.variables
            and other.state.files.directory == files.directory
            and all(
                other.state.files.get(path) == files.get(path)
                for path in (STDIN, *call.arguments)
                if len(path) < 256
            )
            for other in state.launches
            if kind != "server" or not other.condition
        )
        if kind == "container" or not repeated:
            limit(len(state.launches), MAX_LAUNCHES)
            state.launches += (launch,)
        state.write(call.unknown_output())
        if kind in ("server", "container"):
            state.status = 0


def _leave(call: Call) -> None:
    """Apply `exit` or `return`."""
    state = call.state
    state.flow = call.words[0]
    if call.arguments:
        status = call.arguments[0]
        state.status = int(status) % 256 if re.fullmatch(r"-?\d{1,9}", status) else None
    state.aborted = state.flow == "exit" and bool(state.status)


def _is_docker_variant(words: Sequence[str]) -> bool:
    """Whether Docker's client has another name or daemon: `$DOCKER run`, `docker -H h1 run`."""
    selects_daemon = words[0] == "docker" and _DAEMON.match("".join(words[1:2]))
    return bool(selects_daemon or _DOCKER.fullmatch(render(words[0])))


def _evaluated_code(words: Sequence[str], *, library: bool) -> str | None:
    """Return the text that a command runs in the current shell, or None for other commands."""
    if words[0] == "eval":
        return " ".join(words[1:])
    if library and words[0] == "retry_while":
        return " ".join(words[1:2])
    return None


def _apply_env_options(options: Sequence[str], child: State) -> None:
    for option, value in zip(options, [*options[1:], ""], strict=False):
        if option == "-u":
            child.restore({value: Variable({}, child.place)})
        elif option in ("-i", "-"):
            child.variables = {}
        elif option.startswith("-") and option != "--":
            child.give_up("this option of env is not supported", variables=True)


def _only_builds(name: str, words: Sequence[str]) -> bool:
    """Whether a command is the wrapper of Maven or Gradle, with no goal that runs the program."""
    return name in ("mvnw", "gradlew") and not re.search("(?i)run", " ".join(words))


def _mounts_memory(name: str, words: Sequence[str]) -> bool:
    """Whether a command is like `mount -t tmpfs tmpfs /d`."""
    return name == "mount" and bool(re.search(r"(?:-t|--types)[ =]?(?:tmp|ram)fs", " ".join(words)))


def _mount_operands(call: Call) -> None:
    """Mount memory on each argument that may be a path."""
    for path in call.arguments:
        if "/" in path or not is_known(path):
            mount_memory(call.state, path, call.place)


def _located(path: str, state: State) -> list[str]:
    """Return the paths at which a command may be."""
    if "/" in path:
        return [path]
    folders = [] if state.host else f"{state.value('PATH')}:{_PATH}".split(":")
    return [f"{folder}/{path}" for folder in folders if is_known(folder)]


def _has_shebang(call: Call) -> bool:
    """Whether a command is a script that the deployment provides, whatever its name and folder."""
    files = map(call.state.files.get, _located(call.words[0], call.state))
    return any(file and flatten(file.lines[:1]).startswith("#!") for file in files)


def _without_daemon(words: Sequence[str]) -> Sequence[str]:
    while words and (option := _DAEMON.fullmatch(words[0])):
        words = words[2 if option[1] == "" else 1 :]
    return words


def _identity(kind: Kind, call: Call) -> Sequence[str]:
    if kind == "server":
        return [call.name]
    name = re.search(r" --name[= ](\S+)", " ".join(call.words))
    return [name[1]] if kind == "container" and name else [str(word) for word in call.words]
