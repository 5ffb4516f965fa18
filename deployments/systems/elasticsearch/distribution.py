"""The stock settings file of the packages and archives, which provisioning scripts edit."""

from collections.abc import Mapping

from splitbrain.configuration.distributions import ABRIDGED, Distribution
from splitbrain.spec.releases import Release

#: Commented names that mark a stock file of an unknown release, and one that is only assumed.
ANY_RELEASE = "stock.any_release"
ASSUMED = "stock.assumed"
_COMMON = """#cluster.name: my-application
#node.name: node-1
#node.attr.rack: r1
#bootstrap.memory_lock: true
#network.host: 192.168.0.1
#http.port: 9200
#gateway.recover_after_nodes: 3
#action.destructive_requires_name: true
"""
_ZEN = """#discovery.zen.ping.unicast.hosts: ["host1", "host2"]
#discovery.zen.minimum_master_nodes:
"""
_ZEN2 = """#discovery.seed_hosts: ["host1", "host2"]
#cluster.initial_master_nodes: ["node-1", "node-2"]
"""
_PATHS = "#path.data: /path/to/data\n#path.logs: /path/to/logs\n"
_MANAGERS = '#cluster.initial_cluster_manager_nodes: ["node-1", "node-2"]\n'
_ANY = f"{ABRIDGED}#{ANY_RELEASE}: true\n{_COMMON}{_ZEN}{_ZEN2}{_MANAGERS}"


def _archive(release: Release) -> Mapping[str, str]:
    text = ABRIDGED + _COMMON + _PATHS + (_ZEN2 if release >= (7,) else _ZEN)
    return {"config/elasticsearch.yml": text} if release >= (5,) else {}


def _package(product: str) -> Mapping[str, str]:
    paths = f"path.data: /var/lib/{product}\npath.logs: /var/log/{product}\n"
    return {f"/etc/{product}/{product}.yml": _ANY + paths}


DISTRIBUTION = Distribution(
    r"elasticsearch-(?:oss-)?(\d+\.\d+\.\d+)(?:-[\w-]+)?",
    "bin/elasticsearch-env",
    _archive,
    edited=r"^(?!path\.|xpack\.)",
    # NAME-VERSION is taken as an archive.
    packages={
        rf"{product}(?:-oss)?(?:=.*|-\$.*)?": _package(product)
        for product in ("elasticsearch", "opensearch")
    },
    assumed={
        r"/(?:etc/\w+|.*/\w+search[\d.-]*/config)/(?:elastic|open)search\.yml": (
            f"{_ANY}#{ASSUMED}: true\n"
        )
    },
)
