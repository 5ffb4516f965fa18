"""The probes of a container, and how many pods an update of its workload stops at once."""

import re
from collections.abc import Collection, Iterator

from attrs import evolve

from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.platforms.kubernetes.objects import Object
from splitbrain.configuration.settings import Setting, Workload

_READINESS = "readinessProbe"


def max_unavailable(spec: Tree) -> Setting | None:
    """Return the limit of an update strategy, in a workload's spec or in Helm values."""
    strategy = spec.get("updateStrategy") or spec.get("strategy")
    kind = strategy.get("type")
    limit = strategy.get("rollingUpdate", "maxUnavailable")
    if kind.text == "Recreate":
        return Setting("the strategy Recreate", "100%", kind.place)
    return limit.setting("maxUnavailable") if limit and kind.text != "OnDelete" else None


def with_probes(
    workload: Workload, container: Tree, item: Object, services: Collection[Object], pods: int
) -> Workload:
    """Return a pod's workload with the probes of one of its containers."""
    spec = item.tree.get("spec")
    ready = _probe(container, _READINESS)
    workload = evolve(workload, liveness=_probe(container, "livenessProbe"))
    if item.kind != "StatefulSet":
        return workload
    if pods > 1 and spec.get("updateStrategy", "type").text in ("", "RollingUpdate"):
        workload = evolve(workload, readiness=ready or Setting(_READINESS, "", item.tree.place))
    if _hides_unready(spec, services) or spec.get("podManagementPolicy").text != "Parallel":
        workload = evolve(workload, gate=ready, sidecar_gates=(*_sidecar_probes(container, item),))
    return workload


def _hides_unready(spec: Tree, services: Collection[Object]) -> bool:
    return any(service.name == spec.get("serviceName").text for service in services) and not any(
        service.tree.get("spec", "publishNotReadyAddresses").text == "true"
        or "tolerate-unready-endpoints" in str(service.tree.get("metadata").unlocated())
        for service in services
    )


def _sidecar_probes(server: Tree, item: Object) -> Iterator[Setting]:
    """Yield the readiness probes of the other containers, unless they test a port of their own."""
    for other in item.pod.get("spec", "containers").elements:
        if other is not server and (probe := _probe(other, _READINESS)):
            is_command = bool(other.get(_READINESS, "exec"))
            ports = {*re.findall(r":(\d+)", probe.text)} if is_command else {_port(other)}
            own = {number for text in server.scalars() for number in re.findall(r"\d+", text.text)}
            if ports & own or (not ports and " " in probe.text):
                yield probe


def _port(container: Tree, name: str = _READINESS) -> str:
    probe = container.get(name)
    port = (probe.get("httpGet") or probe.get("tcpSocket")).get("port").text
    named = (entry for entry in container.get("ports").elements if entry.get("name").text == port)
    return next((entry.get("containerPort").text for entry in named), port)


def _probe(container: Tree, name: str) -> Setting | None:
    probe = container.get(name)
    if check := probe.get("exec", "command") or probe.get("httpGet", "path"):
        return Setting(name, " ".join(word.text for word in check.scalars()), check.place)
    port = probe.get("tcpSocket", "port")
    return Setting(name, _port(container, name), port.place) if port else None
