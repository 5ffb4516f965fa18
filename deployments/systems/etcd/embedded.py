"""Kubernetes distributions that run etcd themselves. They are reported, and get no verdict."""

import re
from collections.abc import Iterator

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import unknown
from splitbrain.configuration.scanning import contains
from splitbrain.configuration.settings import Document, Workload
from splitbrain.configuration.sources import Source

#: Its sign counts only in a tree that shows no other member.
KUBEADM = "kubeadm init"
#: Patterns that show the start of the first member. These are also keywords, so none may match a name
#: such as `redis-cluster-init`.
SIGNS = {
    "k3s": r"--cluster-init(?![\w-]|=false)|cluster[-_]init\"?(?:: +|=)\W?true",
    "RKE2": r"(?:start|enable|--now|name:) \W?rke2-server\W",
    "RKE": r"role:\s*[\[-][\s\[\"'-]*(?:(?:controlplane|worker)[\s,\"'-]+)*etcd[\s,\]\"']",
    "Kubespray": r"\[(?:k8s[-_]cluster:children|kube_control_plane)\]|kube_control_plane:\s+hosts:",
    "kOps": r"etcdmembers:\s+- ",
    KUBEADM: r"kubeadm +init\b(?!.*--config)(?:.|\\\n){0,300}?--control-plane-endpoint",
}
_COMMENT = re.compile(r"(?m)(?:^|[ \t])#.*")
_OTHER = re.compile(r"couchbase|datastore[-_]endpoint\W+\w+://|disable-etcd", re.IGNORECASE)
_FIX = "Check the output of `etcdctl member list`."


def references(source: Source) -> Iterator[Node]:
    """Yield a member with unknown settings if a text starts one of these distributions."""
    code = _without_comments(source.text)
    signed = any(contains(sign, code) for sign in SIGNS.values())
    if not signed or source.basename.endswith(".txt") or _OTHER.search(code):
        return
    for name, sign in SIGNS.items():
        match = re.search(sign, code, re.IGNORECASE)
        if match and (name != "Kubespray" or _is_inventory(source, code)):
            place = source.place_at(match.start())
            message = f"{name} runs etcd itself, with members and settings that are not read"
            problems = (unknown(place, message, _FIX),)
            yield Node(
                Workload(place, name=name), Document(source.file, {}, name), unknown=problems
            )


def _is_inventory(source: Source, code: str) -> bool:
    """Whether a file is an inventory with a group `etcd`, as opposed to a script that writes one."""
    plain = re.fullmatch(r"[\w-]+(?:\.ini|\.ya?ml)?", source.basename)
    return bool(plain and re.search(r"(?m)^\[etcd|^ *etcd:\s+(?:hosts|children):", code))


def _without_comments(text: str) -> str:
    return _COMMENT.sub(lambda comment: " " * len(comment[0]), text)
