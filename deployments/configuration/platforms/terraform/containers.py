"""`docker_container` resources, as the `docker run` commands that they stand for."""

import re
import shlex
from collections.abc import Iterator, Mapping, Sequence

from attrs import evolve

from splitbrain.configuration.container import Mount, Programs
from splitbrain.configuration.platforms.expressions import FAILURES, certain, to_text
from splitbrain.configuration.platforms.machine import Machine
from splitbrain.configuration.platforms.terraform.evaluation import Instance
from splitbrain.configuration.platforms.terraform.functions import collection
from splitbrain.configuration.settings import Platform, Setting, Workload
from splitbrain.configuration.shell.text import is_known, split_lines

_PROJECT = "/project"
#: The arguments and blocks that are applied, or cannot affect a server.
_UNDERSTOOD = re.compile(
    r"name|image|hostname|env|command|entrypoint|volumes|networks_advanced|network_mode|ports|count"
    r"|for_each|depends_on|lifecycle|restart|must_run|capabilities|privileged|labels|healthcheck|user"
    r"|memory\w*|cpu\w*|ulimit|log\w+|dns\w*|wait\w*|rm|tty|stdin_open|domainname|publish_all_ports|links"
    r"|destroy_grace_seconds|stop_\w+|remove_volumes|max_retry_count|security_opts|init|upload|mounts"
    r"|attach|read_only|shm_size|sysctls|group_add"
)


def docker_hosts(
    resources: Sequence[Instance], scope: str, programs: Programs
) -> Iterator[Machine]:
    """Yield the host of all containers, if there are any."""
    containers = [instance for instance in resources if instance.kind == "docker_container"]
    if not containers:
        return
    configuration = containers[0].module.configuration
    place = containers[0].block.place
    workload = Workload(
        place, Platform.TERRAFORM, "docker", replicas=Setting("count", "1", place), scope=scope
    )
    mounts = [Mount(place, _PROJECT, configuration.folder)]
    host = Machine.create(workload, programs, configuration.workspace, mounts)
    host.state.files = evolve(host.state.files, directory=_PROJECT)
    for instance in containers:
        block = instance.block
        words = ["docker", "run", to_text(instance.argument("image"))]
        given = (*block.attributes, *(inner.labels[-1] for inner in block.blocks))
        understood = instance.counted and all(map(_UNDERSTOOD.fullmatch, given))
        understood &= "driver_options" not in block.text  # They may put a volume in memory.
        try:
            words[2:] = [*_uploads(instance, host), *_arguments(instance)]
        except FAILURES:
            understood = False
        if not understood:
            host.distrust(block.place, "this container is not fully evaluated")
        host.run(split_lines(shlex.join(words), (block.place,)))
    yield host


def _uploads(instance: Instance, host: Machine) -> Iterator[str]:
    """Put each uploaded file on the host, and mount it."""
    for place, upload in instance.blocks("upload"):
        path = f"/uploads/{len(host.state.files.changes)}"
        if upload.get("content") is not None:
            host.write(path, upload["content"], place)
        else:
            host.upload(instance.module.configuration.folder / upload["source"], path, place)
        yield f"--volume={path}:{upload['file']}"


def _is_read_only(mount: Mapping[str, object]) -> bool:
    return to_text(certain(mount.get("read_only"))) == "true"


def _arguments(instance: Instance) -> Iterator[str]:
    def listed(name: str) -> list[str]:
        return [*map(to_text, collection(instance.argument(name) or []))]

    for name, flag in (("name", "name"), ("hostname", "hostname"), ("network_mode", "network")):
        if value := instance.argument(name):
            yield f"--{flag}={to_text(value)}"
    yield from (f"--env={pair}" for pair in listed("env"))
    yield from (f"--link={link}" for link in listed("links"))
    yield from (f"--dns={server}" for server in listed("dns"))
    for _, network in instance.blocks("networks_advanced"):
        if instance.argument("network_mode") in (None, "", "bridge", "default"):
            # Only a network of the user's own can be attached, so an unknown name is no other.
            name = to_text(network.get("name"))
            yield f"--network={name if is_known(name) else 'attached'}"
        yield from (f"--network-alias={name}" for name in collection(network.get("aliases") or []))
        if network.get("ipv4_address"):
            yield f"--ip={network['ipv4_address']}"
    for _, volume in instance.blocks("volumes"):
        source = volume.get("host_path") or volume["volume_name"]
        yield f"--volume={source}:{volume['container_path']}" + (
            ":ro" if _is_read_only(volume) else ""
        )
    for _, mount in instance.blocks("mounts"):
        given = (key for key in ("type", "source", "target") if mount.get(key))
        yield (
            "--mount="
            + ",".join(f"{key}={certain(mount[key])}" for key in given)
            + (",ro" if _is_read_only(mount) else "")
        )
    entrypoint = listed("entrypoint")
    yield from (f"--entrypoint={word}" for word in entrypoint[:1])
    yield from (to_text(instance.argument("image")), *entrypoint[1:], *listed("command"))
