"""kubeadm's ClusterConfiguration, on its own or in Cluster API's KubeadmControlPlane."""

from collections.abc import Iterable
from os.path import basename

from attrs import evolve

from splitbrain.configuration.cluster import MEMORY, Node
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.pods import version_of
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import Document, Setting
from splitbrain.spec.releases import release_of
from splitbrain.systems.etcd.managed import environment, options, replicate

KINDS = ("ClusterConfiguration", "KubeadmControlPlane")
#: The format of a member that runs on each of an unknown number of control plane nodes.
STACKED = "stacked"
SINGLE = "kubeadm"
#: The etcd that kubeadm installs before each Kubernetes release. From 1.24 it is 3.5.3 or later.
_BUNDLED = {
    (1, 14): "3.2",
    (1, 17): "3.3",
    (1, 19): "3.4.3",
    (1, 22): "3.4.13",
    (1, 22, 17): "3.5.0",
    (1, 23): "",
    (1, 23, 14): "3.5.1",
}
_CERTIFICATE_KEYS = {"apiVersion", "kind", "etcd", "apiServer"}
_FIX = "Check the static pods in /etc/kubernetes/manifests."


def members(item: Resource) -> Iterable[Node]:
    """Return the members on the control plane nodes; none if etcd is external."""
    root = item.tree
    spec = item.tree.get("spec")
    counted = item.kind == "KubeadmControlPlane"
    cluster = spec.get("kubeadmConfigSpec", "clusterConfiguration") if counted else root
    ours = counted or root.get("apiVersion").text.startswith("kubeadm.k8s.io/")
    if not ours or cluster.get("etcd", "external") or cluster.get("etcd", "endpoints"):
        return ()
    local = cluster.get("etcd", "local")
    settings = {**environment(local.get("extraEnvs")), **options(local.get("extraArgs"))}
    # `kubeadm init phase certs` takes such a file, and starts nothing.
    certifies = "cert" in basename(root.place.file) and {*root.entries} <= _CERTIFICATE_KEYS
    if certifies and all(key.endswith("CertSANs") for key in local.entries):
        return ()
    if path := settings.get("config-file"):
        raise UnknownValueError(path.place, "config-file replaces all flags and is not read", _FIX)
    kubernetes = spec.get("version") if counted else root.get("kubernetesVersion")
    workload = evolve(
        item.workload,
        name=item.workload.name or "kubeadm",
        version=version_of(local.get("imageTag")) or _bundled(kubernetes),
        notes=(*item.workload.notes, "etcd's static pods are not patched or edited"),
    )
    # Without controlPlaneEndpoint, kubeadm refuses to join further control plane nodes.
    grows = root.get("controlPlaneEndpoint").text and "initial-cluster" not in settings
    document = Document(root.place.file, settings, STACKED if grows else SINGLE)
    node = Node(workload, document, volume=_storage(local.get("dataDir"), document))
    return replicate(node, spec.get("replicas"), "spec.replicas") if counted else (node,)


def _bundled(kubernetes: Tree) -> Setting | None:
    version = version_of(evolve(kubernetes, data=kubernetes.text.removeprefix("stable-")))
    known = (etcd for end, etcd in _BUNDLED.items() if version and release_of(version.text) < end)
    return version_of(Tree(kubernetes.place, next(known, "")))


def _storage(directory: Tree, document: Document) -> Storage:
    """The pod mounts only dataDir from its host."""
    mounted = (directory.text or "/var/lib/etcd").rstrip("/") + "/"
    for path in filter(None, map(document.settings.get, ("data-dir", "wal-dir"))):
        if not f"{path.text}/".startswith(mounted):
            message = f"{path.name} is outside dataDir, so its storage is unknown"
            raise UnknownValueError(path.place, message, _FIX)
    if mounted.startswith(MEMORY):
        return Storage("ephemeral", "the host's tmpfs", directory.place)
    return Storage("assumed", "the host's disk", directory.place)
