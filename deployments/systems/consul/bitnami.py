"""Bitnami's image, whose start script writes consul.json from variables."""

from collections.abc import Iterator, Mapping

from attrs import evolve

from splitbrain.configuration.diagnostics import Place, UnknownValueError, refusal
from splitbrain.configuration.images import ImageSpec
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Setting, require_variables
from splitbrain.configuration.sources import Source
from splitbrain.systems.consul.files import directory, local_config, read
from splitbrain.systems.consul.settings import EXPECT

IMAGE = ImageSpec(
    r"(?:.*/)?bitnami\w*[/-]consul",
    complete=True,
    scripts=r"(?:/opt/bitnami/scripts/consul)?/(?:entrypoint|run)\.sh",
    libraries=r"/opt/bitnami/scripts/(?:lib\w+|consul-env)\.sh",
)
DIRECTORY = "/opt/bitnami/consul/conf"
_MAIN = "consul.json"
#: Setting -> its default, and its variables without CONSUL_. The first that is not empty applies.
_TEMPLATE = {
    "node_name": ("", "NODE_NAME"),
    "datacenter": ("dc1", "DATACENTER"),
    "data_dir": ("/bitnami/consul",),
    EXPECT: ("1", "BOOTSTRAP_EXPECT"),
    "performance.raft_multiplier": ("1", "RAFT_MULTIPLIER"),
    "retry_join": ("127.0.0.1", "RETRY_JOIN_ADDRESS", "RETRY_JOIN"),
}


def of_container(process: Process) -> Iterator[Setting]:
    """Yield the settings of a container that runs the image's start script."""
    place = process.workload.place
    if process.files.list("/docker-entrypoint-initdb.d"):
        message = "the scripts in /docker-entrypoint-initdb.d may change any Consul setting"
        raise UnknownValueError(place, message, "Check the resulting configuration directory.")
    mounted = directory(process.files, DIRECTORY)
    yield from _gossip_key(process)
    yield from settings(process.environment, mounted, place)


def _gossip_key(process: Process) -> Iterator[Setting]:
    """Yield `encrypt`. It is empty if the start script generates a key."""
    name = "CONSUL_GOSSIP_ENCRYPTION"
    switch = process.variable(name)
    key = process.variable(f"{name}_KEY")
    if not switch or switch.text.lower() not in ("1", "yes", "true"):
        return
    if path := process.variable(f"{name}_KEY_FILE"):
        key = evolve(path, value=f"${{{path.name}}}", missing=(path.name,))
    if key and not key.missing and len(f"{key.text}\n") in (16, 24, 32):
        message = f"only old builds of this image encode {key.name}; the others refuse this key"
        raise UnknownValueError(key.place, message, "Run consul keygen, and use a current image.")
    yield evolve(key, name="encrypt") if key else Setting("encrypt", "", switch.place, form="image")


def settings(
    variables: Mapping[str, Setting], mounted: Mapping[str, Source], place: Place
) -> Iterator[Setting]:
    """Yield the settings, lowest precedence first. A mounted consul.json replaces the template."""

    def lookup(name: str, default: str, *suffixes: str) -> Setting:
        for variable in (f"CONSUL_{suffix}" for suffix in suffixes):
            if path := variables.get(f"{variable}_FILE"):
                message = f"{variable}_FILE is not applied"
                raise UnknownValueError(path.place, message, f"Set {variable} instead.")
            if (given := variables.get(variable)) and (given.value or given.missing):
                return evolve(given, name=name)
        return Setting(name, default, place, form="image")

    files = {**mounted, **local_config(lookup("local.json", "", "LOCAL_CONFIG"))}
    for file in sorted({*files, _MAIN}):
        if file in files:
            yield from read(evolve(files[file], name=file))
        else:
            yield from (lookup(name, *rule) for name, rule in _TEMPLATE.items())
    mode = lookup("server", "server", "AGENT_MODE", "SERVER_MODE")
    require_variables([mode])
    if mode.text not in ("server", "client"):
        raise refusal(mode.place, "CONSUL_AGENT_MODE must be server or client")
    if mode.text == "server":
        yield evolve(mode, value="true")
    if (address := lookup("bind_addr", "", "BIND_ADDR")).value:
        yield address
