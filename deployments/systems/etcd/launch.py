"""etcd's images and command line: flags override variables, and a configuration file replaces both."""

import re
from collections.abc import Iterator, Mapping, Sequence
from posixpath import basename

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import (
    Cause,
    InputError,
    UnknownValueError,
    unknown,
)
from splitbrain.configuration.distributions import ABRIDGED, BaseImage, Distribution
from splitbrain.configuration.downloads import versioned
from splitbrain.configuration.images import ImageSpec, split_reference, tag_version
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Document, Guess, Setting, require_variables
from splitbrain.configuration.workspace import Workspace
from splitbrain.spec.releases import EVER, Release
from splitbrain.systems.etcd.settings import (
    DISCOVERY,
    ENVIRONMENT_FILE,
    FLAG,
    SCHEMA,
    from_variables,
    parse,
    refused,
)

#: The deciding part of Bitnami's etcd-env.sh. Its other variables keep the values that they have.
_ETCD_ENV = ABRIDGED + "export ETCD_DATA_DIR=/bitnami/etcd/data\n"
BITNAMI = ImageSpec(
    r"(?:.*/)?(?:bitnami\w*[/-]|milvusdb/)etcd",
    files=("/opt/bitnami/etcd/conf/etcd.yaml",),
    complete=True,
    scripts=r"(?:/opt/bitnami/scripts/etcd)?/(?:entrypoint|run)\.sh",
    libraries=r"/opt/bitnami/scripts/lib\w+\.sh",
    base=lambda release: BaseImage(stock={"/opt/bitnami/scripts/etcd-env.sh": _ETCD_ENV}),
)


def _released_base(release: Release) -> BaseImage:
    """The working directory, which holds the data by default, changed with the base image."""
    if release == EVER:
        return BaseImage()
    distroless = release >= (3, 5, 7) or (3, 4, 24) <= release < (3, 5)
    return BaseImage("/var/lib/etcd" if distroless else "/")


RELEASED = ImageSpec(
    r".*(?:coreos|etcd-development|etcd-io)[/-]etcd", complete=True, base=_released_base
)
_KUBERNETES = ImageSpec(r"(?:.*(?:google[-_]containers|k8s\.io)/)?etcd(?:-a\w\w64)?", complete=True)
IMAGES = (
    BITNAMI,
    RELEASED,
    _KUBERNETES,
    ImageSpec(
        r"(?:.*[/_-])?etcd(?:v?[23])?(?:[-_](?:cluster|server|node|member|docker|alpine|a\w\w64"
        r"|goreman|ha|k8s|aws|srv|static|tls|ssl|rpi))?",
        # The tag of a private image may count its own revisions.
        version=lambda tag: tag_version(tag) if re.match(r"v?[23]\.\d+\.", tag) else "",
    ),
)
_EXECUTABLE = r"etcd3?(?:\.exe)?|\$\{?\w*(?:ETCD|etcd)\w*\}?"
_NO_FOLDER = "".join(
    f"(?<!{parent}/)" for parent in ("/etc", "/lib", "/log", "/pki", "/ssl", r"\.com")
)
_PRINTS = r" +--?(?:version|help)\b"
#: The name in a message, or as a label.
_PROSE = r'etcd +(?!grpc-proxy|gateway|etcd)[^\W\d]|(?<=")(?<!=")etcd"(?: +"|(?![\s,\\]+"?[-$]))'
TOOLS = rf"etcd[cu]tl|etcd{_PRINTS}"
#: A variable stands for the server if a member's flag follows it.
PROGRAMS = (
    rf"{_NO_FOLDER}(?!{_PROSE})etcd3?(?:\.exe)?(?!{_PRINTS})"
    rf"|(?:{_EXECUTABLE})(?= +--?(?:name|listen-|initial-))"
)
#: Debian's environment file has only comments. Each unit is at the path that its distribution uses.
_PACKAGE = {
    "/etc/default/etcd": ABRIDGED,
    "/lib/systemd/system/etcd.service": ABRIDGED
    + "[Service]\nEnvironment=DAEMON_ARGS=\nEnvironment=ETCD_NAME=%H\n"
    "Environment=ETCD_DATA_DIR=/var/lib/etcd/default\nEnvironmentFile=-/etc/default/%p\n"
    "Type=notify\nUser=etcd\nExecStart=/usr/bin/etcd $DAEMON_ARGS\nRestart=on-abnormal\n",
    "/usr/lib/systemd/system/etcd.service": ABRIDGED
    + "[Service]\nType=notify\nWorkingDirectory=/var/lib/etcd/\n"
    "EnvironmentFile=-/etc/etcd/etcd.conf\nUser=etcd\n"
    r'ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/bin/etcd --name=\"${ETCD_NAME}\"'
    r' --data-dir=\"${ETCD_DATA_DIR}\" --listen-client-urls=\"${ETCD_LISTEN_CLIENT_URLS}\""'
    "\nRestart=on-failure\n",
}
DISTRIBUTION = Distribution(
    r"etcd-v(\d[\d.]+)-\w+-\w+",
    "README-etcdctl.md",
    edited=r"^(?:discovery(?:-srv|-token)?=|initial-cluster-state=(?!new)"
    r"|(?:force-new-cluster|unsafe-no-fsync)=(?!false)"
    r"|(?:initial-cluster|.*advertise-\w+-urls)=(?!(?:default=)?http://localhost:23\d\d$))",
    packages={"etcd(?:-server)?": _PACKAGE},
)
#: These flags take a value only after `=`.
_BOOLEAN = re.compile(
    r"force-new-cluster|unsafe-no-fsync|pre-vote|strict-reconfig-check|debug|enable-.*"
    r"|(?:peer-)?(?:auto-tls|client-cert-auth)|initial-election-tick-advance"
)
_LIST = re.compile(r"--?initial-cluster(?:=|$)")
_NO_SERVER = re.compile(
    r"(?:grpc-proxy|gateway|--?(?:version|help|h)|--?proxy[= ](?:on|readonly))(?: |$)"
)


@frozen
class _EtcdCommand:
    """A process that may run a member."""

    process: Process
    image: ImageSpec | None
    #: The words after the name of etcd, or else from the first flag.
    arguments: Sequence[Setting]
    #: The command names etcd, instead of leaving that to the image.
    is_direct: bool

    @property
    def starts_member(self) -> bool:
        """Whether it is neither a proxy, nor a request for help or the version, nor prose."""
        words = self.arguments
        if _NO_SERVER.match(" ".join(word.text for word in words)):
            return False
        # On a host, plain words after the name are prose, as in a template's comment.
        is_plain = not (self.process.image or any(w.missing or "-" in w.text for w in words))
        return not (is_plain and len(words) > 2)

    def is_understood(self, variables: Mapping[str, Setting]) -> bool:
        """Whether no unknown start script can change the settings."""
        if self.image and self.image.complete:
            # A private image of this name that is given no setting may hold its own.
            is_bare = self.image is _KUBERNETES and not (self.arguments or variables)
            return self.is_direct or not is_bare
        # The entry point of an unknown image may take the word `etcd` as the name of a role.
        is_configured = bool(self.arguments) or any(map(SCHEMA.spec, variables))
        has_entry_point = self.process.image and not self.process.overrides_entrypoint
        return self.is_direct and (is_configured or not has_entry_point)

    def lists_members(self, variables: Mapping[str, Setting]) -> bool:
        """Whether a variable or a flag gives initial-cluster."""
        return "initial-cluster" in variables or any(_LIST.match(w.text) for w in self.arguments)


def launch(process: Process, workspace: Workspace) -> Iterator[Node]:
    """Yield the member that a process runs, unless it is a proxy or only prints something."""
    repository = split_reference(process.image.text)[0] if process.image else ""
    image = next((image for image in IMAGES if image.matches(repository)), None)
    command = _read_command(process, image)
    if not command.starts_member:
        return
    workload = versioned(process, workspace, "etcd")
    variables = from_variables(process.environment.values())
    if not command.is_understood(variables):
        name = repository or workload.name
        if not command.lists_members(variables):
            message = f"the start script of the image {name} is not known"
            raise UnknownValueError(workload.place, message, "Give the etcd command explicitly.")
        text = f"the image {name} passes its settings to the server unchanged"
        workload = workload.assuming(Guess(text, "image/passes-settings"))
    document = Document(workload.place.file, _settings(command, variables), FLAG, workload)
    yield Node(workload, document, files=process.files, process=process, image=image)


def _read_command(process: Process, image: ImageSpec | None) -> _EtcdCommand:
    words = list(process.argv)
    while words and not words[0].text.startswith("-"):
        program = words.pop(0)
        if re.fullmatch(_EXECUTABLE, basename(program.text)):
            return _EtcdCommand(process, image, words, is_direct=True)
    return _EtcdCommand(process, image, words, is_direct=False)


def _settings(command: _EtcdCommand, variables: dict[str, Setting]) -> dict[str, Setting]:
    process = command.process
    if command.image is BITNAMI and not (command.is_direct and process.overrides_entrypoint):
        variables = _bitnami(process, variables, direct=command.is_direct)
    settings = variables | flags(command.arguments)
    if path := settings.get("config-file"):
        kept = {name: settings[name] for name in ("disaster-recovery",) if name in settings}
        return _file(process, path) | kept
    return settings


def flags(words: Sequence[Setting]) -> dict[str, Setting]:
    """Parse arguments as Go's flag package does. The last occurrence of a flag wins."""
    found = {}
    rest = list(words)
    while rest:
        word = rest.pop(0)
        match = re.fullmatch(r"--?(\w[\w.-]*)(?:=(.*))?", str(word.value), re.DOTALL)
        if not match:
            require_variables([evolve(word, name="an argument of etcd")])
            fix = "Write each flag as --name=value."
            raise refused(word.place, "this argument is not a valid flag", fix)
        name = match[1]
        value = match[2]
        missing = word.missing
        if value is None and _takes_value(name, word, rest):
            value = rest[0].value
            missing = missing + rest.pop(0).missing
        found[name] = Setting(name, "true" if value is None else value, word.place, missing, FLAG)
    listed = found.get("initial-cluster")
    if listed and not (listed.value or listed.missing or found.keys() & {*DISCOVERY}):
        message = "--initial-cluster is empty, so the members are unknown"
        raise UnknownValueError(listed.place, message, "Set its variable, or render the template.")
    return {name: setting for name, setting in found.items() if setting.value or setting.missing}


def _takes_value(name: str, word: Setting, rest: Sequence[Setting]) -> bool:
    spec = SCHEMA.spec(name)
    if _BOOLEAN.fullmatch(name):
        return False
    if name == "config-file" or (spec and not spec.ignored):
        if not rest:
            raise InputError(word.place, f"flag needs an argument: --{name}")
        return True
    if not rest or rest[0].text.startswith("-"):
        return False
    # After a flag that may be boolean, an unresolved word may be further flags, or an address.
    unresolved = rest[0].missing and not re.fullmatch(r"\S+:\d+", rest[0].text)
    return not (unresolved and (spec is None or name.startswith("experimental-")))


def _file(process: Process, path: Setting) -> dict[str, Setting]:
    require_variables([path])
    source = process.files.read(path.text)
    if source is None:
        message = f"etcd reads {path.text}, which is not in the files"
        raise unknown(path.place, message, cause=Cause.ABSENT_SETTINGS, subject=path.text).error()
    document = parse(source, {}, process.files)
    if document.format == ENVIRONMENT_FILE:
        raise InputError(path.place, f"{path.text} has variables, but --config-file expects YAML")
    return dict(document.settings)


def _bitnami_directory(process: Process, variable: Setting | None) -> Setting:
    """etcd-env.sh overwrites ETCD_DATA_DIR. In the images before it, the variable is a default."""
    release = process.workload.release
    is_oldest = release <= (3, 3, 15) or release == (3, 4, 0)
    path = "/opt/bitnami/etcd/data" if is_oldest else "/bitnami/etcd/data"
    if not variable or release >= (3, 4, 16):
        return Setting("data-dir", path, process.workload.place, form="image")
    if is_oldest or (3, 4) <= release <= (3, 4, 12) or variable.text.rstrip("/") == path:
        return variable
    message = f"some builds of this image overwrite ETCD_DATA_DIR with {path}"
    raise UnknownValueError(variable.place, message, f"Remove it, and mount the volume at {path}.")


def _bitnami(process: Process, variables: dict[str, Setting], direct: bool) -> dict[str, Setting]:
    """Apply etcd-env.sh and, unless the command names etcd itself, setup.sh and run.sh."""
    place = process.workload.place
    settings = dict(variables)
    if not (direct and "ETCD_DATA_DIR" in process.assigned):
        settings["data-dir"] = _bitnami_directory(process, variables.get("data-dir"))
    for name, variable in variables.items():
        target = SCHEMA.spec(name.removesuffix("-file")) if name.endswith("-file") else None
        if name.startswith("cfg-") or name == "conf-file" or (target and not target.ignored):
            message = f"the image takes settings from {name}, which is not supported"
            raise UnknownValueError(variable.place, message, "Check the resulting configuration.")
    if direct or not process.files.read(BITNAMI.files[0]):
        return settings
    path = Setting("config-file", BITNAMI.files[0], place)
    ours = _file(process, path).get("initial-cluster")
    theirs = settings.get("initial-cluster")
    lists = {setting.text if setting else "" for setting in (ours, theirs)}
    if len(lists) > 1 and "," in "".join(lists):
        raise UnknownValueError(
            (ours or theirs or path).place,
            "the image may overwrite initial-cluster in etcd.yaml with ETCD_INITIAL_CLUSTER",
            "Give both the same value.",
        )
    return settings | {"config-file": path}
