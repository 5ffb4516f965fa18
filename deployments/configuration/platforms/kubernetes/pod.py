"""The identity of a pod: its name, DNS names, host and downward API."""

import re
from collections.abc import Collection, Iterator

from attrs import frozen

from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.kubernetes.index import POD_INDEX, POD_NAME, Index
from splitbrain.configuration.platforms.kubernetes.objects import Object

#: Node labels that pin a pod, largest failure domain first.
_TOPOLOGY = (
    "topology.kubernetes.io/zone",
    "failure-domain.beta.kubernetes.io/zone",
    "kubernetes.io/hostname",
)


@frozen
class Pod:
    """One pod of a workload. Only the pods of a StatefulSet of known size have an `ordinal`."""

    owner: Object
    index: Index
    ordinal: int | None = None

    @property
    def spec(self) -> Tree:
        """The pod's specification."""
        return self.owner.pod.get("spec")

    @property
    def name(self) -> str:
        """The pod's name; empty if it is generated."""
        if self.ordinal is not None:
            return f"{self.owner.name}-{self.ordinal}"
        return self.owner.name if self.owner.kind == "Pod" else ""

    @property
    def labels(self) -> dict[str, str]:
        """The labels of the template and of the controller."""
        added = {} if self.ordinal is None else {POD_NAME: self.name, POD_INDEX: str(self.ordinal)}
        return self.owner.pod.get("metadata", "labels").texts | added

    @property
    def hostname(self) -> str:
        """The output of `hostname` in the pod; empty if it is unknown."""
        if "true" in (self.spec.get("hostNetwork").text, self.spec.get("setHostnameAsFQDN").text):
            return ""
        return self._short_name

    @property
    def _short_name(self) -> str:
        return (
            self.name
            if self.owner.kind == "StatefulSet"
            else self.spec.get("hostname").text or self.name
        )

    @property
    def host(self) -> str:
        """The zone or node that the pod is pinned to; empty if the scheduler has a choice."""
        pinned = self.spec.get("nodeSelector").texts
        required = self.spec.get(
            "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution"
        )
        terms = required.get("nodeSelectorTerms").elements
        if len(terms) == 1:
            for expression in terms[0].get("matchExpressions").elements:
                values = expression.get("values").elements
                if expression.get("operator").text == "In" and len(values) == 1:
                    pinned[expression.get("key").text] = values[0].text
        return next(
            (pinned[key] for key in _TOPOLOGY if key in pinned), self.spec.get("nodeName").text
        )

    def field(self, path: str) -> str | None:
        """Return a field of the downward API, or None if it is assigned at run time."""
        if match := re.fullmatch(r"metadata\.(labels|annotations)\['(.*)'\]", path):
            annotations = self.owner.pod.get("metadata", "annotations").texts
            return (self.labels if match[1] == "labels" else annotations).get(match[2])
        fields = {
            "metadata.name": self.name,
            "metadata.namespace": self.owner.namespace or "default",
            "spec.nodeName": self.spec.get("nodeName").text,
        }
        return fields.get(path) or None

    def aliases(self, namespaces: Collection[str]) -> Iterator[str]:
        """Yield the names and addresses that reach the pod if it runs in one of these namespaces."""
        subdomain = (self.owner.tree.get("spec", "serviceName") or self.spec.get("subdomain")).text
        names = {f"{self._short_name}.{subdomain}"} if self._short_name and subdomain else set()
        if subdomain and not self.index.nearest("Service", subdomain, self.owner):
            names.add(subdomain)
        for service in self.index.attached.get(self.owner, ()):
            spec = service.tree.get("spec")
            if (
                service.kind == "Service"
                and spec.get("selector").texts.items() <= self.labels.items()
            ):
                names.add(service.name)
                yield from {spec.get("clusterIP").text} - {"", "None"}
        yield from {self._short_name, *names} - {""}
        for name in names:
            for namespace in namespaces:
                yield from (
                    f"{name}.{namespace}{end}" for end in ("", ".svc", ".svc.cluster.local")
                )
