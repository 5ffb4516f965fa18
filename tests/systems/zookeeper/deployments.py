"""Builders of small ZooKeeper deployments."""

import yaml

from tests.support.systems import audited, write

ZOO = "dataDir=/d\nclientPort=2181\ninitLimit=5\nsyncLimit=2\n" + "".join(
    f"server.{n}=z{n}:2888:3888\n" for n in "123"
)


APPLY = "bin/apply-config-from-env.py conf/zookeeper.conf"
GENERATE = "bin/generate-zookeeper-config.sh conf/zookeeper.conf"


def pulsar(folder, *scripts, **variables):
    image = {"image": "apachepulsar/pulsar:3.1.1"}
    server = image | {
        "command": ["bash", "-c", " && ".join((*scripts, "exec bin/pulsar zookeeper"))],
        "environment": {"ZOOKEEPER_SERVERS": "a,b,c", **variables},
    }
    broker = "bin/apply-config-from-env.py conf/broker.conf && ./wait.py && bin/pulsar broker"
    services = {name: server | {"hostname": name} for name in "abc"}
    return rows(folder, services | {"broker": image | {"command": ["bash", "-c", broker]}})


def rows(folder, services, **files):
    return audited(write(folder, {"compose.yml": yaml.dump({"services": services}), **files}))
