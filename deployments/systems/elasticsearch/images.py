"""The server's command line, and how container images turn variables into settings.

Sources: the start scripts of the images of Elastic, OpenSearch, Docker's library, pires and Bitnami.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.distributions import BaseImage
from splitbrain.configuration.formats.line_format import options, split
from splitbrain.configuration.formats.registry import PARSERS
from splitbrain.configuration.formats.substitution import Substitution
from splitbrain.configuration.images import ImageSpec, tag_version
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Document, Setting, require_variables
from splitbrain.configuration.system import CommandLine
from splitbrain.spec.releases import EVER, Release
from splitbrain.systems.elasticsearch import names
from splitbrain.systems.elasticsearch.releases import is_opensearch
from splitbrain.systems.elasticsearch.settings import SCHEMA

_ELASTIC_FILE = "/usr/share/elasticsearch/config/elasticsearch.yml"
_OPENSEARCH_FILE = "/usr/share/opensearch/config/opensearch.yml"
_PIRES = {
    "CLUSTER_NAME": names.CLUSTER,
    "NODE_MASTER": names.MASTER,
    "NUMBER_OF_MASTERS": names.MINIMUM,
    "DISCOVERY_SERVICE": names.HOSTS,
}
_BITNAMI = {
    "CLUSTER_NAME": names.CLUSTER,
    "NODE_NAME": names.NAME,
}
#: Other programs whose images are named after the server.
_COMPANIONS = (
    "kibana|logstash|curator|exporter|head|hq|dump|proxy|operator|dashboard|beat|setup|cerebro|ui$"
    "|fluent|benchmark|init|client|mcp|connector|kopf"
)


def command_line(process: Process) -> CommandLine:
    """Parse `-E`, `-Des.` and `--name=value` options, and the location of the settings file."""
    found = [
        Setting(name, value, variable.place, variable.missing if "${" in value else (), form)
        for key, variable in process.environment.items()
        if key.endswith("JAVA_OPTS")
        for name, value, form in options(split(variable.text))
        if form == "-Des." and SCHEMA.spec(name)
    ]
    for before, word in zip((None, *process.argv), process.argv, strict=False):
        option = before.text if before else ""
        parsed = list(options(["-E" + word.text if option == "-E" else word.text]))
        if before and not parsed and option not in ("-p", "--pidfile"):
            require_variables([word])
        found += [
            Setting(name, value, word.place, word.missing, form) for name, value, form in parsed
        ]
    settings = tuple(
        substituted((s for s in found if not s.name.startswith("default.")), process.variables)
    )
    return CommandLine(_settings_file(process, settings), settings)


def _settings_file(process: Process, settings: Sequence[Setting]) -> tuple[Setting, ...]:
    """Return the first file that an option or a variable selects, or () for the default one."""
    files = [setting for setting in settings if setting.name == "config"]
    folders = (
        (process.environment.get("ES_PATH_CONF"), "elasticsearch"),
        (process.environment.get("OPENSEARCH_PATH_CONF"), "opensearch"),
        *((setting, "elasticsearch") for setting in settings if setting.name == "path.conf"),
    )
    files += [evolve(at, value=f"{at.text.rstrip('/')}/{name}.yml") for at, name in folders if at]
    return tuple(files[:1])


def substituted(settings: Iterable[Setting], variables: Mapping[str, str]) -> Iterator[Setting]:
    """Replace `${NAME}` in values, as the server does."""
    substitution = Substitution(variables, {})
    for setting in settings:
        if isinstance(setting.value, str) and not setting.missing:
            value, missing = substitution.replace(setting.name, setting.place, setting.value)
            setting = evolve(setting, value=value, missing=missing)
        yield setting


def from_variables(variables: Mapping[str, Setting], release: Release = EVER) -> Iterator[Setting]:
    """Yield the variables that the official images pass on as `-E` options."""
    for name, variable in variables.items():
        if name.startswith("ES_SETTING_") and release >= (7, 15):
            name = name.removeprefix("ES_SETTING_").lower().replace("_", ".").replace("..", "_")
        if re.match(r"[a-z0-9_]+\.[a-z0-9_]+", name) and (variable.text or variable.missing):
            yield evolve(variable, name=name)


def data_directory(node: Node) -> str:
    """Return the default of `path.data`."""
    product = "opensearch" if is_opensearch(node) else "elasticsearch"
    hook = node.image.settings if node.image else None
    if hook is _pires:
        return "/data/data"
    return f"/bitnami/{product}/data" if hook is _bitnami else f"/usr/share/{product}/data"


def _official(process: Process, file: Document | None) -> Iterator[Setting]:
    return substituted(
        from_variables(process.environment, process.workload.release), process.variables
    )


def _add_on(process: Process, file: Document | None) -> Iterator[Setting]:
    """The image of Kubernetes' logging add-on finds its peers through a Service."""
    place = process.workload.place
    variables = process.environment
    if file or not (5,) <= process.workload.release < (7,):
        message = "the start script of this image may write any discovery setting"
        raise UnknownValueError(place, message)
    built_in = {
        names.CLUSTER: "kubernetes-logging",
        names.HOSTS: "elasticsearch-logging",
        names.MINIMUM: "2",
        names.DATA_PATH: "/data",
    }
    yield from (Setting(name, value, place, form="image") for name, value in built_in.items())
    yield from _renamed(
        variables, {"MINIMUM_MASTER_NODES": names.MINIMUM, "NODE_MASTER": names.MASTER}
    )
    if process.workload.release >= (6,):
        yield from _official(process, file)


def _library(process: Process, file: Document | None) -> Iterator[Setting]:
    if process.image and process.image.text.startswith(("k8s.gcr.io/", "registry.k8s.io/")):
        yield from _add_on(process, file)
        return
    for setting in _official(process, file):
        if process.workload.release >= (6,):
            yield setting
        elif setting.name in (names.MINIMUM, names.HOSTS, names.MASTER):
            raise InputError(
                setting.place,
                f"{setting.name} has no effect: before version 6 this image does not pass its"
                " variables on to Elasticsearch",
                "Set it in the command, or in a mounted elasticsearch.yml.",
            )


def _renamed(variables: Mapping[str, Setting], table: Mapping[str, str]) -> Iterator[Setting]:
    return (evolve(variables[key], name=name) for key, name in table.items() if key in variables)


def _pires(process: Process, file: Document | None) -> Iterable[Setting]:
    return () if file else _renamed(process.environment, _PIRES)


def _bitnami(process: Process, file: Document | None) -> Iterator[Setting]:
    """Without a mounted file, the image writes one from its variables and from my_PRODUCT.yml."""
    if file:
        return
    product = (
        "opensearch" if process.image and "opensearch" in process.image.text else "elasticsearch"
    )
    variables = {
        key.partition("_")[2]: variable
        for key, variable in process.environment.items()
        if key.startswith(f"{product.upper()}_") and (variable.text or variable.missing)
    }
    zen = product == "elasticsearch" and process.workload.release < (7,)
    if "CLUSTER_HOSTS" in variables:
        yield from _bitnami_discovery(variables, zen)
    else:
        yield Setting(names.TYPE, "single-node", process.workload.place, form="image")
    yield from _renamed(variables, _BITNAMI)
    if directories := variables.get("DATA_DIR_LIST"):
        yield _words(directories, names.DATA_PATH)
    dedicated = variables.get("IS_DEDICATED_NODE")
    require_variables([dedicated] if dedicated else [])
    if dedicated and dedicated.text.lower() in ("yes", "true", "1"):
        roles = variables.get("NODE_ROLES") or variables.get("NODE_TYPE")
        yield _words(roles or evolve(dedicated, value="master" if zen else ""), names.ROLES)
    if custom := process.files.read(f"/opt/bitnami/{product}/config/my_{product}.yml"):
        yield from PARSERS["yaml"](custom, process.variables, process.files).settings.values()


def _bitnami_discovery(variables: Mapping[str, Setting], zen: bool) -> Iterator[Setting]:
    seeds = variables["CLUSTER_HOSTS"]
    masters = _words(variables.get("CLUSTER_MASTER_HOSTS", seeds), names.INITIAL)
    yield _words(seeds, names.HOSTS if zen else names.SEEDS)
    if not zen:
        yield masters
    elif explicit := variables.get("MINIMUM_MASTER_NODES"):
        yield evolve(explicit, name=names.MINIMUM)
    elif (count := len(masters.value or ())) > 2 or masters.missing:
        yield evolve(masters, name=names.MINIMUM, value=str(count // 2 + 1))


def _words(variable: Setting, name: str) -> Setting:
    return evolve(variable, name=name, value=tuple(re.findall(r"[^\s,;]+", variable.text)))


def _base(release: Release) -> BaseImage:
    """Describe Elastic's image. Before version 7 its file may also set the quorum."""
    home = "/usr/share/elasticsearch"
    text = 'cluster.name: "docker-cluster"\nnetwork.host: 0.0.0.0\n'
    return BaseImage(
        home, stock={f"{home}/config/elasticsearch.yml": text} if release >= (7,) else {}
    )


def _library_base(release: Release) -> BaseImage:
    """From version 6, Docker's library has Elastic's image."""
    volumes = ("/usr/share/elasticsearch/data",) if release < (6,) else ()
    return evolve(_base(release), volumes=volumes)


def _open_distro_version(tag: str) -> str:
    """Open Distro 0.x contains Elasticsearch 6, and 1.x contains 7."""
    return "6" if tag_version(tag).startswith("0") else "7"


IMAGES = (
    ImageSpec(r"elasticsearch", (_ELASTIC_FILE,), True, settings=_library, base=_library_base),
    ImageSpec(
        r"(?:.*/)?elastic(?:search)?/elasticsearch(?:-(?:oss|basic|platinum|wolfi|ubi8?))?",
        (_ELASTIC_FILE,),
        True,
        settings=_official,
        base=_base,
    ),
    ImageSpec(
        r"(?:google[-_]containers|fluentd[-_]elasticsearch)/elasticsearch",
        (_ELASTIC_FILE,),
        True,
        settings=_add_on,
    ),
    ImageSpec(
        r"amazon/opendistro-for-elasticsearch",
        (_ELASTIC_FILE,),
        True,
        _open_distro_version,
        _official,
    ),
    ImageSpec(
        r"(?:.*/)?opensearch(?:project|staging)/opensearch",
        (_OPENSEARCH_FILE,),
        True,
        settings=_official,
        scripts=r"(?:.*/)?opensearch-docker-entrypoint\.sh",
    ),
    ImageSpec(
        r"pires/(?:docker-)?elasticsearch-kubernetes",
        ("/elasticsearch/config/elasticsearch.yml",),
        True,
        settings=_pires,
        scripts=r"/run\.sh",
    ),
    *(
        ImageSpec(
            rf"bitnami(?:legacy)?/{product}",
            (f"/opt/bitnami/{product}/config/{product}.yml",),
            True,
            settings=_bitnami,
            scripts=rf"(?:/opt/bitnami/scripts/{product})?/(?:entrypoint|run)\.sh",
        )
        for product in ("elasticsearch", "opensearch")
    ),
    ImageSpec(
        rf"(?:.*/)?(?![^/]*(?:{_COMPANIONS}))(?:[^/]+[-_.])?(?:elasticsearch|opensearch|es-?cluster)(?:[-_][^/]+)?",
        (
            _ELASTIC_FILE,
            _OPENSEARCH_FILE,
            "/etc/elasticsearch/elasticsearch.yml",
            "/elasticsearch/config/elasticsearch.yml",
        ),
        version=lambda tag: "",
        settings=_official,
    ),
)
