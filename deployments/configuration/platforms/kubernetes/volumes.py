"""The content and storage of a container's volume mounts."""

import posixpath
import re
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.container import Mount
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.declarations import holds_settings
from splitbrain.configuration.platforms.interpolation import unresolved
from splitbrain.configuration.platforms.kubernetes import keys
from splitbrain.configuration.platforms.kubernetes.environment import ContainerEnvironment
from splitbrain.configuration.platforms.kubernetes.pod import Pod
from splitbrain.configuration.process import Storage, Volume
from splitbrain.traces.characters import printable

_DISKS = re.compile(
    r"""awsElasticBlockStore|azureDisk|azureFile|cephfs|cinder|fc|flexVolume|flocker|glusterfs
    |gcePersistentDisk|hostPath|iscsi|nfs|persistentVolumeClaim|photonPersistentDisk|portworxVolume
    |quobyte|rbd|scaleIO|storageos|vsphereVolume""",
    re.VERBOSE,
)
_PROJECTED = ("configMap", "downwardAPI", "projected", "secret")


def mount_of(entry: Tree, environment: ContainerEnvironment) -> Mount:
    """Resolve an entry of `volumeMounts`. Raises InputError."""
    keys.MOUNT.require(entry)
    pod = environment.pod
    name = entry.get("name").text
    target = entry.get("mountPath").text
    if not target or re.search(r"\{\{|\$", target):
        raise UnknownValueError(entry.place, "mountPath is missing or has a placeholder")
    part = (environment.expand(entry.get("subPathExpr")) or entry.get("subPath")).text
    part = "" if posixpath.normpath(part) == "." else posixpath.normpath(part)
    mount = Mount(
        entry.place, posixpath.normpath(posixpath.join("/", target)), volume=name, sub_path=part
    )
    for claim in pod.owner.tree.get("spec", "volumeClaimTemplates").elements:
        if claim.get("metadata", "name").text == name:
            description = f"the volume claim {printable(name)}"
            storage = Storage("persistent", description, claim.place, source=Volume("template"))
            cloned = claim.get("spec", "dataSource") or claim.get("spec", "dataSourceRef")
            return evolve(mount, storage=storage, absent=description if cloned else "")
    for volume in pod.spec.get("volumes").elements:
        if volume.get("name").text == name:
            return _from_volume(mount, volume, pod)
    raise InputError(entry.place, f"the pod has no volume {printable(name)}")


def use_unmounted(pod: Pod) -> None:
    """Record the ConfigMaps that a pod declares but never mounts, which describe no other cluster."""
    containers = (*pod.spec.get("containers").elements, *pod.spec.get("initContainers").elements)
    mounted = {m.get("name").text for c in containers for m in c.get("volumeMounts").elements}
    for volume in pod.spec.get("volumes").elements:
        if (name := volume.get("configMap", "name")) and volume.get("name").text not in mounted:
            with suppress(InputError):
                entries = pod.index.data("ConfigMap", name, pod.owner)
                pod.index.use("ConfigMap", name, pod.owner, entries)


def _from_volume(mount: Mount, volume: Tree, pod: Pod) -> Mount:
    kinds = [key for key, value in volume.entries.items() if value and key != "name"]
    kind, *others = kinds or ["emptyDir"]
    if others:
        raise InputError(volume.place, "a volume must have exactly one type")
    description = printable(f"the {kind} volume {mount.volume}")
    if kind == "persistentVolumeClaim" and mount.sub_path:
        description += f" (subPath {printable(mount.sub_path)})"
    if _DISKS.fullmatch(kind):
        storage = _disk(volume, kind, description, pod)
        return evolve(
            mount, storage=storage, absent=description if holds_settings(mount.target) else ""
        )
    mount = evolve(
        mount, storage=Storage("ephemeral", description, volume.place, kind in _PROJECTED)
    )
    if kind in ("emptyDir", "ephemeral"):
        return mount
    if kind in ("csi", "gitRepo", "image"):
        return evolve(mount, absent=description)
    if kind not in _PROJECTED:
        raise UnknownValueError(volume.place, f"{description} has an unsupported type")
    sources = volume.get(kind, "sources").elements or (
        Tree(volume.place, {kind: volume.get(kind)}),
    )
    for source in sources:
        for key, projection in source.entries.items():
            mount = _project(mount, key, projection, pod)
    if mount.sub_path and not (mount.files or mount.absent):
        return evolve(mount, absent=f"{printable(mount.sub_path)} of {description}")
    return mount


def _disk(volume: Tree, kind: str, description: str, pod: Pod) -> Storage:
    """Return the storage of a volume that outlives its pod."""
    may_stay_behind = kind == "hostPath" and not pod.host  # The pod may move to another host.
    claim = volume.get(kind, "claimName").text
    return Storage(
        "assumed" if may_stay_behind else "persistent",
        description,
        volume.place,
        source=Volume("claim", claim) if claim else Volume(),
    )


def _project(mount: Mount, key: str, projection: Tree, pod: Pod) -> Mount:
    """Add the files of one source to a mount."""
    if key in ("serviceAccountToken", "clusterTrustBundle", "podCertificate"):
        return mount
    if key not in _PROJECTED:
        raise UnknownValueError(projection.place, f"the source {printable(key)} is not supported")
    keys.PROJECTION.require(projection)
    items = projection.get("items").elements
    if key == "downwardAPI":
        return _with_files(mount, {item.get("path").text: _field(item, pod) for item in items})
    kind = "Secret" if key == "secret" else "ConfigMap"
    name = projection.get("secretName") or projection.get("name")
    title = f"the {kind} {printable(name.text)}"
    if not pod.index.nearest(kind, name.text, pod.owner):
        return evolve(mount, absent=title)
    try:
        data = pod.index.data(kind, name, pod.owner)
    except InputError:  # This matters only if the server reads from the volume.
        return evolve(mount, absent=f"a single, readable definition of {title}")
    paths = {item.get("path").text: item.get("key").text for item in items} or {
        entry: entry for entry in data
    }
    if not data.keys() >= set(paths.values()) and projection.get("optional").text != "true":
        raise InputError(
            projection.place, f"{title} lacks a key that items names, so the pod cannot start"
        )
    paths = {
        path: entry
        for path, entry in paths.items()
        if entry in data and _relative(mount, path) is not None
    }
    pod.index.use(kind, name, pod.owner, paths.values())
    return _with_files(mount, {path: data[entry] for path, entry in paths.items()})


def _field(item: Tree, pod: Pod) -> Tree:
    path = item.get("fieldRef", "fieldPath").text
    value = pod.field(path)
    return unresolved(path or "resource", item.place) if value is None else Tree(item.place, value)


def _relative(mount: Mount, path: str) -> str | None:
    """Return where a file of the volume is below the mount point; None if subPath hides it."""
    path = posixpath.normpath(path) + "/"
    prefix = mount.sub_path and mount.sub_path + "/"
    return path[len(prefix) : -1] if path.startswith(prefix) else None


def _with_files(mount: Mount, contents: dict[str, Tree]) -> Mount:
    files = {
        relative: content.source(relative or mount.target)
        for path, content in contents.items()
        if (relative := _relative(mount, path)) is not None
    }
    return evolve(mount, files={**mount.files, **files})
