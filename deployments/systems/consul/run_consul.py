"""`run-consul`, the start script of HashiCorp's Terraform modules."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import pairwise

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Guess, Platform, Setting
from splitbrain.systems.consul.files import directory, is_server, merged, read
from splitbrain.systems.consul.settings import CLEANUP, EXPECT

PROGRAM = "run-consul"
_SIZE = "the size of its group of machines"
_GUESS = Guess(
    f"{PROGRAM} is HashiCorp's, and the machine image has no other settings", "script/vendor-script"
)
#: Other resources have a count, but form no group.
_GROUP = r"(?:launch_configuration|_template|scale_set)\.[\w-]+$|^[\w-]+$"
_SETTINGS = {
    "--datacenter": "datacenter",
    "--autopilot-cleanup-dead-servers": CLEANUP,
    "--cluster-tag-key": "retry_join",
    "--cluster-tag-name": "retry_join",
    "--scale-set-name": "retry_join",
}


def nodes(process: Process) -> list[Node]:
    """Return the server that the script starts. Raises InputError."""
    words = [word.text for word in process.argv]
    place = process.argv[0].place
    if "--client" in words:
        return []
    files = {
        name: read(text) for name, text in directory(process.files, "/opt/consul/config").items()
    }
    writes = "--server" in words and "--skip-consul-config" not in words
    if writes:
        files["default.json"] = [*_written(process.argv)]
    if "--config-dir" in words or not files:
        message = f"the settings of this {PROGRAM} are not among the files"
        raise UnknownValueError(place, message, "Check the directory that it loads.")
    document = merged(place.file, (setting for name in sorted(files) for setting in files[name]))
    node = Node(process.workload, document, files=process.files, process=process).assuming(_GUESS)
    if not is_server(document) and ("--server" in words or any(w.missing for w in process.argv)):
        raise UnknownValueError(place, f"no file gives the role of this {PROGRAM}")
    return [node] if is_server(document) else []


def _written(argv: Sequence[Setting]) -> Iterator[Setting]:
    place = argv[0].place
    yield Setting("server", "true", place, form=PROGRAM)
    yield Setting(EXPECT, "", place, (_SIZE,), PROGRAM)
    yield Setting("datacenter", "${region}", place, ("the region",), PROGRAM)
    for option, value in pairwise(argv):
        if name := _SETTINGS.get(option.text):
            yield evolve(value, name=name, form=PROGRAM)


def with_sizes(agents: Sequence[Node]) -> list[Node]:
    """The script asks the cloud for the size of its machine's group, which Terraform sets."""

    def group(node: Node) -> object:
        setting = node.document.settings.get(EXPECT)
        workload = node.workload
        asks = (
            setting
            and setting.missing == (_SIZE,)
            and node.count
            and workload.platform is Platform.TERRAFORM
        )
        # The machines of a group are numbered after its template or module.
        name = workload.name.rpartition("[")[0]
        return (workload.scope, name) if asks and re.search(_GROUP, name) else None

    def sized(node: Node) -> Node:
        size = evolve(node.document.settings[EXPECT], value=str(sizes[group(node)]), missing=())
        settings = {**node.document.settings, EXPECT: size}
        return evolve(node, document=evolve(node.document, settings=settings))

    def is_spare(node: Node) -> bool:
        """Whether a script that nothing runs only repeats the command of a group."""
        settings = node.document.settings
        plain = all(s.form == PROGRAM for s in settings.values()) and CLEANUP not in settings
        unused = node.workload.platform is Platform.SCRIPT and EXPECT in settings
        return plain and unused and not node.unknown and any(sizes)

    sizes = Counter(map(group, agents))
    return [sized(node) if group(node) else node for node in agents if not is_spare(node)]
