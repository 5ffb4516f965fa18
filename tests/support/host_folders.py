"""The files of one host of a cluster of each system, and the ways in which people arrange hosts."""

import json
import re
from collections.abc import Callable

from attrs import frozen

NUMBERS = (1, 2, 3)


@frozen
class Host:
    """One of the three hosts of a cluster."""

    cluster: str
    network: str
    number: int

    @property
    def ip(self) -> str:
        return f"{self.network}.{self.number}"

    @property
    def name(self) -> str:
        return f"{self.cluster}{self.number}"

    def each(self, form: str, separator: str = ",") -> str:
        """Fill in a form for every host of the cluster."""
        peers = (Host(self.cluster, self.network, number) for number in NUMBERS)
        return separator.join(form.format(peer) for peer in peers)


#: Returns the texts of a host's files by their names.
Files = Callable[[Host], dict[str, str]]


def lines(form: str, settings: dict[str, object]) -> str:
    return "".join(form.format(name, value) + "\n" for name, value in settings.items())


def compose(image: str, data: str, **fields: object) -> dict[str, str]:
    """A project with one service, which has the same name on every host."""
    service = {"image": image, "network_mode": "host", "volumes": [f"/srv/data:{data}"], **fields}
    return {"compose.yml": json.dumps({"services": {"server": service}}, indent=1)}


def etcd_settings(host: Host, *, listed: bool) -> dict[str, object]:
    members = {"initial-cluster": host.each("{0.name}=http://{0.ip}:2380")}
    return {
        "name": host.name,
        "data-dir": "/var/lib/etcd",
        "listen-peer-urls": f"http://{host.ip}:2380",
        "initial-advertise-peer-urls": f"http://{host.ip}:2380",
        "listen-client-urls": f"http://{host.ip}:2379",
        "advertise-client-urls": f"http://{host.ip}:2379",
        "initial-cluster-token": host.cluster,
        **(members if listed else {}),
    }


def etcd_yaml(host: Host, *, listed: bool = True) -> dict[str, str]:
    return {"etcd.conf.yml": lines("{}: {}", etcd_settings(host, listed=listed))}


def etcd_variables(host: Host, *, listed: bool = True) -> dict[str, str]:
    settings = etcd_settings(host, listed=listed)
    variables = {name.upper().replace("-", "_"): value for name, value in settings.items()}
    return {"etcd.env": lines('ETCD_{}="{}"', variables)}


def etcd_command(host: Host, *, listed: bool) -> str:
    return "etcd " + " ".join(lines("--{}={}", etcd_settings(host, listed=listed)).split())


def etcd_unit(host: Host, *, listed: bool = True) -> dict[str, str]:
    return {"etcd.service": f"[Service]\nExecStart=/usr/bin/{etcd_command(host, listed=listed)}\n"}


def etcd_unit_and_variables(host: Host, *, listed: bool = True) -> dict[str, str]:
    unit = "[Service]\nEnvironmentFile=/etc/etcd/etcd.env\nExecStart=/usr/bin/etcd\n"
    return {"etcd.service": unit, **etcd_variables(host, listed=listed)}


def etcd_script(host: Host, *, listed: bool = True) -> dict[str, str]:
    return {"start.sh": f"#!/bin/sh\n{etcd_command(host, listed=listed)}\n"}


def etcd_compose(host: Host, *, listed: bool = True) -> dict[str, str]:
    command = etcd_command(host, listed=listed)
    return compose("quay.io/coreos/etcd:v3.5.17", "/var/lib/etcd", command=command)


def unlisted(files: Callable[..., dict[str, str]]) -> Files:
    """The same members with a token, and without `initial-cluster`."""
    return lambda host: files(host, listed=False)


def broker(host: Host, settings: dict[str, object]) -> dict[str, str]:
    common = {
        "brokerClusterName": host.cluster,
        "brokerName": "broker-a",
        "namesrvAddr": host.each("{0.ip}:9876", ";"),
    }
    return {"broker.conf": lines("{} = {}", common | settings)}


def rocketmq_slaves(host: Host) -> dict[str, str]:
    role = "SYNC_MASTER" if host.number == 1 else "SLAVE"
    return broker(host, {"brokerId": host.number - 1, "brokerRole": role})


def rocketmq_dledger(host: Host) -> dict[str, str]:
    settings = {
        "enableDLegerCommitLog": "true",
        "dLegerGroup": "broker-a",
        "dLegerPeers": host.each("n{0.number}-{0.ip}:40911", ";"),
        "dLegerSelfId": f"n{host.number}",
    }
    return broker(host, settings)


def rocketmq_controllers(host: Host) -> dict[str, str]:
    settings = {
        "enableControllerInNamesrv": "true",
        "controllerDLegerGroup": "control",
        "controllerDLegerPeers": host.each("n{0.number}-{0.ip}:9878", ";"),
        "controllerDLegerSelfId": f"n{host.number}",
    }
    return {"namesrv.conf": lines("{} = {}", settings)}


def rocketmq_controlled(host: Host) -> dict[str, str]:
    settings = {
        "brokerId": host.number - 1,
        "enableControllerMode": "true",
        "controllerAddr": host.each("{0.ip}:9878", ";"),
    }
    return broker(host, settings) | rocketmq_controllers(host)


def zookeeper(host: Host) -> dict[str, str]:
    servers = host.each("server.{0.number}={0.ip}:2888:3888\n", "")
    common = (
        "tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=/var/lib/zookeeper\nclientPort=2181\n"
    )
    return {"zoo.cfg": common + servers, "myid": f"{host.number}\n"}


def kafka_server(host: Host, roles: str, node_id: int) -> str:
    listeners = {
        "broker": f"PLAINTEXT://{host.ip}:9092",
        "controller": f"CONTROLLER://{host.ip}:9093",
    }
    settings = {
        "process.roles": roles,
        "node.id": node_id,
        "controller.quorum.voters": host.each("{0.number}@{0.ip}:9093"),
        "controller.listener.names": "CONTROLLER",
        "listeners": ",".join(listeners[role] for role in roles.split(",")),
        "log.dirs": f"/var/lib/kafka/{node_id}",
        "default.replication.factor": 3,
        "min.insync.replicas": 2,
    }
    return lines("{}={}", settings)


def kafka_combined(host: Host) -> dict[str, str]:
    return {"server.properties": kafka_server(host, "broker,controller", host.number)}


def kafka_roles(host: Host) -> dict[str, str]:
    return {
        "broker.properties": kafka_server(host, "broker", host.number + 10),
        "controller.properties": kafka_server(host, "controller", host.number),
    }


def kafka_with_zookeeper(host: Host) -> dict[str, str]:
    settings = {
        "broker.id": host.number,
        "listeners": f"PLAINTEXT://{host.ip}:9092",
        "zookeeper.connect": host.each("{0.ip}:2181"),
        "log.dirs": "/var/lib/kafka",
        "default.replication.factor": 3,
    }
    return {"server.properties": lines("{}={}", settings)}


def consul(host: Host) -> dict[str, str]:
    settings = {
        "server": True,
        "datacenter": host.cluster,
        "node_name": host.name,
        "bind_addr": host.ip,
        "data_dir": "/opt/consul",
        "bootstrap_expect": 3,
        "retry_join": host.each("{0.ip}").split(","),
    }
    return {"consul.json": json.dumps(settings, indent=1)}


def elasticsearch(host: Host) -> dict[str, str]:
    settings = {
        "cluster.name": host.cluster,
        "node.name": host.name,
        "network.host": host.ip,
        "discovery.seed_hosts": f"[{host.each('{0.ip}')}]",
        "cluster.initial_master_nodes": f"[{host.each('{0.name}')}]",
    }
    return {"elasticsearch.yml": lines("{}: {}", settings)}


def mongodb(host: Host) -> dict[str, str]:
    settings = {
        "storage": "{dbPath: /var/lib/mongodb}",
        "net": f"{{port: 27017, bindIp: {host.ip}}}",
        "replication": f"\n  replSetName: {host.cluster}",
    }
    return {"mongod.conf": lines("{}: {}", settings)}


def redis_sentinel(host: Host) -> dict[str, str]:
    master = f"{host.network}.1 6379"
    replica = f"replicaof {master}\n" if host.number > 1 else ""
    return {
        "redis.conf": f"bind {host.ip}\nport 6379\nappendonly yes\n{replica}",
        "sentinel.conf": f"bind {host.ip}\nport 26379\nsentinel monitor {host.cluster} {master} 2\n",
    }


def eureka(host: Host) -> dict[str, str]:
    settings = {
        "server.port": 8761,
        "spring.application.name": "eureka-server",
        "eureka.server.enable-self-preservation": "true",
        "eureka.instance.hostname": host.ip,
        "eureka.client.service-url.defaultZone": host.each("http://{0.ip}:8761/eureka/"),
    }
    return {"application.properties": lines("{}={}", settings)}


def zookeeper_compose(host: Host) -> dict[str, str]:
    servers = host.each("server.{0.number}={0.ip}:2888:3888;2181", " ")
    variables = {"ZOO_MY_ID": host.number, "ZOO_SERVERS": servers}
    return compose("zookeeper:3.9.2", "/data", environment=variables)


def kafka_compose(host: Host) -> dict[str, str]:
    settings = (line.split("=") for line in kafka_combined(host)["server.properties"].split())
    variables = {f"KAFKA_{name.upper().replace('.', '_')}": value for name, value in settings}
    return compose("apache/kafka:3.9.0", "/var/lib/kafka", environment=variables)


def consul_compose(host: Host) -> dict[str, str]:
    flags = f"-datacenter={host.cluster} -node={host.name} -bind={host.ip}"
    command = f"agent -server -bootstrap-expect=3 {flags} {host.each('-retry-join={0.ip}', ' ')}"
    return compose("hashicorp/consul:1.20.1", "/consul/data", command=command)


def elasticsearch_compose(host: Host) -> dict[str, str]:
    settings = (line.split(": ") for line in elasticsearch(host)["elasticsearch.yml"].splitlines())
    variables = {name: value.strip("[]") for name, value in settings}
    return compose("elasticsearch:7.17.3", "/usr/share/elasticsearch/data", environment=variables)


def mongodb_initiated(host: Host) -> dict[str, str]:
    members = host.each('{{_id: {0.number}, host: "{0.ip}:27017"}}')
    script = {"init.js": f'rs.initiate({{_id: "{host.cluster}", members: [{members}]}})\n'}
    return mongodb(host) | (script if host.number == 1 else {})


def edited(files: Files, old: str, new: str, numbers: tuple[int, ...] = NUMBERS) -> Files:
    """The same deployment, in whose files on some hosts a pattern is replaced."""

    def result(host: Host) -> dict[str, str]:
        if host.number not in numbers:
            return files(host)
        return {name: re.sub(old, new, text) for name, text in files(host).items()}

    return result


def rocketmq_addressed(host: Host) -> dict[str, str]:
    return {name: f"{text}brokerIP1 = {host.ip}\n" for name, text in rocketmq_slaves(host).items()}


def by_name(*deployments: Files) -> dict[str, Files]:
    return {files.__name__: files for files in deployments}


ETCD = by_name(
    etcd_yaml, etcd_variables, etcd_unit, etcd_unit_and_variables, etcd_script, etcd_compose
)
UNLISTED = unlisted(etcd_yaml)
#: Each gives the files of a host.
DEPLOYMENTS = {
    **ETCD,
    **by_name(rocketmq_slaves, rocketmq_dledger, rocketmq_controllers, rocketmq_controlled),
    **by_name(kafka_combined, kafka_roles, kafka_with_zookeeper, kafka_compose),
    **by_name(zookeeper, zookeeper_compose, consul, consul_compose, mongodb, mongodb_initiated),
    **by_name(elasticsearch, elasticsearch_compose, redis_sentinel, eureka),
    "rocketmq_assigned_ids": edited(rocketmq_controlled, r"brokerId = \d", "brokerId = -1"),
    "rocketmq_default_names": edited(rocketmq_slaves, r"brokerClusterName.*\n", ""),
    "rocketmq_default_ids": edited(rocketmq_controlled, r"broker(ClusterName|Id).*\n", ""),
    "kafka_dynamic": edited(edited(kafka_combined, r"\d@", ""), "voters", "bootstrap.servers"),
    "consul_unnamed": edited(consul, r'.*"(node_name|bind_addr)".*\n', ""),
    "elasticsearch_unnamed": edited(elasticsearch, r"(node.name|network.host).*\n", ""),
    "mongodb_any_address": edited(mongodb_initiated, r"bindIp: [\d.]+", "bindIp: 0.0.0.0"),
    # Mistakes, which are found only if all hosts are checked together.
    **{f"{name}_unlisted": unlisted(files) for name, files in ETCD.items()},
    "etcd_unnamed": edited(UNLISTED, r"name: .*\n", ""),
    "etcd_one_name": edited(UNLISTED, r"name: .*", "name: etcd"),
    "etcd_lists_itself": edited(
        UNLISTED, r"(?s)name: (\w+).*?peer-urls: (\S+).*", r"\g<0>initial-cluster: \1=\2\n"
    ),
    "etcd_without_peer_urls": edited(UNLISTED, r".*peer-urls.*\n", ""),
    "etcd_one_unlisted": edited(etcd_yaml, r"initial-cluster:.*\n", "", (3,)),
    "rocketmq_two_masters": edited(
        rocketmq_addressed, r"= 1\nbrokerRole = SLAVE", "= 0\nbrokerRole = ASYNC_MASTER"
    ),
    "rocketmq_repeated_id": edited(rocketmq_dledger, "SelfId = n3", "SelfId = n2"),
    "zookeeper_repeated_id": edited(zookeeper_compose, '_ID": 3', '_ID": 2'),
    "kafka_repeated_id": edited(kafka_combined, "node.id=3", "node.id=2"),
    "kafka_compose_repeated_id": edited(kafka_compose, '_ID": "3', '_ID": "2'),
    "kafka_repeated_broker_id": edited(kafka_with_zookeeper, "broker.id=3", "broker.id=2"),
    "consul_repeated_name": edited(consul, r'(node_name": "\D+)3', r"\g<1>2"),
    "consul_joins_nothing": edited(consul, r'(?s)3,\s+"retry_join.*\]', "1"),
    "elasticsearch_repeated_name": edited(elasticsearch, r"(node.name: \D+)3", r"\g<1>2"),
    "elasticsearch_without_seeds": edited(elasticsearch, r"(discovery|cluster.initial).*\n", ""),
}

ORDERS = [Host("orders", "10.1.0", number) for number in NUMBERS]
USERS = [Host("users", "10.2.0", number) for number in NUMBERS]
#: Another cluster, to which the same tool gave the same names.
NAMESAKES = [Host("orders", "10.2.0", number) for number in NUMBERS]
WORDS = ("alpha", "bravo", "charlie")


def placed(hosts: list[Host], form: str) -> dict[str, Host]:
    """Return the hosts by the start of their files' paths."""
    return {
        form.format(host, word=WORDS[host.number - 1], later=host.number + 3): host
        for host in hosts
    }


#: The clusters of each tree.
LAYOUTS = {
    "numbered": [placed(ORDERS, "host{0.number}/")],
    "other prefix": [placed(ORDERS, "db{0.number}/")],
    "words": [placed(ORDERS, "{word}/")],
    "addresses": [placed(ORDERS, "{0.ip}/")],
    "deep": [placed(ORDERS, "hosts/{word}/etc/app/")],
    "renamed files": [placed(ORDERS, "{word}/{word}-")],
    "one folder": [placed(ORDERS, "{word}-")],
    "side by side": [placed(ORDERS, "host{0.number}/"), placed(USERS, "host{later}/")],
    "named hosts": [placed(ORDERS, "{0.name}/"), placed(USERS, "{0.name}/")],
    "a folder each": [
        placed(ORDERS, "orders/host{0.number}/"),
        placed(USERS, "users/host{0.number}/"),
    ],
    "two sites": [placed(ORDERS, "east/{word}/"), placed(NAMESAKES, "west/{word}/")],
    "environments": [placed(ORDERS, "dev/host{0.number}/"), placed(ORDERS, "prod/host{0.number}/")],
    "environments of a host": [placed(ORDERS, "{word}/dev/"), placed(ORDERS, "{word}/prod/")],
    "environments in names": [
        placed(ORDERS, "dev-{0.number}/"),
        placed(ORDERS, "prod-{0.number}/"),
    ],
}


def tree(files: Files, *clusters: dict[str, Host]) -> dict[str, str]:
    """Return the files of all hosts by their paths."""
    hosts = (pair for cluster in clusters for pair in cluster.items())
    return {start + name: text for start, host in hosts for name, text in files(host).items()}
