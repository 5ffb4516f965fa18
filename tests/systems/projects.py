"""A Compose project of three nodes for every system."""

import yaml


def each(template, separator=","):
    return separator.join(template.replace("#", n) for n in "123")


#: One of three services, with # for its number, and its data directory. Peers are h1, h2 and h3.
SERVICES = {
    "Consul": (
        "/consul/data",
        "hashicorp/consul:1.20",
        "agent -server -bootstrap-expect 3 " + each("-retry-join h#", " "),
    ),
    "Elasticsearch": (
        "/usr/share/elasticsearch/data",
        "elasticsearch:7.17.0",
        {
            "node.name": "e#",
            "discovery.seed_hosts": each("h#"),
            "cluster.initial_master_nodes": each("e#"),
        },
    ),
    "etcd": (
        "/data",
        "quay.io/coreos/etcd:v3.5.17",
        "etcd --name e# --data-dir /data --listen-peer-urls http://0.0.0.0:2380"
        " --initial-advertise-peer-urls http://h#:2380 --initial-cluster "
        + each("e#=http://h#:2380"),
    ),
    "Eureka": (
        "/data",
        "example/eureka-server",
        {
            "EUREKA_INSTANCE_HOSTNAME": "n#",
            "SERVER_PORT": "8761",
            "EUREKA_CLIENT_SERVICEURL_DEFAULTZONE": each("http://h#:8761/eureka/"),
        },
    ),
    "Kafka": (
        "/data",
        "apache/kafka:3.9.0",
        {
            "KAFKA_NODE_ID": "#",
            "KAFKA_PROCESS_ROLES": "broker,controller",
            "KAFKA_CONTROLLER_QUORUM_VOTERS": each("#@h#:9093"),
            "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
            "KAFKA_LISTENERS": "PLAINTEXT://:9092,CONTROLLER://:9093",
            "KAFKA_LOG_DIRS": "/data",
            "KAFKA_DEFAULT_REPLICATION_FACTOR": "3",
            "KAFKA_MIN_INSYNC_REPLICAS": "2",
        },
    ),
    "MongoDB": ("/data/db", "mongo:7.0", "mongod --replSet rs0 --bind_ip_all"),
    "Redis": ("/data", "redis:7.2", "redis-server --cluster-enabled yes --appendonly yes"),
    "RocketMQ": (
        "/home/rocketmq/store",
        "apache/rocketmq:5.3.0",
        "sh mqbroker -c /etc/server.conf",
    ),
    "ZooKeeper": (
        "/data",
        "zookeeper:3.9",
        {
            "ZOO_MY_ID": "#",
            "ZOO_DATA_LOG_DIR": "/data",
            "ZOO_SERVERS": each("server.#=h#:2888:3888;2181", " "),
        },
    ),
}
COMMANDS = {
    "MongoDB": [
        *("mongosh", "--host", "n1", "--eval"),
        "rs.initiate({_id:'rs0',members:[" + each("{_id:#,host:'h#:27017'}") + "]})",
    ],
    "Redis": ["redis-cli", "--cluster", "create", *each("h#:6379").split(",")],
}
FILES = {
    "Eureka": ("/config/application.yml", "eureka.server.enable-self-preservation: true\n"),
    "RocketMQ": (
        "/etc/server.conf",
        "brokerName=a\nenableDLegerCommitLog=true\ndLegerGroup=a\ndLegerSelfId=e#\n"
        f"dLegerPeers={each('e#-h#:40911', ';')}\n",
    ),
}


def project(system, volume="v#", third="n3", **keys):
    """The files of three nodes. third: the name under which the others list n3."""
    directory, image, settings = SERVICES[system]
    service = {"image": image, "command" if isinstance(settings, str) else "environment": settings}
    service |= {
        "volumes": [
            volume.replace(":", f":{directory}:") if ":" in volume else f"{volume}:{directory}"
        ]
        if volume
        else [],
        **keys,
    }
    files = {}
    if system == "Eureka":
        service["command"] = "java -jar eureka-server.jar --spring.config.location=/config/"
    if system in FILES:
        target, text = FILES[system]
        service["volumes"].append(f"./n#/{target.rpartition('/')[2]}:{target}")
        files = {f"n{n}/{target.rpartition('/')[2]}": text.replace("#", n) for n in "123"}
    text = yaml.safe_dump(service, width=999)
    services = {f"n{n}": yaml.safe_load(text.replace("#", n)) for n in "123"}
    if system in COMMANDS:
        services["init"] = {"image": image, "command": COMMANDS[system]}
    names = {
        "volumes": dict.fromkeys(("all", "v1", "v2", "v3")),
        "networks": dict.fromkeys(each("net#").split(",")),
    }
    files["compose.yml"] = yaml.safe_dump({"services": services, **names}, width=999)
    hosts = {"h1": "n1", "h2": "n2", "h3": third}
    for old, new in hosts.items():
        files = {name: text.replace(old, new) for name, text in files.items()}
    return files
