"""Helm values of the charts of Elastic, OpenSearch and Bitnami, and of stable/elasticsearch."""

import re
from collections.abc import Iterable

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.discovery.charts import INSTALLED
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.pods import OPERATOR_STEPS, persistence
from splitbrain.configuration.settings import Setting, Workload
from splitbrain.spec.releases import release_of
from splitbrain.systems.elasticsearch import names
from splitbrain.systems.elasticsearch.operators import read_resource
from splitbrain.systems.elasticsearch.output import flatten
from splitbrain.systems.elasticsearch.pods import NodeSet
from splitbrain.traces.characters import printable

_ELASTIC = {
    "minimumMasterNodes",
    "esMajorVersion",
    "esConfig",
    "esJavaOpts",
    "clusterHealthCheckParams",
}
_OPENSEARCH = {"opensearchJavaOpts", "opensearchHome", "opensearchLifecycle"}
_VARIABLES = ("OPENSEARCH_JAVA_OPTS", "DISABLE_INSTALL_DEMO_CONFIG", "plugins.security.disabled")
_BITNAMI_OVERRIDES = (
    "config command args extraEnvVarsCM extraEnvVarsSecret initScriptsCM initScriptsSecret"
    " extraHosts autoscaling.enabled autoscaling.hpa.enabled"
)
_NOTES = ("these are the only values of the Helm release",)
_RENDER = "Set it, or check the output of helm template."


def read_values(values: Tree) -> Iterable[Node]:
    """Return the nodes of a release, or nothing for the values of another chart."""
    keys = values.entries.keys()
    if chart := values.get(INSTALLED).text:
        product = chart.rstrip("/").rpartition("/")[2]
        own = values.get(product) or Tree(values.place, {})
        if product not in ("elasticsearch", "opensearch"):
            return ()
        return _bitnami(own, product) if "bitnami" in chart else _official(own, product).nodes()
    if values.get("cluster", "env", "MINIMUM_MASTER_NODES"):
        return _stable(values).nodes()
    if values.get("nodeSets").elements:  # eck-elasticsearch, whose values are the resource's spec
        name = printable(values.get("fullnameOverride").text or "elasticsearch")
        workload = Workload(values.place, "Helm values", name, notes=(*_NOTES, OPERATOR_STEPS))
        return read_resource(
            Resource("Elasticsearch", workload, Tree(values.place, {"spec": values})), ()
        )
    if product := _bitnami_product(values):
        return _bitnami(values, product)
    grouped = {"clusterName", "nodeGroup"} <= keys and not values.get("nodeGroup").entries
    if keys & _ELASTIC:
        return _official(values, "elasticsearch").nodes()
    named = any("opensearch" in scalar.text for scalar in values.scalars())
    if (
        keys & _OPENSEARCH
        or any(v.get("name").text in _VARIABLES for v in values.get("extraEnvs").elements)
        or values.get("config", "opensearch.yml")
        or (named and (grouped or "singleNode" in keys))
    ):
        return _official(values, "opensearch").nodes()
    return _official(values, "elasticsearch").nodes() if grouped else ()


def _official(values: Tree, product: str) -> NodeSet:
    default = "opensearch-cluster" if product == "opensearch" else product
    cluster = values.get("clusterName").text or default
    prefix = values.get("nameOverride").text or cluster
    version = _version(values, product)
    single = product == "opensearch" and values.flag("singleNode")
    replicas = (
        Tree(values.place, "1") if single else values.get("replicas") or Tree(values.place, "3")
    )
    workload = _official_workload(values, product, prefix, version)
    pods = NodeSet(workload, replicas.setting("replicas"), persistence(values, replicas.text))
    pods.add(
        _file(values.get("esConfig" if product == "elasticsearch" else "config", f"{product}.yml"))
    )
    pods.settings.pop(names.NAME, None)
    pods.generate(names.CLUSTER, cluster)
    roles = values.get("roles")
    is_master = _has_master_role(roles)
    if isinstance(roles.data, tuple) and (roles.data or product == "opensearch"):
        pods.add([roles.setting(names.ROLES)])
    pods.add(flatten(roles, "node."))
    seed = _master_service(values, prefix)
    if product == "elasticsearch" and release_of(version.text) < (7,):
        pods.generate(names.HOSTS, seed)
        pods.add(
            [(values.get("minimumMasterNodes") or Tree(values.place, "2")).setting(names.MINIMUM)]
        )
    else:
        pods.generate(names.SEEDS, seed)
        if single:
            pods.generate(names.TYPE, "single-node")
        elif is_master:
            pods.generate(names.INITIAL, pods.names)
    pods.add_environment(values.get("extraEnvs"))
    pods.reject(values.get("envFrom"), "envFrom")
    for key in ("extraVolumeMounts", "secretMounts"):
        pods.reject_edits(values.get(key), key)
    return pods


def _official_workload(values: Tree, product: str, prefix: str, version: Setting) -> Workload:
    """Return the StatefulSet that the chart of Elastic or OpenSearch creates."""
    group = values.get("nodeGroup").text or "master"
    name = values.get("fullnameOverride").text or f"{prefix}-{group}"
    notes = _NOTES if version.text else (*_NOTES, "the chart is a current one")
    workload = Workload(values.place, "Helm values", printable(name), version, notes=notes)
    if product == "opensearch" and not values.get("updateStrategy").text.startswith("OnDelete"):
        command = values.get("readinessProbe", "exec") or values.get("readinessProbe", "httpGet")
        probe = " ".join(word.text for word in command.scalars()) or "9200"
        workload = evolve(workload, readiness=Setting("readinessProbe", probe, values.place))
    return workload


def _has_master_role(roles: Tree) -> bool:
    """The roles are a list, as in `[master, data]`, or a mapping, as in `{master: false}`."""
    if isinstance(roles.data, tuple):
        return any(role.text == "master" for role in roles.elements)
    return roles.flag("master", default=True)


def _master_service(values: Tree, prefix: str) -> str:
    """Return the headless Service that the chart gives every node as its seed host."""
    service = values.get("masterService").text or values.get("fullnameOverride").text
    return f"{service or prefix + '-master'}-headless"


def _version(values: Tree, product: str) -> Setting:
    """The chart's own version is not in its values. It matters only if Zen would be unsafe."""
    tags = (values.get("imageTag"), values.get("image", "tag"), values.get("esMajorVersion"))
    if tag := next((tag for tag in tags if tag.text[:1].isdigit()), None):
        return tag.setting(product)
    quorum = values.get("minimumMasterNodes")
    replicas = values.get("replicas").text or "3"
    if quorum and replicas.isdecimal() and quorum.text != str(int(replicas[:9]) // 2 + 1):
        message = "imageTag is missing, and minimumMasterNodes applies only before version 7"
        raise UnknownValueError(quorum.place, message, _RENDER)
    return Setting(product, "", values.place)


def _stable(values: Tree) -> NodeSet:
    version = values.get("image", "tag") or values.get("appVersion")
    master = values.get("master")
    for name, tree in (("appVersion", version), ("master.replicas", master.get("replicas"))):
        if not tree:
            raise UnknownValueError(values.place, f"{name} is missing", _RENDER)
    workload = Workload(
        values.place, "Helm values", "master", version.setting("elasticsearch"), notes=_NOTES
    )
    count = master.get("replicas").setting("master.replicas")
    pods = NodeSet(workload, count, persistence(master, count.text))
    pods.generate(names.CLUSTER, values.get("cluster", "name").text or "elasticsearch")
    pods.generate(names.HOSTS, "discovery")
    pods.generate(names.INITIAL, pods.names)
    pods.add([values.get("cluster", "env", "MINIMUM_MASTER_NODES").setting(names.MINIMUM)])
    pods.add(_file(values.get("cluster", "config")))
    pods.add(s for s in flatten(values.get("cluster", "env")) if "." in s.name)
    return pods


def _bitnami_product(values: Tree) -> str:
    master = values.get("master")
    image = values.get("image", "repository").text
    roles = master.get("masterOnly") or (master.entries and values.get("coordinating").entries)
    if not (roles or re.search(r"bitnami\w*/(?:elastic|open)search$", image)):
        return ""
    return "opensearch" if "opensearch" in image or values.get("dashboards") else "elasticsearch"


def _bitnami(values: Tree, product: str) -> list[Node]:
    """The master and data pods. Coordinating and ingest pods hold neither votes nor shards."""
    version = values.get("image", "tag").setting(product)
    groups = []
    for role in ("master", "data"):
        part = values.get(role)
        workload = Workload(values.place, "Helm values", role, version, notes=_NOTES)
        count = part.get("replicaCount") or part.get("replicas") or Tree(part.place, "2")
        pods = NodeSet(workload, count.setting("replicaCount"), persistence(part, count.text))
        groups.append(pods)
        roles = [role, *(extra.text for extra in part.get("extraRoles").elements)]
        if not part.flag("masterOnly", default=True):
            roles.append("data")
        pods.generate(names.ROLES, tuple(roles))
        pods.generate(names.CLUSTER, values.get("clusterName").text or product[: -len("search")])
        pods.generate(names.SEEDS, "master")
        if product == "elasticsearch" and workload.release < (7,):
            pods.generate(names.MINIMUM, str(len(groups[0].names) // 2 + 1))
        else:
            pods.generate(names.INITIAL, groups[0].names)
        pods.add(_file(values.get("extraConfig")))
        _reject_overrides(pods, values)
        _reject_overrides(pods, part)
    return [node for pods in groups for node in pods.nodes()]


def _reject_overrides(pods: NodeSet, tree: Tree) -> None:
    for key in _BITNAMI_OVERRIDES.split():
        if (value := tree.get(*key.split("."))).text != "false":
            pods.reject(value, key)
    for variable in tree.get("extraEnvVars").elements:
        if re.search("CLUSTER|NODE|DATA_DIR", variable.get("name").text):
            pods.reject(variable, "this variable")
    for key in ("extraVolumeMounts", "initScripts"):
        pods.reject_edits(tree.get(key), key)


def _file(tree: Tree) -> Iterable[Setting]:
    """Parse settings that are given as a mapping, or as the text of a file."""
    if "{{" in tree.text:
        raise UnknownValueError(
            tree.place, "the settings are a template", "Check the rendered chart."
        )
    roots = load(tree.source("elasticsearch.yml")) if tree.text else [tree]
    return [setting for root in roots for setting in flatten(root)]
