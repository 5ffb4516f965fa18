"""The values of HashiCorp's and Bitnami's Helm charts, and of stable/consul."""

import re
from collections.abc import Iterable, Iterator
from pathlib import PurePath

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.discovery.charts import INSTALLED, PINNED, is_of_neighbour
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.images import split_reference, tag_version
from splitbrain.configuration.pods import persistence, refuse, size_of, version_of
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import (
    Guess,
    Setting,
    Workload,
    integer,
)
from splitbrain.spec.releases import release_of
from splitbrain.systems.consul import bitnami
from splitbrain.systems.consul.files import merged, read
from splitbrain.systems.consul.settings import EXPECT, MIN_QUORUM

#: Values that only HashiCorp's Consul chart has.
_MARKS = (
    *("server.bootstrapExpect", "server.exposeGossipAndRPCPorts", "connectInject", "syncCatalog"),
    *("terminatingGateways", "global.gossipEncryption", "global.acls.manageSystemACLs"),
)
KEYWORDS = "|".join([*(mark.rpartition(".")[2] for mark in _MARKS), "raftMultiplier"])
_SECTIONS = re.compile(
    r"global|server|client|ui|dns|controller|prometheus|grafana|tests|externalServers"
    r"|\w+Gateways?|telemetryCollector|webhookCertManager|(?:full)?nameOverride"
)
#: Keys of `server` in Vault's chart and in Spring's settings, which often lie beside Consul's values.
_FOREIGN = {"ha", "standalone", "dev", "dataStorage", "auditStorage", "ingress", "port", "host"}
_RENDER = "Render the chart: helm template CHART -f FILE | splitbrain audit -"


def chart(root: Tree) -> list[Node]:
    """Return the servers that a chart, or the subchart `consul`, runs with these values."""
    sub = root.get("consul")
    if "consul" in root.entries and root.get(INSTALLED):
        publishers = {"bitnami": _bitnami, "stable/": _stable, "hashicorp": _installed}
        return next(
            (f(sub) for name, f in publishers.items() if name in root.get(INSTALLED).text), []
        )
    named = bool(sub.get("server").entries or sub.get("replicaCount"))
    values = sub if named else root
    if values.get("enabled").text == "false":
        return []
    if _is_stable(values):
        return _stable(values)
    if _is_bitnami(values, named):
        return _bitnami(values)
    return _official(values) if _is_official(values, named) else []


def _in_consul_path(values: Tree) -> bool:
    path = PurePath(values.place.file)
    return "consul" in "/".join(path.parts[-3:]).lower() and not is_of_neighbour(path, "consul")


def _image(values: Tree) -> Tree:
    return values.get("server", "image") or values.get("global", "image")


def _is_official(values: Tree, named: bool) -> bool:
    server = values.get("server").entries
    shared = values.get("global")
    if any(values.get(*mark.split(".")).data for mark in _MARKS):
        return True
    if "consul" in _image(values).text + shared.get("name").text:
        return True
    if server and shared.get("datacenter"):
        return True
    if server.keys() & _FOREIGN or not (server or shared.get("datacenter")):
        return False
    return named or (_in_consul_path(values) and all(map(_SECTIONS.fullmatch, values.entries)))


def _is_bitnami(values: Tree, named: bool) -> bool:
    if image := values.get("image", "repository").text or values.get("image").text:
        return bitnami.IMAGE.matches(split_reference(image)[0])
    if values.get("raftMultiplier") or values.get("gossipKey"):
        return True
    path = PurePath(values.place.file)
    own = re.compile(r"(?:values[-_.])?consul(?:[-_.]values)?")
    named = named or any(map(own.fullmatch, (path.stem, path.parent.name)))
    return bool(values.get("replicaCount") and (named or values.get("datacenterName")))


def _is_stable(values: Tree) -> bool:
    """Whether these are values of stable/consul, whose keys are capitalised."""
    keys = {*values.entries}
    sized = keys & {"Replicas", "DatacenterName", "ImageTag"}
    return bool(keys & {"ConsulDnsPort", "ConsulConfig"} or (sized and _in_consul_path(values)))


def _stable(values: Tree) -> list[Node]:
    refuse(values, "ConsulConfig joinPeers lifecycle")
    replicas = values.get("Replicas")
    count = (evolve(replicas, data="3") if replicas.text in ("", "0") else replicas).setting(
        "Replicas"
    )
    built_in = {"server": "true", "retry_join": "consul-server"}
    settings = [Setting(name, v, count.place, form="image") for name, v in built_in.items()]
    settings.append(evolve(count, name=EXPECT))
    if datacenter := values.get("DatacenterName"):
        settings.append(datacenter.setting("datacenter"))
    tag = values.get("ImageTag") or Tree(values.place, "1.5")
    return _servers(count, tag, settings, "the chart stable/consul", probe="")


def _servers(
    replicas: Setting, tag: Tree, settings: Iterable[Setting], note: str, probe: str
) -> list[Node]:
    place = replicas.place
    document = merged(place.file, settings)
    # Several releases may share one template of values.
    datacenter = document.settings.get("datacenter")
    known = datacenter and re.fullmatch(r"[\w-]+", datacenter.text)
    workload = Workload(
        place,
        "Helm values",
        f"{known[0] if known else 'consul'}-server",
        version_of(tag),
        Setting("replicas", "1", place),
        scope=str(place),
        aliases=frozenset({"consul-server"}),
        readiness=Setting("readinessProbe", probe, place),
        notes=(f"values that the file does not set have the defaults of {note}",),
    )
    volume = Storage("persistent", "the chart's volume claim", place)
    return [Node(workload, document, volume=volume) for _ in range(size_of(replicas))]


def _tag(image: Tree) -> Tree:
    return evolve(image, data=split_reference(image.text)[1])


def _official(values: Tree) -> list[Node]:
    switches = (values.get(section, "enabled") for section in ("server", "global"))
    enabled = next((tree for tree in switches if tree and tree.text != "-"), None)
    if enabled and not enabled.flag():
        return [
            Node(Workload(enabled.place), merged(enabled.place.file, ()), "values without servers")
        ]
    replicas = values.get("server", "replicas")
    note = "HashiCorp's chart"
    if not replicas:
        old = _predates_chart_1(values)
        replicas = evolve(replicas, data="3" if old else "1")
        note += " before 1.0 (3 servers)" if old else " since 1.0 (1 server)"
    count = replicas.setting("server.replicas")
    return _servers(
        count, _release(values), _official_settings(values, count), note, "/v1/status/leader"
    )


def _installed(values: Tree) -> list[Node]:
    """A release that pins no version installs the latest chart."""
    server = values.get("server")
    try:
        return _official(values)
    except UnknownValueError:
        if values.get(PINNED) or server.text or server.get("replicas"):
            raise
    latest = values.put(Tree(values.place, "1"), "server", "replicas")
    guess = Guess("the release has chart 1.0 or later, whose default is 1 server", "chart/version")
    return [node.assuming(guess) for node in _official(latest)]


def _release(values: Tree) -> Tree:
    """Return the version of Consul. Chart 1.N comes with Consul 1.(N + 14)."""
    pin = values.get(PINNED)
    minor = re.fullmatch(r"v?1\.(\d)\.\d+", pin.text)
    if minor and not _image(values):
        return evolve(pin, data=f"1.{int(minor[1]) + 14}")
    return _tag(_image(values))


def _predates_chart_1(values: Tree) -> bool:
    """Chart 1.0 came with Consul 1.14. Raises UnknownValueError if the values do not show it."""
    own = (values.get(PINNED), _tag(values.get("global", "imageK8S")))
    for tag, since in (*((tag, (1,)) for tag in own), (_tag(_image(values)), (1, 14))):
        if version := tag_version(tag.text):
            return release_of(version) < since
    server = values.get("server")
    if server.get("bootstrapExpect").text != "1":  # With three replicas, the chart rejects 1.
        message = "server.replicas is not set; its default is 3 before chart 1.0 and 1 since"
        raise UnknownValueError(server.place, message, "Set it, or render the chart.")
    return False


def _extra_config(server: Tree) -> list[Setting]:
    extra = server.get("extraConfig")
    # The chart passes the text through `tpl`, so users quote literal braces.
    text = re.sub(r"""\{\{ *(["`])([^"`\n]*)\1 *\}\}""", r"\2", extra.text)
    return read(evolve(extra, data=text).source("extra-from-values.json")) if extra.data else []


def _official_settings(values: Tree, replicas: Setting) -> Iterator[Setting]:
    server = values.get("server")
    size = size_of(replicas)
    # The chart's own federation secret names only the primary datacenter and its gateways.
    loaded = [
        volume.get("load")
        for volume in server.get("extraVolumes").elements
        if [item.get("key").text for item in volume.get("items").elements] != ["serverConfigJSON"]
    ]
    for tree in (*loaded, server.get("extraEnvironmentVars", "CONSUL_LOCAL_CONFIG")):
        if tree and tree.text != "false":
            raise UnknownValueError(tree.place, "this loads further settings", _RENDER)
    built_in = {"server": "true", "retry_join": "consul-server"}
    version = tag_version(_release(values).text)
    if not version or release_of(version) >= (1, 18):  # Chart 1.4 added these.
        built_in |= {"leave_on_terminate": "true", MIN_QUORUM: str(size // 2 + 1)}
    yield from (Setting(name, v, replicas.place, form="image") for name, v in built_in.items())
    expect = server.get("bootstrapExpect")
    setting = evolve(replicas, name=EXPECT) if expect.text in ("", "0") else expect.setting(EXPECT)
    if integer(setting) < size:
        raise InputError(setting.place, "the chart rejects a bootstrapExpect below server.replicas")
    yield setting
    if datacenter := values.get("global", "datacenter"):
        yield datacenter.setting("datacenter")
    yield from _extra_config(server)


def _bitnami(values: Tree) -> list[Node]:
    overrides = re.compile(r"command|args|config(?:uration|map)|existingConfigmap|extra[EV]\w+")
    refuse(values, " ".join(filter(overrides.fullmatch, values.entries)))
    replicas = values.get("replicaCount") or values.get("replicas") or Tree(values.place, "3")
    trees = {
        "CONSUL_BOOTSTRAP_EXPECT": replicas,
        "CONSUL_RETRY_JOIN": Tree(replicas.place, "consul-server"),
        "CONSUL_DATACENTER": values.get("datacenterName"),
        "CONSUL_LOCAL_CONFIG": values.get("localConfig"),
    }
    variables = {name: tree.setting(name) for name, tree in trees.items()}
    # The pods' preStop hook runs `consul leave`.
    leaves = Setting("leave_on_terminate", "true", replicas.place, form="image")
    settings = (*bitnami.settings(variables, {}, replicas.place), leaves)
    count = replicas.setting("replicaCount")
    servers = _servers(
        count, values.get("image", "tag"), settings, "Bitnami's chart", "consul members"
    )
    return [evolve(server, volume=persistence(values, count.text)) for server in servers]
