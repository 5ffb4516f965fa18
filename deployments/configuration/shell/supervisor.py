"""The programs that supervisord, runit and s6 start."""

import configparser
import posixpath
import re
import shlex
from collections.abc import Iterator, Mapping
from contextlib import suppress
from fnmatch import fnmatchcase

from splitbrain.configuration.container import MAX_REPLICAS
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.shell.call import Call
from splitbrain.configuration.shell.text import Line, Text, flatten, placeholder

_MAIN = ("supervisord.conf", "/etc/supervisord.conf", "/etc/supervisor/supervisord.conf")
#: The include patterns in the main files of Debian's, Red Hat's and Alpine's packages.
_PACKAGED = "/etc/supervisor/conf.d/*.conf /etc/supervisord.d/*.ini /etc/supervisor.d/*.ini"
#: Supervisors that start the script `run` in each subfolder of their last argument.
_SCANNERS = ("runsvdir", "s6-svscan", "svscan")
NAMES = ("supervisord", *_SCANNERS)


def script(call: Call) -> Text:
    """Return a script that starts the same programs; empty if they are unknown."""
    option = re.search(r" (?:-n?c ?|--configuration[ =])(\S+)", " ".join(call.words))
    path = option[1] if option else next(filter(call.state.files.get, _MAIN), _MAIN[-1])
    try:
        if call.name in _SCANNERS:
            return tuple(_services(call, call.words[-1]))
        if path in _MAIN and not call.state.files.get(path):
            return tuple(_included(call, _PACKAGED, "/"))
        return tuple(_programs(call, path, main=True))
    except InputError, configparser.Error, ValueError, KeyError:
        return ()


def _services(call: Call, directory: str) -> Iterator[Line]:
    for folder in (f"{directory}/{name}" for name in call.state.files.list(directory)):
        if any(call.state.files.get(f"{folder}/{name}") for name in ("down", "finish")):
            raise ValueError(folder)  # Another command may start it, or runs between its starts.
        yield Line(f"(cd {shlex.quote(folder)}; ./run)\n", call.place)


def _included(call: Call, patterns: str, base: str) -> Iterator[Line]:
    for folder, pattern in (posixpath.split(posixpath.join(base, p)) for p in patterns.split()):
        for name in call.state.files.list(folder):
            if fnmatchcase(name, pattern):
                yield from _programs(call, f"{folder}/{name}")


def _programs(call: Call, path: str, main: bool = False) -> Iterator[Line]:
    file = call.state.files.get(path)
    if not (file and call.state.files.read(path)):
        raise KeyError(path)

    parser = configparser.RawConfigParser(strict=False, inline_comment_prefixes=";#")
    parser.read_string(flatten(file.lines))
    # The variables of an included file would reach the programs of all files.
    if parser.has_option("supervisord", "environment") and (
        not main or parser.has_section("include")
    ):
        raise ValueError(path)
    inherited = parser.get("supervisord", "environment", fallback="")
    for name in parser:
        if not name.startswith("program:"):
            continue
        program = parser[name]
        first = program.getint("numprocs_start", 0)
        count = program.getint("numprocs", 1)
        if count > MAX_REPLICAS or not program.getboolean("autostart", True):
            raise ValueError(name)
        place = next((line.place for line in file.lines if f"[{name}]" in line.text), call.place)
        for number in range(first, first + count):
            own = {"program_name": name.partition(":")[2], "process_num": number}
            variables, command, folder = (
                _expanded(call, text, own | {"here": posixpath.dirname(path) or "."})
                for text in (
                    f"{inherited},{program.get('environment', '')}",
                    program["command"],
                    program.get("directory", "."),
                )
            )
            pairs = re.findall(r"""\w+=(?:"[^"]*"|'[^']*'|[^,\s]*)""", variables)
            command = shlex.join(shlex.split(" ".join(("env", *pairs, command))))
            yield Line(f"(cd {shlex.quote(folder)}; {command})\n", place)
    if main:
        patterns = _expanded(call, parser.get("include", "files", fallback=""), {"here": "."})
        yield from _included(call, patterns, posixpath.dirname(path))


def _expanded(call: Call, text: str, own: Mapping[str, object]) -> str:
    def expand(match: re.Match[str]) -> str:
        if match[1]:
            return call.state.value(match[2])
        with suppress(TypeError, KeyError):
            return match[0] % own
        return placeholder(match[2])

    return re.sub(r"%\((ENV_)?(\w+)\)\d{0,2}[sd]", expand, text)
