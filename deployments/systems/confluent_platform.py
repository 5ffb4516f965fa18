"""Shared code for Kafka and ZooKeeper in Confluent for Kubernetes and cp-helm-charts 0.6.1."""

import re

from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.discovery.charts import INSTALLED, PINNED
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.pods import RENDER
from splitbrain.configuration.settings import Setting, Workload

CHART = "cp-helm-charts"
LAST_TAG = "6.1.0"


def is_resource(resource: Resource) -> bool:
    """Whether a resource belongs to Confluent's operator."""
    return resource.tree.get("apiVersion").text.startswith("platform.confluent.io/")


def replicas(resource: Resource) -> Setting:
    """Return the number of pods. Raises InputError unless they are all the servers, as generated."""
    spec = resource.tree.get("spec")
    fix = "Check the properties of all its pods."
    annotations = resource.tree.get("metadata", "annotations").entries.items()
    remote = [value for name, value in annotations if name.endswith("id-offset")]
    remote += [spec.get("peers"), spec.get("configOverrides", "peers")]
    for value in filter(None, (*remote, spec.get("controllerQuorumVoters"))):
        message = "this cluster may have further servers in other Kubernetes clusters"
        raise UnknownValueError(value.place, message, fix)
    for name, value in annotations:
        if "pod-overlay" in name:
            raise UnknownValueError(
                value.place, "a pod overlay may change settings and storage", fix
            )
    return spec.get("replicas").setting("spec.replicas")


def overrides(resource: Resource) -> list[Setting]:
    """Return the lines that replace generated settings. Raises InputError."""
    lines = resource.tree.get("spec", "configOverrides", "server")
    settings = []
    malformed = [lines] if lines.text or lines.entries else []
    for line in lines.elements or filter(None, malformed):
        name, equals, value = line.text.partition("=")
        if not (equals and lines.elements) or "\n" in line.text.strip():
            raise InputError(line.place, "configOverrides.server should be a list of NAME=VALUE")
        settings.append(Setting(name.strip(), value.strip(), line.place, line.missing))
    return settings


def subchart(values: Tree, name: str) -> Tree | None:
    """Return the values of cp-kafka or cp-zookeeper, if these values install it."""
    if values.get(INSTALLED) and (inner := values.entries.keys() & {CHART, "cp-kafka"}):
        chart = min(inner)
        values = values.get(min(inner))
    elif values.get("cp-kafka").entries:
        chart = CHART
    elif values.get("brokers").text and values.get("configurationOverrides"):
        chart = "cp-kafka"
    else:
        return None
    own = values if chart == name else values.get(name)
    if "false" in (values.get("enabled").text, own.get("enabled").text):
        return None
    pin = values.get(PINNED)
    image = own.get("image")
    if not re.fullmatch(r"|\*|[v~^]?0\.[3-6]\b.*", pin.text):
        raise UnknownValueError(pin.place, "the defaults of its pinned version are not known")
    if image and not re.search(r"cp-(?:kafka|server|enterprise-kafka|zookeeper)$", image.text):
        raise UnknownValueError(image.place, "this image may change any setting", RENDER)
    return own


def release(values: Tree, name: str) -> Workload:
    """Return the workload of a subchart."""
    notes = (f"these are the only values of the Helm release, and the chart is {CHART} 0.6.1",)
    return Workload(values.place, "Helm values", name, scope=str(values.place), notes=notes)
