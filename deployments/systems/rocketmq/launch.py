"""How RocketMQ's start scripts and images give a server its settings."""

import posixpath
import re
from collections.abc import Iterator, Mapping, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import (
    InputError,
    Place,
    UnknownValueError,
    absent_settings,
)
from splitbrain.configuration.discovery.assembly import overlay
from splitbrain.configuration.discovery.documents import parse_settings
from splitbrain.configuration.images import ImageSpec, split_reference, tag_version
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Document, Setting, require_variables
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import SystemSpec
from splitbrain.systems.rocketmq.settings import (
    CONTROLLER_MODE,
    DLEDGER_MODE,
    EMBEDDED,
    ID,
    NAME,
    PARAMETERS,
    ROLE,
    RocketmqServer,
)

#: Each program by its start script and its main class.
_PROGRAMS = {
    "container": r"mqbrokercontainer|org\.apache\.rocketmq\.\w+\.BrokerContainerStartup",
    "broker": r"mqbroker(?:\.\w+)?|org\.apache\.rocketmq\.\w+\.BrokerStartup",
    "nameserver": r"mqnamesrv|org\.apache\.rocketmq\.\w+\.NamesrvStartup",
    "controller": r"mqcontroller|org\.apache\.rocketmq\.\w+\.ControllerStartup",
    "proxy": r"mqproxy|org\.apache\.rocketmq\.\w+\.ProxyStartup",
}
PROGRAMS = rf"(?:java .* )?(?:{'|'.join(_PROGRAMS.values())})"
TOOLS = r"mqadmin|mqshutdown"
_SCRIPTS = r"(?:.*/)?docker-entrypoint\.sh|broker|nameserver|controller"


def version(tag: str) -> str:
    """Return the version in a tag such as `broker-4.5.1`."""
    return tag_version(re.sub(r"^[a-z]+-", "", tag))


IMAGES = (
    ImageSpec(
        r"(?:.*/)?apache/rocketmq",
        complete=True,
        version=lambda tag: "5" if tag in ("", "latest") else version(tag),
        scripts=_SCRIPTS,
    ),
    ImageSpec(r"(?:apacherocketmq|rocketmqinc)/rocketmq", complete=True, version=version),
    ImageSpec(r"(?:.*/)?rocketmq(?:-broker)?", version=version),
)


def program(process: Process) -> tuple[str, Sequence[Setting]]:
    """Return which server a process runs, or "", and its arguments."""
    for index, word in enumerate(process.argv):
        for name, pattern in _PROGRAMS.items():
            if word.text == name or re.fullmatch(pattern, posixpath.basename(word.text)):
                return name, process.argv[index + 1 :]
    tag = split_reference(process.image.text)[1] if process.image else ""
    if re.match(r"server|namesrv", tag):
        return "nameserver", ()
    # The official entry point drops its first argument even if NODE_ROLE gives the role.
    role = process.variables.get("NODE_ROLE", "")
    return role if role in _PROGRAMS else "", process.argv[1:]


def launch(system: SystemSpec, process: Process) -> Iterator[Node]:
    """Yield the brokers or the controller that a process runs."""
    name, arguments = program(process)
    if not name:
        message = f"{process.workload.name} is started by a script that is not in the files"
        raise UnknownValueError(process.workload.place, message, "Check its broker.conf instead.")
    if name == "nameserver":
        # If its file is unknown, so is its controller, and brokers are checked with any controller.
        try:
            node = _node(system, process, _option(arguments, "-c", "--configFile"))
            has_controller = RocketmqServer(node)[EMBEDDED]
        except UnknownValueError:
            return
        if has_controller:
            yield node
    elif name == "proxy":
        if path := _option(arguments, "-bc", "--brokerConfigPath"):
            yield _node(system, process, path)
    else:
        node = _node(system, process, _option(arguments, "-c", "--configFile"))
        if name != "container":
            yield node
            return
        paths = _option(arguments, "-b") or node.document.settings.get("brokerConfigPaths")
        if paths is None:
            raise UnknownValueError(node.place, "this container gets its brokers at run time")
        yield from (_node(system, process, evolve(paths, value=p)) for p in paths.text.split(":"))


def _option(arguments: Sequence[Setting], *names: str) -> Setting | None:
    """Return an option's value. Arguments such as `brokerRole=SLAVE` have no effect on a server."""
    if arguments and arguments[-1].text in names:
        # The shell drops a variable that is not set.
        raise InputError(
            arguments[-1].place, f"{arguments[-1].text} has no value", "Name the file."
        )
    found = None
    for previous, word in zip(("", *(word.text for word in arguments)), arguments, strict=False):
        name, _, value = word.text.partition("=")
        if previous in names:
            found = word
        elif name in names and value:
            found = evolve(word, value=value)
        elif joined := re.search(rf"(?:^|\s){names[0]}\s*([./]\S+)", word.text):
            found = evolve(word, value=joined[1])  # The start scripts split their arguments again.
        elif word.text.startswith("$") and previous not in ("-n", "--namesrvAddr"):
            require_variables([word])
    return found


def _node(system: SystemSpec, process: Process, path: Setting | None) -> Node:
    image = system.image(process.image.text) if process.image else None
    official = bool(image and image.complete)
    if process.image and not (official or process.overrides_entrypoint):
        _reject_setting_variables(process)
    document = Document(process.workload.place.file, {}, "properties")
    if path and (source := _read(process, path, image is IMAGES[0])):
        # The server does not expand variables in its file.
        document = parse_settings(source, system, {}, process.files)
    elif path:
        shipped = _shipped(path.text) if official else None
        if shipped is None:
            name = process.workload.name or "the server"
            raise absent_settings(path.place, name, path.text).error()
        document = with_settings(document, shipped, path.place)
    return Node(process.workload, document, files=process.files, process=process, image=image)


def _reject_setting_variables(process: Process) -> None:
    """The entry point of an unofficial image may write variables into the server's file."""
    deciding = (*PARAMETERS.values(), CONTROLLER_MODE, DLEDGER_MODE)
    for name, variable in process.environment.items():
        if name.replace("_", "").lower().endswith(tuple(map(str.lower, deciding))):
            message = f"this image's entry point is unknown and may apply {name}"
            raise UnknownValueError(variable.place, message, "Set it in the server's file instead.")


def _read(process: Process, path: Setting, known_home: bool) -> Source | None:
    """Return a file. A relative path starts in `bin` of the installation, unless it is found."""
    text = re.sub(r"^\$\{?ROCKETMQ_HOME\}?", "..", path.text)
    if "$" in text:
        require_variables([path])
    if (source := process.files.read(text)) or posixpath.isabs(text):
        return source
    release = process.workload.version
    if known_home and release and release.text.count(".") == 2:
        home = f"/home/rocketmq/rocketmq-{release.text}"
        return process.files.read(posixpath.normpath(f"{home}/bin/{text}"))
    suffix = posixpath.normpath(f"/bin/{text}")
    found = [p for p in process.files.find(posixpath.basename(text)) if p.endswith(suffix)]
    if len(found) > 1:
        raise InputError(path.place, f"{text} may be any of {', '.join(found)}")
    return process.files.read(found[0]) if found else None


def _shipped(path: str) -> dict[str, str] | None:
    """Return the settings of a master-slave sample file in the distribution."""
    match = re.fullmatch(
        r"(?:\.\.|.*/rocketmq-[0-9.]+|\$\{?ROCKETMQ_HOME\}?)/conf/"
        r"(?:broker\.conf|2m-(noslave|2s-a?sync)/(broker-[ab])(-s)?\.properties)",
        path,
    )
    if not match:
        return None
    layout, name, slave = match.groups()
    role = "SLAVE" if slave else "SYNC_MASTER" if layout == "2s-sync" else "ASYNC_MASTER"
    return {NAME: name or "broker-a", ID: "1" if slave else "0", ROLE: role}


def with_settings(document: Document, values: Mapping[str, str], place: Place) -> Document:
    """Add settings that an image or the operator writes."""
    return overlay(document, (Setting(*entry, place, form="image") for entry in values.items()))


def tool(process: Process) -> Iterator[Node]:
    """Reject an mqadmin command that changes a deciding setting of a running server."""
    words = [word.text for word in process.argv]
    if {"updateBrokerConfig", "updateControllerConfig"} & set(words):
        for name in words:
            if name in PARAMETERS.values():
                message = f"mqadmin changes {name} at run time"
                raise UnknownValueError(
                    process.argv[0].place, message, "Set it in the server's file."
                )
    yield from ()
