"""The custom resources of etcd operators, which are distinguished by their API groups."""

from collections.abc import Callable, Iterable, Mapping, Sequence

from attrs import evolve, field, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.images import split_reference
from splitbrain.configuration.pods import version_of
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import Document, Setting
from splitbrain.systems.etcd import kubeadm
from splitbrain.systems.etcd.launch import flags
from splitbrain.systems.etcd.managed import environment, options, replicate

KINDS = ("EtcdCluster", "Etcd", "Cluster", "EtcdRestore", *kubeadm.KINDS)
#: The format of a member that its operator replaces instead of restarting it.
REPLACED = "replaced pod"
_FIX = "Check the output of `kubectl get statefulset -o yaml` or `etcdctl member list`."


@frozen
class _Pods:
    """The members that a resource declares. `size` is the field that counts them."""

    size: str
    version: Setting | None
    settings: Mapping[str, Setting] = field(factory=dict)
    ephemeral: Storage | None = None
    default_size: int = 0
    format: str = "operator"


def _reject(tree: Tree, names: Iterable[str]) -> None:
    for name in names:
        if tree.get(name).data:
            message = f"{name} can change the members or their storage, and is not applied"
            raise UnknownValueError(tree.get(name).place, message, _FIX)


def _require_only(spec: Tree, known: str) -> None:
    _reject(spec, sorted(spec.entries.keys() - {*known.split()}))


def _etcd_io(spec: Tree) -> _Pods:
    _require_only(spec, "size version imageRegistry storageSpec tls etcdOptions podTemplate")
    given = spec.get("etcdOptions")
    if given.text or given.entries:
        raise InputError(given.place, "etcdOptions must be a list of flags")
    settings = flags([word.setting("etcdOptions") for word in given.elements])
    lost = Storage("ephemeral", "the pod's file system (storageSpec is not set)", spec.place)
    version = version_of(spec.get("version"))
    return _Pods("size", version, settings, None if spec.get("storageSpec") else lost)


def _aenix(spec: Tree) -> _Pods:
    templates = "podTemplate serviceTemplate headlessServiceTemplate podDisruptionBudgetTemplate"
    _require_only(spec, f"replicas options storage security {templates}")
    pod = spec.get("podTemplate", "spec")
    empty = spec.get("storage", "emptyDir")
    named = (c for c in pod.get("containers").elements if c.get("name").text == "etcd")
    container = next(named, Tree(pod.place))
    _reject(pod, ("initContainers", "volumes"))
    _reject(container, ("command", "args", "envFrom", "volumeMounts"))
    image = container.get("image")
    return _Pods(
        "replicas",
        version_of(evolve(image, data=split_reference(image.text)[1])),
        {**environment(container.get("env")), **options(spec.get("options"))},
        Storage("ephemeral", "an emptyDir", empty.place) if empty else None,
        default_size=3,
    )


def _coreos(spec: Tree) -> _Pods:
    _require_only(spec, "size version repository paused pod TLS")
    lost = Storage("ephemeral", "an emptyDir (persistentVolumeClaimSpec is not set)", spec.place)
    return _Pods(
        "size",
        version_of(spec.get("version"), "3.2.13"),
        environment(spec.get("pod", "etcdEnv")),
        None if spec.get("pod", "persistentVolumeClaimSpec") else lost,
        format=REPLACED,
    )


def _improbable(spec: Tree) -> _Pods:
    _require_only(spec, "replicas version storage podTemplate")
    return _Pods("replicas", version_of(spec.get("version")))


def _druid(spec: Tree) -> _Pods:
    _require_only(
        spec,
        """replicas etcd backup selector labels annotations sharedConfig schedulingConstraints runAsRoot
        priorityClassName storageClass storageCapacity volumeClaimTemplate memberNamePrefix""",
    )
    _reject(spec.get("etcd"), ("bootstrapWithExistingCluster",))
    return _Pods("replicas", None)


_OPERATORS: Mapping[str, Callable[[Tree], _Pods]] = {
    "operator.etcd.io": _etcd_io,
    "etcd.aenix.io": _aenix,
    "etcd.database.coreos.com": _coreos,
    "etcd.coreos.com": _coreos,
    "etcd.improbable.io": _improbable,
    "druid.gardener.cloud": _druid,
}


def resource(item: Resource, scope: Sequence[Resource]) -> Iterable[Node]:
    """Return the members that an operator or kubeadm starts for a resource."""
    if item.kind in kubeadm.KINDS:
        return kubeadm.members(item)
    api = item.tree.get("apiVersion")
    spec = item.tree.get("spec")
    # Improbable's restore creates a cluster; CoreOS's replaces one that has its own resource.
    if item.kind == "EtcdRestore" and not (spec := spec.get("clusterTemplate", "spec")):
        return ()
    read = _OPERATORS.get(api.text.partition("/")[0])
    if read is None:
        # Many operators have this kind. That of KubeBlocks may be an etcd cluster.
        definition = spec.get("clusterDef") or spec.get("clusterDefinitionRef")
        if item.kind == "Cluster" and definition.text != "etcd":
            return ()
        raise UnknownValueError(api.place, "this etcd operator is not supported", _FIX)
    pods = read(spec)
    if not (spec.get(pods.size) or pods.default_size):
        raise InputError(spec.place, f"spec.{pods.size} is required")
    for name in sorted(pods.settings.keys() & {"data-dir", "wal-dir", "config-file"}):
        message = f"{name} overrides the operator's storage or settings, and is not applied"
        raise UnknownValueError(pods.settings[name].place, message, _FIX)
    note = "the operator has started all members, and makes no membership change during a failure"
    workload = evolve(item.workload, version=pods.version, notes=(*item.workload.notes, note))
    volume = pods.ephemeral or Storage("persistent", "the operator's volume claim", spec.place)
    template = Node(workload, Document(spec.place.file, pods.settings, pods.format), volume=volume)
    return replicate(template, spec.get(pods.size), f"spec.{pods.size}", pods.default_size)
