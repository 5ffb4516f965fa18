"""The modules that write files, run commands or start containers on a host."""

import posixpath
import re
import shlex
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any

from attrs import evolve, frozen

from splitbrain.configuration.container import Programs, Resource
from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError, unknown
from splitbrain.configuration.platforms.ansible import filters
from splitbrain.configuration.platforms.ansible.jinja import Template
from splitbrain.configuration.platforms.ansible.scope import HostScope
from splitbrain.configuration.platforms.ansible.task import FREE
from splitbrain.configuration.platforms.ansible.values import FAILURES, as_list, is_opaque, to_text
from splitbrain.configuration.platforms.expressions import to_tree
from splitbrain.configuration.settings import Guess, Setting, Workload, conditional_command
from splitbrain.configuration.shell import packages
from splitbrain.configuration.shell.file_commands import mount_memory
from splitbrain.configuration.shell.filesystem import PROVIDE, File
from splitbrain.configuration.shell.interpreter import Interpreter
from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.text import (
    Line,
    Text,
    UndecidableError,
    flatten,
    from_source,
    known,
    origin,
    split_lines,
)
from splitbrain.host.ospath import Path

#: Modules that name a path without changing a settings file there.
_HARMLESS = re.compile(
    r"stat|find|fetch|slurp|wait_for|acl|alternatives|archive|tempfile|sefcontext"
)
#: Destinations that are directories on any host.
_DIRECTORY = re.compile(
    r".*(?:/|\.d|/systemd/system)|(?:/usr(?:/local)?)?/s?bin|/(?:etc|opt|tmp|root)"
)
_PINNED = re.compile(r"(?:^|[/\s,])(?:apache-)?([a-z]+)[-_=]v?(\d+\.\d+\.\d+)")
_ARCHIVE = re.compile(_PINNED.pattern + r"[\w.+-]{0,40}\.(?:tar\.gz|tgz|zip|rpm|deb)\b")
_DOCKER_OPTIONS = {
    **{name: name for name in ("name", "hostname", "tmpfs")},
    "volumes": "volume",
    "env_file": "env-file",
    "volumes_from": "volumes-from",
    "working_dir": "workdir",
    "network_mode": "network",
}


@frozen
class ModuleCall:
    """One invocation of a module. It changes `state`, or returns a new one."""

    module: str
    arguments: dict[str, Any]
    place: Place
    scope: HostScope
    state: State
    programs: Programs

    def text(self, *aliases: str) -> str:
        """Return an argument as text; empty if it is not given."""
        return next((to_text(self.arguments[n]) for n in aliases if n in self.arguments), "")

    def switch(self, name: str, default: bool = False) -> bool:
        """Return a boolean argument."""
        return filters.to_bool(self.arguments.get(name, default))

    def lines(self, text: str, end: str = "") -> Text:
        """Split an argument into located lines."""
        return split_lines(text.removesuffix(end) + end, origin(text, self.place))

    @property
    def path(self) -> str:
        """The file that it changes."""
        return self.text("dest", "path", "destfile", "name")

    def put(self, path: str, file: File) -> None:
        """Write a file on the host."""
        self.state.files = self.state.files.put(path, file, self.place)


def apply(call: ModuleCall) -> State:
    """Return the host's state after a call. A file that it may change in unknown ways is unknown."""
    try:
        _record_releases(call)
        return _MODULES.get(call.module, _other)(call) or call.state
    except FAILURES:
        if not call.text("dest", "path"):
            raise
        _spoil(call)
        return call.state


def _record_releases(call: ModuleCall) -> None:
    """A task may pin a release in the name of an archive or a package, without a variable."""
    removes = call.arguments.get("state") in ("absent", "removed")
    if removes:
        return
    for key in ("url", "src", "deb", "name", "pkg", "cmd", FREE):
        for text in as_list(call.arguments.get(key)):
            if not isinstance(text, str):
                continue
            pattern = _PINNED if packages.MANAGERS.fullmatch(call.module) else _ARCHIVE
            for name, version in pattern.findall(text):
                first = call.scope.host.versions.setdefault(name, Setting(key, version, call.place))
                same = version in first.text or version.startswith(first.text.removeprefix("v"))
                if not same and call.programs.is_service(name):
                    guess = f"{name} runs the release of {first.place}, not that of {call.place}"
                    call.scope.project.notes[Guess(guess, "ansible/first-release")] = None


def _spoil(call: ModuleCall) -> None:
    problem = unknown(call.place, "this task may change the file, and is not applied", PROVIDE)
    call.state.files = call.state.files.spoil(call.path, problem)


def _other(call: ModuleCall) -> None:
    if packages.MANAGERS.fullmatch(call.module):
        wanted = re.findall(r"[\w.=-]+", call.text("name", "pkg"))
        packages.install(wanted, call.state, call.programs, call.place)
    if call.text("dest", "path") and not _HARMLESS.fullmatch(call.module):
        _spoil(call)
    notes = (conditional_command(call.place),) if call.scope.undecided else ()
    with suppress(*FAILURES):
        tree = to_tree(call.arguments, call.place, to_text)
        call.scope.host.calls.append(Resource(call.module, Workload(call.place, notes=notes), tree))


def _source(call: ModuleCall, name: str) -> Path:
    kind = "templates" if call.module == "template" else "files"
    return call.scope.search(known(name), kind, call.place)[0]


def _content(call: ModuleCall, path: Path) -> File:
    lines: Text = ()
    try:
        source = call.scope.project.read(path)
        lines = from_source(source)
        if call.module == "template" and lines:
            if any(name.endswith("_string") for name in call.arguments):
                raise UnknownValueError(call.place, "custom Jinja delimiters are not supported")
            template = Template(
                call.scope.lookup, [x.place for x in lines], call.scope.project.budget
            )
            lines = template.render(source.text)
    except InputError as error:
        return File(lines, error.diagnostic)
    return File(lines)


def _copy(call: ModuleCall) -> State | None:
    name = call.text("src")
    target = call.path
    content = call.arguments.get("content")
    existing = call.state.files.get(target)
    if existing and existing.lines and not call.switch("force", True):
        return None
    if content is not None:
        text = (
            filters.FILTERS["to_json"](content) if isinstance(content, dict) else to_text(content)
        )
        call.put(target, File(call.lines(text)))
        return None
    if call.switch("remote_src"):
        return Interpreter(call.programs).command(["cp", "-r", name, target], call.state)
    inside = posixpath.join(target, posixpath.basename(name))
    if (existing and existing.directory) or _DIRECTORY.fullmatch(target):
        target = inside
    try:
        path = _source(call, name)
    except FAILURES:
        problem = unknown(call.place, "the source of this task is not among the checked files")
        call.state.files = call.state.files.spoil(target, problem)
        return None
    for file in call.scope.project.walk(path):
        call.put(
            target if file == path else f"{inside}/{file.relative_to(path)}", _content(call, file)
        )
    return None


def _file(call: ModuleCall) -> None:
    state = known(call.text("state"))
    files = call.state.files
    if state == "absent":
        call.state.files = files.remove(call.path)
    elif state in ("link", "hard"):
        target = posixpath.join(posixpath.dirname(call.path), call.text("src"))
        call.put(call.path, File(link=files.resolve(target)))
    elif state in ("directory", "touch") and not files.get(call.path):
        call.put(call.path, File(directory=state == "directory"))
    elif state == "directory" and not evolve(files, strays={}).get(call.path):
        # An earlier command wrote to a path that is only known at run time.
        call.scope.project.notes[f"the task at {call.place} creates its directory"] = None
        call.put(call.path, File(directory=True))


def _download(call: ModuleCall) -> None:
    """A download outside the configuration folders is taken to be a release archive."""
    if re.search(r"^/etc/|/conf", call.path):
        _spoil(call)
    # An unknown URL in a server's role hides the variable that pins its release.
    role = call.scope.magic.get("role_name", "")
    scope = call.scope
    if is_opaque(call.arguments.get("url")) and call.programs.is_service(role):
        layers = scope.variables, scope.host.included, scope.host.variables, scope.defaults
        for name in (f"{role}_version", f"{role}_ver"):
            if any(name in layer for layer in layers):
                scope.lookup(name)


def _edit(call: ModuleCall) -> None:
    files = call.state.files
    created = call.switch("create") and not files.get(call.path)
    if created:
        call.scope.project.notes[f"the task at {call.place} creates its file"] = None
    file = File() if created else files.original(call.path, call.place)
    lines = [line._replace(text=line.text.removesuffix("\n") + "\n") for line in file.lines]
    _EDITS[call.module](call, lines)
    call.put(call.path, File(tuple(lines), file.problem))


def _matching(pattern: str, lines: list[Line]) -> list[int]:
    found = [
        at for at, line in enumerate(lines) if pattern and re.search(known(pattern), line.text)
    ]
    if any(lines[at].conditions for at in found):
        raise UndecidableError
    return found


def _insert(call: ModuleCall, lines: list[Line], new: Text) -> None:
    before = call.text("insertbefore")
    after = call.text("insertafter")
    found = _matching(before or after.removesuffix("EOF"), lines)
    at = found[0 if call.switch("firstmatch") else -1] + (not before) if found else len(lines)
    at = 0 if before == "BOF" else at
    lines[at:at] = new


def _line_in_file(call: ModuleCall, lines: list[Line]) -> None:
    text = call.text("line", "value")
    pattern = call.text("regexp", "regex") or re.escape(call.text("search_string"))
    found = _matching(pattern, lines)
    same = [n for n, x in enumerate(lines) if x.text == f"{text}\n"]
    if known(call.text("state")) == "absent":
        lines[:] = [line for at, line in enumerate(lines) if at not in (found if pattern else same)]
    elif found:
        at = found[0 if call.switch("firstmatch") else -1]
        match = re.search(pattern, lines[at].text) if call.switch("backrefs") else None
        lines[at : at + 1] = call.lines(match.expand(text) if match else text, "\n")
    elif not (same or call.switch("backrefs")):
        _insert(call, lines, call.lines(text, "\n"))


def _block_in_file(call: ModuleCall, lines: list[Line]) -> None:
    marker = call.text("marker") or "# {mark} ANSIBLE MANAGED BLOCK"
    marks = call.text("marker_begin") or "BEGIN", call.text("marker_end") or "END"
    first, last = (Line(marker.replace("{mark}", mark) + "\n", call.place) for mark in marks)
    block = "" if known(call.text("state")) == "absent" else call.text("block", "content")
    new = (first, *call.lines(block, "\n"), last) if block else ()
    texts = [x.text for x in lines]
    if first.text in texts:
        lines[texts.index(first.text) : texts.index(last.text) + 1] = new
    else:
        _insert(call, lines, new)


def _replace(call: ModuleCall, lines: list[Line]) -> None:
    if call.text("before", "after"):
        raise UndecidableError
    pattern = "(?m)" + call.text("regexp")
    replacement = call.text("replace")
    literal = re.match(r"\^?([\w \"'=:/#-]{4,})(?![*?{])[^|]*$", call.text("regexp"))
    scanned = None
    # A run-time value is taken not to contain the text with which the pattern starts.
    if literal and not any(line.conditions for line in lines):
        scanned = "".join(line.text for line in lines if literal[1] in line.text)
    text = filters.substitute(flatten(tuple(lines)), pattern, replacement, scanned)
    places = {line.text: line.place for line in lines}
    lines[:] = [Line(line.text, places.get(line.text, call.place)) for line in call.lines(text)]


def _command(call: ModuleCall) -> State:
    state = evolve(call.state)
    text = call.text("cmd", FREE)
    if call.text("creates") and state.files.get(call.text("creates")):
        return state
    state.files = evolve(state.files, directory=state.files.resolve(call.text("chdir") or "."))
    for name, value in call.scope.environment.items():
        state.assign(name, to_text(value), export=True)
    interpreter = Interpreter(call.programs)
    if call.module in ("shell", "raw"):
        return call.state.after(interpreter.script(call.lines(text), state))
    words = _words(call.arguments.get("argv") or text)
    if call.module == "script":
        state.files = state.files.put(
            "/tmp/script", _content(call, _source(call, words[0])), call.place
        )
        words[0] = "/tmp/script"
    return call.state.after(interpreter.command(words, state))


def _words(value: Any) -> list[str]:
    return (
        [*map(to_text, value)]
        if isinstance(value, list)
        else shlex.split(to_text(value).replace("\\\n", ""))
    )


def _docker_options(call: ModuleCall) -> Iterator[str]:
    for name, option in _DOCKER_OPTIONS.items():
        yield from (f"--{option}={to_text(value)}" for value in as_list(call.arguments.get(name)))
    for name, value in (call.arguments.get("env") or {}).items():
        yield f"--env={name}={to_text(value)}"
    for mount in as_list(call.arguments.get("mounts")):
        yield "--mount=" + ",".join(f"{key}={to_text(value)}" for key, value in mount.items())


def _container(call: ModuleCall) -> State | None:
    if call.text("state") in ("absent", "stopped") or not call.text("image"):
        return None
    entry, command = (_words(call.arguments.get(name)) for name in ("entrypoint", "command"))
    options = [*_docker_options(call), *(f"--entrypoint={word}" for word in entry[:1])]
    words = ["docker", "run", *options, call.text("image"), *entry[1:], *command]
    return Interpreter(call.programs).command(words, call.state)


def _compose(call: ModuleCall) -> None:
    """An inline definition is a Compose file. Other projects are among the host's files."""
    if (definition := call.arguments.get("definition")) and call.text("state") != "absent":
        text = filters.FILTERS["to_nice_json"](definition)
        call.put(f"/tmp/{call.text('project_name')}/compose.yaml", File(call.lines(text)))


def _mount(call: ModuleCall) -> None:
    if call.text("fstype") in ("tmpfs", "ramfs"):
        mount_memory(call.state, call.path, call.place)


_EDITS = {"lineinfile": _line_in_file, "blockinfile": _block_in_file, "replace": _replace}
_MODULES: dict[str, Callable[[ModuleCall], State | None]] = {
    **dict.fromkeys(("copy", "template"), _copy),
    **dict.fromkeys(_EDITS, _edit),
    **dict.fromkeys(("shell", "command", "raw", "script"), _command),
    **dict.fromkeys(("get_url", "unarchive"), _download),
    **dict.fromkeys(("docker_container", "podman_container", "docker"), _container),
    **dict.fromkeys(("docker_compose", "docker_compose_v2", "docker_service"), _compose),
    "file": _file,
    "mount": _mount,
}
