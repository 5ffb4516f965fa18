"""systemd service units and their drop-ins, as systemd.service(5) and systemd.exec(5) define them."""

import re
from collections.abc import Iterator, Sequence
from functools import partial

from attrs import evolve

from splitbrain.configuration.container import Deployment, Programs
from splitbrain.configuration.diagnostics import InputError, UnknownValueError, unknown
from splitbrain.configuration.formats.line_format import joined_lines
from splitbrain.configuration.formats.templates import TAG
from splitbrain.configuration.platforms import scripts
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Note, Platform, Setting, Workload
from splitbrain.configuration.shell import processes
from splitbrain.configuration.shell.filesystem import FileSystem
from splitbrain.configuration.shell.interpreter import Interpreter
from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.text import (
    LimitError,
    is_known,
    limit,
    placeholder,
    render,
    to_source,
    unescape,
)
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

_QUOTED = r""""((?:\\.|[^"\\])*)"|'([^']*)'"""
#: Directives that replace files or variables, and are not applied.
_UNSUPPORTED = (
    "RootDirectory",
    "RootImage",
    "BindPaths",
    "BindReadOnlyPaths",
    "TemporaryFileSystem",
)
#: The folders that each value of ProtectSystem makes read-only, and in which settings can be.
_PROTECTED = {"true": ("/usr",), "yes": ("/usr",), "full": ("/usr", "/etc"), "strict": ("/",)}
#: The directives that give a service a writable folder, with the parent of that folder.
_OWN_FOLDERS = {
    "ConfigurationDirectory": "/etc",
    "RuntimeDirectory": "/run",
    "StateDirectory": "/var/lib",
}
#: The unit of a distribution's package, under a drop-in that sets the program's variables.
_PACKAGED = """[Service]
EnvironmentFile=-/etc/default/{0}
EnvironmentFile=-/etc/{0}/{0}.conf
ExecStart={0}"""
#: A line that may be part of a command or of its variables.
_DECIDING = re.compile(r"\s*(?:Exec|Environment|(?!\w+=)[^\s#;\[])")
#: One whole assignment, or a comment that hides none.
_ASSIGNMENT = re.compile(
    r"""\s*(?:#[^\\=]*|\w+=(?!.*[A-Z_]{3}=)(?:"[^"\\]*"|'[^'\\]*'|[^"'\\]*))?\s*"""
)
#: Flags without which a server forms the same cluster.
_OPTIONAL_FLAGS = re.compile(
    r"(?:--(?:enable-(?:v2|pprof)|log[\w-]*|debug|metrics)(?:[= ]\w+)?\s*)+"
)
#: A command in notes that have the name of a unit.
_WRITING = re.compile(
    r"(?:\$ )?(?:sudo )?(?:(?:sed|perl) .*-\w*i|(?:echo|printf|cat) .*(?:>|\btee\b))"
)
_Service = dict[str, list[Setting]]


def is_unit(source: Source) -> bool:
    """Whether a text is a service unit or a drop-in."""
    if "[Service]" not in source.text:
        return False
    lines = (line.strip() for line in source.text.splitlines())
    first = next((line for line in lines if line and line[0] not in "#;"), "")
    # systemd ignores text before the first section, such as the command that opened the file.
    noted = source.basename.endswith(".service") and "<<" not in source.text and "{" not in first
    return (first.startswith("[") or noted) and bool(
        re.search(r"(?m)^\[Service\]\s*$", source.text)
    )


def load(source: Source, workspace: Workspace, programs: Programs) -> Deployment:
    """Return what a unit starts. The number of hosts that run it is unknown."""
    try:
        folder = Path(source.file).parent
        if (
            folder.name.endswith(".service.d")
            and folder != workspace.root
            and workspace.find(folder.with_suffix(""), source.place())
        ):
            return Deployment()  # a drop-in, which is read with its unit
        texts = [source, *_drop_ins(source, workspace)]
    except InputError as error:
        return Deployment(problems=[(source, error.diagnostic)])
    workload = Workload(source.place(), Platform.SYSTEMD, printable(Path(source.basename).stem))
    files = processes.host_state(workspace, source.place()).files
    return _start(texts, files, workload, programs, installed=False)


def installed(files: FileSystem, workload: Workload, programs: Programs) -> Deployment:
    """Return the deployment of the units that a script or a playbook has written to a host."""
    units: dict[str, dict[str, str]] = {}
    for path in sorted(
        files.changes, key=lambda path: ("/systemd/" in path, path.startswith("/etc/"))
    ):
        match = re.search(r"([^/]+)\.service(?:\.d/([^/]+\.conf))?$", path)
        file = files.changes[path]
        # The unit of a package is read only once it is edited.
        if match and file and file.lines and (file.problem or not file.is_stock):
            units.setdefault(match[1], {})[match[2] or ""] = path
    deployment = Deployment()
    files = evolve(files, wiped={})  # Only a unit runs at each start.
    for name, parts in units.items():
        paths = [parts[key] for key in sorted(parts)]
        result = _installed_unit(name, paths, files, workload, programs)
        deployment.containers += result.containers
        deployment.processes += result.processes
        deployment.problems += result.problems
    return deployment


def _installed_unit(
    name: str, paths: Sequence[str], files: FileSystem, workload: Workload, programs: Programs
) -> Deployment:
    texts = [
        to_source(files.original(path, workload.place).lines, path, workload.place)
        for path in paths
    ]
    try:
        for path in paths:
            files.read(path)
    except InputError as error:
        return Deployment(problems=[(texts[0], error.diagnostic)])
    if not paths[0].endswith(".service") and any(f"{name.upper()}_" in text.text for text in texts):
        texts.insert(0, evolve(texts[0], text=_PACKAGED.format(name), missing={}))
    # A unit in a user's folder is still to be installed, perhaps with edits.
    uploaded = re.match(r"(?:/tmp|/root|/home/\w+|\$\{HOME\})/(?!\.config/)", render(paths[0]))
    return _start(texts, files, workload, programs, installed=not uploaded)


def _start(
    texts: Sequence[Source],
    files: FileSystem,
    workload: Workload,
    programs: Programs,
    installed: bool,
) -> Deployment:
    """Run a unit, which is followed by its drop-ins in `texts`."""
    source = texts[0]
    try:
        service = _service(texts)
        end = _run(State(files, source.place()), service, programs, installed)
    except InputError as error:
        return Deployment(problems=[(source, error.diagnostic)])
    except LimitError:
        return Deployment(problems=[(source, unknown(source.place(), "a value is too long"))])
    notes = tuple(
        Note(f"the optional EnvironmentFile at {setting.place} does not exist", "optional-file")
        for setting in service.get("EnvironmentFile", ())
        if end.launches
        and setting.text.startswith("-")
        and not end.files.get(str(setting.value)[1:])
    )
    workload = workload.assuming(*notes)

    def start_again(left: FileSystem, programs: Programs) -> list[Process]:
        after = _run(State(left, source.place()), service, programs, installed)
        return scripts.started(source, after, workload).processes

    deployment = scripts.started(source, end, workload)
    deployment.processes = processes.restartable(deployment.processes, start_again, files, programs)
    deployment.processes = [
        evolve(process, is_protected=partial(_is_protected, service))
        for process in deployment.processes
    ]
    deployment.containers = [
        evolve(container, workload=evolve(container.workload, replicas=None))
        for container in deployment.containers
    ]
    return deployment


def _is_protected(service: _Service, folder: str) -> bool:
    """Whether a unit makes a folder read-only. The longest path that contains it decides."""

    def paths(*names: str) -> list[str]:
        settings = [setting for name in names for setting in service.get(name, ())]
        return [word.lstrip("-+") for setting in settings for word in setting.text.split()]

    read_only = paths("ReadOnlyPaths", "ReadOnlyDirectories")
    if levels := paths("ProtectSystem"):
        read_only += _PROTECTED.get(levels[-1].lower(), ())
    writable = paths("ReadWritePaths", "ReadWriteDirectories")
    for name, parent in _OWN_FOLDERS.items():
        writable += [f"{parent}/{path}" for path in paths(name)]

    def longest(parents: list[str]) -> int:
        prefixes = [f"{parent.rstrip('/')}/" for parent in parents]
        return max((len(each) for each in prefixes if f"{folder}/".startswith(each)), default=0)

    return longest(read_only) > longest(writable)


def _require_unconditional(file: Source) -> None:
    """Raise UnknownValueError if a condition or a template's statement can change what runs."""
    depth = 0
    for number, line in enumerate(file.text.split("\n"), 1):
        depth += len(re.findall(r"\{%-?\s*(?:if|for)\b", line))
        conditional = any(f"${{{name}}}" not in line for name in file.missing.get(number, ()))
        if (depth or conditional) and _DECIDING.match(re.sub(r"\{%[^%]*%\}", "", line)):
            message = "this line of the unit depends on a condition that the files do not decide"
            raise UnknownValueError(file.place(number), message, "Check the installed unit.")
        depth -= len(re.findall(r"\{%-?\s*end(?:if|for)\b", line))


def _service(texts: Sequence[Source]) -> _Service:
    """Return the assignments of [Service] by name. An empty one resets those before it."""
    service: _Service = {}
    for file in texts:
        _require_unconditional(file)
        if doubled := re.search(r"(?m)^ExecStart=.*[^\\]\\\\$", file.text):
            message = "a doubled backslash does not continue the command"
            raise InputError(file.place_at(doubled.start()), message, "Write a single one.")
        section = ""
        for number, line in joined_lines(file.text, "#;"):
            name, equals, value = map(str.strip, line.partition("="))
            if line.startswith("["):
                section = line
            elif _OPTIONAL_FLAGS.fullmatch(line):
                continue
            elif re.match(r"--?[a-z]", line) and section == "[Service]":
                message = "systemd ignores these flags, because the line before ends the command"
                fix = "End each line of the command with a backslash, and remove blank lines."
                raise InputError(file.place(number), message, fix)
            elif section and _WRITING.match(line):
                message = "this shell command is not part of the unit, and may change it"
                raise UnknownValueError(file.place(number), message, "Check the installed unit.")
            elif equals and section == "[Service]":
                for variable in {name for missing in file.missing.values() for name in missing}:
                    value = value.replace(f"${{{variable}}}", placeholder(variable))
                value = TAG.sub(
                    lambda tag: placeholder(re.sub(r"\W+", "_", tag[0]).strip("_")), value
                )
                setting = Setting(name, _specifiers(value, texts[0].basename), file.place(number))
                service[name] = [*service.get(name, ()), setting] if value else []
    return service


def _drop_ins(source: Source, workspace: Workspace) -> Iterator[Source]:
    if workspace.root is None:
        return
    name = source.basename
    found: dict[str, Path] = {}
    prefixes = [f"{name[: dash.end()]}.service" for dash in re.finditer("[-@]", name)]
    for unit in ("service", *prefixes, name):
        if folder := workspace.find(Path(source.file).parent / f"{unit}.d", source.place()):
            found |= {path.name: path for path in folder.glob("*.conf")}
    for _, path in sorted(found.items()):
        if workspace.find(path, source.place()):
            yield workspace.read(path)


def _specifiers(text: str, unit: str) -> str:
    stem = unit.removesuffix(".service")
    prefix, _, instance = stem.partition("@")
    values = {
        "%": "%",
        "n": unit,
        "N": stem,
        "p": prefix,
        "i": instance,
        "E": "/etc",
        "t": "/run",
        "S": "/var/lib",
    }
    return re.sub("%([%a-zA-Z])", lambda match: values.get(match[1]) or placeholder(match[0]), text)


def _unquote(text: str) -> str:
    return re.sub(_QUOTED, lambda m: m[2] or (m[1] or "").replace('\\"', '"'), text, flags=re.S)


def _split(text: str) -> list[str]:
    return [unescape(_unquote(word[0])) for word in re.finditer(rf"(?:{_QUOTED}|\\.|\S)+", text)]


def _run(state: State, service: _Service, programs: Programs, installed: bool) -> State:
    interpreter = Interpreter(programs)
    for setting in service.get("WorkingDirectory", ()):
        state.files = evolve(
            state.files, directory=state.files.resolve(str(setting.value).lstrip("-"))
        )
    for name in _UNSUPPORTED:
        for setting in service.get(name, ()):
            state.give_up(
                unknown(setting.place, f"{name} may replace any file, and is not applied")
            )
    paths = [setting.text.lstrip("-") for setting in service.get("EnvironmentFile", ())]
    lacking = not all(map(state.files.get, paths))
    template = not installed and (lacking or not any("Environment" in name for name in service))
    for name in ("ExecStartPre", "ExecStart", "ExecStartPost"):
        for setting in service.get(name, ()):
            _environment(service, state)
            state.place = setting.place
            if words := _command(str(setting.value), state, template):
                state = interpreter.command(words, state)
    return state


def _environment(service: _Service, state: State) -> None:
    """Set the variables anew, because an earlier command may have written an EnvironmentFile."""
    state.variables = {}
    state.unknown_environment = ()
    for setting in service.get("ExecStartPre", ()):
        state.place = setting.place
        for name in re.findall(r"\b(\w+)=", setting.text.partition(" set-environment ")[2]):
            state.assign(name, placeholder(name), export=True)
    for directive in ("PassEnvironment", "Environment"):
        for setting in service.get(directive, ()):
            state.place = setting.place
            for word in _split(str(setting.value)):
                name, equals, value = word.partition("=")
                state.assign(name, value if equals else placeholder(name), export=True)
    for setting in service.get("EnvironmentFile", ()):
        _environment_file(setting, state)
    for setting in service.get("UnsetEnvironment", ()):
        for word in _split(str(setting.value)):
            name, equals, value = word.partition("=")
            if not equals or state.lookup(name) == value:
                state.restore({name: None})


def _environment_file(setting: Setting, state: State) -> None:
    path = str(setting.value)
    file = state.files.get(path.removeprefix("-"))
    if not file and path.startswith("-") and is_known(path) and "*" not in path:
        return
    # A whole assignment under an undecided condition makes only its variable unknown.
    file_lines = file.lines if file else ()
    undecided = [line.text for line in file_lines if line.conditions]
    if not file or file.defect or not all(map(_ASSIGNMENT.fullmatch, undecided)):
        message = "this EnvironmentFile is not among the checked files, and may set any variable"
        state.unknown_environment += (unknown(setting.place, message, "Put it beside the unit."),)
        for name in state.variables:
            state.assign(name, placeholder(name))
        return
    state.files.read(path.removeprefix("-"))
    text = "".join(line.text for line in file.lines)
    for match in re.finditer(
        rf"(?ms)^[ \t]*(\w+)[ \t]*=[ \t]*((?:{_QUOTED})?(?:\\.|[^\n])*)", text
    ):
        lines = file.lines[
            text.count("\n", 0, match.start()) : text.count("\n", 0, match.end()) + 1
        ]
        state.place = lines[0].place
        value = match[2].replace("\\\n", "").strip()
        if any(line.conditions for line in lines):
            value = placeholder(match[1])
        value = _unquote(value) if value.startswith(("'", '"')) else re.sub(r"\\(.)", r"\1", value)
        state.assign(match[1], value, export=True)


def _command(text: str, state: State, template: bool) -> list[str]:
    """Split a command line. `$NAME` as a whole word is split again; `${NAME}` never is.

    template: the unit is not installed and lacks variables, so those in its flags are unknown.
    """

    def value(name: str) -> str:
        return state.value(name) if name in state.variables or state.unknown_environment else ""

    line = text.lstrip("-@+!:")
    prefixes = text.removesuffix(line)
    words: list[str] = []
    for word in _split(line):
        is_argument = template and re.fullmatch(r"--[\w-]+", "".join(words[-1:]))
        if ":" in prefixes:
            words.append(word)
        elif template and "-" in (word[:1], "".join(words[-1:])[:1]) and "${" in word:
            words.append(re.sub(r"\$\{(\w+)\}", lambda m: value(m[1]) or placeholder(m[1]), word))
        elif re.fullmatch(r"\$\w+", word) and (value(word[1:]) or not is_argument):
            words += _split(value(word[1:]))
        elif is_argument and "$" in word:
            words.append(re.sub(r"\$(\w+)", lambda m: value(m[1]) or placeholder(m[1]), word))
        else:
            words.append(re.sub(r"\$\$|\$\{(\w+)\}", lambda m: value(m[1]) if m[1] else "$", word))
        limit(sum(map(len, words)))
    return words[:1] + words[2:] if "@" in prefixes else words
