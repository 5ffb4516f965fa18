"""Package installation: the stock settings files that it creates, and tests for its result."""

import re
from collections.abc import Iterable, Sequence
from posixpath import basename

from splitbrain.configuration.container import Programs
from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.shell.call import Call
from splitbrain.configuration.shell.filesystem import File
from splitbrain.configuration.shell.state import State
from splitbrain.configuration.shell.text import split_lines

#: Package managers, and Ansible's modules for them.
MANAGERS = re.compile(r"apt|apt-get|yum|dnf|microdnf|package")
_FILE = re.compile(r"(?:.*/)?([a-z-]+?)[-_][\d$].*\.(?:deb|rpm)")
_PROBE = re.compile(
    r"(?:which|command -v|type|hash) ([a-z-]+)"
    r"|(?:\[|test) (?:! )?-[defx] /(?:etc|usr(?:/local|/share/[a-z]+)?/s?bin)"
    r"/([a-z-]+)(?:\.d)?/?(?: \])?"
)
_INSTALLS = {"install", "add", "in", "-S"}


def installs(words: Sequence[str]) -> bool:
    """Whether a command installs packages, by name or from files."""
    if basename(words[0]) in ("dpkg", "rpm"):
        return any(re.fullmatch(r"-[iU][vh]*|--install|--upgrade", word) for word in words)
    return bool(MANAGERS.fullmatch(basename(words[0])) and {"install", "localinstall"} & {*words})


def install(names: Iterable[str], state: State, programs: Programs, place: Place) -> None:
    """Create the files of these packages. As with a package manager, an existing file is kept."""
    for name in names:
        file = _FILE.fullmatch(name)
        package = file[1] if file else name
        for path, text in programs.release_files(package).items():
            if path.startswith("/") and not state.files.get(path):
                state.files = state.files.put(path, File(split_lines(text, (place,))), place)


def record(call: Call, programs: Programs) -> None:
    """Leave a trace of a server that any package manager installs on a new machine."""
    state = call.state
    if state.files.provided.guest and not _INSTALLS.isdisjoint(call.arguments[:3]):
        for word in filter(programs.is_service, call.arguments):
            state.files = state.files.put(f"/etc/alternatives/{word}", File(), call.place)


def seeks_absent_server(call: Call, programs: Programs) -> bool:
    """Whether a command looks for a server on a new machine that shows no trace of it yet."""
    state = call.state
    probe = state.files.provided.guest and _PROBE.fullmatch(" ".join(call.words))
    if not probe or state.files.provided.prepared or state.files.strays or state.unknown:
        return False
    name = probe[1] or probe[2]
    traces = (*state.files.changes, *(mount.target for mount in state.files.provided.mounts))
    stem = name.partition("-")[0]
    area = "/etc/" if " /etc/" in probe[0] else ""
    found = any(stem in path and path.startswith(area) for path in traces)
    return programs.is_service(name) and not found
