"""The ZooKeeper server in Apache Pulsar's images.

A deployment chooses which of the image's scripts to run, so each has an equivalent in shell.
"""

from splitbrain.configuration.distributions import BaseImage, abridged
from splitbrain.configuration.images import ImageSpec
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Document, Setting

_FILE = "/pulsar/conf/zookeeper.conf"
_STOCK = {
    "tickTime": "2000",
    "initLimit": "10",
    "syncLimit": "5",
    "dataDir": "data/zookeeper",
    "clientPort": "2181",
    "forceSync": "yes",
}
#: A variable replaces the setting of its name; only one with the prefix can add a setting.
#: Options are left to the real script, whose effect is unknown.
_APPLY = """#!/bin/bash
own=${PULSAR_ZK_CONF:-zookeeper.conf}
for file in "$@"; do
  case $file in -*) python3 "$0" "$@" ;; *zookeeper.conf | *"${own##*/}")
    for name in $(grep -v '^# ' "$file" | cut -d= -f1 | tr -d '#'); do
      env | grep "^$name=" >> "$file"
    done
    env | sed -n 's/^PULSAR_PREFIX_//p' >> "$file"
  esac
done
"""
_GENERATE = """#!/bin/bash
id=0 domain=$(hostname -d)
for server in $(echo "${ZOOKEEPER_SERVERS:-}" | tr , ' '); do
  id=$((id + 1))
  case ${EXTERNAL_PROVIDED_SERVERS:-} in
    [Tt][Rr][Uu][Ee]) echo "server.$id=$server" ;;
    *) echo "server.$id=$server.$domain:2888:3888" ;;
  esac >> "$1"
done
"""
_BASE = BaseImage(
    "/pulsar",
    stock={
        _FILE: abridged(" ".join(map("=".join, _STOCK.items()))),
        "/pulsar/bin/apply-config-from-env.py": _APPLY,
        "/pulsar/bin/generate-zookeeper-config.sh": _GENERATE,
    },
)


def _settings(process: Process, file: Document | None) -> list[Setting]:
    place = process.workload.place
    return [] if file else [Setting(n, value, place, form="image") for n, value in _STOCK.items()]


IMAGE = ImageSpec(
    r"(?:.*/)?apachepulsar/pulsar(?:-all)?",
    (_FILE,),
    complete=True,
    version=lambda tag: "",
    settings=_settings,
    base=lambda release: _BASE,
    dedicated=False,
)
